import { parse } from 'acorn';
import { expect, test } from 'vitest';
import { Bindings } from '../symbolic/bindings.ts';
import { findTampering } from './proofModules.ts';

function tamperingIn(code: string): string | undefined {
  const text = `import { grant, actions } from './host.js'; ${code}`;
  const node = findTampering(
    new Bindings(parse(text, { ecmaVersion: 'latest', sourceType: 'module' })),
  );
  return node && text.slice(node.start, node.end);
}

test.each([
  ['replace(grant);', 'replace(grant);'],
  ['import "./other.js";', 'import "./other.js";'],
  ['import vm from "node:vm";', 'import vm from "node:vm";'],
  ['const a = await import(b);', 'import(b)'],
  ['const a = (grant.guard = b);', 'grant.guard'],
  ['const a = delete grant?.guard;', 'grant?.guard'],
  ['const a = actions.length--;', 'actions.length'],
  ['const a = ([grant.guard] = b);', 'grant.guard'],
  ['const a = ({ guard: grant.guard } = b);', 'grant.guard'],
  ['const a = actions.pop();', 'actions.pop'],
  ['const a = Object.assign(grant, b);', 'Object'],
  ['const { set } = Reflect;', 'Reflect'],
  ['const a = []; const b = (a) => a.pop();', 'a.pop'],
  ['const [a] = [actions]; const b = a.pop();', 'a.pop'],
  ['function f() { let a = []; a = actions; a.pop(); }', 'a.pop'],
  ['function f() { const a = { grant }; a.grant.guard = b; }', 'a.grant.guard'],
])('`%s` is refused', (code, expected) => {
  expect(tamperingIn(code)).toBe(expected);
});

test.each([
  'export const a = Object.keys(grant).filter(b).sort();',
  'function f() { const a = { ...grant }; for (const b of actions) a[b.name] = b.guard; }',
])('`%s` is accepted', (code) => {
  expect(tamperingIn(code)).toBeUndefined();
});
