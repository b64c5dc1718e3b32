import { runInThisContext } from 'node:vm';
import { expect, test } from 'vitest';
import { moduleFunction } from './moduleFunction.ts';

const MODULES = { 'a/b.js': { b: 1, c: 2 }, 'd.js': { d: 3, c: 4 }, package: {} };

function evaluate(text: string) {
  const { source } = moduleFunction('a/main.js', text, false);
  const link = (name: string, isDefault: boolean) => (isDefault ? name : MODULES[name]);
  return runInThisContext(source, 'main.js')(link, (name: string) => `later ${name}`, { url: 'u' });
}

test('imports are hoisted, and every form of export is returned', () => {
  const text = `export const sum = b + renamed + all.d, { other } = { other: 5 };
    import { b, c as renamed } from './b.js';
    import * as all from '../d.js';
    import other2 from 'package';
    export * from '../d.js';
    export { c } from './b.js';
    export { other2 as alias };
    export default [import('../d.js'), import.meta.url, "import('./text.js')"];`;
  expect(evaluate(text)).toEqual({
    sum: 6,
    other: 5,
    c: 2,
    d: 3,
    alias: 'package',
    default: ['later d.js', 'u', "import('./text.js')"],
  });
});

test('a stack trace has the line and column of the module', () => {
  const text = [
    '/** A comment',
    ' * of two lines */',
    'import {',
    '  b,',
    "} from './b.js'; // and another",
    'export const error = new Error(b);',
  ];
  expect(evaluate(text.join('\n')).error.stack).toContain('main.js:6:22');
});

test('the imported modules are listed, without packages', () => {
  const text = "import 'node:fs'; import './b.js'; export const f = () => import('../d.js');";
  expect(moduleFunction('a/main.js', text, false).imports).toEqual(['a/b.js', 'd.js']);
});

test.each(['export let count = 0;', 'let count = 0; export { count }; const f = () => count++;'])(
  'a variable that importers would not see change is rejected: %s',
  (text) => expect(() => evaluate(text)).toThrow('a/main.js has an exported variable'),
);
