import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { transformSync } from 'esbuild';
import { beforeAll, expect, test } from 'vitest';
import { testFolder } from '../testing/testFolder.ts';
import { memberModules } from './memberModules.ts';
import { pathModules } from './pathModules.ts';

const SOURCES = {
  'a/queue': `export const enqueue = 'enqueue', next = 'next';
    export interface Job {}
    export { type Limits } from '../b/limits.ts';
    export default 'queue';`,
  'a/facade': `export * from './queue.ts'; export const put = 'own';`,
  'b/limits': `export const { MAX } = { MAX: 7 }; export type Limits = number;
    export class Limiter {}`,
  'c/inbox': `export class Inbox<Item> {
      items: Item[] = [];
      receive(item: Item) { return this.items.push(item); }
      receiveAll(items: Item[]) { for (const item of items) this.receive(item); }
    }`,
  'c/open': `import { Inbox } from './inbox.ts'; export const open = () => new Inbox();`,
  'harness/released/aliasMembers': readFileSync(
    new URL('aliasMembers.ts', import.meta.url),
    'utf8',
  ),
};

const root = testFolder();

function write(name: string, text: string): void {
  mkdirSync(dirname(join(root, name)), { recursive: true });
  writeFileSync(join(root, name), text);
}

const run = (program: string): unknown =>
  JSON.parse(
    execFileSync(process.execPath, ['--input-type=module', '--eval', program], {
      cwd: root,
      encoding: 'utf8',
    }),
  );

beforeAll(() => {
  write('package.json', '{ "type": "module" }');
  for (const [module, text] of Object.entries(SOURCES)) {
    write(`${module}.ts`, text);
    write(`dist/${module}.js`, transformSync(text.replaceAll('.ts', '.js'), { loader: 'ts' }).code);
  }
});

const PATHS = { 'old/queue': 'a/queue', facade: 'a/facade' };
const NAMES = {
  'a/queue': { put: 'enqueue', enqueue: 'next', Task: 'Job', LIMIT: 'b/limits#MAX' },
};

test('a path exports renamed and moved values, and the default export', () => {
  for (const [name, text] of pathModules(root, PATHS, NAMES)) write(`dist/exports/${name}`, text);
  const program = `import * as queue from './dist/exports/old/queue.js';
    import * as facade from './dist/exports/facade.js';
    console.log(JSON.stringify({ queue, facade }));`;
  expect(run(program)).toEqual({
    queue: { default: 'queue', put: 'enqueue', enqueue: 'next', next: 'next', LIMIT: 7 },
    facade: { put: 'own', enqueue: 'next', next: 'next', LIMIT: 7 },
  });
});

test('types appear only in the declaration file', () => {
  const names = { 'a/queue': { Task: 'Job', Bounds: 'Limits', Pacer: 'b/limits#Limiter' } };
  const files = pathModules(root, PATHS, names);
  const all = "export * from '../a/facade.js';\n";
  const value = "export { Limiter as Pacer } from '../b/limits.js';\n";
  const types = ['Job as Task', 'Limits as Bounds'].map(
    (names) => `export type { ${names} } from '../a/queue.js';\n`,
  );
  expect(files.get('facade.js')).toBe(all + value);
  expect(files.get('facade.d.ts')).toBe(all + types.join('') + value);
});

test('every wrong row is reported', () => {
  const paths = { ...PATHS, lost: 'a/lost' };
  const names = { 'a/queue': { put: 'push', LIMIT: 'c/none#MAX' }, 'b/limits': { LIMIT: 'MAX' } };
  expect(() => pathModules(root, paths, names)).toThrow(
    [
      'names.json, a/queue, put: a/queue.ts does not export push',
      'names.json, a/queue, LIMIT: c/none.ts does not export MAX',
      'paths.json, lost: there is no a/lost.ts',
      'names.json: no path in paths.json leads to b/limits.ts',
    ].join('\n'),
  );
});

const MEMBERS = { 'c/inbox#Inbox': { put: 'receive', list: 'items' } };

test('released members can be called, assigned and overridden, also behind a factory', () => {
  for (const [name, text] of memberModules(root, MEMBERS)) write(`dist/${name}`, text);
  const files = pathModules(root, { open: 'c/open', facade: 'a/facade' }, {}, MEMBERS);
  for (const [name, text] of files) write(`dist/exports/${name}`, text);
  expect(files.get('facade.js')).not.toContain('members');
  const program = `import { open } from './dist/exports/open.js';
    const inbox = open();
    inbox.list = [1];
    const length = inbox.put(2);
    const doubling = new (class extends inbox.constructor { put(item) { super.put(2 * item); } })();
    doubling.receiveAll([3, 4]);
    console.log(JSON.stringify([length, inbox.items, doubling.list]));`;
  expect(run(program)).toEqual([2, [1, 2], [6, 8]]);
});

test('released members are declared with the types of the current ones', () => {
  const declaration = memberModules(root, MEMBERS).get('members/c/inbox.Inbox.d.ts');
  expect(declaration).toContain("put(...args: globalThis.Parameters<Inbox<Item>['receive']>)");
  expect(declaration).toContain("list: Inbox<Item>['items'];");
});

test.each([
  [{ 'c/inbox#Outbox': {} }, 'exports no class Outbox'],
  [{ 'c/inbox#Inbox': { put: 'push' } }, 'Inbox has no member push'],
  [{ 'c/inbox#Inbox': { receive: 'receiveAll' } }, 'must not reuse the name receive'],
])('the row %j is rejected', (members, message) => {
  expect(() => memberModules(root, members)).toThrow(message);
});
