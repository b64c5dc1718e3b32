import { expect, test } from 'vitest';
import { backendWith, serverWith, verdictIn } from '../../dev/testing/backends.ts';

/** `job` runs each minute. `credit` loses an update if it overlaps with itself. */
function verdictOf(handler: string, job: string): Promise<string> {
  const api = `let due = 0, points = 0, seenAt = 0;
    async function credit() { const read = points; await sleep(5); points = read + 10; }
    setInterval(async () => { ${job} }, 60_000);
    ${serverWith(`{ async '/refer'() { ${handler}; return [202]; }, '/points': () => [200, { points }] }`)}`;
  const parts = `programs: { api: './api.js', mail: './mail.js' },
    requests: { to: 'http://api', concurrent: ['POST /refer'], after: ['GET /points'] }`;
  const mail = serverWith("{ '/send': () => [202] }");
  return verdictIn(backendWith({ 'api.js': api, 'mail.js': mail }, parts), 1);
}

const SEND = "await post('http://mail/send')";

test.for([
  ['pays interest each minute', 'due++', 'points += due', 'GET /points.response'],
  [
    'sends one digest',
    'due++',
    `if (due > 0) { due = 0; points++; ${SEND} }`,
    'GET /points.response, mail.POST /send',
  ],
  [
    'drops duplicates for 30 seconds',
    `if (Date.now() > seenAt + 30_000) { seenAt = Date.now(); due++; ${SEND} }`,
    'for (; due > 0; due--) await credit()',
    'GET /points.response',
  ],
] as const)('a correct backend that %s is green', async ([, handler, job, leftOut]) => {
  expect(await verdictOf(handler, job)).toBe(
    `green: \nNot compared (for races within one run of a job): ${leftOut}.`,
  );
});

test('a job that races with itself is refused, although it also sends a heartbeat', async () => {
  expect(await verdictOf('due++', `for (; due > 0; due--) credit(); ${SEND}`)).toMatch(
    /^refused: .*GET \/points got 200 {"points":10}.*ignore: \['GET \/points.body.points'\]/s,
  );
});
