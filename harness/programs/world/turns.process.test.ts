import { expect, test } from 'vitest';
import { backendWith, deploymentIn, serverWith } from '../../dev/testing/backends.ts';
import { byTier } from '../../dev/testing/tiers.ts';
import { Random } from '../../simulator/random.ts';
import { runIsolated } from '../behaviour.ts';
import { scenarioOf } from '../races/requestPlan.ts';
import { runBlocking } from '../worldThread.ts';

const POLLERS = [
  'setInterval(work, PERIOD);',
  'for (;;) { await sleep(PERIOD); await work(); }',
  '(async () => { for (;;) { await sleep(PERIOD + crypto.getRandomValues(new Uint8Array(1))[0] % 9); await work(); } })();',
  'const poll = () => work().then(() => setTimeout(poll, PERIOD)); setTimeout(poll, PERIOD);',
  "for await (const _ of (await import('node:timers/promises')).setInterval(PERIOD)) await work();",
];

const STEPS = [
  'await sleep(1);',
  'await sleep(30);',
  'await new Promise(setImmediate);',
  "await post('http://api/slow');",
  "await fetch('http://api/slow').then((response) => response.text());",
  "await (await import('node:fs/promises')).writeFile('log', 'x');",
];

const API = serverWith(`{
  '/slow': () => sleep(20).then(() => [200]),
  '/deadline': () => Promise.race([sleep(9000), [200]]),
}`);

const backendFor = (worker: string, count: number) =>
  backendWith(
    { 'api.js': API, 'worker.js': `${serverWith('{}')}\n${worker}` },
    `programs: { api: './api.js', worker: { run: './worker.js', count: ${count} } },
      requests: { to: 'http://api', concurrent: ['GET /deadline'], after: ['GET /slow'] }`,
  );

test('by their own logs, generated pollers overlap in behaviours and never in serial runs', {
  tags: 'scaled',
}, async () => {
  for (let seed = 0; seed < byTier({ gate: 5, deep: 100 }); seed++) {
    const random = new Random(seed);
    const steps = [random.pick(STEPS), 'await sleep(10);', random.pick(STEPS)].join('');
    const source = `const PERIOD = ${random.pick([150, 333, 500])};
      async function work() { console.log('('); ${steps} console.log(')'); }
      ${POLLERS[seed % POLLERS.length]}`;
    const count = random.pick([2, 3]);
    const deployment = await deploymentIn(backendFor(source, count));
    const calls = [{ request: { index: 0, copy: 0 } }];
    const scenario = scenarioOf(
      deployment.description.requests,
      { counts: { worker: count }, leftOut: [] },
      calls,
    );
    const logOf = (isSerial: boolean) => {
      const { checker } = runBlocking(
        runIsolated(deployment, { ...scenario, isSerial }, seed, undefined),
      );
      const lines = checker.steps.flatMap(({ program, output }) =>
        output.flatMap((each) => (each.type === 'line' ? { program, text: each.text } : [])),
      );
      const overlaps = lines
        .map(({ text }) => text)
        .join('')
        .includes('((');
      return { overlaps, workers: new Set(lines.map(({ program }) => program)).size };
    };
    expect([logOf(false), logOf(true)], source).toEqual([
      { overlaps: true, workers: count },
      { overlaps: false, workers: count },
    ]);
  }
});
