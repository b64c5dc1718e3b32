import { expect, test } from 'vitest';
import { backendWith, offerIn, serverWith, verdictIn } from '../../dev/testing/backends.ts';

const SCHEDULER = `export function every(ms, job) {
    setTimeout(() => { every(ms, job); job(); }, ms - (Date.now() % ms));
  }
  export function cron(expression, job) {
    const isDue = () => new Date().getSeconds() === 0 && !expression.startsWith('@');
    const tick = () => setTimeout(() => { tick(); if (isDue()) job(); }, 1000);
    tick();
  }
  export const later = (ms, job) => setTimeout(job, ms);
  export const prune = (ms) => setInterval(() => new Map().clear(), ms).unref();`;

interface Backend {
  /** It is on line 2 of `api.js`. `work` credits what is due. */
  readonly schedule?: string;
  readonly onRequest?: string;
  readonly isRacy?: boolean;
  readonly requests?: string;
  readonly runs?: number;
}

function verdictOf({ schedule = '', onRequest = '', isRacy, requests = '', runs = 1 }: Backend) {
  const api = `import { cron, every, later, prune } from 'scheduler';
    queueMicrotask(async () => { ${schedule} });
    let due = 0, points = 0;
    async function credit() { const read = points; await sleep(5); points = ${isRacy ? 'read' : 'points'} + 10; }
    function work() { for (; due > 0; due--) credit(); }
    ${serverWith(`{ '/refer'() { due++; ${onRequest}; return [202]; }, '/other': () => [202], '/points': () => [200, { points }] }`)}`;
  const files = {
    'api.js': api,
    'node_modules/scheduler/package.json': '{ "type": "module", "main": "index.js" }',
    'node_modules/scheduler/index.js': SCHEDULER,
  };
  const parts = `programs: { api: './api.js' },
    requests: { to: 'http://api', concurrent: ['POST /refer'], after: ['GET /points'], ${requests} }`;
  return verdictIn(backendWith(files, parts), runs);
}

test.for<Backend>([
  { schedule: 'setInterval(work, 400)' },
  { schedule: 'setInterval(work, 2500)' },
  { schedule: 'setInterval(work, 60_000)' },
  { schedule: 'for (;;) { await sleep(45_000); work(); }' },
  { schedule: 'const poll = () => { work(); setTimeout(poll, 30_000); }; poll()' },
  { schedule: 'every(60_000, work)' },
  { schedule: "cron('* * * * *', work)" },
  { schedule: "cron('0 * * * * *', work)" },
  { schedule: 'cron(process.env.SCHEDULE ?? String(1), work)' },
  { onRequest: 'setTimeout(credit, 20_000)' },
  { onRequest: 'later(20_000, credit)' },
  { schedule: 'setInterval(work, 90_000)', requests: 'settle: 100_000' },
])('a job is checked: %j', async (backend) => {
  expect(await verdictOf({ ...backend, isRacy: true })).toMatch(
    /^refused: .*GET \/points got 200 {"points":10}/s,
  );
  expect(await verdictOf({ ...backend, runs: 8 })).toMatch(/^green: /);
});

test.for<[Backend, string]>([
  [{ schedule: 'setInterval(work, 90_000)' }, 'api.js:2 .*`settle: 100000`'],
  [{ schedule: 'for (;;) { await sleep(300_000); work(); }' }, 'api.js:2 .*`settle: 400000`'],
  [{ schedule: 'every(3_600_000, work)' }, 'api.js:2 .*a shorter period'],
  [{ schedule: "cron('0 3 * * *', work)" }, 'api.js:2 .*a shorter period'],
  [{ schedule: "cron('0 */5 * * * *', work)" }, 'api.js:2 .*`settle: 400000`'],
  [{ onRequest: 'setTimeout(credit, 900_000)' }, 'api.js:\\d+ .*a shorter period'],
  [{ schedule: 'for (const ms of [2000, 90_000]) setInterval(work, ms)' }, 'api.js:2'],
])('a slower timer is not green until `ignore` names it: %j', async ([backend, gap]) => {
  const verdict = await verdictOf(backend);
  expect(verdict).toMatch(new RegExp(`^not green: the slow timer at ${gap}`));
  expect(await verdictOf({ ...backend, requests: offerIn(verdict) })).toMatch(
    /^green: .*Not compared \(ignored\): the timer at api.js:\d+/s,
  );
});

test('a job whose schedule is computed is not green if it never runs', async () => {
  const backend = { schedule: "cron(process.env.SCHEDULE ?? '@daily', work)" };
  const verdict = await verdictOf(backend);
  expect(verdict).toMatch(/^not green: the job that is scheduled at api.js:2 never ran/);
  expect(await verdictOf({ ...backend, requests: offerIn(verdict) })).toMatch(
    /^green: .*Not compared \(ignored\): the timer at api.js:2/s,
  );
});

test('a name without a line ignores no timer', async () => {
  const schedule = 'setInterval(work, 90_000)';
  expect(await verdictOf({ schedule, requests: "ignore: ['api']" })).toMatch(/^not green/);
  expect(await verdictOf({ schedule, requests: "ignore: ['api.js:*']" })).toMatch(/^green/);
});

test("a package's slow housekeeping is a note", async () => {
  expect(await verdictOf({ schedule: 'prune(900_000)' })).toBe(
    'green: \nNot compared (slow timers of packages): scheduler.',
  );
});

test.for([
  ['is cleared', 'clearInterval(setInterval(work, 90_000))'],
  ['does nothing', 'setInterval(() => {}, 90_000)'],
  ["is Node's", 'AbortSignal.timeout(90_000)'],
])('a timer that %s is not named', async ([, schedule]) => {
  expect(await verdictOf({ schedule })).toBe('green: ');
});
