/** # Clauses as source text, which is compiled and then proved like any invariant of the description */

import type { InferredInvariant } from '../../proof/outcome.ts';
import { type Invariant, TABLES } from '../invariants.ts';
import { numberedEntries, quote } from './atoms.ts';
import { listSource, PACKETS, type Scope, type Variable } from './scopes.ts';

/** Twice the index of an atom, plus 1 if it is negated. */
export type Literal = number;

export interface Lemma extends Invariant, InferredInvariant {
  readonly scope: Scope;
  readonly literals: readonly Literal[];
}

export const compile = <Result>(source: string): Result => new Function(`return (${source});`)();

export const textOf = ({ atoms }: Scope, literal: Literal): string =>
  atoms[literal >> 1]?.texts[literal & 1] as string;

export const mentions = (text: string, name: string): boolean =>
  new RegExp(String.raw`(?<![\w$]|[^.]\.)${name}(?![\w$])`).test(
    text.replace(/'(?:\\.|[^'\\])*'/g, ''),
  );

/** Wraps a condition in a loop over the variable. A host that it does not mention needs none. */
function forEvery(variable: Variable, body: string): string {
  const { name } = variable;
  if (variable.kind === 'entry') {
    const { text, type } = variable.collection;
    if (type.kind === 'dictionary')
      return `${numberedEntries(text)}.every(([${name}Key, ${name}]) => ${body})`;
    if (type.kind === 'array')
      return `${text}.every((${name}${mentions(body, `${name}Key`) ? `, ${name}Key` : ''}) => ${body})`;
    return `[...${text}].every((${type.kind === 'map' ? `[${name}Key, ${name}]` : name}) => ${body})`;
  }
  const hasIndex = mentions(body, `${name}Index`);
  if (!hasIndex && !mentions(body, name) && !variable.end) return body;
  const exemption = variable.end ? `${name}.name !== ${variable.end} || ` : '';
  return `${listSource(variable.role)}.every((${name}${hasIndex ? `, ${name}Index` : ''}) => ${exemption}${body})`;
}

function sourceOf({ types, variables }: Scope, texts: readonly string[]): string {
  const loops = variables.reduceRight((body, each) => forEvery(each, body), texts.join(' || '));
  const exemptions = types.map((type, index) => `${PACKETS[index]?.msg}.type !== ${quote(type)}`);
  const body = [...exemptions, ...(texts.length > 0 ? [loops] : [])].join(' || ');
  const patternOf = (names: Readonly<Record<string, string>>): string => {
    const used = Object.entries(names).filter(([, name]) => mentions(body, name));
    const fields = used.map(([field, name]) => (field === name ? name : `${field}: ${name}`));
    return used.length > 0 ? `{ ${fields.join(', ')} }` : '';
  };
  const snapshot = { hosts: 'hosts', roles: 'roles', ghost: 'ghost' };
  const parameters = [...PACKETS.slice(0, types.length), snapshot].map(patternOf).filter(Boolean);
  return `(${parameters.join(', ')}) => ${body}`;
}

/** Lower for a fact that reads well as a premise when it is negated. The last fact of a clause is its claim. */
function rankOf(text: string): number {
  if (/^!| !== /.test(text)) return 0;
  if (/ === (?:\d|'|undefined|null)/.test(text)) return 1;
  return / === /.test(text) ? 3 : 2;
}

/** What a name calls the packets of a scope. */
function packetNames([first, second]: Scope['types']): readonly (string | undefined)[] {
  return first === second ? [first, `other ${first}`] : [first, second];
}

/** Such as "if accept.ballot >= decide.ballot, then accept.value is decide.value". */
function nameOf(scope: Scope, sorted: readonly Literal[]): string {
  const { types, variables } = scope;
  const messages = types[0] === types[1] ? `two ${types[0]} messages` : types.join(' and ');
  const last = sorted.at(-1);
  if (last === undefined)
    return types.length > 1 ? `${messages} are never in flight together` : `no ${types[0]} is sent`;
  const premises = sorted.slice(0, -1).map((literal) => textOf(scope, literal ^ 1));
  const claim = textOf(scope, last);
  const sentence = premises.length > 0 ? `if ${premises.join(' and ')}, then ${claim}` : claim;
  const entries = variables.flatMap((each) =>
    each.kind === 'entry' ? `${each.name} of ${each.collection.text}` : [],
  );
  const roles = variables.flatMap((each) =>
    each.kind === 'host' && each.role.name ? `${each.role.name} as ${each.name}` : [],
  );
  const packets = PACKETS.slice(0, types.length);
  const namesAll = packets.every((names) =>
    Object.values(names).some((name) => mentions(sentence, name)),
  );
  const topics = [...(namesAll ? [] : [messages]), ...roles, ...entries];
  const phrases = new Map(
    packets.flatMap(({ src, dst, msg }, index): readonly [string, string][] => {
      const name = packetNames(types)[index] as string;
      return [
        [msg, name],
        [src, `${name}.src`],
        [dst, `${name}.dst`],
      ];
    }),
  );
  return `${topics.length > 0 ? `${topics.join(', ')}: ` : ''}${sentence}`
    .replace(/(?<![\w.'])\w+/g, (word) => phrases.get(word) ?? word)
    .replaceAll('.state.', '.')
    .replace(/\.name\b/g, '')
    .replaceAll(' === ', ' is ')
    .replaceAll(' !== ', ' is not ')
    .replaceAll("''", 'empty')
    .replaceAll("'", '');
}

export function lemmaOf(scope: Scope, literals: readonly Literal[]): Lemma {
  const { types } = scope;
  const sorted = literals.toSorted((a, b) => rankOf(textOf(scope, a)) - rankOf(textOf(scope, b)));
  const texts = sorted.map((each) => textOf(scope, each));
  const source = sourceOf(scope, texts);
  const table = TABLES[types.length] as string;
  return {
    scope,
    literals,
    table,
    source,
    name: nameOf(scope, sorted),
    holds: compile(source),
    packets: types.length,
    types,
  };
}

export const isLemma = (invariant: Invariant): invariant is Lemma => 'literals' in invariant;
