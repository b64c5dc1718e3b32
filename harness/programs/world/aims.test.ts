import { expect, test } from 'vitest';
import { Random } from '../../simulator/random.ts';
import { aimCountsOf, pinned, randomAimedFault, steered } from '../aimedFaults.ts';
import { Aims } from './aims.ts';

const faultWith = (aim, kind = 'crash') => ({
  kind,
  program: 'a',
  at: 10,
  for: 5,
  by: 0,
  aim: { from: 10, target: 'machine', victims: ['a', 'b'], timing: 'after', ...aim },
});
const hit = (probe, machine, time = 10, count = 1) => ({ probe, machine, time, count });
const step = (program, ...to) => ({ program, sent: to.map((each) => ({ to: each })) });

test('a fault waits for its time, its probe and one of its victims', () => {
  const aims = new Aims([faultWith({ probe: 'rare' })]);
  for (const each of [hit('rare', 'a', 9), hit('other', 'a'), hit('rare', 'c')])
    aims.onHit(each, true);
  expect(aims.afterStep(step('a'))).toEqual([]);
  aims.onHit(hit('rare', 'b'), true);
  expect(aims.afterStep(step('b'))).toMatchObject([{ program: 'b', aim: { source: 'b' } }]);
  aims.onHit(hit('rare', 'b'), true);
  expect(aims.afterStep(step('b'))).toEqual([]);
});

test('a fault interrupts the step of its probe only where that is possible', () => {
  const aims = new Aims([1, 2].map(() => faultWith({ probe: 'rare', timing: 'within' })));
  expect(aims.onHit(hit('rare', 'b'), true)).toMatchObject({ program: 'b' });
  expect(aims.onHit(hit('rare', 'a'), false)).toBeUndefined();
  expect(aims.afterStep(step('a'))).toMatchObject([{ program: 'a' }]);
});

test("a fault hits the link of the peer after the peer's next step", () => {
  const aim = { probe: 'rare', target: 'peer', timing: 'later', isOnLink: true };
  const aims = new Aims([faultWith(aim, 'cut')]);
  aims.afterStep(step('b', 'c'));
  aims.onHit(hit('rare', 'c'), true);
  for (const each of [step('c', 'a'), step('a', 'c'), step('b')])
    expect(aims.afterStep(each)).toEqual([]);
  expect(aims.afterStep(step('b', 'a'))).toMatchObject([{ program: 'b', peer: 'c' }]);
});

/** The share of faults that a hit triggers. */
function shareOf(probe, count, tried = {}) {
  const random = new Random(1);
  const faults = Array.from({ length: 2_000 }, () => randomAimedFault(random, 'pause', ['a'], 0));
  const triggered = steered(faults, tried).filter(({ aim, ...fault }) => {
    const aims = new Aims([{ ...fault, aim: { ...aim, target: 'machine', timing: 'after' } }]);
    aims.onHit(hit(probe, 'a', 0, count), false);
    return aims.afterStep(step('a')).length > 0;
  });
  return triggered.length / faults.length;
}

test('a probe that is seldom hit is preferred', () => {
  expect(shareOf('any', 1)).toBeCloseTo(0.5, 1);
  expect(shareOf('any', 10)).toBeCloseTo(0.05, 1);
});

test('a pair of probe and fault that has not been tried is preferred', () => {
  const tried = { old: { pause: 4 }, new: { pause: 0, crash: 4 } };
  expect(shareOf('new', 1, tried)).toBeCloseTo(0.5, 1);
  expect(shareOf('old', 1, tried)).toBeCloseTo(0.17, 1);
});

test('injected faults are counted, and replace the planned ones', () => {
  const planned = [faultWith({ seed: 1 }), faultWith({ seed: 2 }, 'pause')];
  const injected = { ...faultWith({ probe: 'rare', source: 'b' }), program: 'b', at: 42 };
  const steps = [step('a'), { fault: injected }];
  expect(aimCountsOf(planned, ['rare', 'other'], steps)).toEqual({
    rare: { crash: 1, pause: 0 },
    other: { crash: 0, pause: 0 },
  });
  expect(pinned(planned, steps)).toEqual([{ ...injected, at: 10 }]);
});
