// @module-tag deep
import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { runBatch } from '../campaign/batch.ts';
import { reproduceInCurrentWorld } from '../campaign/counterexamples/worldVersion.ts';
import { functionsNeverRun, gapsIn, notesIn } from '../campaign/coverage/gaps.ts';
import { ROOT } from '../dev/testing/pages.ts';
import { projectWith } from '../dev/testing/programs.ts';

const ironfleet = (cwd: string, ...args: string[]) =>
  new Promise((done) =>
    execFile(
      process.execPath,
      [join(ROOT, 'dist/harness/cli.js'), ...args],
      { cwd },
      (error, stdout) => done({ code: error?.code ?? 0, stdout }),
    ),
  );

const IDLE = 'setInterval(() => {}, 1000);';
const TICKER = `import { observe } from 'ironfleet/harness'; observe('tick'); ${IDLE}`;
const SPEC = 'spec: { initial: 0, next: { tick: (n) => n + 1 } }';

const projectOf = (parts: string, files = {}) =>
  projectWith({
    'idle.js': IDLE,
    'ticker.js': TICKER,
    ...files,
    'system.js': `import { definePrograms } from 'ironfleet/harness';
      export default definePrograms({ name: 'mine', duration: 200, within: 1000, ${parts} });`,
  });

const load = async (folder: string) => (await import(join(folder, 'system.js'))).default;

const batchOf = ({ campaigns }, runs = 4) => runBatch(campaigns[0], { options: {}, seed: 1, runs });

const COUNTER = `programs: { api: 'api.js' }, faults: [], clients: {
  request: ({ id, choose }) => choose([{ add: id }, {}]),
  async call({ add }) {
    if (add) await FAILS;
    return 0;
  },
  machine: { initial: 0, handle: (n, { add = 0 }) => ({ state: n + add, reply: n }) },
}`;

test.for([
  ['nothing', `programs: { a: 'ticker.js' }, faults: [], ${SPEC}`, []],
  [
    'an ignored Node option',
    `programs: { a: { run: 'ticker.js', env: { NODE_OPTIONS: '--conditions=x' } } }, faults: [], ${SPEC}`,
    [[/^--conditions=x in NODE_OPTIONS of a was ignored/, 'note']],
  ],
  [
    'a program that never starts',
    `programs: { a: 'ticker.js', b: { run: 'idle.js', after: 'a' } }, faults: [], ${SPEC}`,
    [[/^b never started .* until a listens/, true]],
  ],
  [
    'a program that always dies',
    `programs: { a: 'ticker.js', b: { run: 'dies.js', exit: 'restart' } }, faults: [], ${SPEC}`,
    [[/^b died in 4 of 4 behaviours, also without faults .*Error: no table/, true]],
  ],
  [
    'a kind of call that always throws',
    COUNTER.replace('FAILS', "fetch('http://api/')"),
    [[/^the request {add: #} got no reply .*fetch failed, caused by .*ECONNREFUSED/, true]],
  ],
  [
    'a kind of call that never returns',
    COUNTER.replace('FAILS', 'new Promise(() => {})'),
    [[/^the request {add: #} got no reply .*no reply came in time/, false]],
  ],
  [
    'faults that are all impossible',
    `programs: { a: 'ticker.js' }, faults: ['crash', 'powerCut'], ${SPEC}`,
    [[/^crash, powerCut cannot happen/, true]],
  ],
  [
    'faults that are impossible or have no effect',
    `programs: { a: 'ticker.js' }, faults: ['stop', 'dns', 'reset'], ${SPEC}`,
    [
      [/^the faults dns, reset never took effect/, false],
      [/^stop cannot happen/, false],
    ],
  ],
  [
    'faults that need a database, or a replica',
    `programs: { a: 'ticker.js' }, faults: ['disconnect', 'lag', 'failover'], ${SPEC}`,
    [
      [/^disconnect cannot happen \(no program is a postgres/, true],
      [/^lag, failover cannot happen \(no database has `replicaOf`/, true],
    ],
  ],
  [
    'races that PGlite hides',
    `programs: { a: 'ticker.js', db: 'pglite.js' }, faults: [], ${SPEC}`,
    [[/^PGlite ran transactions one after the other.*postgres\(\)/, 'note']],
  ],
  [
    'a description without checks',
    "programs: { a: 'idle.js' }, faults: []",
    [[/no `spec`/, 'note']],
  ],
])('a campaign reports as unchecked: %s', async ([, parts, gaps]) => {
  const dies = "setTimeout(() => { throw new Error('no table'); }, 5);";
  const pglite = `import '@electric-sql/pglite'; ${IDLE}`;
  const files = { 'dies.js': dies, 'api.js': IDLE, 'pglite.js': pglite };
  const system = await load(projectOf(parts, files));
  const { tally, failure } = batchOf(system);
  const notes = notesIn(tally.exercised).map((text) => ({ text, isFatal: 'note' }));
  expect([failure, [...gapsIn(tally.exercised), ...notes]]).toEqual([
    undefined,
    gaps.map(([text, isFatal]) => ({ text: expect.stringMatching(text), isFatal })),
  ]);
});

test('check() throws for a gap, unless `strict` is off', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
  onTestFinished(() => warn.mockRestore());
  const system = await load(projectOf("programs: { a: 'idle.js' }, faults: ['crash']"));
  expect(() => system.check({ seed: 1, runs: 2 })).toThrow('crash cannot happen');
  system.check({ seed: 1, runs: 2, strict: false });
  expect(warn.mock.calls).toEqual([
    [expect.stringContaining('crash cannot happen'), 'IronfleetWarning'],
  ]);
});

test('functions that never ran are listed with their source line', async () => {
  const files = {
    'a.ts': `import { used } from './lib.ts';
      import './old.cjs';
      import './ticker.js';
      interface Unused { a: number }
      export function refund(): void { [1].map(() => 2); }
      await used();
      if (crypto.getRandomValues(new Uint8Array(1))[0] < 128) setTimeout(function sometimes() {}, 1);`,
    'lib.ts': `type A = 1;
      export class Till { count = 0; open(): void {} }
      export const used = async () => new Till();`,
    'old.cjs': '\nexports.f = function legacy() {};',
  };
  const { tally } = batchOf(await load(projectOf("programs: { a: 'a.ts' }", files)), 8);
  expect(functionsNeverRun(tally.exercised).map((each) => each.replace(/:\d+ /, ' '))).toEqual([
    'a.ts:5 refund',
    'lib.ts:2 open',
    'old.cjs:2 legacy',
  ]);
});

test('the last line of a campaign has the gaps of all threads', async () => {
  const folder = projectOf(
    "programs: { a: 'a.js' }, faults: ['pause', 'crash'], spec: { initial: 0, next: { tick: () => 1, tock: () => 2 } }",
    { 'a.js': `${TICKER}\nfunction unused() {}` },
  );
  const args = ['campaign', 'system.js', '--seed', '1', '--jobs', '2', '--runs', '8'];
  const { code, stdout } = await ironfleet(folder, ...args);
  expect([code, stdout]).toEqual([
    1,
    expect.stringMatching(/never ran:\n {2}a.js:2:\d+ unused\n\n/),
  ]);
  expect(stdout).toMatch(
    /never happened:\n {2}tock is observed\n.*\nNOT GREEN: crash cannot happen .*\n$/,
  );
});

test('a gap fails a campaign and its JUnit file, unless `strict` is off', {
  tags: 'deep',
}, async () => {
  const folder = projectOf(
    "programs: { a: 'a.js' }, faults: ['pause', 'crash'], spec: { initial: 0, next: { tick: () => 1 } }",
    { 'a.js': TICKER },
  );
  const args = ['campaign', 'system.js', '--seed', '1', '--jobs', '1', '--runs', '4'];
  const { code, stdout } = await ironfleet(folder, ...args, '--junit', 'out.xml');
  expect(code).toBe(1);
  expect(stdout).toMatch(/not everything was checked\.\nNOT GREEN: crash cannot happen/);
  expect(readFileSync(join(folder, 'out.xml'), 'utf8')).toMatch(/name="crash cannot.*<failure/);
  expect(await ironfleet(folder, ...args, '--no-strict')).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(/\nGREEN: .*\nNot checked, .*: crash cannot happen/),
  });
});

test('a failure from another world version is retried with other seeds, and never reported as fixed', async () => {
  const parts = "programs: { a: 'a.js' }, spec: { initial: 0, next: { tick: () => false } }";
  const rare = TICKER.replace(
    "observe('tick')",
    "if (crypto.getRandomValues(new Uint8Array(1))[0] < 50) observe('tick')",
  );
  const system = await load(projectOf(parts, { 'a.js': rare }));
  const [service] = system.campaigns;
  const { world, ...old } = batchOf(system, 50).failure;
  const plan = Array.from({ length: 20 }, (_, seed) => ({ ...old.plan, seed })).find(
    (each) => service.behaviours(old.config).run(each).violation === undefined,
  );
  expect(reproduceInCurrentWorld(service, { ...old, world, plan }).note).toBeUndefined();
  const { failure, note } = reproduceInCurrentWorld(service, { ...old, plan });
  expect(note).toContain('the same violation');
  expect(service.behaviours(failure.config).run(failure.plan).violation.clause).toBe(
    old.refusal.clause,
  );
  const repaired = projectOf(parts, { 'a.js': IDLE });
  writeFileSync(join(repaired, 'old.json'), JSON.stringify({ ...old, module: 'system.js' }));
  expect(await ironfleet(repaired, 'replay', 'old.json')).toEqual({
    code: 1,
    stdout: expect.stringMatching(/^CANNOT REPEAT[\s\S]*may still be there/),
  });
});
