import { describe, expect, test } from 'vitest';
import type { ObservedIo } from '../../../refinement/framework/hostStep.ts';
import { catchViolation } from '../../dev/testing/checkers/catchViolation.ts';
import type { HealedConditions, LivenessCheck } from '../liveness.ts';
import { SimulatedFlow, withConnectDelay, withReleaseCheck } from './simulatedFlow.ts';

const HOSTS = ['a0', 'b0'];
const location = { host: 'a0', step: 0, action: 'get' };
const bytes = Uint8Array.of();

describe('a host that holds clients', () => {
  const holding = (src: string, operations: readonly ObservedIo[]) => () => {
    const flow = new SimulatedFlow();
    flow.hold(src);
    flow.check(location, 7, HOSTS, operations);
    return flow;
  };

  test.each<[string, ObservedIo]>([
    ['receives from', { type: 'receive', src: '01', bytes }],
    ['replies to', { type: 'send', dst: '01', bytes }],
  ])('may hold a client that it %s', (_, operation) => {
    const flow = holding('01', [operation])();
    expect([...flow.held]).toEqual([['01', 7]]);
    flow.release('01');
    expect(flow.held.size).toBe(0);
  });

  test.each<[string, string, ObservedIo[]]>([
    ['an unrelated client', '02', [{ type: 'send', dst: '01', bytes }]],
    ['another host', 'b0', [{ type: 'receive', src: 'b0', bytes }]],
  ])('may not hold %s', (_, src, operations) => {
    expect(catchViolation(holding(src, operations)).clause).toContain(
      `a host holds only clients that it hears or answers in the same step: it holds ${src}`,
    );
  });
});

test('a host is disconnected periodically, depending only on its clock', () => {
  const flow = new SimulatedFlow();
  const connectedAt = (clock: number) => {
    flow.begin(clock);
    return flow.connect();
  };
  expect([0, 599, 600, 899, 900, 1_500].map(connectedAt)).toEqual([
    true,
    true,
    false,
    false,
    true,
    false,
  ]);
  // The disconnections end eventually, and the liveness bound allows for them.
  const healed: HealedConditions = {
    live: [0, 1],
    clocks: [2_000, 9_000],
    latency: 1,
    reaction: 3,
  };
  const check = { property: 'first', bound: 5, observe: () => {}, waitsFor: () => [] };
  const { bound } = withConnectDelay({ silent: 0, begin: () => check }).begin(healed);
  const later = Array.from({ length: 3_000 }, (_, wait) => connectedAt(2_000 + bound - 5 + wait));
  expect(new Set(later)).toEqual(new Set([true]));
});

describe('after the network heals', () => {
  const healed: HealedConditions = { live: [0, 1], clocks: [100, 5], latency: 1, reaction: 3 };
  const check = { property: 'first', bound: 1, observe: () => {}, waitsFor: () => [] };

  /** Returns the last liveness check in the chain, and the properties of all of them. */
  function lastCheck(flows: readonly SimulatedFlow[], begin: () => LivenessCheck<never>) {
    let next = withReleaseCheck({ silent: 0, begin }, HOSTS, flows).begin(healed);
    const properties = [next.property];
    while (next.after !== undefined) {
      next = next.after(healed);
      properties.push(next.property);
    }
    return { ...next, properties };
  }

  test('every client must be released, after all other liveness checks', () => {
    const flows = HOSTS.map(() => new SimulatedFlow());
    const { waitsFor, properties } = lastCheck(flows, () => ({
      ...check,
      after: () => ({ ...check, property: 'second' }),
    }));
    expect(properties).toEqual([
      'first',
      'second',
      expect.stringContaining('releases the clients'),
    ]);
    expect(waitsFor()).toEqual([]);
    flows[1]?.hold('01');
    expect(waitsFor()).toEqual(['01, held by b0']);
    flows[1]?.release('01');
    expect(waitsFor()).toEqual([]);
  });

  test('a host whose clock was set back has more time to release clients', () => {
    const flows = HOSTS.map(() => new SimulatedFlow());
    const { bound } = lastCheck(flows, () => check);
    flows[1]?.hold('01');
    flows[1]?.check(location, 1_005, HOSTS, [{ type: 'receive', src: '01', bytes }]);
    expect(lastCheck(flows, () => check).bound).toBe(bound + 1_000);
  });
});

test('dead peers and shutdowns are signalled periodically, until the network heals', () => {
  const flow = new SimulatedFlow();
  const statusAt = (clock: number, isHealed?: boolean) => {
    flow.begin(clock, isHealed);
    return [flow.isGone(), flow.isStopping];
  };
  expect([993, 994, 1_009].map((clock) => statusAt(clock)[0])).toEqual([false, true, false]);
  expect([498, 499, 503].map((clock) => statusAt(clock)[1])).toEqual([false, true, false]);
  expect([statusAt(1_008, true), statusAt(502, true)]).toEqual([
    [false, false],
    [false, false],
  ]);
});
