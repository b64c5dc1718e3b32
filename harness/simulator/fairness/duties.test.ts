import { expect, test } from 'vitest';
import { unchanged } from '../../../protocol/framework/action.ts';
import type { Assumption, Types } from '../../../refinement/framework/liveness/theorem.ts';
import { SIMULATOR_WAIVERS, WaiverLog } from '../waivers.ts';
import { Duties, type DutyRules } from './duties.ts';
import { worldOf } from './healedPhase.ts';

const HOSTS = ['a', 'b', 'c'];

/** The violations and waivers if host `a` sends a request to each of `peers`, one per millisecond. */
function reportsOf(duty: Assumption<Types>, peers: string, rules: Partial<DutyRules<Types>> = {}) {
  const reports: string[] = [];
  const waived = new WaiverLog();
  const live = [...HOSTS.keys()];
  const duties = new Duties<Types>(
    {
      live,
      clocks: [],
      latency: 0,
      reaction: 0,
      states: [],
      settlingMs: 1,
      waived,
      violate: (_host, _sentence, details) => reports.push(details),
    },
    {
      theorems: { theorem: { given: {}, assumes: { duty }, goal: {} } },
      world: worldOf(undefined, HOSTS, live),
      ...rules,
    },
  );
  for (const [now, choice] of [...peers].entries()) {
    const step = unchanged(0);
    duties.step({ host: 0, action: 'request', before: 0, packet: undefined, step, choice }, now);
  }
  for (const each of waived.occasions.values())
    reports.push(`applied ${each.applied}, waived ${each.waived.get(each.waiver) ?? 0}`);
  return reports;
}

test('a host must take turns among its live and eligible peers', () => {
  const duty: Assumption<Types> = {
    isDuty: true,
    takesTurns: {
      action: 'request',
      isEligible: (_, peer) => peer !== 'a',
      chooses: (choice, peer) => choice === peer,
    },
  };
  expect(reportsOf(duty, 'bbbbbbcbbbbbb')).toEqual([]);
  expect(reportsOf(duty, 'bbbbbbb')).toEqual([
    'it has passed over c 7 times in a row, 6 ms after healing',
  ]);
  expect(reportsOf(duty, 'bbbbbbb', { world: worldOf(undefined, HOSTS, [0, 1]) })).toEqual([]);
});

test.each(['step', 'state'])(
  'a duty on each %s applies after its grace period, unless it is waived',
  (part) => {
    const duty = { isDuty: true, [part]: () => false };
    expect(reportsOf(duty, 'bbbb', { graceMs: { request: 1 } })).toEqual([
      'it takes request, 3 ms after healing',
    ]);
    const exception = { waiver: SIMULATOR_WAIVERS.cutShort, holds: ({ choice }) => choice === 'b' };
    const violation = 'it takes request, 1 ms after healing';
    expect(reportsOf(duty, 'bcb', { exceptions: [exception] })).toEqual([
      violation,
      'applied 1, waived 2',
    ]);
    const exceptions = [{ ...exception, actions: ['another'] }];
    expect(reportsOf(duty, 'cb', { exceptions })).toContain(violation);
    expect(reportsOf({ ...duty, isDuty: false }, 'b')).toEqual([]);
  },
);
