import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { addExercised, formatGaps, gapsIn, notesIn } from '../../campaign/coverage/gaps.ts';
import { backendWith, deploymentIn, serverWith } from '../../dev/testing/backends.ts';
import { ROOT } from '../../dev/testing/pages.ts';
import { Random } from '../../simulator/random.ts';
import { run } from '../behaviour.ts';
import type { Deployment } from '../deployment.ts';

const SERVER = `let [balance, isTaken, isLocked, latest] = [0, false, false, 0];
  const token = crypto.randomUUID();
  const coins = Object.fromEntries([...'abcdefghijklmnop'].map((name) => [name, crypto.randomUUID() < '8']));
  const deposit = async () => { const old = balance; await sleep(5); balance = old + 1; return [200]; };
  ${serverWith(`{
    async '/signup'() { if (isTaken) return [409]; await sleep(5); isTaken = true; return [201, { id: crypto.randomUUID() }]; },
    '/deposit': deposit,
    '/balance': () => [200, { balance }],
    '/login': () => [200, { token }, { 'set-cookie': 'session=' + token + '; Secure' }],
    '/private': ({ headers }) => headers.cookie === 'session=' + token && headers.authorization === token ? deposit() : [401],
    async '/optimistic'() { const old = balance; await sleep(5); return old === balance ? [200, ++balance] : [409]; },
    async '/halfDone'() { const old = balance++; await sleep(5); return old + 1 === balance ? [200] : [409]; },
    async '/stuck'() { if (isLocked) await new Promise(() => {}); isLocked = true; await sleep(5); isLocked = false; return [200]; },
    '/later'() { setTimeout(() => balance++, 200); return [202]; },
    async '/redeem'() { if (isTaken) return [200, { errors: [{ extensions: { code: 'USED' } }] }]; await sleep(5); isTaken = true; return [200]; },
    async '/versioned'() { const old = balance; await sleep(5); return [200, old === balance ? ++balance : { error: 'STALE' }]; },
    async '/denied'() { await sleep(5); return [200, { errors: [{ message: 'Log in first' }], data: null }]; },
    async '/form'() { if (isTaken) return [303, '', { location: '/taken' }]; await sleep(5); isTaken = true; return [303, '', { location: '/welcome/' + crypto.randomUUID() }]; },
    '/fragile'() { if (latest && Date.now() - latest > 900) setTimeout(() => { throw new Error('late'); }, 50); latest = Date.now(); return [200]; },
    '/coins': () => [200, coins],
    '/limited'() { const before = latest; latest = Date.now(); return [latest - before < 500 ? 429 : 200]; },
    '/clock': () => [200, { balance, notes: 'x'.repeat(80), now: Date.now() }],
  }`)}`;

const folderFor = (server: string, parts: string) =>
  backendWith({ 'api.js': server }, `programs: { api: './api.js' }, ${parts}`);

const runSeed = (deployment: Deployment, seed: number) =>
  run(deployment, deployment.generateScenario(new Random(seed), undefined), seed, undefined);

/** Runs a few behaviours. Returns the first violation or error, or else the coverage gaps. */
async function verdictOf(requests: string): Promise<string> {
  const deployment = await deploymentIn(
    folderFor(SERVER, `requests: { to: 'http://api', ${requests} }`),
  );
  const exercised = {};
  try {
    for (let seed = 1; seed <= 6; seed++) {
      const result = runSeed(deployment, seed);
      if (result.violation) return result.violation.details.map((line) => line.trim()).join(' ');
      addExercised(exercised, deployment.exercised(result, {}));
    }
  } catch (error) {
    return `error: ${error.message}`;
  }
  const gaps = gapsIn(exercised);
  return gaps.length > 0 ? `not green: ${formatGaps(gaps)}` : `green: ${notesIn(exercised)}`;
}

const BALANCE = "after: ['GET /balance']";
const PRIVATE = `([{ body }]) => ({ method: 'POST', path: '/private', headers: { authorization: body.token } })`;

test.for([
  [
    'a lost update',
    `concurrent: ['POST /deposit'], ${BALANCE}`,
    /Then GET \/balance got 200 {"balance":\d}. One after the other, GET \/balance gets 200 {"balance":[234]}/,
  ],
  [
    'a token and a cookie',
    `setup: ['POST /login'], concurrent: [${PRIVATE}], ${BALANCE}`,
    /POST \/private got 200. Then GET/,
  ],
  [
    'a request that never ends',
    "concurrent: ['POST /stuck']",
    /got 200.* no response \(timeout after 10000 ms\).*the \w+ gets 200/,
  ],
  ['a conflict', `concurrent: ['POST /optimistic'], ${BALANCE}`, / 409.*If 409 means/],
  [
    'a conflict with an effect',
    `concurrent: ['POST /halfDone'], ${BALANCE}`,
    /Apart from that: GET \/balance.body.balance is .*retryable: \[409\], ignore: /,
  ],
  [
    'a retryable conflict',
    `concurrent: ['POST /optimistic'], ${BALANCE}, retryable: [409]`,
    /^green: $/,
  ],
  [
    'a retryable conflict with an effect',
    `concurrent: ['POST /halfDone'], ${BALANCE}, retryable: [409]`,
    /must have no effect/,
  ],
  ['work after the response', `concurrent: ['POST /later'], ${BALANCE}`, /^green: $/],
  [
    'a serial run that crashes after its responses',
    "concurrent: ['POST /fragile']",
    /A serial run ended before its data was read: it is false that/,
  ],
  ['a rate limit', "concurrent: ['GET /limited']", /^green: $/],
  [
    'ids',
    "concurrent: ['POST /signup'], compare: 'body'",
    /POST \/signup got 201.*the \w+ gets 409/,
  ],
  ['times', "concurrent: ['POST /later'], after: ['GET /clock']", /^green: $/],
  [
    'a lost update beside times',
    "concurrent: ['POST /deposit'], after: ['GET /clock']",
    /Then GET \/clock got 200 {"balance":\d/,
  ],
  [
    'times that `compare` returns',
    "concurrent: ['POST /later'], after: [{ path: '/clock', compare: ({ body }) => body }]",
    /GET \/clock varies even if no requests overlap.*\(.now is \d+, not \d+\)/s,
  ],
  [
    'times at a path with an id from `setup`',
    "setup: ['POST /login'], concurrent: ['POST /later'], after: [([{ body }]) => 'GET /clock?' + body.token]",
    /^green: $/,
  ],
  ['a random choice of two', "concurrent: ['POST /later'], after: ['GET /coins']", /^green: $/],
  [
    'an ignored field',
    "concurrent: ['POST /deposit'], after: ['GET /clock'], ignore: ['balance']",
    /^green: $/,
  ],
  [
    'an error with the status 200',
    "concurrent: ['POST /redeem']",
    /POST \/redeem got 200.*gets 200 with the error "USED"/,
  ],
  ['the same, if only statuses count', "concurrent: ['POST /redeem'], compare: 'status'", /^green/],
  [
    'a retryable error',
    `concurrent: ['POST /versioned'], ${BALANCE}, retryable: ['STALE']`,
    /^green: $/,
  ],
  [
    'only errors',
    "concurrent: ['POST /denied']",
    /^not green: no concurrent request succeeded \(status 200 with the error "Log in first"\)/,
  ],
  ['a redirect', "concurrent: ['POST /form']", /got 303 to \/welcome.*gets 303 to \/taken/],
  [
    'times that are left out',
    "concurrent: ['POST /deposit'], after: [{ path: '/clock', compare: ({ body }) => body.balance }]",
    /Then GET \/clock got \d\./,
  ],
  [
    'a lost update that nothing reads',
    "concurrent: ['POST /deposit']",
    /^green: each request always got the same status/,
  ],
  ['a wrong path', "concurrent: ['POST /none']", /^not green: no concurrent request succeeded/],
  [
    'a wrong port',
    "to: 'http://api:81', concurrent: ['POST /deposit']",
    /^not green: .*ECONNREFUSED/,
  ],
  [
    'one wrong path',
    "concurrent: ['POST /later', 'POST /private']",
    /^not green: POST \/private in `concurrent` never succeeded/,
  ],
  [
    'a `compare` that returns undefined',
    "concurrent: ['POST /deposit'], compare: ({ body }) => body.none",
    /^not green/,
  ],
  [
    'a function that throws',
    "setup: ['POST /none'], concurrent: [([{ body }]) => body.user.path]",
    /^error: `requests.concurrent\[0\]` cannot be sent: .*\n {2}Before that, `requests.setup\[0\]`.*\n {2}POST \/none \(setup\)\n {4}response: 404/s,
  ],
])('the verdict on %s', async ([, requests, verdict]) => {
  expect(await verdictOf(requests)).toMatch(verdict);
});

test('a race is shrunk to two requests, and replayed', { tags: 'deep' }, () => {
  const requests = "requests: { to: 'http://api', concurrent: ['POST /signup', 'GET /balance'] }";
  const cwd = folderFor(SERVER, requests);
  const ironfleet = (...args: string[]) =>
    spawnSync(process.execPath, [join(ROOT, 'dist/harness/cli.js'), ...args], {
      cwd,
      encoding: 'utf8',
    });
  const campaign = ironfleet('campaign', 'system.js', '--seed', '1', '--jobs', '1');
  expect(campaign.stdout).toMatch(
    /Both POST \/signup got 201.\n +One after the other, the second gets 409./,
  );
  const replayed = ironfleet('replay', 'system.failure.json');
  expect([campaign.status, replayed.status]).toEqual([1, 1]);
  expect(campaign.stdout).toContain(replayed.stdout);
});

test('clients wait for the program of `after`', async () => {
  const clients = `clients: { after: 'api', request: () => 0, call: async () => (await fetch('http://api')).status,
    machine: { initial: 0, handle: (state) => ({ state, reply: 404 }) } }, faults: [], duration: 100`;
  const late = `await new Promise((done) => setTimeout(done, 500)); ${serverWith('{}')}`;
  const { checker } = runSeed(await deploymentIn(folderFor(late, clients)), 1);
  const types = checker.steps.flatMap(({ output }) => output.map(({ type }) => type));
  expect([types.includes('reply'), types.includes('failure')]).toEqual([true, false]);
});

/** Statements over the shared variables `x` and `y`, and the per-request variable `local`. */
const STATEMENTS = [
  'local = x',
  'local += y',
  'x = local + 1',
  'y = local + 2',
  'x++',
  'local = ++y',
];

/** Computes every permutation with plain functions, without the simulator. */
function hasSerialOrder(routes: readonly string[][], calls, last: number[]): boolean {
  const search = (remaining, [x, y]: number[]): boolean =>
    remaining.length === 0
      ? x === last[0] && y === last[1]
      : remaining.some((call) => {
          const body = `let local = 0; ${routes[call.route].join(';')}; return [local, x, y];`;
          const [local, ...state] = new Function('x', 'y', body)(x, y);
          const rest = remaining.filter((other) => other !== call);
          return (
            local === call.local
            && rest.every(({ ended }) => ended > call.began)
            && search(rest, state)
          );
        });
  return search(calls, [0, 0]);
}

function callsIn(steps) {
  const calls = new Map();
  for (const { program, time, output } of steps) {
    for (const { type, value } of output) {
      if (type === 'call') calls.set(program, { route: Number(value.at(-1)), began: time });
      if (type === 'reply')
        Object.assign(calls.get(program), { local: value.compared.body, ended: time });
    }
  }
  const last = calls.get('client0').local;
  calls.delete('client0');
  return [[...calls.values()], last] as const;
}

test('on generated servers the verdict matches a brute-force search, regardless of the cache', async () => {
  const verdicts = new Set<boolean>();
  for (let server = 0; server < 4; server++) {
    const random = new Random(server);
    const routes = [0, 1].map(() => [0, 1, 2].map(() => random.pick(STATEMENTS)));
    const handlers = routes.map((statements, index) => {
      const body = statements.map(
        (each) => `${random.happens(0.5) ? 'await sleep(2);' : ''}${each};`,
      );
      return `async '/${index}'() { let local = 0; ${body.join('')} return [200, local]; }`;
    });
    const folder = folderFor(
      `let [x, y] = [0, 0]; ${serverWith(`{ ${handlers}, '/all': () => [200, [x, y]] }`)}`,
      "requests: { to: 'http://api', concurrent: ['POST /0', 'POST /1'], after: ['GET /all'], compare: 'body' }",
    );
    const deployment = await deploymentIn(folder);
    for (let seed = 8 * server; seed < 8 * server + 8; seed++) {
      const { checker, violation } = runSeed(deployment, seed);
      expect(violation === undefined, `seed ${seed}`).toBe(
        hasSerialOrder(routes, ...callsIn(checker.steps)),
      );
      verdicts.add(violation === undefined);
      if (seed % 8 === 7)
        expect(runSeed(await deploymentIn(folder), seed).violation?.message).toBe(
          violation?.message,
        );
    }
  }
  expect(verdicts.size).toBe(2);
});
