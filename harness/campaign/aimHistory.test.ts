import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { AimHistory } from './aimHistory.ts';

/** Runs 30 batches, and returns the number of earlier batches from which each has learnt. */
async function feedbackWith(threads, turnsOf) {
  const history = new AimHistory();
  const seen = [];
  let next = 0;
  const work = async () => {
    while (next < 30) {
      const batch = next++;
      await history.run(batch, async (aimed) => {
        seen[batch] = aimed.probe?.crash ?? 0;
        for (let turn = 0; turn < turnsOf(batch); turn++) await setImmediate();
        return { tally: { aimed: { probe: { crash: 1 } } } };
      });
    }
  };
  await Promise.all(Array.from({ length: threads }, work));
  return seen;
}

test('the feedback does not depend on the number or speed of the threads', async () => {
  const alone = await feedbackWith(1, () => 0);
  expect([alone[7], alone[8], alone[29]]).toEqual([0, 1, 11]);
  expect(await feedbackWith(20, (batch) => (7 * batch) % 11)).toEqual(alone);
});
