import { expect, test } from 'vitest';
import { WaiverLog } from '../../simulator/waivers.ts';
import { emptyCoverage, neverHappened } from './coverage.ts';
import { addWaivable, shareOf, waivableOf } from './waivableChecks.ts';

const SLOW = { check: 'progress', when: 'a disk is slow', reason: '', options: ['disk'] };
const CUT = { check: 'progress', when: 'a link is cut', reason: '' };

/** A behaviour is a list of occasions: a waiver, and whether it holds. */
function tallyOf(behaviours, options = {}) {
  const tally = emptyCoverage();
  for (const occasions of behaviours) {
    const log = new WaiverLog();
    for (const [waiver, isWaived] of occasions) log.count(waiver, isWaived);
    const batch = {};
    addWaivable(batch, waivableOf(log.summary().occasions, options));
    addWaivable(tally, batch.waivable);
  }
  return tally;
}

test('the waivers of one check share its occasions', () => {
  const { waivable } = tallyOf([
    [[SLOW, true]],
    [
      [CUT, true],
      [SLOW, false],
      [SLOW, true],
    ],
  ]);
  expect(waivable.progress).toMatchObject({
    applied: 1,
    waived: { 'a disk is slow': 2, 'a link is cut': 1 },
  });
  expect(shareOf(waivable.progress)).toBe(0.25);
});

test('a check that never applied is a missed goal, unless an option rules it out', () => {
  const waived = [[[SLOW, true]]];
  const missed = ['a check that can be waived applies: progress'];
  expect(neverHappened(tallyOf(waived))).toEqual(missed);
  expect(neverHappened(tallyOf(waived, { settings: { other: 1 } }))).toEqual(missed);
  expect(neverHappened(tallyOf(waived, { settings: { disk: 1 } }))).toEqual([]);
  expect(neverHappened(tallyOf([[[CUT, true]]], { settings: { disk: 1 } }))).toEqual(missed);
  expect(neverHappened(tallyOf([...waived, [[SLOW, false]]]))).toEqual([]);
});

test('a check must apply on the share of its occasions that one of its waivers demands', () => {
  const demanding = { ...CUT, minShare: 1 / 3 };
  const missedWith = (waived) =>
    neverHappened(tallyOf([[[demanding, false]], ...Array(waived).fill([[SLOW, true]])]));
  expect(missedWith(1)).toEqual([]);
  expect(missedWith(3)).toEqual([
    'a check that can be waived applies on over 33 % of its occasions: progress',
  ]);
});

test('a log counts what it takes from another only once', () => {
  const [log, other] = [new WaiverLog(), new WaiverLog()];
  other.countEach({ waivable: [SLOW], waived: [CUT] });
  log.takeFrom(other);
  log.takeFrom(other);
  expect([...log]).toEqual([CUT]);
  expect(log.occasions.get('progress')).toMatchObject({ applied: 1, waived: new Map([[CUT, 1]]) });
});
