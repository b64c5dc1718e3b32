/** # Invariants as source text */

import { cached } from '../smt/terms.ts';
import { type Literal, POSITION, quote } from './atoms.ts';
import type { Template, Variable } from './templates.ts';

/** One of the literals holds, for all values of the template's variables. */
export interface Disjunction {
  readonly template: Template;
  readonly literals: readonly Literal[];
}

const LINE_WIDTH = 84;

/** The parts of a description, by the number of packets that their invariants are about. */
export const TABLES = ['invariants', 'packetInvariants', 'pairInvariants'] as const;

const indent = (lines: readonly string[]): readonly string[] => lines.map((line) => `  ${line}`);
const mentions = (lines: readonly string[], name: string): boolean =>
  new RegExp(String.raw`(?<![\w$]|[^.]\.)${name}(?![\w$])`).test(
    lines.join('\n').replace(/'(?:\\.|[^'\\])*'/g, ''),
  );
const enclose = (before: string, lines: readonly string[], after: string): readonly string[] =>
  `${before}${lines.join('\n')}${after}`.split('\n');

function arrow(
  parameters: string,
  statements: readonly string[],
  result: readonly string[],
): readonly string[] {
  if (statements.length === 0) return [`(${parameters}) =>`, ...indent(result)];
  const isChain = /^\s*(?:&&|\|\|)/.test(result[1] ?? '');
  const last = isChain ? ['return (', ...indent(result), ');'] : enclose('return ', result, ';');
  return [`(${parameters}) => {`, ...indent([...statements, ...last]), '}'];
}

function variablesIn({ variables }: Template, body: readonly string[]): readonly Variable[] {
  const text = [...body, ...variables.flatMap(({ isMember, list = '' }) => (isMember ? list : []))];
  return variables.filter(
    ({ name, isMember }) =>
      isMember || mentions(text, name) || (name === 'host' && mentions(body, 'next')),
  );
}

/** The function that evaluates `body` for all values of the variables that it mentions. */
export function functionSource(template: Template, body: readonly string[]): string {
  let statements = [] as readonly string[];
  let result = body;
  for (const { name, list, isMember, declaration = [] } of variablesIn(
    template,
    body,
  ).toReversed()) {
    statements = [...declaration, ...statements];
    if (list === undefined) continue;
    const index = isMember ? POSITION : 'index';
    const parameters = mentions([...statements, ...(isMember ? result : [])], index)
      ? `${name}, ${index}`
      : name;
    result = enclose(`${list}.every(`, arrow(parameters, statements, result), ')');
    statements = [];
  }
  if (template.types.length === 2 && body.join() === 'false')
    return arrow('first, second', [], template.exemptions).join('\n');
  statements = [...template.exemptions.map((each) => `if (${each}) return true;`), ...statements];
  if (template.types.length === 2) return arrow('first, second', statements, result).join('\n');
  const patterns = [
    template.types.length === 0 ? [] : ['src', 'dst', 'msg'],
    ['hosts', 'roles', 'settings', 'ghost'],
  ]
    .map((names) => names.filter((name) => mentions([...statements, ...result], name)))
    .flatMap((names) => (names.length > 0 ? `{ ${names.join(', ')} }` : []));
  return arrow(patterns.join(', '), statements, result).join('\n');
}

export function conjunction(clauses: readonly Disjunction[]): readonly string[] {
  return clauses.flatMap(({ literals }, index) => {
    // Premises come first.
    const isPremise = (text: string): number => Number(/^!| !== /.test(text));
    const texts = literals.map(({ text }) => text).sort((a, b) => isPremise(b) - isPremise(a));
    const line = texts.join(texts.join(' || ').length > LINE_WIDTH ? '\n  || ' : ' || ') || 'false';
    return `${index > 0 ? '&& ' : ''}${texts.length > 1 && clauses.length > 1 ? `(${line})` : line}`.split(
      '\n',
    );
  });
}

export const listed = (words: readonly string[]): string =>
  new Intl.ListFormat('en-GB').format(new Set(words));

function nameOf(template: Template, clauses: readonly Disjunction[]): string {
  const fields = clauses
    .flatMap(({ literals }) => literals.flatMap((each) => each.operands))
    .flatMap(({ field }) => field ?? []);
  const nouns = variablesIn(template, conjunction(clauses)).flatMap(({ noun }) => noun ?? []);
  const topic = listed(fields.map((field) => `\`${field}\``));
  const types = template.types.map((type) => `\`${type}\``);
  const messages = `${listed(types)} messages`;
  const isImpossible = clauses.some(({ literals }) => literals.length === 0);
  if (types.length === 2) {
    const two = types[0] === types[1] ? `two ${messages}` : messages;
    return isImpossible
      ? `${two} are never in flight together`
      : `${two} have consistent ${topic || 'routes'}`;
  }
  if (types.length === 1 && isImpossible && nouns.length === 0) return `no ${messages} are sent`;
  if (types.length === 1)
    return `${messages} ${topic ? `agree with ${topic}` : 'keep to their route'}`;
  return `${listed(nouns) || 'the system'} ${nouns.length > 1 ? 'have' : 'has'} consistent ${topic}`;
}

/** Parts of a description. Clauses about the same hosts or message share an entry. No entry has a `taken` name. */
export function descriptionSource(
  clauses: readonly Disjunction[],
  taken: readonly string[],
): string {
  const entries = new Map<string, Disjunction[]>();
  for (const clause of clauses.toSorted((a, b) => a.literals.length - b.literals.length)) {
    const loops = variablesIn(clause.template, conjunction([clause])).flatMap(({ name, list }) =>
      list ? [name, list] : [],
    );
    cached(entries, JSON.stringify([clause.template.types, loops]), () => []).push(clause);
  }
  const names = new Set(taken);
  const parts = TABLES.map((): string[] => []);
  for (const entry of entries.values()) {
    const { template } = entry[0] as Disjunction;
    let name = nameOf(template, entry);
    for (let count = 2; names.has(name); count++) name = `${nameOf(template, entry)} (${count})`;
    names.add(name);
    parts[template.types.length]?.push(
      ...enclose(`${quote(name)}: `, [functionSource(template, conjunction(entry))], ','),
    );
  }
  return parts
    .flatMap((lines, index) =>
      lines.length > 0 ? [`${TABLES[index]}: {`, ...indent(lines), '},'] : [],
    )
    .join('\n');
}

/** Evaluates an expression in which `emit` is defined. */
export const compile = <Result>(source: string, emit?: unknown): Result =>
  new Function('emit', `return (${source});`)(emit);
