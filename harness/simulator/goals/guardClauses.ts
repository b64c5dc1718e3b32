/**
 * # The clauses of a protocol's guards
 *
 * A *clause* is a named condition of a guard, written `clause('name', …)`. Campaigns report those that never disable
 * their action, so they need the full list. But a guard returns only the clause that failed. So the list is extracted
 * from the protocol's source with regular expressions, which split it into top-level definitions and follow calls.
 */
import { readdirSync, readFileSync } from 'node:fs';
import type { Clauses } from '../service.ts';

const DEFINITION = /^(?=(?:export )?(?:const|function) \w)/m;
const DEFINED_NAME = /^(?:export )?(?:const|function) (\w+)/;
const ACTION = /\bname: '(\w+)'/;
const GUARD = /\bguard\b/;
/** The start of an action's `step`. The text before it is taken to be the guard. */
const STEP = /\bstep\b\s*[:(]/;
/** Captures the name of a clause in single or in double quotes, or else the name of a called function. */
const CLAUSE_OR_CALL = /(?<![\w.])(?:clause\(\s*(?:'([^'\\]+)'|"([^"\\]+)")|(\w+)(?=\())/g;

/** Extracts the guard clauses of all actions in these sources, including clauses in shared helpers. */
export function clausesIn(sources: readonly string[]): Clauses {
  const definitions = sources
    .flatMap((source) => source.split(DEFINITION))
    .map((text) => [text.match(DEFINED_NAME)?.[1] ?? '', text] as const);
  const textByName = new Map(definitions.filter(([, text]) => text.includes('clause(')));
  const clausesOf = (name: string, text: string): readonly string[] =>
    [...text.matchAll(CLAUSE_OR_CALL)].flatMap(([, singleQuoted, doubleQuoted, callee = '']) => {
      const literal = singleQuoted ?? doubleQuoted;
      if (literal !== undefined) return literal;
      return callee === name ? [] : clausesOf(callee, guardIn(textByName.get(callee) ?? ''));
    });
  const actions = definitions.flatMap(([name, text]) => {
    const [, action] = text.match(ACTION) ?? [];
    return action !== undefined && GUARD.test(text)
      ? [[action, [...new Set(clausesOf(name, guardIn(text)))]] as const]
      : [];
  });
  return Object.fromEntries(actions);
}

const guardIn = (text: string): string => text.split(STEP, 1)[0] ?? '';

/** Applies {@link clausesIn} to the modules in a folder, such as `new URL('../../protocol/rsl/', import.meta.url)`. */
export const clausesOfGuards = (folder: URL): Clauses =>
  clausesIn(
    readdirSync(folder)
      .filter((name) => /(?<!\.test|\.d)\.[jt]s$/.test(name))
      .map((name) => readFileSync(new URL(name, folder), 'utf8')),
  );

/** Declares that a clause is never the first to fail, in one action or in all that have it. */
export interface Exemption<Config> {
  readonly clause: string;
  readonly action?: string;
  readonly because: string;
  /** Selects the configurations to which this applies; all by default. */
  readonly where?: (config: Config) => boolean;
}

const isExempt = <Config>(
  { clause, action, where }: Exemption<Config>,
  actionName: string,
  clauseName: string,
  config?: Config,
): boolean =>
  clause === clauseName
  && (action ?? actionName) === actionName
  && (where === undefined || (config !== undefined && where(config)));

/** Returns the clauses that can disable an action in `config`, or in some configuration if it is omitted. */
export const falsifiableClauses = <Config>(
  clauses: Clauses,
  exemptions: readonly Exemption<Config>[],
  config?: Config,
): Clauses =>
  Object.fromEntries(
    Object.entries(clauses).map(([action, names]) => [
      action,
      names.filter((name) => !exemptions.some((each) => isExempt(each, action, name, config))),
    ]),
  );
