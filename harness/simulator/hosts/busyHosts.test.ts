import { describe, expect, test } from 'vitest';
import type { Host } from '../../../impl/framework/host.ts';
import { catchViolation } from '../../dev/testing/checkers/catchViolation.ts';
import { pingService } from '../../dev/testing/checkers/pingProtocol.ts';
import { ProtocolWorld } from '../protocolWorld.ts';
import { Random } from '../random.ts';
import type { WorldEvent } from '../worldEvent.ts';
import { SimulatedIo, takeStep } from './simulatedIo.ts';

/** The hosts are busy while this action is enabled. */
const URGENT = ['sendPing'];
const busyWorld = () => new ProtocolWorld({ ...pingService(), urgent: () => URGENT });

describe('a busy protocol host', () => {
  test('takes one urgent action before it receives a packet', () => {
    const world = busyWorld();
    const events: WorldEvent<unknown>[] = [];
    world.listener = { event: (event) => events.push(event), told: () => {}, passed: () => {} };
    const packet = world.send('mallory', 'a', 1);
    const steps = [0, 0, 30, 30, 30].map((clock) => {
      world.step(0, packet, clock, undefined);
      return [world.lastAction, world.needsRedelivery];
    });
    expect(steps).toEqual([
      ['sendPing', true],
      ['receivePing', false],
      ['sendPing', true],
      ['echo', false],
      ['sendPing', true],
    ]);
    // The event of an urgent step has no packet.
    const received = events.map((event) => event.type === 'step' && event.packet !== undefined);
    expect(received).toEqual([false, false, true, false, true, false]);
  });

  test('receives the packet immediately if no urgent action is enabled', () => {
    const world = busyWorld();
    const packet = world.send('mallory', 'a', 1);
    world.step(0, undefined, 0, undefined);
    world.step(0, packet, 5, undefined);
    expect([world.lastAction, world.needsRedelivery]).toEqual(['receivePing', false]);
  });

  test('sometimes receives the packet first under random scheduling', () => {
    const firstActions = Array.from({ length: 60 }, (_, seed) => {
      const world = busyWorld();
      world.step(0, world.send('mallory', 'a', 1), 0, new Random(seed));
      return world.lastAction;
    });
    expect(firstActions.filter((action) => action === 'receivePing').length).toBeGreaterThan(5);
    expect(firstActions.filter((action) => action === 'sendPing').length).toBeGreaterThan(20);
  });

  test('takes a local action when it is woken without a packet', () => {
    const world = busyWorld();
    world.step(0, undefined, 0, undefined);
    expect([world.lastAction, world.needsRedelivery]).toEqual(['sendPing', false]);
  });
});

/** A host that never receives. `before` and `after` are the values of `isBusy` around its step. */
const nonReceivingHost = (before: boolean | undefined, after: boolean | undefined): Host => {
  const host = {
    isBusy: before as boolean,
    step: () => {
      host.isBusy = after as boolean;
      return 'tidy';
    },
    nextDeadline: () => Number.POSITIVE_INFINITY,
    snapshot: () => ({}),
  };
  return host;
};

describe('an implementation host that is woken by a packet', () => {
  const packet = { src: 'b', bytes: Uint8Array.of(1) };
  const context = { host: 'a', step: 0, clock: 0 };

  test('takes another action first if it is busy, and the packet stays queued', () => {
    const io = new SimulatedIo();
    expect(takeStep(nonReceivingHost(true, false), io, packet, context)).toBe('tidy');
    expect(io.hasQueuedPacket).toBe(true);
  });

  test.each([
    ['it is not busy', false, false],
    ['it does not define isBusy', undefined, undefined],
    ['it is still busy after one action', true, true],
  ])('must receive it if %s', (_, before, after) => {
    const runStep = () =>
      takeStep(nonReceivingHost(before, after), new SimulatedIo(), packet, context);
    expect(catchViolation(runStep).clause).toBe('a host that is woken by a packet receives it');
  });
});
