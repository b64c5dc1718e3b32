import { describe, expect, test } from 'vitest';
import { SystemViolation } from '../../refinement/framework/violation.ts';
import { clause } from '../../spec/framework/verdict.ts';
import {
  PING_PROTOCOL,
  PING_PROTOCOL_WITHOUT_RESTART,
  pingService,
  sendPing,
} from '../dev/testing/checkers/pingProtocol.ts';
import { ProtocolWorld } from './protocolWorld.ts';
import { Random } from './random.ts';
import type { SimPacket, WorldEvent } from './worldEvent.ts';

/** Returns a world in which `a` has sent its first packet to `b`, and that packet. */
function afterFirstSend() {
  const world = new ProtocolWorld(pingService());
  const [packet] = world.step(0, undefined, 0, undefined) ?? [];
  if (packet === undefined) throw new Error('no packet was sent');
  return { world, packet };
}

/** Returns a list that collects the world's events. */
function recordEvents(world: ProtocolWorld<unknown, number, unknown, unknown>) {
  const events: WorldEvent<SimPacket<number>>[] = [];
  world.listener = { event: (event) => events.push(event), told: () => {}, passed: () => {} };
  return events;
}

describe('a protocol host', () => {
  test('takes a local action when woken, and a receiving action when given a packet', () => {
    const { world, packet } = afterFirstSend();
    expect(packet).toEqual({ src: 'a', dst: 'b', msg: 1, index: 0 });
    expect(world.step(1, packet, 5, undefined)).toEqual([]);
    expect(world.lastAction).toBe('receivePing');
    expect(world.monitor.states[1]).toMatchObject({ highestReceived: 1, lastReceivedAt: 5 });
  });

  test('takes no step and reports no event if no action is enabled', () => {
    const world = new ProtocolWorld(pingService());
    const events = recordEvents(world);
    world.step(0, undefined, 0, undefined);
    expect(world.step(0, undefined, 5, undefined)).toBeUndefined();
    expect(events).toHaveLength(1);
    expect(world.seen.steps).toBe(1);
  });

  test('takes any enabled action and choice under random scheduling', () => {
    const taken = new Set<string>();
    for (let seed = 0; seed < 40; seed++) {
      const { world, packet } = afterFirstSend();
      const [other] = world.step(0, undefined, 10, undefined) ?? [];
      world.step(1, other, 10, undefined);
      const events = recordEvents(world);
      world.step(1, other, 11, new Random(seed));
      expect(world.step(1, packet, 12, new Random(seed))).toEqual([]);
      const [event] = events;
      if (event?.type === 'step') taken.add(JSON.stringify(event.move));
    }
    expect([...taken].sort()).toEqual(['{"action":"echo"}', '{"action":"echoEarlier","choice":1}']);
  });

  test('takes enabled actions round-robin under fair scheduling', () => {
    const { world } = afterFirstSend();
    const [second] = world.step(0, undefined, 10, undefined) ?? [];
    world.step(1, second, 10, undefined);
    const actions = Array.from({ length: 4 }, () => {
      world.step(1, second, 11, undefined);
      return world.lastAction;
    });
    expect(actions).toEqual(['echo', 'echoEarlier', 'echo', 'echoEarlier']);
  });

  test('counts how often each action was disabled, and by which clause', () => {
    const { world, packet } = afterFirstSend();
    world.step(1, packet, 0, undefined);
    world.step(0, undefined, 5, undefined);
    const disabled = { sendPing: 1, receivePing: 0, echo: 1, echoEarlier: 1, ignoreStale: 1 };
    expect(world.disabled()).toEqual(disabled);
    const clauses = Object.entries(world.clauses());
    const sums = ['sendPing', 'receivePing', 'echo', 'ignoreStale'].map((action) => {
      const ofAction = clauses.filter(([clause]) => clause.startsWith(`${action} is not allowed`));
      return [action, ofAction.reduce((sum, [, count]) => sum + count, 0)];
    });
    expect({ ...Object.fromEntries(sums), echoEarlier: 1 }).toEqual(disabled);
  });

  test('causes a violation if a guard or a step throws', () => {
    const throwing = () => {
      throw new Error('out of order');
    };
    for (const override of [{ guard: throwing }, { step: throwing }]) {
      const actions = PING_PROTOCOL.actions.map((each) =>
        each.name === 'sendPing' ? { ...sendPing, ...override } : each,
      );
      const world = new ProtocolWorld(pingService({ ...PING_PROTOCOL, actions }));
      const wake = () => world.step(0, undefined, 0, undefined);
      expect(wake).toThrow(SystemViolation);
      expect(wake).toThrow('out of order');
    }
  });

  test('passes the same step object, with its clock and choice, to all observers', () => {
    const service = pingService();
    const observed = { ghost: [] as unknown[], goals: [] as unknown[], listener: [] as unknown[] };
    const world = new ProtocolWorld({
      ...service,
      refinement: {
        ...service.refinement,
        act: (ghost, step) => {
          observed.ghost.push(step);
          return service.refinement.act(ghost, step);
        },
      },
      watch: () => ({ step: (step) => observed.goals.push(step), sometimes: () => ({}) }),
    });
    world.listener = {
      event: () => {},
      told: (step) => observed.listener.push(step),
      passed: () => {},
    };
    world.step(0, undefined, 0, undefined);
    const [second] = world.step(0, undefined, 10, undefined) ?? [];
    world.step(1, second, 11, undefined);
    world.again(1, second, 12, { action: 'echoEarlier', choice: 1 });
    world.restart?.(1);
    expect(observed.ghost).toMatchObject([
      { host: 0, action: 'sendPing', now: 0 },
      { host: 0, action: 'sendPing', now: 10 },
      { host: 1, action: 'receivePing', packet: second, now: 11 },
      { host: 1, action: 'echoEarlier', packet: second, now: undefined, choice: 1 },
      { host: 1, action: 'restart', packet: undefined },
    ]);
    for (const [index, step] of observed.ghost.entries()) {
      expect(observed.goals[index]).toBe(step);
      expect(observed.listener[index]).toBe(step);
    }
  });

  test('causes a violation with a step that the specification does not allow', () => {
    const service = pingService();
    const next = () => clause('no host ever sends', false);
    const world = new ProtocolWorld({ ...service, refinement: { ...service.refinement, next } });
    expect(() => world.step(0, undefined, 0, undefined)).toThrow('no host ever sends');
  });
});

describe('a host is due', () => {
  test('immediately after a step or a packet', () => {
    const { world, packet } = afterFirstSend();
    expect(world.deadline(0, 0)).toBe(Number.NEGATIVE_INFINITY);
    world.step(1, undefined, 0, undefined);
    world.step(1, undefined, 0, undefined);
    expect(world.deadline(1, 0)).toBe(10);
    world.step(1, packet, 3, undefined);
    expect(world.deadline(1, 3)).toBe(Number.NEGATIVE_INFINITY);
  });

  test('at its next timer when idle, but immediately if its clock was set back', () => {
    const { world } = afterFirstSend();
    expect(world.step(0, undefined, 4, undefined)).toBeUndefined();
    expect(world.deadline(0, 4)).toBe(10);
    expect(world.deadline(0, 20)).toBe(10);
    expect(world.deadline(0, 3)).toBe(Number.NEGATIVE_INFINITY);
    for (const clock of [10, 20, 30]) world.step(0, undefined, clock, undefined);
    expect(world.deadline(0, 30)).toBe(Number.POSITIVE_INFINITY);
  });

  test('immediately after a restart', () => {
    const { world } = afterFirstSend();
    world.step(0, undefined, 4, undefined);
    world.restart?.(0);
    expect(world.deadline(0, 4)).toBe(Number.NEGATIVE_INFINITY);
  });
});

describe('a recorded step', () => {
  test('is replayed with the same action and choice', () => {
    const { world, packet } = afterFirstSend();
    const [second] = world.step(0, undefined, 10, undefined) ?? [];
    world.step(1, second, 10, undefined);
    const sends = world.again(1, second, 11, { action: 'echoEarlier', choice: 1 });
    expect(sends).toMatchObject([{ src: 'b', dst: 'a', msg: 1 }]);
    expect(world.lastAction).toBe('echoEarlier');
    expect(world.again(1, packet, 11, { action: 'ignoreStale' })).toEqual([]);
  });

  test('is skipped if its action is disabled or unknown', () => {
    const { world, packet } = afterFirstSend();
    const { steps } = world.seen;
    expect(world.again(0, undefined, 5, { action: 'sendPing' })).toBeUndefined();
    expect(world.again(0, undefined, 50, { action: 'dance' })).toBeUndefined();
    expect(world.again(0, undefined, 50, { action: 'receivePing' })).toBeUndefined();
    expect(world.again(1, packet, 50, { action: 'sendPing' })).toBeUndefined();
    expect(world.again(1, packet, 50, { action: 'echoEarlier', choice: 7 })).toBeUndefined();
    expect(world.again(1, packet, 50, undefined)).toBeUndefined();
    expect(world.seen.steps).toBe(steps);
  });
});

test('hosts restart with their durable state, if the protocol supports restarts', () => {
  const { world, packet } = afterFirstSend();
  world.step(1, packet, 5, undefined);
  const events = recordEvents(world);
  world.restart?.(1);
  expect(world.monitor.states[1]).toMatchObject({ highestReceived: 0, pingsSent: 0 });
  expect(world.seen.actions).toMatchObject({ restart: 1 });
  expect(events).toEqual([{ type: 'restart', host: 1 }]);
  expect(new ProtocolWorld(pingService(PING_PROTOCOL_WITHOUT_RESTART)).restart).toBeUndefined();
});

test('a stranger can forge and replay messages, but not under the name of a host', () => {
  const { world, packet } = afterFirstSend();
  expect(world.send('mallory', 'b', 4)).toEqual({ src: 'mallory', dst: 'b', msg: 4, index: 0 });
  expect(world.repeat('mallory', 'b', packet)).toMatchObject({ msg: 1, index: 1 });
  expect(world.sentSoFar('mallory', 'b')).toBe(2);
  expect(() => world.send('a', 'b', 4)).toThrow('only hosts send under the names of hosts');
});

test('messages round-trip through JSON, and other values are rejected', () => {
  const { world, packet } = afterFirstSend();
  expect(world.read(world.write(packet.msg))).toBe(packet.msg);
  expect(() => world.read('hello')).toThrow('"hello" is not a message of ping');
});
