import { expect, test, vi } from 'vitest';
import { changeMembers } from './changeMembers.ts';
import { maySwitchOff } from './memberStatus.ts';
import { describeLag, nextStep } from './memberSteps.ts';

/** Servers 0 and 1 vote, 2 and 3 learn, and 4 has been removed. `reports` overrides those of single servers. */
function cluster({ reports = {}, from = 5, ...rest } = {}) {
  const members = { number: 1, from, voters: [0, 1], learners: [2, 3], next: 5 };
  const report = { server: {}, status: { members, operation: 5, checkpoint: 5 }, lagMs: 1_000 };
  const servers = new Map(
    [0, 1, 2, 3, 4].map((index) => [index, { ...report, ...reports[index] }]),
  );
  return { members, operation: 5, servers, service: { change: { number: 1 } }, ...rest };
}

const DOWN = { status: undefined, problem: 'is down' };

test.for([
  [{ joining: 2 }, {}, 'order 0,1,2 3'],
  [{ joining: 2, leaving: 3 }, {}, 'order 0,1,2 '],
  [{ joining: 2 }, { reports: { 2: { lagMs: 1_001 } } }, 'wait state 0,1'],
  [{ joining: 2 }, { reports: { 2: { status: {} } } }, 'wait state 0,1'],
  [{ leaving: 2 }, {}, 'order 0,1 3'],
  [{ leaving: 2 }, { reports: { 0: DOWN } }, 'wait majority 0,1'],
  [{ leaving: 2 }, { members: undefined }, 'wait majority 0,1,2,3,4'],
  [{ leaving: 2 }, { service: {} }, 'wait force 0,1'],
  [{ joining: 1 }, { reports: { 0: DOWN } }, 'done'],
  [{ leaving: 4 }, {}, 'done'],
  [{ leaving: 4 }, { reports: { 0: DOWN } }, 'wait hand-over 0,1'],
  [{ leaving: 4 }, { reports: { 4: DOWN } }, 'done'],
  [{ leaving: 4 }, { reports: { 0: { status: { checkpoint: 4 } }, 4: DOWN } }, 'wait force 0,1'],
])('the step towards %j with %j is %s', ([goal, state, expected]) => {
  expect(Object.values(nextStep(cluster(state), goal)).join(' ')).toBe(expected);
});

test('missing reports allow no conclusions', () => {
  expect([maySwitchOff({}), describeLag(cluster(), 9)]).toEqual([false, 'is not known']);
});

const catchingUp = (now) => ({ reports: { 2: { status: { operation: Math.min(now, 3_000) } } } });

test.for([
  ['a learner stops catching up', catchingUp, 4_500, 0],
  ['a change does not take effect', () => ({ from: 6 }), 1_500, 5],
  ['a command is ignored', () => ({}), 1_500, 0],
])('the timeout counts from the last progress when %s', async ([, stateAt, ms, probes]) => {
  let now = 0;
  const admin = {
    order() {},
    probe: vi.fn(),
    now: () => now,
    survey: () => cluster(stateAt(now)),
    pause(ms) {
      now += ms;
    },
  };
  await expect(
    changeMembers(admin, { joining: { number: 2 } }, { patience: 1_500 }),
  ).rejects.toThrow('No progress');
  expect([now, admin.probe.mock.calls.length]).toEqual([ms, probes]);
});

test('a change does not start with a bad index or an aborted signal', async () => {
  const admin = { now: () => 0 };
  await expect(changeMembers(admin, { leaving: '1' }, {})).rejects.toThrow('not a string');
  await expect(changeMembers(admin, {}, { signal: AbortSignal.abort() })).rejects.toThrow(
    'aborted',
  );
});
