import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { transformSync } from 'esbuild';
import { API } from 'typescript/unstable/async';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { testFolder } from '../testing/testFolder.ts';
import { readExportList } from './exportList.ts';
import { memberModules } from './memberModules.ts';
import { pathModules } from './pathModules.ts';

const SOURCES = {
  'a/queue': `export const enqueue = 'enqueue', next = 'next';
    export const unreleased = 'unreleased';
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

const EXPORTS = `ironfleet/old/queue LIMIT default enqueue next put | Limits Task
ironfleet/facade LIMIT enqueue next put |
ironfleet/open open |`;

beforeAll(() => {
  write('harness/released/exports.txt', EXPORTS);
  write('package.json', '{ "type": "module" }');
  for (const [module, text] of Object.entries(SOURCES)) {
    write(`${module}.ts`, text);
    write(`dist/${module}.ts`, text); // Serves as a declaration file.
    write(`dist/${module}.js`, transformSync(text.replaceAll('.ts', '.js'), { loader: 'ts' }).code);
  }
});

const PATHS = { 'old/queue': 'a/queue', facade: 'a/facade' };
const NAMES = {
  'a/queue': { put: 'enqueue', enqueue: 'next', Task: 'Job', LIMIT: 'b/limits#MAX' },
};

function generate(tables = {}): ReadonlyMap<string, string> {
  const exports = readExportList(root);
  const files = pathModules(root, { exports, paths: PATHS, names: NAMES, members: {}, ...tables });
  for (const [name, text] of files) write(`dist/exports/${name}`, text);
  return files;
}

test('a path exports its released values, also renamed and moved ones, and no others', () => {
  generate();
  const program = `import * as queue from './dist/exports/old/queue.js';
    import * as facade from './dist/exports/facade.js';
    console.log(JSON.stringify({ queue, facade }));`;
  expect(run(program)).toEqual({
    queue: { default: 'queue', put: 'enqueue', enqueue: 'next', next: 'next', LIMIT: 7 },
    facade: { put: 'own', enqueue: 'next', next: 'next', LIMIT: 7 },
  });
});

test('TypeScript reports released names as deprecated, and rejects other names', async () => {
  generate();
  write(
    'user.ts',
    `import { LIMIT, next, type Task, unreleased } from './dist/exports/old/queue.js';`,
  );
  const compilerOptions = { module: 'nodenext', lib: ['es5'] };
  write('tsconfig.json', JSON.stringify({ compilerOptions, files: ['user.ts'] }));
  const api = new API({ cwd: root });
  onTestFinished(() => api.close());
  const snapshot = await api.updateSnapshot({ openProjects: [join(root, 'tsconfig.json')] });
  const [{ program }] = snapshot.getProjects();
  const file = join(root, 'user.ts');
  expect((await program.getSuggestionDiagnostics(file)).map(({ text }) => text)).toEqual(
    expect.arrayContaining(['LIMIT', 'next', 'Task'].map((name) => `'${name}' is deprecated.`)),
  );
  expect((await program.getSemanticDiagnostics(file)).map(({ text }) => text)).toEqual([
    expect.stringContaining("no exported member 'unreleased'"),
  ]);
});

test.each([
  [{ names: { 'a/queue': { put: 'push' } } }, 'a/queue, put: a/queue.ts does not export push'],
  [{ names: { 'a/queue': { LIMIT: 'c/none#MAX' } } }, 'c/none.ts does not export MAX'],
  [{ names: { 'b/limits': { LIMIT: 'MAX' } } }, 'no path in paths.json leads to b/limits.ts'],
  [{ names: {} }, 'type Task; export it again, or add "a/queue": { "Task": '],
  [{ names: { 'a/queue': { put: 'Job' } } }, 'a/queue.ts no longer exports the released value put'],
  [{ paths: { open: 'a/lost' } }, 'paths.json, open: there is no a/lost.ts'],
  [{ paths: { added: 'a/queue' } }, 'paths.json, added: no release had this path'],
])('the table %j is rejected', (tables, message) => {
  expect(() => generate(tables)).toThrow(message);
});

const MEMBERS = { 'c/inbox#Inbox': { put: 'receive', list: 'items' } };

test('released members can be called, assigned and overridden, also behind a factory', () => {
  for (const [name, text] of memberModules(root, MEMBERS)) write(`dist/${name}`, text);
  const files = generate({ paths: { ...PATHS, open: 'c/open' }, members: MEMBERS });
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
