import { describe, expect, test } from 'vitest';
import { catchViolation } from '../../harness/dev/testing/checkers/catchViolation.ts';
import { clausesOf, untestedClauses } from '../../harness/dev/testing/checkers/clauses.ts';
import {
  bytesOf,
  clock,
  locked,
  received,
  sent,
  transfer,
} from '../../harness/dev/testing/hosts/observedLock.ts';
import type { LockState } from '../../impl/lock/host.ts';
import type { Host, Message } from '../../protocol/lock/host.ts';
import { clause } from '../../spec/framework/verdict.ts';
import type { State } from '../../spec/lock/service.ts';
import { lockRefinement } from '../lock/service.ts';
import type { ObservedStep } from './hostStep.ts';
import { Monitor, type Refinement } from './monitor.ts';

type LockRefinement = Refinement<LockState, Host, Message, State, State>;

const RING = ['a', 'b', 'c'];
const REFINEMENT = lockRefinement(RING, { maxEpoch: 9, retryPeriod: 100, compatible: false });

type Observation = readonly [step: ObservedStep, after: LockState];

/** The lock goes from a to b. */
const A_GRANTS: Observation = [
  { host: 0, action: 'grant', io: [clock(5), sent('b', transfer(2))] },
  { held: false, epoch: 1, offeredAt: 5 },
];
const B_ACCEPTS: Observation = [
  { host: 1, action: 'accept', io: [received('a', transfer(2)), sent('a', locked(2))] },
  { held: true, epoch: 2, offeredAt: undefined },
];
const A_CONFIRMS: Observation = [
  { host: 0, action: 'confirm', io: [received('b', locked(2))] },
  { held: false, epoch: 1, offeredAt: undefined },
];
const C_IDLES: Observation = [
  { host: 2, action: 'idle', io: [{ type: 'timeout' }] },
  { held: false, epoch: 0, offeredAt: undefined },
];
const HANDOVER = [A_GRANTS, B_ACCEPTS, A_CONFIRMS, C_IDLES];

/** A monitor that has seen these steps. */
function monitorOf(
  observations: readonly Observation[] = [],
  overrides: Partial<LockRefinement> = {},
): Monitor<LockState, Host, Message, State, State> {
  const monitor = new Monitor({ ...REFINEMENT, ...overrides });
  for (const [step, after] of observations) monitor.observe(step, after);
  return monitor;
}

describe('the monitor', () => {
  test('accepts a correct behaviour and tracks its states', () => {
    const monitor = monitorOf(HANDOVER);
    expect([...monitor.spec.history]).toEqual(['a', 'b']);
    expect(monitor.states.map(({ held }) => held)).toEqual([false, true, false]);
    expect(monitor.states.map(({ epoch }) => epoch)).toEqual([1, 2, 0]);
    expect(monitor.seen).toEqual({
      steps: 4,
      specSteps: 1,
      messages: 4,
      packets: 2,
      actions: { grant: 1, offer: 0, accept: 1, answer: 0, confirm: 1, ignore: 0, idle: 1 },
    });
  });

  test('accepts a packet from a stranger, and the step that receives it', () => {
    const monitor = monitorOf(HANDOVER);
    monitor.observeStranger('mallory', 'c', bytesOf(transfer(9)));
    const io = [received('mallory', transfer(9))];
    monitor.observe({ host: 2, action: 'ignore', io }, C_IDLES[1]);
    expect(monitor.seen.actions['ignore']).toBe(1);
    expect(monitor.seen.packets).toBe(3);
  });

  test("checks a restarted host against the protocol's restart step", () => {
    const protocol = {
      ...REFINEMENT.protocol,
      restart: ({ constants, held, epoch }: Host) => ({ constants, held, epoch, offeredAt: 0 }),
    };
    const monitor = monitorOf([A_GRANTS], { protocol });
    const recovered = { held: false, epoch: 1, offeredAt: 0 };
    for (const [changed, path] of [
      [{ epoch: 0 }, '.epoch'],
      [{ offeredAt: 5 }, '.offeredAt'],
    ] as const) {
      expect(
        catchViolation(() => monitor.observeRestart(0, { ...recovered, ...changed })),
      ).toMatchObject({
        boundary: 'B5',
        clause: 'the host recovers what the protocol lets it keep',
        place: { host: 'a', step: 1 },
        difference: { path },
      });
    }
    monitor.observeRestart(0, recovered);
    expect(monitor.seen.actions).toMatchObject({ grant: 1, restart: 1 });
    expect(monitor.states[0]).toMatchObject(recovered);
    expect(() => monitorOf().observeRestart(0, recovered)).toThrow(RangeError);
  });

  test('requires the state to be unchanged after a failed disk write', () => {
    const monitor = monitorOf([A_GRANTS]);
    monitor.observeUnwritten(1, { held: false, epoch: 0, offeredAt: undefined });
    expect(
      catchViolation(() =>
        monitor.observeUnwritten(1, { held: true, epoch: 0, offeredAt: undefined }),
      ),
    ).toMatchObject({
      boundary: 'B5',
      clause: 'a step changes nothing before its record is on disk',
      place: { host: 'b' },
      difference: { path: '.held' },
    });
  });

  test('checks initial states and frames', () => {
    const monitor = monitorOf();
    monitor.observeStart(0, { held: true, epoch: 1, offeredAt: undefined });
    const start = catchViolation(() => monitor.observeStart(1, B_ACCEPTS[1]));
    expect(start.boundary).toBe('B1');
    expect(start.place).toEqual({ host: 'b', step: 0, action: 'begins' });
    const frame = catchViolation(() =>
      monitor.observeFrame(2, new Uint8Array(9), new Uint8Array(3)),
    );
    expect(frame.boundary).toBe('B0');
    expect(frame.place).toEqual({ host: 'c', step: 0, action: 'sends' });
  });

  test('reports the host, step and action of a violation', () => {
    const [step, after] = B_ACCEPTS;
    const monitor = monitorOf([A_GRANTS]);
    const violation = catchViolation(() => monitor.observe(step, { ...after, epoch: 1 }));
    expect(violation.boundary).toBe('B1');
    expect(violation.place).toEqual({ host: 'b', step: 1, action: 'accept' });
    expect(violation.difference).toEqual({ path: '.epoch', expected: 2, actual: 1 });
  });
});

describe('the monitor reports a violation for', () => {
  test('a step of an unknown host', () => {
    const [step, after] = A_GRANTS;
    const violation = catchViolation(() => monitorOf().observe({ ...step, host: 7 }, after));
    expect([violation.boundary, violation.clause, violation.place.host]).toEqual([
      'B1',
      'the step is taken by a configured host',
      'host 7',
    ]);
  });

  test.each([
    ['that its source never sent', 1, received('c', transfer(2)), 'c>b:transfer(2)'],
    ['that was sent to another host', 2, received('a', transfer(2)), 'a>c:transfer(2)'],
    ['that was sent with different content', 1, received('a', transfer(3)), 'a>b:transfer(3)'],
  ])('a packet %s', (_, host, receives, key) => {
    const msg = receives.type === 'receive' ? REFINEMENT.read(receives.bytes) : undefined;
    const epoch = msg?.type === 'transfer' ? msg.epoch : 0;
    const src = receives.type === 'receive' ? receives.src : '';
    const io = [receives, sent(src, locked(epoch))];
    const after = { held: true, epoch, offeredAt: undefined };
    const monitor = monitorOf([A_GRANTS]);
    const violation = catchViolation(() => monitor.observe({ host, action: 'accept', io }, after));
    expect(violation.boundary).toBe('B4');
    expect(violation.clause).toBe(`a packet is received only after it was sent: ${key}`);
    expect(violation.place).toEqual({ host: RING[host], step: 1, action: 'accept' });
  });

  test('a stranger that impersonates a host', () => {
    const violation = catchViolation(() =>
      monitorOf().observeStranger('a', 'b', bytesOf(transfer(2))),
    );
    expect([violation.boundary, violation.clause]).toEqual([
      'B4',
      'only hosts send under the names of hosts',
    ]);
    expect(violation.place).toEqual({ host: 'a', step: 0, action: 'sends' });
  });

  test('a system that breaks its specification, although each host follows the protocol', () => {
    const correspondence: LockRefinement['correspondence'] = ({ msg }) =>
      clause('no host sends locked', msg.type !== 'locked');
    const location = { host: 'b', step: 1, action: 'accept' };
    const packet = catchViolation(() =>
      monitorOf([A_GRANTS], { correspondence }).observe(...B_ACCEPTS),
    );
    expect([packet.boundary, packet.clause]).toEqual(['B4', 'no host sends locked']);
    expect(packet.place).toEqual({ ...location, about: 'b>a:locked(2)' });
    const act: LockRefinement['act'] = (s, step) =>
      step.action === 'accept'
        ? { ...s, history: s.history.append('mallory') }
        : REFINEMENT.act(s, step);
    const system = catchViolation(() => monitorOf([A_GRANTS], { act }).observe(...B_ACCEPTS));
    const clauseName = 'the specification allows the step: the new holder is a host';
    expect([system.boundary, system.others[0]]).toEqual(['B3', clauseName]);
    expect(system.place).toEqual(location);
  });
});

test('every clause in monitor.ts has a failing test case', () => {
  const seen = [
    'the step is taken by a configured host',
    'the host recovers what the protocol lets it keep',
    'a step changes nothing before its record is on disk',
  ];
  expect(untestedClauses(clausesOf(new URL('./monitor.ts', import.meta.url)), seen)).toEqual([]);
});
