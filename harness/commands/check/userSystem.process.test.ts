import { execFile } from 'node:child_process';
import { mkdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeAll, describe, expect, test } from 'vitest';
import { testFolder } from '../../dev/testing/testFolder.ts';

const PACKAGE = fileURLToPath(new URL('../../..', import.meta.url));

/** A host passes a token to itself; it holds it for `limit` rounds at most. */
const ring = ({ pass = 'update({ round: state.round + 1 });', limit = 5 } = {}) => `
import { defineSystem } from 'ironfleet/harness';

/** Valid as TypeScript and as JavaScript, which loads faster. */

export default defineSystem({
  name: 'ring',
  hosts: 2,
  settings: { greedy: [false, true] },
  messages: { token: { round: 'number' } },
  initial: () => ({ round: 0 }),
  actions: {
    pass({ state, update }) {
      ${pass}
    },
  },
  spec: {
    view: ({ hosts }) => hosts[0].state.round,
    next: { 'rounds are few': (_, round) => round < ${limit} },
  },
});
`;

const folder = testFolder();
const write = (name: string, content: string): void => writeFileSync(join(folder, name), content);

beforeAll(() => {
  mkdirSync(join(folder, 'node_modules'));
  symlinkSync(PACKAGE, join(folder, 'node_modules', 'ironfleet'));
  write('ring.ts', ring());
});

const ironfleet = (...args: readonly string[]) =>
  new Promise<{ code: number; stdout: string; stderr: string }>((resolve) => {
    const cli = join(PACKAGE, 'dist/harness/cli.js');
    execFile(process.execPath, [cli, ...args], { cwd: folder }, (error, stdout, stderr) => {
      const code = typeof error?.code === 'number' ? error.code : error === null ? 0 : -1;
      resolve({ code, stdout, stderr });
    });
  });

describe('a setting that is named like a flag of the command', () => {
  const explore = (setting: string, ...args: readonly string[]) => {
    write('flag.mjs', ring({ pass: '' }).replace('greedy: [false, true]', setting));
    return ironfleet('explore', './flag.mjs', '--jobs', '1', ...args);
  };

  test('gets `--version`, which otherwise prints the version', async () => {
    expect((await explore('version: [1, 2]', '--version', '3')).stderr).toContain('one of 1, 2');
    expect((await explore('', '--version')).stdout).toMatch(/^\d+\.\d+\S+\n$/);
  });

  test('is reported if a negated flag would fix its value', async () => {
    const setting = 'liveness: [false, true]';
    expect((await explore(setting)).stderr).toContain('has --no-liveness; rename the setting');
    expect((await explore(setting, '--liveness')).stdout).toContain('ring, 2 hosts');
  });
});

test('a module may be any TypeScript', async () => {
  write('tsconfig.json', '{ "compilerOptions": { "paths": { "@own/*": ["./*"] } } }');
  write(
    'limit.ts',
    'export enum Limit { rounds = 5 }\nexport class Few { constructor(readonly n: number) {} }',
  );
  const imports = [
    "import { Few } from './limit.js';",
    "import { Limit } from './limit';",
    "import { Limit as Same } from '@own/limit';",
  ];
  const pass =
    'if (state.round + 1 < new Few(Math.min(Limit.rounds, Same.rounds)).n) update({ round: state.round + 1 });';
  write('typed.ts', imports.join('\n') + ring({ pass }));
  expect(await ironfleet('explore', './typed.ts', '--jobs', '1')).toMatchObject({
    code: 0,
    stderr: '',
  });
});

test('a campaign accepts a module, and its failure replays after files are moved', async () => {
  const help = await ironfleet('campaign', './ring.ts', '--help');
  expect(help.stdout).toContain('--greedy');
  const failed = await ironfleet('campaign', './ring.ts', '--seed', '1', '--jobs', '1');
  expect(failed.code).toBe(1);
  expect(failed.stdout).toContain('✗ rounds are few');
  expect(failed.stdout).toContain('  pass in the protocol: ring.ts:13\n  clause: ring.ts:19\n');

  const replayed = await ironfleet('replay', 'ring.failure.json');
  expect(replayed).toMatchObject({ code: 1, stderr: '' });
  expect(replayed.stdout).toContain('✗ rounds are few');
  mkdirSync(join(folder, 'failures'));
  renameSync(join(folder, 'ring.failure.json'), join(folder, 'failures/ring.json'));
  expect(await ironfleet('replay', 'failures/ring.json')).toMatchObject({ code: 1, stderr: '' });

  write('repaired.mjs', ring({ limit: 1e9 }));
  const repaired = await ironfleet('replay', 'failures/ring.json', '--system', './repaired.mjs');
  expect(repaired).toMatchObject({ code: 0, stderr: '' });
});

test.each([
  ['the implementation is printed before it is shrunk, without an exploration', -1, 'B1'],
  ['the protocol is left to the exploration', 1, 'B3'],
])('a mistake of %s', async (_, increment, boundary) => {
  const implementation = `implementation: {
    create: () => ({ round: 0, receive() {}, act() { this.round += ${increment}; return 'pass'; } }),
    state: ({ round }) => ({ round }),
  },`;
  write('hosts.mjs', ring().replace('spec: {', `${implementation} spec: {`));
  const { stdout, stderr } = await ironfleet('campaign', './hosts.mjs', '--seed', '1', '--verbose');
  const isOfHosts = boundary === 'B1';
  expect(stdout).toContain(`REFUSED at ${boundary}`);
  expect(/explored/i.test(stdout)).toBe(!isOfHosts);
  expect(/^Found a violation.*\nB1 .*\n {2}✗ /m.test(stderr)).toBe(isOfHosts);
});

test('replaying a failure whose module is missing suggests --system', async () => {
  write('gone.mjs', ring());
  await ironfleet('campaign', './gone.mjs', '--seed', '1', '--jobs', '1');
  rmSync(join(folder, 'gone.mjs'));
  const { code, stderr } = await ironfleet('replay', 'gone.failure.json');
  expect(code).toBe(2);
  expect(stderr).toContain('is not in gone.mjs any more; give its module: --system ./ring.ts');
});

test('a program that calls defineServer starts no server while it is checked', {
  tags: 'deep',
}, async () => {
  write(
    'echo.ts',
    `import { defineServer, type Service } from 'ironfleet';
class Echo implements Service {
  static readonly serviceName = 'Echo';
  static initialize = (): Echo => new Echo();
  static deserialize = (): Echo => new Echo();
  serialize(): Uint8Array { return new Uint8Array(0); }
  handleRequest(request: Uint8Array): Uint8Array { return request.slice(); }
}
await defineServer(Echo);
`,
  );
  const call = { client: '1', invoked: 1, completed: 2, request: '07', reply: '07' };
  const header = { format: 'ironfleet-history', version: 1, service: 'Echo' };
  const lines = [header, call, { end: true, calls: 1 }].map((line) => JSON.stringify(line));
  write('echo.history', `${lines.join('\n')}\n`);
  const checked = await ironfleet('check-history', './echo.ts', 'echo.history');
  expect(checked).toMatchObject({ code: 0, stderr: '' });
  expect(checked.stdout).toContain('LINEARIZABLE: what clients of Echo saw');
  const campaign = await ironfleet('campaign', './echo.ts');
  expect(campaign.stderr).toContain('echo.ts exports no generator of requests');
});

test.each([
  ['randomness', 'Math.random() < 0.5', '`Math.random`: use `choose` instead'],
  ['a clock', 'performance.now() % 1 < 0.5', '`performance.now`: read `now`'],
  [
    'a global',
    '(globalThis.n = (globalThis.n ?? 0) + 1) % 7 < 3',
    'determinism: two runs of this system differ',
  ],
])(
  'a system that uses %s fails the determinism check, with a hint',
  { tags: 'deep' },
  async (name, condition, hint) => {
    const pass = `if (${condition}) update({ round: state.round + 1 });`;
    const file = `${name.replace(' ', '')}.mjs`;
    write(file, ring({ pass, limit: 1e9 }));
    const { code, stdout } = await ironfleet(
      'campaign',
      file,
      '--runs',
      '200',
      '--seed',
      '1',
      '--jobs',
      '1',
    );
    expect(code).toBe(1);
    expect(stdout).toContain(hint);
    const replayed = await ironfleet('replay', file.replace('.mjs', '.failure.json'));
    expect(replayed.code).toBe(1);
  },
);

test('an error in a system description is a usage error, not an internal error', {
  tags: 'deep',
}, async () => {
  const clients = `clients: {
    request: () => { throw new Error('no request'); },
    answers: () => true,
    machine: { initial: 0, handle: (state, reply) => ({ state, reply }) },
  },`;
  write('clients.mjs', ring({ limit: 1e9 }).replace('  spec: {', `  ${clients}\n  spec: {`));
  // Campaigns run in threads of their own, and so does each instance of the explorer.
  for (const [command, ...options] of [['campaign', '--seed', '1'], ['explore']]) {
    const { code, stderr } = await ironfleet(command, './clients.mjs', ...options);
    expect({ code, stderr }).toMatchObject({
      code: 2,
      stderr: expect.stringContaining(
        'ERROR - ring: `clients.request`: it throws Error: no request',
      ),
    });
    expect(stderr).not.toContain('INTERNAL');
  }
});

describe.concurrent('a module without a usable system is rejected in one line', {
  tags: 'deep',
}, () => {
  test.each([
    ['missing.ts', undefined, 'There is no file missing.ts; give a module that exports a system'],
    ['folder.ts', '', 'folder.ts is a folder; give the module in it that exports a system'],
    ['syntax.ts', 'const a = 1;\nlet b: = 2;', 'syntax.ts, line 2, does not compile: '],
    [
      'other.mjs',
      'export default { name: "a" };',
      'other.mjs exports no system; its default export',
    ],
    ['throws.ts', '\nthrow new Error("no");', 'throws.ts, line 2, failed while it was loaded: no'],
    ['timer.mjs', `setInterval(() => {}, 9);\n${ring()}`, 'timer.mjs keeps something running'],
    ['waits.mjs', 'await new Promise(() => {});', 'waits.mjs ended before it was loaded'],
    ['loops.mjs', 'while (true);', 'loops.mjs was not loaded within 10 seconds of'],
    ['ring', undefined, 'There is no system "ring"; did you mean ./ring.ts?'],
  ])('%s', async (name, content, message) => {
    if (content === '') mkdirSync(join(folder, name));
    else if (content !== undefined) write(name, content);
    const { code, stdout, stderr } = await ironfleet('campaign', name);
    expect({ code, stdout }).toEqual({ code: 2, stdout: '' });
    expect(stderr).toContain(message);
    expect(stderr.trim().split('\n')).toHaveLength(1);
  });
});

describe('a campaign of a service class', () => {
  const tally = (reply: string) => `import { defineServer } from 'ironfleet';
const YEAR = new Date().getFullYear();
const create = (count) => ({
  serialize: () => Buffer.from(String(count)),
  handleRequest() { console.log(++count); return Buffer.from(String(${reply})); },
});
export const request = () => Buffer.from('add');
await defineServer({
  serviceName: 'Tally',
  initialize: () => create(0),
  deserialize: (bytes) => create(Number(Buffer.from(bytes))),
});`;
  const campaign = async (reply: string, ...args: readonly string[]) => {
    write('tally.mjs', tally(reply));
    const { code, stdout } = await ironfleet(
      'campaign',
      './tally.mjs',
      '--runs=20',
      '--seed=1',
      '--json',
      ...args,
    );
    return { code, ...JSON.parse(stdout) };
  };

  test('finds a date that the module read when it was loaded', async () => {
    const findings = [{ check: 'process', source: 'tally.mjs:5', events: [{ request: 'add' }] }];
    expect(await campaign('YEAR')).toMatchObject({ code: 1, verdict: 'refused', findings });
  });

  test('saves a changed rule for replay', { tags: 'deep' }, async () => {
    write('old.mjs', tally('count'));
    expect(await campaign('-count', '--previous=./old.mjs')).toMatchObject({
      code: 1,
      findings: [{ check: 'replies' }],
    });
    expect((await ironfleet('replay', 'tally.failure.json')).code).toBe(1);
    expect(await campaign('count', '--previous=./old.mjs')).toMatchObject({ code: 0 });
    expect((await ironfleet('replay', 'tally.failure.json')).code).toBe(0);
  });

  test('reports a loop that never ends', { tags: 'deep' }, async () => {
    const { findings } = await campaign('(() => { for (;;); })()');
    expect(findings).toMatchObject([{ clause: 'each method of the service returns' }]);
  });
});

describe('messages, actions, fields and properties keep a name that a host has too', () => {
  const system = (property: string) => `
import { defineSystem } from 'ironfleet/harness';

export default defineSystem({
  name: 'names',
  hosts: 2,
  messages: { a: { b: 'number' } },
  initial: () => ({ a: 0 }),
  actions: {
    b({ me, state, update, send }) {
      if (me !== 'a' || state.a > 0) return;
      update({ a: 1 });
      send('b', { type: 'a', b: 1 });
    },
  },
  on: { a: ({ update }) => update({ a: 2 }) },
  ${property},
});
`;
  const safety = 'invariants: { small: ({ hosts }) => hosts[1].state.a < 2 }';
  const liveness = "eventually: { 'a host has 3': ({ hosts }) => hosts[1].state.a === 3 }";

  test.each([
    ['campaign', safety, ['sends a(b 1) to B', 'receives a(b 1) from A']],
    ['campaign', liveness, ['still missing: a host has 3']],
    ['explore', safety, ['A b → B: a(b 1)', 'B a ← A: a(b 1)', 'state.a 2']],
    ['explore', liveness, ['never: a host has 3']],
  ])('in %s with %s', async (command, property, lines) => {
    write('names.mjs', system(property));
    const { stdout } = await ironfleet(command, './names.mjs', '--jobs', '1');
    for (const line of lines) expect(stdout).toContain(line);
  });
});
