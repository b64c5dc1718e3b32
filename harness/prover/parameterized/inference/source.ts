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

/** Such as "if two `vote` messages …". Negative facts become its premises. */
function nameOf(scope: Scope, literals: readonly Literal[]): string {
  const { types, variables } = scope;
  const isPremise = (literal: Literal): boolean => /^!| !== /.test(textOf(scope, literal));
  const sorted = literals.toSorted((a, b) => Number(isPremise(b)) - Number(isPremise(a)));
  const cut = Math.min(sorted.filter(isPremise).length, sorted.length - 1);
  const premises = sorted.slice(0, cut).map((literal) => textOf(scope, literal ^ 1));
  const claim = sorted
    .slice(cut)
    .map((literal) => textOf(scope, literal))
    .join(' or ');
  const sentence = premises.length > 0 ? `if ${premises.join(' and ')}, then ${claim}` : claim;
  const messages = types[0] === types[1] ? `two ${types[0]} messages` : types.join(' and ');
  if (literals.length === 0)
    return types.length > 1 ? `${messages} are never in flight together` : `no ${types[0]} is sent`;
  const entries = variables.flatMap((each) =>
    each.kind === 'entry' ? `${each.name} of ${each.collection.text}` : [],
  );
  const roles = variables.flatMap((each) =>
    each.kind === 'host' && each.role.name ? `${each.role.name} as ${each.name}` : [],
  );
  const topics = [...(types.length > 0 ? [messages] : []), ...roles, ...entries];
  return `${topics.length > 0 ? `${topics.join(', ')}: ` : ''}${sentence}`
    .replaceAll('.state.', '.')
    .replace(/\.name\b/g, '')
    .replaceAll(' === ', ' is ')
    .replaceAll(' !== ', ' is not ')
    .replaceAll("'", '');
}

export function lemmaOf(scope: Scope, literals: readonly Literal[]): Lemma {
  const { types } = scope;
  const isPremise = (text: string): number => Number(/^!| !== /.test(text));
  const texts = literals
    .map((each) => textOf(scope, each))
    .sort((a, b) => isPremise(b) - isPremise(a));
  const source = sourceOf(scope, texts);
  const table = TABLES[types.length] as string;
  return {
    scope,
    literals,
    table,
    source,
    name: nameOf(scope, literals),
    holds: compile(source),
    packets: types.length,
    types,
  };
}
export const isLemma = (invariant: Invariant): invariant is Lemma => 'literals' in invariant;
