import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { emptyTally } from '../batch.ts';
import { verdictOf } from '../verdict.ts';
import { decisivePart, runInTurns } from './turns.ts';

/** Runs two campaigns on one core. `failing` have a violation, and a signal arrives after `maxBatches`. */
async function run({ failing = [], maxBatches = 99, keepGoing = false } = {}) {
  const order: string[] = [];
  const interrupt = new AbortController();
  const runnerFor = () => ({
    atOnce: 1,
    threads: 1,
    progress: () => ({ behaviours: 0, steps: 0 }),
    close: async () => {},
    async run({ system }, onInterim) {
      if (order.push(system) === maxBatches) interrupt.abort();
      await setImmediate();
      const refusal = { boundary: 'B7', clause: system };
      const failure = failing.includes(system) ? { service: system, refusal } : undefined;
      if (failure) onInterim(failure);
      return { tally: { ...emptyTally(), behaviours: 1, steps: 9, specSteps: 9 }, failure };
    },
  });
  const own = {
    service: 'own',
    level: 'program',
    options: {},
    seed: 1,
    runs: 2,
    usualRuns: 20,
    batch: 1,
    jobs: 1,
    keepGoing,
  };
  const other = { ...own, service: 'other', runs: 4, usualRuns: 40 };
  const part = decisivePart(
    own,
    await runInTurns(own, [other], { runnerFor, signal: interrupt.signal }),
  );
  return { ...part, order: order.join(' '), verdict: verdictOf(part.request, part.result) };
}

test('batches alternate in proportion, and a note counts those of the companion', async () => {
  expect(await run()).toMatchObject({
    order: 'other own other other own other',
    verdict: 'green',
    notes: ['campaign other ran too: no violation in 4 behaviours'],
  });
});

test.each([
  ['own', 'other own'],
  ['other', 'other'],
])('a violation in %s stops both, and is the verdict', async (service, order) => {
  expect(await run({ failing: [service] })).toMatchObject({
    order,
    verdict: 'refused',
    request: { service },
  });
});

test('campaigns that keep going report the violations of both', async () => {
  const { result } = await run({ failing: ['own', 'other'], keepGoing: true });
  expect(result).toMatchObject({ failure: { service: 'own' }, others: [{ service: 'other' }] });
});

test.each([2, 5])('a signal after %d batches is not green', async (maxBatches) => {
  expect(await run({ maxBatches })).toMatchObject({
    verdict: 'incomplete',
    result: { stoppedBy: 'signal' },
  });
});
