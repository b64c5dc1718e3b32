import { describe, expect, test } from 'vitest';
import {
  type BoundaryViolation,
  HostViolation,
  SystemViolation,
} from '../../../refinement/framework/violation.ts';
import { equal } from '../../../spec/framework/equal.ts';
import { clause } from '../../../spec/framework/verdict.ts';
import { lockProtocol } from '../../services/lock/hosts.ts';
import { NO_FAULTS } from '../../simulator/faults/faults.ts';
import { type Behaviours, protocolBehavioursOf } from '../behaviour/behaviour.ts';
import { type BehaviourOutcome, emptyOutcome, endOf } from '../behaviour/outcome.ts';
import type { Schedule, ScheduledEvent } from '../behaviour/schedule.ts';
import { shrink, shrinkAll, simplify } from './shrink.ts';

/** A step of host a, b or c, identified by its clock reading. */
const step = (clock: number): ScheduledEvent => ({ step: 'abc'[clock % 3] ?? 'a', clock });
const scheduleOf = (clocks: readonly number[]): Schedule => ({ events: clocks.map(step) });
const clocksOf = ({ events }: Schedule): readonly number[] =>
  events.map((event) => ('clock' in event ? event.clock : -1));
const upTo = (count: number): readonly number[] => Array.from({ length: count }, (_, n) => n);

const violationOf = (invariant: string, clause: string): SystemViolation =>
  new SystemViolation(
    { host: 'a', step: 0, action: 'x' },
    { failed: invariant, because: [{ failed: clause }] },
  );

/** A service whose verdict depends only on the clock readings. Counts the events it replays. */
function fakeService(
  check: (clocks: readonly number[]) => BoundaryViolation | undefined,
  possible?: readonly number[],
) {
  let events = 0;
  const outcome = (schedule: Schedule): BehaviourOutcome => {
    events += schedule.events.length;
    const replayed = {
      events: schedule.events.filter(
        (event) => 'clock' in event && (possible === undefined || possible.includes(event.clock)),
      ),
    };
    return { ...emptyOutcome(endOf(check(clocksOf(replayed)))), schedule: replayed };
  };
  const behaviours: Behaviours = { never: [], run: () => outcome(scheduleOf([])), replay: outcome };
  return { behaviours, eventsReplayed: () => events };
}

const LOCK = { retryPeriod: 50, compatible: false, hold: 0, maxEpoch: 99 };

const VIOLATION = violationOf('R5', 'no host lies');

describe('shrinking', () => {
  test('keeps only the events that the violation needs', () => {
    const needs = [17, 41, 42, 199];
    const { behaviours } = fakeService((clocks) =>
      needs.every((clock) => clocks.includes(clock)) ? VIOLATION : undefined,
    );
    expect(clocksOf(shrink(behaviours, scheduleOf(upTo(200)), VIOLATION).schedule)).toEqual(needs);
  });

  test('reports the decreasing number of events', () => {
    const { behaviours } = fakeService((clocks) => (clocks.includes(7) ? VIOLATION : undefined));
    const sizes: number[] = [];
    shrink(behaviours, scheduleOf(upTo(100)), VIOLATION, undefined, (events) => sizes.push(events));
    expect([sizes[0], sizes.at(-1)]).toEqual([100, 1]);
    expect(sizes).toEqual([...new Set(sizes)].sort((a, b) => b - a));
  });

  test('reports whether it stopped early', () => {
    const { behaviours } = fakeService((clocks) => (clocks.includes(7) ? VIOLATION : undefined));
    const endedEarly = (aborted: boolean) =>
      shrink(behaviours, scheduleOf(upTo(20)), VIOLATION, { aborted }).endedEarly;
    expect([endedEarly(false), endedEarly(true)]).toEqual([false, true]);
  });

  test.each([
    [40, false],
    [80, true],
  ])('with %i events that are all needed, ending early is %s', (needed, isEarly) => {
    const { behaviours, eventsReplayed } = fakeService((clocks) =>
      equal(clocks.slice(0, needed), upTo(needed)) ? VIOLATION : undefined,
    );
    const { schedule, endedEarly } = shrink(behaviours, scheduleOf(upTo(2 * needed)), VIOLATION);
    expect([clocksOf(schedule), endedEarly]).toEqual([upTo(needed), isEarly]);
    expect(eventsReplayed()).toBeLessThan(60_000);
  });

  test('returns an empty schedule if no event is needed', () => {
    const { behaviours } = fakeService(() => VIOLATION);
    expect(shrink(behaviours, scheduleOf(upTo(50)), VIOLATION).schedule.events).toEqual([]);
  });

  test('drops all events that the replay skipped', () => {
    const { behaviours } = fakeService(
      (clocks) => (clocks.includes(7) ? VIOLATION : undefined),
      [7, 8, 9],
    );
    const { schedule } = shrink(behaviours, scheduleOf(upTo(300)), VIOLATION);
    expect(clocksOf(schedule)).toEqual([7]);
  });

  test('preserves the clause as long as possible, and then the invariant', () => {
    const otherClause = violationOf('R5', 'no host cheats');
    const otherInvariant = violationOf('R6', 'no host lies');
    const { behaviours } = fakeService((clocks) => {
      if (clocks.includes(5) && clocks.includes(6)) return VIOLATION;
      if (clocks.includes(5)) return otherClause;
      return clocks.includes(30) ? otherInvariant : undefined;
    });
    const { schedule, outcome } = shrink(behaviours, scheduleOf(upTo(60)), VIOLATION);
    expect(clocksOf(schedule)).toEqual([5]);
    expect(outcome.violation?.clause).toBe('R5: no host cheats');
  });

  test('targets the actual violation if it differs from the expected one', () => {
    const { behaviours } = fakeService((clocks) => (clocks.includes(3) ? VIOLATION : undefined));
    const wanted = violationOf('R6', 'no host lies');
    const { schedule, outcome } = shrink(behaviours, scheduleOf(upTo(20)), wanted);
    expect(clocksOf(schedule)).toEqual([3]);
    expect(outcome.violation).toBe(VIOLATION);
  });

  test('returns a passing schedule unchanged', () => {
    const { behaviours } = fakeService(() => undefined);
    const schedule = scheduleOf(upTo(9));
    expect(shrink(behaviours, schedule, VIOLATION)).toMatchObject({
      schedule,
      outcome: { violation: undefined },
    });
  });

  test('preserves the action if all actions share the clause', () => {
    const violationIn = (action: string) =>
      new HostViolation({ host: 'a', step: 0, action }, { failed: 'it may be taken' });
    const { behaviours } = fakeService((clocks) => {
      if (clocks.includes(5) && clocks.includes(6)) return violationIn('vote');
      return clocks.includes(5) || clocks.includes(30) ? violationIn('learn') : undefined;
    });
    const { schedule, outcome } = shrink(behaviours, scheduleOf(upTo(60)), violationIn('vote'));
    expect(clocksOf(schedule)).toEqual([5, 6]);
    expect(outcome.violation?.place.action).toBe('vote');
  });

  test('terminates even if nearly every event is needed', () => {
    const needed = (clock: number): boolean => clock % 100 !== 50;
    const { behaviours, eventsReplayed } = fakeService((clocks) =>
      clocks.filter(needed).length === 495 ? VIOLATION : undefined,
    );
    const { schedule } = shrink(behaviours, scheduleOf(upTo(500)), VIOLATION);
    expect(eventsReplayed()).toBeLessThan(1_600_000);
    expect(schedule.events.length).toBeLessThan(500);
  });

  test('removes all steps that the violation does not depend on in one attempt', () => {
    const service = lockProtocol({ ...LOCK, hosts: 3 });
    const systemInvariants = {
      L9: ({ states }: { readonly states: readonly { readonly epoch: number }[] }) =>
        clause(
          'no host reaches epoch 9',
          states.every(({ epoch }) => epoch < 9),
        ),
    };
    const refinement = { ...service.refinement, systemInvariants };
    const behaviours = protocolBehavioursOf({ ...service, refinement });
    const plan = { seed: 1, steps: 600, faults: { ...NO_FAULTS, duplication: 0.9, latency: 300 } };
    const { violation, schedule } = behaviours.run(plan, { schedule: true });
    if (violation === undefined || schedule === undefined) throw new Error('expected a violation');
    const sizes: number[] = [];
    shrink(behaviours, schedule, violation, undefined, (events) => sizes.push(events));
    expect(sizes[0]).toBeGreaterThan(30);
    // The lock is granted and accepted eight times.
    expect(sizes[1]).toBe(16);
  });
});

describe("an implementation's wrong step", () => {
  const violation = new HostViolation(
    { host: 'a', step: 0, action: 'x' },
    { failed: 'it is legal' },
  );
  const behavioursOf = (hosts, fails) => ({
    never: [],
    hosts,
    explainsSteps: true,
    replay({ events: all }) {
      const events = all.filter((event) => hosts.includes(event.step));
      const end = endOf(fails(events) ? violation : undefined);
      return { ...emptyOutcome(end), schedule: { events } };
    },
  });

  test('loses a step together with the wait for it', () => {
    const behaviours = behavioursOf(['a'], (events) =>
      ['0,100,100', '0,0'].includes(clocksOf({ events }).join()),
    );
    const events = [0, 100, 100].map((clock) => ({ step: 'a', clock }));
    expect(clocksOf(shrink(behaviours, { events }, violation).schedule)).toEqual([0, 0]);
  });

  test('moves to another host if the smaller configuration lacks its own', () => {
    const service = {
      usual: { hosts: 2 },
      behaviours: ({ hosts }) =>
        behavioursOf(
          [...'abcd'].slice(0, hosts),
          (events) => events.length === hosts && events.at(-1).action === 'x',
        ),
    };
    const others = [...'abc'].map((host) => ({ step: host, clock: 0 }));
    const events = [...others, { step: 'd', clock: 0, action: 'x' }];
    const { config } = shrinkAll(service, { config: { hosts: 4 } }, { events }, violation);
    expect(config).toEqual({ hosts: 2 });
  });
});

const DEFAULTS = { hosts: 1, fast: false, parameters: { max: 100, wait: 10 } };
const ORIGINAL = { hosts: 7, fast: true, parameters: { max: 3, wait: 5_000 }, mistake: 'x' };

test('simplify returns the defaults if they are accepted', () => {
  expect(simplify(ORIGINAL, DEFAULTS, () => true)).toBe(DEFAULTS);
});

test('simplify keeps only the necessary differences, and minimises numbers', () => {
  const needs = ({ hosts, parameters }) =>
    hosts >= 2 && parameters.max < 50 && parameters.wait > 70;
  expect(simplify(ORIGINAL, DEFAULTS, needs)).toEqual({
    hosts: 2,
    fast: false,
    parameters: { max: 3, wait: 71 },
    mistake: undefined,
  });
});

test('simplify takes a field that only one side has, whatever its name', () => {
  const needs = ({ roles }) => roles.constructor === 2;
  const config = { roles: { constructor: 2, toString: 3 } };
  const { roles } = simplify(config, { roles: { valueOf: 1 } }, needs);
  expect(Object.entries(roles).sort()).toEqual([
    ['constructor', 2],
    ['toString', undefined],
    ['valueOf', 1],
  ]);
});
