/** # Variants of a generated description whose verdicts must be related */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type AnyNode, parse } from 'acorn';
import { childrenOf } from '../../prover/symbolic/syntax.ts';
import type { Random } from '../../simulator/random.ts';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));

/** The folders of the code that runs descriptions. */
const CHECKERS = [
  'protocol/framework',
  'refinement/framework',
  'harness/models',
  'harness/simulator',
  'harness/explorer',
  'harness/prover/proof',
  'harness/prover/smt',
  'harness/prover/systems',
];

/** The names that generated descriptions use. */
const ROLES = ['x', 'y'];
const HANDLERS = [
  'p',
  'q',
  'vote',
  'get',
  'ok',
  't',
  'u',
  'w',
  'go',
  'slow',
  'slower',
  'expire',
  'decide',
  'submit',
];
const FIELDS = ['n', 'f', 'left', 's', 'm', 'r', 'v'];

/** The reserved names, which `defineSystem` rejects with an error. */
const REJECTED = /^(?:__proto__|type|mallory|oscar|client\d*)$/;

/** After this many failed attempts to name a handler, its name is drawn from all pools. */
const MAX_ATTEMPTS = 5;

let namePools: readonly (readonly string[])[] | undefined;

/** The checkers' named constants, all of their short string literals, and what every object inherits. */
function readNamePools(): readonly (readonly string[])[] {
  const text = CHECKERS.flatMap((folder) =>
    readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' })
      .filter((file) => /(?<!\.test|\.d)\.[jt]s$/.test(file))
      .sort()
      .map((file) => readFileSync(join(ROOT, folder, file), 'utf8')),
  ).join('\n');
  const matches = (pattern: RegExp) => [
    ...new Set(Array.from(text.matchAll(pattern), ([, name = '']) => name)),
  ];
  const constants = matches(/^(?:export )?const [A-Z_]+ = '([a-z][\w ]{1,20})';/gm);
  return [
    constants,
    matches(/'([a-z][\w ]{1,20})'/g),
    Object.getOwnPropertyNames(Object.prototype),
  ];
}

function nodesOf(source: string): readonly AnyNode[] {
  const nodes: AnyNode[] = [
    parse(source, { ecmaVersion: 'latest', allowReturnOutsideFunction: true }),
  ];
  for (const node of nodes) nodes.push(...childrenOf(node));
  return nodes;
}

type Edit = readonly [start: number, end: number, text: string];

const edited = (source: string, edits: readonly Edit[]): string =>
  edits
    .toSorted(([a], [b]) => b - a)
    .reduce(
      (text, [start, end, replacement]) => text.slice(0, start) + replacement + text.slice(end),
      source,
    );

/** Gives the messages, timers, actions, roles and fields other names. */
export function renamed(source: string, random: Random): string {
  namePools ??= readNamePools();
  // The aim is a name that a checker treats specially. The first pool, of constants, most likely has one.
  const handlerPools = random.happens(0.5) ? namePools.slice(0, 1) : namePools;
  const names = new Map<unknown, string>();
  for (const old of [...HANDLERS, ...ROLES, ...FIELDS]) {
    for (let attempt = 0; !names.has(old); attempt++) {
      const pools = HANDLERS.includes(old) && attempt < MAX_ATTEMPTS ? handlerPools : namePools;
      const name = random.pick(random.pick(pools));
      const isTaken = [...names.values()].includes(JSON.stringify(name));
      if (!isTaken && !REJECTED.test(name) && (!ROLES.includes(old) || /^[a-z]+$/i.test(name)))
        names.set(old, JSON.stringify(name));
    }
  }
  const editOf = (node: AnyNode): Edit | undefined => {
    if (node.type === 'Literal')
      return names.has(node.value) ? [node.start, node.end, `${names.get(node.value)}`] : undefined;
    if ((node.type !== 'Property' && node.type !== 'MemberExpression') || node.computed)
      return undefined;
    const { start, end, name: old } = Object(node.type === 'Property' ? node.key : node.property);
    const name = names.get(old);
    if (name === undefined) return undefined;
    if (node.type === 'MemberExpression') return [start - 1, end, `[${name}]`];
    return [start, end, node.shorthand ? `${name}: ${old}` : name];
  };
  return edited(
    source,
    nodesOf(source).flatMap((node) => (editOf(node) ? [editOf(node) as Edit] : [])),
  );
}

/** Leaves each choice with one of its options. */
export function withFewerOptions(source: string, random: Random): string {
  const edits = nodesOf(source).flatMap((node): readonly Edit[] => {
    const isChoice =
      node.type === 'CallExpression' && Object(node.callee).property?.name === 'choose';
    const [options] = isChoice ? node.arguments : [];
    if (options?.type !== 'ArrayExpression') return [];
    const { start, end } = random.pick(options.elements) as AnyNode;
    return [[options.start, options.end, `[${source.slice(start, end)}]`]];
  });
  return edited(source, edits);
}

/** Replaces the record `r` by a Map with the same use. */
export const withMapForRecord = (source: string): string =>
  source
    .replaceAll('r: {}', 'r: new Map()')
    .replace(/r: \{ \.\.\.h\.state\.r, \[(.*?)\]: 1 \}/g, 'r: new Map([...h.state.r, [$1, 1]])')
    .replace(/r: \{ \[(.*?)\]: 1, \.\.\.h\.state\.r \}/g, 'r: new Map([[$1, 1], ...h.state.r])')
    .replace(/Object\.keys\((\S*?\.state\.r)\)/g, '[...$1.keys()]');
