/**
 * Each kind of gap and warning, through the command, `check()`, and `behaviours()` under fast-check and `test.prop`.
 *
 * @module-tag scaled
 */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { serverWith } from '../testing/backends.ts';
import { ROOT } from '../testing/pages.ts';
import { projectWith } from '../testing/programs.ts';
import { byTier } from '../testing/tiers.ts';

const RUNS = 6;

const FILES = {
  'idle.js': 'setInterval(() => {}, 5000);',
  'dies.js': "setTimeout(() => { throw new Error('no table'); }, 5);",
  'ticker.js':
    "import { observe } from 'ironfleet/harness'; setInterval(() => observe('tick'), 50);",
  'poller.js': "setInterval(() => console.log('poll'), 5000);",
  'lost.js': "import './idle.js'; await fetch('http://nowhere').catch(() => {});",
  'api.js': `import { Redis } from 'ioredis';
    let count = 0;
    let redis;
    ${serverWith(`{
      '/add': () => [200, ++count],
      '/count': () => [200, count],
      '/private': () => [401],
      '/broken': () => [500],
      async '/ticket'() { const ticket = count + 1; await sleep(5); count++; return [200, { ticket }]; },
      async '/limited'() { if (count >= 6) return [409]; await sleep(50); count++; return [200]; },
      async '/logged'() {
        const old = count;
        await (redis ??= new Redis('redis://cache')).rpush('log', 'edit');
        return old === count ? [200, ++count] : [409];
      },
    }`)}`,
};

const backend = (requests: string, programs = '') => `definePrograms({ name,
  programs: { api: './api.js', ${programs} },
  requests: { to: 'http://api', after: ['GET /count'], concurrent: ['POST /add'], ${requests} } })`;

const programs = (parts: string) => `definePrograms({ name, duration: 200, within: 1000, faults: [],
  programs: { a: './ticker.js' }, spec: { initial: 0, next: { tick: (n) => n + 1 } }, ${parts} })`;

const ADD =
  'add: { after: 100, do: ({ state, update }) => update({ count: (state.count + 2) % 6 }) }';

const model = (parts: string) => `defineSystem({ name, hosts: 1, messages: {},
  initial: () => ({ count: 0 }), actions: { ${ADD} },
  invariants: { even: ({ hosts }) => hosts[0].state.count % 2 === 0 }, ${parts} })`;

const leadsToZero = (count: number) =>
  model(
    `eventually: { reset: (now, then) => then.hosts[0].state.count !== ${count} || now.hosts[0].state.count === 0 }`,
  );

const THROWING_CLIENTS = `clients: { request: () => 1, call: () => fetch('http://a/'),
  machine: { initial: 0, handle: (state) => ({ state, reply: 0 }) } }`;

/** `strict` fails with that option. `goal` is a warning, except that `check()` expects a test to meet its own goals. */
type Row = [
  description: string,
  verdict: 'passes' | 'warns' | 'fails' | 'strict' | 'goal',
  text?: RegExp,
];

const COMMON: Record<string, Row> = {
  'only 401': [
    backend("concurrent: ['POST /private']"),
    'fails',
    /no concurrent request succeeded \(status 401/,
  ],
  'a timer that never fires': [
    backend('', "poller: './poller.js'"),
    'warns',
    /poller.js:1 never fired .*settle: 6000/,
  ],
  'a premise that never holds': [leadsToZero(3), 'warns', /"reset" .* premise never held/],
};

const OTHERS: Record<string, Row> = {
  'a correct backend': [backend('', "idle: './idle.js'"), 'passes'],
  'only 500': [backend("concurrent: ['POST /broken']"), 'fails', /succeeded \(status 500/],
  'a request that never succeeds': [
    backend("setup: ['POST /private']"),
    'warns',
    /`setup` never succeeded/,
  ],
  'state that is not read': [backend('after: []'), 'warns', /no state was read/],
  'an unknown host': [backend('', "lost: './lost.js'"), 'warns', /tried to reach nowhere/],
  'a body that differs': [
    backend("concurrent: ['POST /ticket']"),
    'warns',
    /body.ticket is \d+ instead of \d/,
  ],
  'a body that differs, with `requests.strict`': [
    backend("concurrent: ['POST /ticket'], strict: true"),
    'fails',
    /ignore: \['POST \/ticket.body.ticket'\]/,
  ],
  'a log of retryable requests': [
    backend("concurrent: ['POST /logged'], retryable: [409]", 'cache: redis()'),
    'warns',
    /added to cache.log \(.*"edit"/,
  ],
  'a race that needs a burst': [
    backend("concurrent: ['POST /limited']"),
    'fails',
    /All 7 POST \/limited got 200/,
  ],
  'a timer that never fires, with `strict`': [
    backend('', "poller: './poller.js'"),
    'strict',
    /never fired/,
  ],
  'a program that never starts': [
    programs("programs: { a: './ticker.js', b: { run: './idle.js', after: 'a' } }"),
    'fails',
    /b never started/,
  ],
  'a program that always dies': [
    programs("programs: { a: './ticker.js', b: { run: './dies.js', exit: 'restart' } }"),
    'fails',
    /b died in/,
  ],
  'calls that always throw': [programs(THROWING_CLIENTS), 'fails', /got no reply/],
  'an impossible fault': [programs("faults: ['crash']"), 'fails', /crash cannot happen/],
  'a fault without effect': [programs("faults: ['dns']"), 'warns', /dns never took effect/],
  'no property': [programs('spec: undefined'), 'warns', /no `spec`/],
  'no observation': [
    programs("programs: { a: './idle.js' }"),
    'fails',
    /nothing was checked at B3/,
  ],
  'a premise of programs that holds': [programs('eventually: { ticked: (n) => n > 0 }'), 'passes'],
  'a premise of programs that never holds': [
    programs('eventually: { done: (now, then) => then >= 0 || now === 0 }'),
    'warns',
    /premise never held/,
  ],
  'a premise that holds': [leadsToZero(4), 'passes'],
  'a specification without steps': [
    model('spec: { view: () => 0, next: { grows: (a, b) => b > a } }'),
    'fails',
    /never took a step/,
  ],
  'an action that is never taken': [model('timers: { ping() {} }'), 'warns', /a host takes ping/],
  'a missed goal': [
    model('sometimes: { odd: ({ hosts }) => hosts[0].state.count === 3 }'),
    'goal',
    /\bodd\b/,
  ],
};

const ROWS = Object.entries(byTier({ gate: COMMON, deep: { ...COMMON, ...OTHERS } }));

const PARAMETERS = `{ seed: 1, numRuns: ${RUNS} }`;
const TESTS = {
  check: (system: string, strict: boolean) =>
    `test('${system}', () => ${system}.check({ seed: 1, runs: ${RUNS}, strict: ${strict} }));`,
  assert: (system: string, strict: boolean) =>
    `test('${system}', () => fc.assert(fc.property(${system}.behaviours({ strict: ${strict} }), (each) => each.check()), ${PARAMETERS}));`,
  prop: (system: string, strict: boolean) =>
    `test.prop([${system}.behaviours({ strict: ${strict} })], ${PARAMETERS})('${system}', (each) => each.check());`,
};

const DESCRIPTIONS = Object.fromEntries(
  ROWS.map(([, [description]], index) => [
    `system${index}.js`,
    `import { definePrograms, defineSystem, redis } from 'ironfleet/harness';
      const name = 'system${index}';
      export default ${description};`,
  ]),
);

const node = (cwd: string, file: string, args: string) =>
  spawnSync(process.execPath, [join(ROOT, file), ...args.trim().split(' ')], {
    cwd,
    encoding: 'utf8',
  });

function expectVerdicts(
  way: string,
  resultOf: (index: number, isStrict: boolean) => { failure?: string; warning?: string },
) {
  for (const [index, [name, [, verdict, text]]] of ROWS.entries()) {
    const fails = ['fails', 'strict'].includes(verdict) || (verdict === 'goal' && way === 'check');
    const expected = { [fails ? 'failure' : 'warning']: text && expect.stringMatching(text) };
    expect.soft(resultOf(index, verdict === 'strict'), name).toEqual(expected);
  }
}

test('the verdicts of the command', () => {
  const folder = projectWith({ ...FILES, ...DESCRIPTIONS });
  expectVerdicts('command', (index, isStrict) => {
    const args = `campaign ./system${index}.js --seed 1 --jobs 1 --runs ${RUNS} ${isStrict ? '--strict' : ''}`;
    const { status, stdout, stderr } = node(folder, 'dist/harness/cli.js', args);
    expect([0, 1], stderr).toContain(status);
    return status === 1
      ? { failure: stdout }
      : { warning: /^(?:GREEN, but|But this never).*/ms.exec(stdout)?.[0] };
  });
});

test.for(Object.entries(TESTS))('the verdicts of %s under vitest', ([way, testOf]) => {
  const source = [
    "import { fc, test } from '@fast-check/vitest';",
    'fc.configureGlobal({ includeErrorInReport: true });',
    ...ROWS.map(
      ([, [, verdict]], index) =>
        `import system${index} from './system${index}.js'; ${testOf(`system${index}`, verdict === 'strict')}`,
    ),
  ];
  const folder = projectWith({
    ...FILES,
    ...DESCRIPTIONS,
    'ways.test.js': source.join('\n'),
    'vitest.config.js':
      'export default { test: { testTimeout: 0, server: { deps: { external: [/\\/dist\\//] } } } };',
  });
  const { stderr } = node(
    folder,
    'node_modules/vitest/vitest.mjs',
    'run --reporter=json --outputFile=out.json',
  );
  const [{ assertionResults, message }] = JSON.parse(
    readFileSync(join(folder, 'out.json'), 'utf8'),
  ).testResults;
  expect(assertionResults, message).toHaveLength(ROWS.length);
  expect(stderr).not.toContain('nothing is wrong');
  expectVerdicts(way, (index) => ({
    failure: assertionResults[index].failureMessages[0],
    warning: new RegExp(`IronfleetWarning: system${index}: .*`).exec(stderr)?.[0],
  }));
});
