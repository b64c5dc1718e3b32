/** Users' tests under Jest and node:test, in a CommonJS project. */
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { ENTRY_POINTS } from './dev/testing/packageExports.ts';
import { projectWith } from './dev/testing/programs.ts';

const JEST = fileURLToPath(import.meta.resolve('jest/bin/jest'));

const SERVER = `const { observe } = require('ironfleet/observe');
  let count = 0;
  require('node:http').createServer(async (request, response) => {
    const seen = count;
    if (process.env.RACY) await new Promise((done) => setTimeout(done, 20));
    count = seen + 1;
    observe('counted', count);
    response.end(JSON.stringify({ count }));
  }).listen(3000);`;

const DESCRIPTIONS = `
  const clients = {
    after: 'api',
    request: () => ({ add: 1 }),
    call: async () => (await fetch('http://api:3000')).json(),
    machine: { initial: [0], handle: ([count]) => ({ state: [count + 1], reply: { count: count + 1 } }) },
  };
  const requests = { to: 'http://api:3000', concurrent: ['POST /count'], after: ['POST /count'] };
  const descriptions = {
    correct: definePrograms({ name: 'correct', programs: { api: './api.js' }, clients, faults: [] }),
    racy: definePrograms({
      name: 'racy',
      programs: { db: postgres(), api: { run: './api.js', env: { RACY: '1' } } },
      requests,
    }),
  };`;

const TESTS = `
  const options = { seed: 1, runs: 2 };
  const gossip = (act) => defineSystem({
    name: 'gossip',
    hosts: 2,
    messages: { known: { names: { set: 'string' } } },
    initial: ({ me }) => ({ names: new Set([me]), list: [{}] }),
    actions: {
      tell: { after: 500, do: ({ state, next, send }) => send(next, { type: 'known', names: state.names }) },
    },
    on: {
      known({ state, message, update }) {
        act(state);
        update({ names: new Set([...state.names, ...message.names]), list: structuredClone(state.list) });
      },
    },
    eventually: { 'all know all': ({ hosts }) => hosts.every(({ state }) => state.names.size === 2) },
  });
  const rejects = (act, message) => assert.throws(() => gossip(act).check(options), message);
  test('a correct model', () => gossip(() => {}).check(options));
  test('the clock', () => rejects(() => Date.now(), /must not call .Date.now/));
  test('a timer', () => rejects(() => setTimeout(() => {}), /must not call .setTimeout/));
  test('a write to a set', () => rejects(({ names }) => names.add('x'), /frozen/));
  test('a write to a list', () => rejects(({ list }) => list.push(1), /extensible, at \\w+\\.test/));
  test('correct programs', () => descriptions.correct.check(options));
  test('a race', () => assert.throws(() => descriptions.racy.check({ seed: 1, runs: 10 }), /serial order/));`;

const NAMES = '{ definePrograms, defineSystem, postgres }';
const REQUIRE = `'use strict'; const ${NAMES} = require('ironfleet/harness');`;
const IMPORT = `import ${NAMES} from 'ironfleet/harness';`;

const FILES = {
  'package.json': '{}',
  'api.js': SERVER,
  'check.js': `${REQUIRE} ${DESCRIPTIONS} module.exports = descriptions;`,
  'check.mjs': `${IMPORT} ${DESCRIPTIONS} export default descriptions;`,
};
const COMMONJS_TESTS = `${REQUIRE}
  const assert = require('node:assert');
  const descriptions = require('./check.js'); ${TESTS}`;
const ESM_TESTS = `${IMPORT}
  import assert from 'node:assert';
  import descriptions from './check.mjs'; ${TESTS}`;

/** Runs Node in a project with these files. Returns its output, once it has exited with `code`. */
function run(files: Readonly<Record<string, string>>, args: readonly string[], code = 0): string {
  const { status, stdout, stderr } = spawnSync(process.execPath, args, {
    cwd: projectWith({ ...FILES, ...files }),
    env: { ...process.env, FORCE_COLOR: '0' },
    encoding: 'utf8',
    timeout: 300_000,
  });
  expect(status, stdout + stderr).toBe(code);
  return stdout + stderr;
}

test('Jest checks descriptions, with coverage and fake timers, and finds no open handle', () => {
  const files = { 'all.test.js': `${COMMONJS_TESTS} jest.useFakeTimers();` };
  const output = run(files, [JEST, '--coverage', '--detectOpenHandles']);
  expect(output).toContain('7 passed');
  expect(output).not.toMatch(/open handle|strict mode/);
});

test("Jest's ESM mode checks descriptions", { tags: 'deep' }, () => {
  const files = {
    'package.json': '{ "jest": { "transform": {} } }',
    'all.test.mjs': ESM_TESTS,
  };
  expect(run(files, ['--experimental-vm-modules', JEST])).toContain('7 passed');
});

test.each([
  ['all.test.js', `${COMMONJS_TESTS} function test(...args) { require('node:test')(...args); }`],
  ['all.test.mjs', `import { test } from 'node:test'; ${ESM_TESTS}`],
])('node:test checks descriptions in %s', { tags: 'deep' }, (name, text) => {
  expect(run({ [name]: text }, ['--test', name])).toContain('pass 7');
});

test('Jest loads every entry point, and can spy on its exports', () => {
  const text = `test.each(${JSON.stringify([...ENTRY_POINTS.keys()])})('%s', (path) => {
    const entry = require(path);
    jest.spyOn(entry, Object.keys(entry).find((name) => typeof entry[name] === 'function'));
  });`;
  expect(run({ 'load.test.js': text }, [JEST])).toContain(`${ENTRY_POINTS.size} passed`);
});

test('Node requires the same modules that it imports', () => {
  const text = `for (const path of ${JSON.stringify([...ENTRY_POINTS.keys()])})
    import(path).then((entry) => require('node:assert').ok(entry === require(path)));`;
  run({ 'main.js': text }, ['main.js']);
});

test.each([
  ['__tests__/inline.js', '', [JEST]],
  ['test/inline.js', "require('node:test');", ['--test']],
])('a description with clients is rejected in %s', (name, start, args) => {
  const files = { [name]: `${REQUIRE} ${start} ${DESCRIPTIONS}` };
  expect(run(files, args, 1)).toContain('so move it out of the test');
});

test.each([
  `defineSystem({ name: 'm', messages: {}, initial: () => ({}), actions: { idle() {} }, invariants: { ok: () => true } })`,
  `definePrograms({ name: 'p', programs: { api: './api.js' }, spec: { initial: 0, next: {} } })`,
])('a module that is not strict is rejected: %s', (call) => {
  const files = { 'sloppy.js': `require('ironfleet/harness').${call};` };
  expect(run(files, ['sloppy.js'], 1)).toContain('sloppy.js is not in strict mode');
});
