import { describe, expect, test } from 'vitest';
import register from '../../examples/register.ts';
import { defineSystem } from '../../models/defineSystem.ts';
import { campaignAt } from '../../models/system.ts';
import { lockHosts } from '../../services/lock/hosts.ts';
import { ClockConstraints } from '../../simulator/faults/clocks.ts';
import { runBatch } from '../batch.ts';
import { behavioursOf } from './behaviour.ts';

describe('a shrunk schedule stays a possible behaviour:', () => {
  test('a clock goes backwards only when its host restarts, and then starts at 0', () => {
    const clock = new ClockConstraints({ drift: 0.01, skew: 10, jump: 0 });
    expect([
      clock.nearestReading(7, 0),
      clock.nearestReading(90, 0),
      clock.nearestReading(-5, 0),
    ]).toEqual([7, 10, 0]);
    clock.read(7, 0);
    clock.read(1_000, 1_000);
    expect([
      clock.nearestReading(2_005, 2_000),
      clock.nearestReading(3, 2_000),
      clock.nearestReading(9_000, 2_000),
    ]).toEqual([2_005, 1_988, 2_012]);
    clock.restart(2_000);
    expect([
      clock.nearestReading(3, 2_500),
      clock.nearestReading(-3, 2_500),
      clock.nearestReading(9_000, 2_500),
    ]).toEqual([3, 0, 507]);
  });

  test('a clock never jumps further than allowed', () => {
    const clock = new ClockConstraints({ drift: 0, skew: 0, jump: 50 });
    clock.read(1_000, 1_000);
    expect([
      clock.nearestReading(960, 1_000),
      clock.nearestReading(0, 1_000),
      clock.nearestReading(1_080, 1_020),
    ]).toEqual([960, 950, 1_080]);
  });

  test('the restart that explains why a host waits too long is kept', () => {
    // The host persists a reading of its clock, but the clock restarts at 0.
    const lease = defineSystem({
      name: 'durable lease',
      hosts: 2,
      clocks: { drift: 0.01, skew: 60_000 },
      messages: {},
      initial: () => ({ until: 0, done: false }),
      durable: ['until'],
      actions: {
        begin({ state, now, update }) {
          if (state.until === 0) update({ until: now + 100 });
        },
        end({ state, now, update }) {
          if (state.until > 0 && now >= state.until) update({ done: true });
        },
      },
      invariants: { 'it has begun before it ends': () => true },
      eventually: { 'it ends': ({ hosts }) => hosts.every(({ state }) => state.done) },
    });
    const { failure } = runBatch(campaignAt(lease), { options: {}, seed: 1, runs: 50 });
    const { events = [], thenFair, healsAt } = failure?.schedule ?? {};
    const restarts = events.flatMap((event) => ('restart' in event ? [event.restart] : []));
    expect(restarts).toHaveLength(1);
    expect(thenFair?.clocks['ab'.indexOf(restarts[0] ?? '')]).toBe(0);
    expect(healsAt).toBe(events.find((event) => 'time' in event)?.['time']);
  });

  test('a client sends a new request only after the reply to the previous one', () => {
    const request = (id: number) => ({
      from: 'client1',
      to: 'a',
      says: { type: 'write', id, value: id },
    });
    const receive = { step: 'a', action: 'write', choice: [], clock: 0 };
    const events = [
      request(1),
      request(2),
      request(1),
      { ...receive, receives: { src: 'client1', back: 0 } },
    ];
    const { schedule } = campaignAt(register)
      .behaviours({ hosts: 2, settings: {} })
      .replay({ events }, { schedule: true });
    expect(schedule?.events).toEqual([request(1), request(1), events[3]]);
  });

  test('no more disks are lost than the service tolerates', () => {
    const config = { hosts: 2, retryPeriod: 50, compatible: false, durable: true, hold: 0 };
    const lost = { restart: 'a', fault: { kind: 'lost', after: 0, seed: 0 } } as const;
    const { schedule } = behavioursOf(lockHosts({ ...config, maxEpoch: 99 })).replay(
      { events: [lost, { restart: 'b' }] },
      { schedule: true },
    );
    expect(schedule?.events).toEqual([{ restart: 'b' }]);
  });

  test('a failure file is replayed literally, because earlier releases wrote impossible schedules', () => {
    const bells = defineSystem({
      name: 'bells',
      hosts: 1,
      clocks: { drift: 0.01, skew: 0 },
      messages: {},
      initial({ set }) {
        set('hour', 220);
        return { hour: 0 };
      },
      timers: { hour: ({ state, update }) => update({ hour: state.hour + 1 }) },
      invariants: { 'no hour is early': ({ hosts, time }) => time >= 209 * hosts[0].state.hour },
    });
    const behaviours = campaignAt(bells).behaviours({ hosts: 1, settings: {} });
    const events = [{ step: 'a', action: 'hour', choice: [], clock: 240, time: 200 }];
    expect(behaviours.replay({ events }).violation).toBeUndefined();
    expect(behaviours.replay({ events }, { asWritten: true }).violation?.boundary).toBe('B3');
  });
});
