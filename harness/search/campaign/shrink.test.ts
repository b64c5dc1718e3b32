import { describe, expect, test } from 'vitest';
import {
  type BoundaryViolation,
  HostViolation,
  SystemViolation,
} from '../../../refinement/framework/violation.ts';
import { clause } from '../../../spec/framework/verdict.ts';
import { lockProtocol } from '../../services/lock/hosts.ts';
import { NO_FAULTS } from '../../simulation/faults.ts';
import { type Behaviours, emptyOutcome, type Outcome, protocolBehavioursOf } from './behaviour.ts';
import type { Schedule, ScheduledEvent } from './schedule.ts';
import { shrink, simplify } from './shrink.ts';

/** Hosts a, b and c, whose steps are events with one number each. */
const step = (clock: number): ScheduledEvent => ({ step: 'abc'[clock % 3] ?? 'a', clock });
const scheduleOf = (clocks: readonly number[]): Schedule => ({ events: clocks.map(step) });
const clocksOf = ({ events }: Schedule): readonly number[] =>
  events.map((event) => ('clock' in event ? event.clock : -1));
const upTo = (count: number): readonly number[] => Array.from({ length: count }, (_, n) => n);

const refusalBy = (law: string, clause: string): SystemViolation =>
  new SystemViolation(
    { host: 'a', step: 0, action: 'x' },
    { failed: law, because: [{ failed: clause }] },
  );

/** A service that is refused or not according to the numbers; counts how often it is asked. */
function judged(
  judge: (clocks: readonly number[]) => BoundaryViolation | undefined,
  useful?: readonly number[],
) {
  let events = 0;
  const outcome = (schedule: Schedule): Outcome => {
    events += schedule.events.length;
    const made = {
      events: schedule.events.filter(
        (event) => 'clock' in event && (useful === undefined || useful.includes(event.clock)),
      ),
    };
    return { ...emptyOutcome(), refusal: judge(clocksOf(made)), schedule: made };
  };
  const behaviours: Behaviours = { never: [], run: () => outcome(scheduleOf([])), replay: outcome };
  return { behaviours, asked: () => events };
}

const LOCK = { retryPeriod: 50, compatible: false, hold: 0, maxEpoch: 99 };

const LAW = refusalBy('R5', 'no host lies');

describe('shrinking', () => {
  test('leaves only what the refusal needs', () => {
    const needs = [17, 41, 42, 199];
    const { behaviours } = judged((clocks) =>
      needs.every((clock) => clocks.includes(clock)) ? LAW : undefined,
    );
    expect(clocksOf(shrink(behaviours, scheduleOf(upTo(200)), LAW).schedule)).toEqual(needs);
  });

  test('tells how many events are left, which become fewer', () => {
    const { behaviours } = judged((clocks) => (clocks.includes(7) ? LAW : undefined));
    const left: number[] = [];
    shrink(behaviours, scheduleOf(upTo(100)), LAW, undefined, (events) => left.push(events));
    expect([left[0], left.at(-1)]).toEqual([100, 1]);
    expect(left).toEqual([...new Set(left)].sort((a, b) => b - a));
  });

  test('says whether it was ended early', () => {
    const { behaviours } = judged((clocks) => (clocks.includes(7) ? LAW : undefined));
    const ended = (aborted: boolean) =>
      shrink(behaviours, scheduleOf(upTo(20)), LAW, { aborted }).endedEarly;
    expect([ended(false), ended(true)]).toEqual([false, true]);
  });

  test('leaves nothing where nothing is needed', () => {
    const { behaviours } = judged(() => LAW);
    expect(shrink(behaviours, scheduleOf(upTo(50)), LAW).schedule.events).toEqual([]);
  });

  test('leaves out in one go whatever came to nothing', () => {
    const { behaviours } = judged((clocks) => (clocks.includes(7) ? LAW : undefined), [7, 8, 9]);
    const { schedule } = shrink(behaviours, scheduleOf(upTo(300)), LAW);
    expect(clocksOf(schedule)).toEqual([7]);
  });

  test('keeps the clause as long as it can, and after that at least the law', () => {
    const other = refusalBy('R5', 'no host cheats');
    const elsewhere = refusalBy('R6', 'no host lies');
    const { behaviours } = judged((clocks) => {
      if (clocks.includes(5) && clocks.includes(6)) return LAW;
      if (clocks.includes(5)) return other;
      return clocks.includes(30) ? elsewhere : undefined;
    });
    const { schedule, outcome } = shrink(behaviours, scheduleOf(upTo(60)), LAW);
    expect(clocksOf(schedule)).toEqual([5]);
    expect(outcome.refusal?.clause).toBe('R5: no host cheats');
  });

  test('goes by what it finds where the schedule is refused for another reason at once', () => {
    const { behaviours } = judged((clocks) => (clocks.includes(3) ? LAW : undefined));
    const wanted = refusalBy('R6', 'no host lies');
    const { schedule, outcome } = shrink(behaviours, scheduleOf(upTo(20)), wanted);
    expect(clocksOf(schedule)).toEqual([3]);
    expect(outcome.refusal).toBe(LAW);
  });

  test('gives a schedule back that is not refused', () => {
    const { behaviours } = judged(() => undefined);
    const schedule = scheduleOf(upTo(9));
    expect(shrink(behaviours, schedule, LAW)).toMatchObject({
      schedule,
      outcome: { refusal: undefined },
    });
  });

  test('keeps the action where every action has the same clause', () => {
    const by = (action: string) =>
      new HostViolation({ host: 'a', step: 0, action }, { failed: 'it may be taken' });
    const { behaviours } = judged((clocks) => {
      if (clocks.includes(5) && clocks.includes(6)) return by('vote');
      return clocks.includes(5) || clocks.includes(30) ? by('learn') : undefined;
    });
    const { schedule, outcome } = shrink(behaviours, scheduleOf(upTo(60)), by('vote'));
    expect(clocksOf(schedule)).toEqual([5, 6]);
    expect(outcome.refusal?.place.action).toBe('vote');
  });

  test('ends, although nearly everything is needed', () => {
    const needed = (clock: number): boolean => clock % 100 !== 50;
    const { behaviours, asked } = judged((clocks) =>
      clocks.filter(needed).length === 891 ? LAW : undefined,
    );
    const { schedule } = shrink(behaviours, scheduleOf(upTo(900)), LAW);
    expect(asked()).toBeLessThan(3_100_000);
    expect(schedule.events.length).toBeLessThan(900);
  });

  test('leaves out at once the steps on which the refusal did not depend', () => {
    const service = lockProtocol({ ...LOCK, hosts: 3 });
    const systemInvariants = {
      L9: ({ states }: { readonly states: readonly { readonly epoch: number }[] }) =>
        clause(
          'no host comes to epoch 9',
          states.every(({ epoch }) => epoch < 9),
        ),
    };
    const refinement = { ...service.refinement, systemInvariants };
    const behaviours = protocolBehavioursOf({ ...service, refinement });
    const plan = { seed: 1, steps: 600, faults: { ...NO_FAULTS, duplication: 0.9, latency: 300 } };
    const { refusal, schedule } = behaviours.run(plan, { schedule: true });
    if (refusal === undefined || schedule === undefined) throw new Error('it is not refused');
    const left: number[] = [];
    shrink(behaviours, schedule, refusal, undefined, (events) => left.push(events));
    expect(left[0]).toBeGreaterThan(30);
    // Eight times the lock is granted and accepted.
    expect(left[1]).toBe(16);
  });
});

const USUAL = { hosts: 1, fast: false, parameters: { most: 100, wait: 10 } };
const FOUND = { hosts: 7, fast: true, parameters: { most: 3, wait: 5_000 }, mistake: 'x' };

test('everything is as usual where nothing else is needed', () => {
  expect(simplify(FOUND, USUAL, () => true)).toBe(USUAL);
});

test('only what is needed differs, and numbers are as small as they can be', () => {
  const needs = ({ hosts, parameters }) =>
    hosts >= 2 && parameters.most < 50 && parameters.wait > 70;
  expect(simplify(FOUND, USUAL, needs)).toEqual({
    hosts: 2,
    fast: false,
    parameters: { most: 3, wait: 71 },
    mistake: undefined,
  });
});
