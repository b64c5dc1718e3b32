import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import {
  eventLoopTurns,
  type FakeNetwork,
  HostLoopFixture,
  type ScriptedHost,
} from '../../harness/dev/testing/hosts/scriptedHosts.ts';
import type { Io } from './io.ts';
import { IoOrderViolation } from './orderedIo.ts';

let stage: HostLoopFixture;
let host: ScriptedHost;
let network: FakeNetwork;
let events: string[];

beforeEach(() => {
  stage = new HostLoopFixture();
  ({ host, network, events } = stage);
});

afterEach(() => {
  stage.stop();
});

describe('running a host', () => {
  test('handles all queued packets in one batch: steps, then recording, then sending', async () => {
    host.onStep = (io) => {
      io.receive();
      io.send('b', Uint8Array.of(1));
    };
    network.arrive(3);
    const done = stage.run();
    await eventLoopTurns();
    expect(events).toEqual(['packet', 'packet', 'packet', 'record', 'release 3']);
    stage.stop();
    expect(await done).toEqual({
      steps: 3,
      actions: new Map([['packet', 3]]),
      counters: {},
      wakeUps: 1,
    });
  });

  test('a turn delivers the queued packets, then takes all due steps', async () => {
    host.deadline = Number.NEGATIVE_INFINITY;
    network.arrive(3);
    let due = 2;
    host.onStep = (io, wake) => {
      if (wake === 'packet') io.receive();
      else if (--due === 0) host.deadline = Number.POSITIVE_INFINITY;
    };
    void stage.run();
    await eventLoopTurns();
    expect(events).toEqual([
      ...['packet', 'packet', 'packet'],
      ...['deadline', 'deadline', 'record', 'release 0'],
    ]);
  });

  test('packets and deadlines do not starve each other', async () => {
    host.deadline = Number.NEGATIVE_INFINITY;
    network.arrive(1000);
    host.onStep = (io, wake) => {
      if (wake === 'packet') io.receive();
    };
    void stage.run();
    await eventLoopTurns(3);
    const steps = events.filter((event) => event === 'packet' || event === 'deadline');
    const runs = steps.join(' ').match(/(packet ?)+|(deadline ?)+/g) ?? [];
    const lengths = runs.map((run) => run.trim().split(' ').length);
    // From then on there are deadlines only.
    expect(lengths.slice(0, 3)).toEqual([512, 512, 488]);
  });

  test('without a recorder, replies are flushed before deadline steps', async () => {
    host.deadline = Number.NEGATIVE_INFINITY;
    host.onStep = (io, wake) => {
      if (wake === 'packet') io.receive();
      else host.deadline = Number.POSITIVE_INFINITY;
      events.push(wake);
    };
    Object.assign(network, { flushEarly: () => events.push('early') });
    network.arrive();
    void stage.run({ recorder: undefined });
    await eventLoopTurns();
    expect(events).toEqual(['packet', 'early', 'deadline', 'release 0']);
  });

  test('deadline steps wait while the host expects more packets', async () => {
    host.deadline = Number.NEGATIVE_INFINITY;
    host.onStep = (io, wake) => {
      if (wake === 'packet') io.receive();
      else host.deadline = Number.POSITIVE_INFINITY;
    };
    let polls = 0;
    host.scheduling.expectsMore = () => {
      if (++polls < 3) network.arrive();
      return polls < 3;
    };
    network.arrive();
    void stage.run();
    await eventLoopTurns();
    const steps = events.filter((event) => event === 'packet' || event === 'deadline');
    expect(steps).toEqual(['packet', 'packet', 'packet', 'deadline']);
  });

  test('a packet that a busy host does not receive is delivered in the next step', async () => {
    const actions: string[] = [];
    let isBusy = false;
    host.onStep = (io) => {
      actions.push(isBusy ? 'deal with it' : `receive ${io.receive()?.bytes[0]}`);
      isBusy = !isBusy;
      host.deadline = isBusy ? Number.NEGATIVE_INFINITY : Number.POSITIVE_INFINITY;
    };
    network.arrive(2);
    void stage.run();
    await eventLoopTurns();
    expect(actions).toEqual(['receive 0', 'deal with it', 'receive 1', 'deal with it']);
    expect(events).toEqual(['packet', 'packet', 'packet', 'deadline', 'record', 'release 0']);
  });

  test('a deadline that passes during a turn is handled without a timer', async () => {
    const timer = vi.spyOn(globalThis, 'setTimeout');
    host.deadline = Number.NEGATIVE_INFINITY;
    host.onStep = () => {
      host.deadline = host.deadline < 0 ? stage.now + 5 : Number.POSITIVE_INFINITY;
      stage.now += 10;
    };
    void stage.run();
    await eventLoopTurns();
    expect(stage.count('deadline')).toBe(2);
    expect(timer).not.toHaveBeenCalled();
    timer.mockRestore();
  });

  test('a host that always has work does not block the event loop', async () => {
    host.deadline = Number.NEGATIVE_INFINITY;
    const done = stage.run();
    await eventLoopTurns(3);
    stage.stop();
    const { steps } = await done;
    const batches = stage.count('record');
    expect(batches).toBeGreaterThan(1);
    expect(steps / batches).toBe(512);
  });

  test('low-priority work takes one step per turn, after packets', async () => {
    host.deadline = Number.NEGATIVE_INFINITY;
    host.scheduling.isLowPriority = () => true;
    host.onStep = (io, wake) => {
      if (wake === 'packet') io.receive();
      else network.arrive();
    };
    void stage.run();
    await eventLoopTurns(6);
    const steps = events.filter((event) => event === 'packet' || event === 'deadline');
    expect(steps.slice(0, 5)).toEqual(['deadline', 'packet', 'deadline', 'packet', 'deadline']);
  });

  test('packets that a host sends to itself need no external wake-up', async () => {
    network.echoes = true;
    let remaining = 3;
    host.onStep = (io) => {
      io.receive();
      if (remaining-- > 0) io.send('me', Uint8Array.of(1));
    };
    network.arrive();
    void stage.run();
    await eventLoopTurns(10);
    expect(stage.count('packet')).toBe(4);
  });

  test('an idle host sets no timer and takes no step', async () => {
    const timer = vi.spyOn(globalThis, 'setTimeout');
    const done = stage.run();
    await eventLoopTurns(3);
    events.length = 0;
    await eventLoopTurns(50);
    expect(events).toEqual([]);
    expect(timer).not.toHaveBeenCalled();
    timer.mockRestore();
    stage.stop();
    expect(await done).toMatchObject({ steps: 0, wakeUps: 1 });
  });

  test('a stopped run takes no further step', async () => {
    const done = stage.run();
    await eventLoopTurns();
    network.arrive();
    stage.stop();
    network.arrive();
    await eventLoopTurns();
    expect(await done).toMatchObject({ steps: 0 });
  });

  test('on shutdown, the leave action and its follow-up steps are recorded and flushed', async () => {
    const leave = (io: Io): string => {
      io.send('b', Uint8Array.of(1));
      host.deadline = Number.NEGATIVE_INFINITY;
      return 'leave';
    };
    host.onStep = () => {
      host.deadline = Number.POSITIVE_INFINITY;
    };
    host.scheduling.leave = leave;
    const done = stage.run();
    await eventLoopTurns();
    events.length = 0;
    stage.stop();
    expect(events).toEqual(['leave', 'deadline', 'record', 'release 1']);
    expect(await done).toMatchObject({ steps: 2 });
  });

  test('on shutdown, the last step is taken and recorded after all packets are sent', async () => {
    host.scheduling.leave = () => 'leave';
    host.scheduling.lastStep = () => () => 'save';
    const done = stage.run();
    await eventLoopTurns();
    events.length = 0;
    stage.stop();
    await done;
    expect(events).toEqual(['leave', 'record', 'release 0', 'save', 'record']);
  });

  test('a run that is aborted in advance does not start', async () => {
    network.arrive();
    stage.stop();
    expect(await stage.run()).toMatchObject({ steps: 0, wakeUps: 0 });
  });
});

describe('a failing run', () => {
  test('rejects with the error from the host, records completed steps and sends nothing', async () => {
    const error = new Error('out of order');
    host.onStep = (io) => {
      io.receive();
      io.send('b', Uint8Array.of(1));
      if (network.waiting === 0) throw error;
    };
    network.arrive(2);
    await expect(stage.run()).rejects.toBe(error);
    expect(events).toEqual(['packet', 'record']);
  });

  test('rejects even if the host throws undefined', async () => {
    host.onStep = () => {
      throw undefined;
    };
    network.arrive();
    await expect(stage.run()).rejects.toBeUndefined();
  });

  test('stops before the host can violate the IO order', async () => {
    host.onStep = (io) => {
      io.send('b', Uint8Array.of(1));
      io.receive();
    };
    network.arrive();
    await expect(stage.run()).rejects.toThrow(IoOrderViolation);
    expect(network.waiting).toBe(1);
    expect(events).not.toContain('release 1');
  });

  test('sends no packets from steps that could not be recorded', async () => {
    const diskFull = new Error('no space');
    const flush = () => {
      throw diskFull;
    };
    network.arrive();
    await expect(stage.run({ recorder: { ...stage.recorder, flush } })).rejects.toBe(diskFull);
    expect(events).toEqual(['packet']);
  });
});
