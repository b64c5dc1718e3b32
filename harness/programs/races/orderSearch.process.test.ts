import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { backendWith, deploymentIn, serverWith, verdictIn } from '../../dev/testing/backends.ts';
import { ROOT } from '../../dev/testing/pages.ts';
import { Random } from '../../simulator/random.ts';
import { run } from '../behaviour.ts';

/** Runs the search without its further orders. Returns the runs of pairs with at most one preemption, and the summary. */
async function pairRunsIn(folder: string) {
  const deployment = await deploymentIn(folder);
  const search = deployment.systematicSearch(1, undefined);
  const runs = [];
  while (!search.summary(0)[0].startsWith('Exhausted')) {
    const [{ config }] = search.take(1);
    const result = run(deployment, config, 1, undefined);
    search.record(deployment.feedbackOf(result));
    if (config.calls.length === 2 && !config.order.alternates) runs.push({ config, ...result });
  }
  return runs;
}

/** Each way to run one list up to some item, then all of the other, then the rest. */
const withOnePreemption = <Item>(a: readonly Item[], b: readonly Item[]): Item[][] =>
  [
    [a, b],
    [b, a],
  ].flatMap(([first, second]) =>
    first.map((_, index) => [...first.slice(0, index + 1), ...second, ...first.slice(index + 1)]),
  );

test.for([
  ['calls to another program', (label: string) => `await post('http://log/${label}');`],
  [
    'sleeps of any length',
    (label: string) => `console.log('${label}'); await sleep(${label === 'a1' ? 1_500 : 0});`,
  ],
] as const)('the search tries each order with one preemption of %s', async ([, stepOf]) => {
  const labels = [
    ['a1', 'a2', 'a3'],
    ['b1', 'b2'],
  ];
  const handlers = labels.map(
    (all, index) => `async '/${index}'() { ${all.map(stepOf).join('')} return [200]; }`,
  );
  const log = `import http from 'node:http';
    http.createServer(({ url }, response) => response.end(console.log(url.slice(1)))).listen(80);`;
  const folder = backendWith(
    { 'api.js': serverWith(`{ ${handlers} }`), 'log.js': log },
    "programs: { api: './api.js', log: './log.js' }, requests: { to: 'http://api', concurrent: ['GET /0', 'GET /1'] }",
  );
  const seen = (await pairRunsIn(folder))
    .filter(({ config: { calls } }) => calls[0].request.index !== calls[1].request.index)
    .map(({ checker }) =>
      checker.steps
        .flatMap(({ output }) => output)
        .flatMap((each) => (each.type === 'line' ? each.text : []))
        .join(),
    );
  const all = withOnePreemption(labels[0], labels[1]).map(String);
  // A process runs its timers in order, so a request cannot sleep twice within one short sleep of the other.
  const possible = stepOf('a').includes('sleep')
    ? ['a1,a2,a3,b1,b2', 'b1,b2,a1,a2,a3', 'a1,b1,b2,a2,a3']
    : all;
  expect(seen).toEqual(expect.arrayContaining(possible));
  if (possible === all) expect(new Set(seen)).toEqual(new Set(all));
  else expect(seen).not.toContain('b1,a1,a2,a3,b2');
});

test('a request stays ordered if its immediates run together with those of other work', {
  tags: 'deep',
}, async () => {
  const handler = `async '/'() {
    for (let step = 0; step < 6; step++) { await new Promise(setImmediate); await post('http://other'); }
    return [200];
  }`;
  const folder = backendWith(
    {
      'api.js': `const spin = (count) => count > 0 && setImmediate(spin, count - 1);
        setInterval(spin, 1, 3);
        ${serverWith(`{ ${handler} }`)}`,
      'other.js': serverWith('{}'),
    },
    "programs: { api: './api.js', other: './other.js' }, requests: { to: 'http://api', concurrent: ['GET /'], settle: 20 }",
  );
  const deployment = await deploymentIn(folder);
  const [{ config }] = deployment.systematicSearch(1, undefined).take(1);
  for (let seed = 1; seed <= 8; seed++) {
    const { choices, unordered } = run(deployment, config, seed, undefined).gate;
    expect(choices.filter(({ receiver }) => receiver === 'other').length).toBeGreaterThanOrEqual(
      12,
    );
    expect(unordered).toEqual([]);
  }
});

test.for([
  ["setInterval(() => post('http://other'), 300);", true],
  ['', false],
] as const)('the verdict names work that no request started: %j', async ([poller, isNamed]) => {
  const folder = backendWith(
    {
      'api.js': `${serverWith("{ '/': () => post('http://other').then(() => sleep(400)).then(() => [200]) }")} ${poller}`,
      'other.js': serverWith('{}'),
    },
    "programs: { api: './api.js', other: './other.js' }, requests: { to: 'http://api', concurrent: ['GET /'], ignore: ['other'] }",
  );
  const deployment = await deploymentIn(folder);
  const search = deployment.systematicSearch(1, undefined);
  for (const { config } of search.take(2))
    search.record(deployment.feedbackOf(run(deployment, config, 1, undefined)));
  expect(search.summary(2).some((line) => line.startsWith('Not ordered: work of api'))).toBe(
    isNamed,
  );
});

/** Statements over the shared variables `x` and `y`, and the per-request variable `local`. */
const READS = ['local = x', 'local = y', 'local = ++x'];
const WRITES = ['x = local + 1', 'y = local + 2', 'y++'];

/** Executes `[request, statement]` pairs with plain functions. Returns both responses and the final state. */
function outcomeOf(schedule: readonly (readonly [number, string])[]): string {
  const locals = [0, 0];
  let state = [0, 0];
  for (const [request, statement] of schedule)
    [locals[request], ...state] = new Function(
      'local',
      'x',
      'y',
      `${statement}; return [local, x, y];`,
    )(locals[request], ...state);
  return String([locals, state]);
}

test('on generated servers, the search refuses exactly the orders that are not serial', async () => {
  const verdicts = new Set<boolean>();
  for (let seed = 0; seed < 3; seed++) {
    const random = new Random(seed);
    const routes = [0, 1].map(() => [random.pick(READS), random.pick(WRITES)]);
    const handlers = routes.map(
      (statements, index) =>
        `async '/${index}'() { let local = 0; ${statements.join("; await post('http://other');")}; return [200, local]; }`,
    );
    const folder = backendWith(
      {
        'api.js': `let [x, y] = [0, 0]; ${serverWith(`{ ${handlers}, '/all': () => [200, [x, y]] }`)}`,
        'other.js': serverWith('{}'),
      },
      `programs: { api: './api.js', other: './other.js' },
        requests: { to: 'http://api', concurrent: ['POST /0', 'POST /1'], after: ['GET /all'], compare: 'body' }`,
    );
    const runs = await pairRunsIn(folder);
    for (const pair of [
      [0, 0],
      [0, 1],
      [1, 1],
    ]) {
      const [a, b] = pair.map((route, request) =>
        routes[route].map((statement) => [request, statement] as const),
      );
      const serial = [outcomeOf([...a, ...b]), outcomeOf([...b, ...a])];
      const hasRace = withOnePreemption(a, b).some(
        (schedule) => !serial.includes(outcomeOf(schedule)),
      );
      const own = runs.filter(
        ({ config }) => String(config.calls.map(({ request }) => request.index)) === String(pair),
      );
      expect(
        own.some(({ violation }) => violation),
        `seed ${seed}, pair ${pair}`,
      ).toBe(hasRace);
      verdicts.add(hasRace);
    }
  }
  expect(verdicts.size).toBe(2);
});

const SERVER = `let [isLocked, count, free] = [false, 0, 3];
  const waiting = [];
  async function withConnection(work) {
    if (free-- <= 0) await new Promise((done) => waiting.push(done));
    try { return await work(); } finally { free++; waiting.shift()?.(); }
  }
  ${serverWith(`{
    async '/polled'() {
      for (let tries = 0; isLocked; tries++) { if (tries === 5) return [423]; await sleep(90); }
      isLocked = true; const old = count; await post('http://pay/slow'); count = old + 1; isLocked = false;
      return [200];
    },
    async '/deadline'() { return Promise.race([post('http://pay/none').then(() => [200]), sleep(60).then(() => [504])]); },
    '/slow': () => post('http://pay/slow').then(() => [200]),
    '/nested': () => withConnection(async () => { await sleep(20); return withConnection(() => [200]); }),
    async '/charge'() { if (count === 0) await post('http://pay/charge'); count = 1; return [200]; },
    async '/keyed'() { if (count === 0) await post('http://pay/charge', { 'idempotency-key': 'k' }); count = 1; return [200]; },
    async '/endless'() { (async () => { for (;;) await post('http://pay/none'); })(); return [202]; },
    '/count': () => [200, count],
  }`)}`;

const backendFor = (requests: string) =>
  backendWith(
    { 'api.js': SERVER, 'pay.js': serverWith("{ '/slow': () => sleep(100).then(() => [200]) }") },
    `programs: { api: './api.js', pay: './pay.js' }, requests: { to: 'http://api', after: ['GET /count'], ${requests} }`,
  );

test.for([
  ['a polled lock', "concurrent: ['POST /polled']", 8, /^green: $/],
  [
    'a timeout while the other request is slow',
    "concurrent: ['POST /deadline', 'POST /slow']",
    22,
    /^green: $/,
  ],
  [
    'an exhausted pool',
    "concurrent: ['POST /nested']",
    4,
    /Of 3 × POST \/nested at once, 3 got no response/,
  ],
  [
    'a repeated call',
    "concurrent: ['POST /charge']",
    1,
    /pay.POST \/charge has 1 extra call.*ignore: \['pay.POST \/charge'\]/s,
  ],
  [
    'an ignored call',
    "concurrent: ['POST /charge'], ignore: ['pay']",
    1,
    /^green: \nNot compared \(ignored\): pay.POST/,
  ],
  ['an idempotent call', "concurrent: ['POST /keyed']", 6, /^green: $/],
  [
    'work that never ends',
    "concurrent: ['POST /endless'], settle: 50",
    2,
    /^refused: .*pay.POST \/none has \d+ and \d+ calls in two runs of one serial order/s,
  ],
] as const)('the verdict on %s', async ([, requests, runs, verdict]) => {
  expect(await verdictIn(backendFor(requests), runs)).toMatch(verdict);
});

test('a call that is repeated after a crash is refused, unless it has an idempotency key', async () => {
  const verdict = await verdictIn(backendFor("concurrent: ['POST /keyed']"), 6, 'crash');
  expect(verdict).toBe('green: ');
  const folder = backendWith(
    {
      'api.js': serverWith(
        "{ '/pay': async () => (await post('http://pay/paid')) === 200 ? [409] : [await post('http://pay/charge'), await post('http://pay/done')] }",
      ),
      'pay.js': `let isPaid = false; ${serverWith("{ '/paid': () => [isPaid ? 200 : 404], '/charge': () => [200], '/done': () => [200, isPaid = true] }")}`,
    },
    "programs: { api: './api.js', pay: './pay.js' }, requests: { to: 'http://api', concurrent: ['POST /pay'], ignore: ['POST /paid'] }",
  );
  const deployment = await deploymentIn(folder);
  const search = deployment.systematicSearch(1, ['crash']);
  const details = [];
  for (let taken = search.take(1); taken.length > 0; taken = search.take(1)) {
    const [{ config }] = taken;
    const result =
      config.calls.length === 1 || config.faults.length > 0
        ? run(deployment, config, 1, undefined)
        : undefined;
    details.push(...(result?.violation?.details ?? []));
    search.record(result && deployment.feedbackOf(result));
  }
  expect(details.join('\n')).toMatch(
    /was killed.*pay.POST \/charge has 1 extra call.*ignore: \['POST \/paid', 'pay.POST \/charge'\]/s,
  );
});

test('the verdict says what was exhausted and what was cut, on any number of threads', {
  tags: 'deep',
}, () => {
  const cwd = backendFor("concurrent: ['POST /keyed']");
  const campaign = (...args: string[]) => {
    const cli = [
      join(ROOT, 'dist/harness/cli.js'),
      'campaign',
      'system.js',
      '--seed',
      '1',
      '--json',
      ...args,
    ];
    const { stdout } = spawnSync(process.execPath, cli, { cwd, encoding: 'utf8' });
    const { verdict, scope, tally } = JSON.parse(stdout.trim().split('\n').at(-1));
    return { verdict, scope, behaviours: tally.behaviours, steps: tally.steps };
  };
  const complete = campaign('--runs', '14', '--jobs', '1');
  expect(complete).toMatchObject({ verdict: 'green', behaviours: 14 });
  expect(complete.scope.join(' ')).toMatch(
    /^Exhausted: the \d+ orders with at most one preemption.* 1 burst of 32 .*Crashes were not tried/,
  );
  expect(campaign('--runs', '14', '--jobs', '2')).toEqual(complete);
  expect(campaign('--runs', '4', '--jobs', '1').scope.join(' ')).toMatch(
    /^Tried 2 orders.*Not tried: at least \d+ orders/,
  );
});
