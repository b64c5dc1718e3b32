import { describe, expect, test } from 'vitest';
import { MemoryStorage } from '../../harness/dev/testing/hosts/memoryStorage.ts';
import type { Storage } from './durable.ts';
import type { Io, WakeReason } from './io.ts';
import { HostAdapter, type HostProgram, type RunningHost, type World } from './runningHost.ts';

/** The effects of the latest step, in order. */
let effects: string[] = [];
let clock = 0;

const io = (text?: string): Io => ({
  receive: () => (text === undefined ? undefined : { src: 'b', bytes: Buffer.from(text) }),
  readClock: () => clock,
  send: (to, bytes) => void effects.push(`${to}: ${Buffer.from(bytes)}`),
});

/** Counts the messages that it receives, and sends the count back. */
class Counter implements RunningHost {
  count: unknown;

  constructor(restored?: { readonly count?: unknown }) {
    this.count = restored?.count ?? 0;
  }

  receive(from: string, _: Uint8Array, world: World): void {
    this.count = Number(this.count) + 1;
    world.send(from, Buffer.from(`${this.count}`));
  }
}

const program = <Running extends RunningHost>(
  create: HostProgram<Running>['create'],
): HostProgram<Running> => ({
  create,
  state: (host) => ({ ...host }),
  durable: ['count'],
  nameOf: (_, bytes) => (bytes.length > 0 ? 'count' : undefined),
});

const hostOf = <Running extends RunningHost>(running: Running, storage?: Storage) =>
  new HostAdapter(
    'a',
    program(() => running),
    storage,
  );

const step = (host: HostAdapter<RunningHost>, text?: string, time = clock): string => {
  clock = time;
  effects = [];
  const wake: WakeReason = text === undefined ? 'deadline' : 'packet';
  return host.step(io(text), wake);
};

describe('a host with a disk', () => {
  const counter = (storage: Storage) =>
    new HostAdapter(
      'a',
      program((restored) => new Counter(restored)),
      storage,
    );

  test('persists its durable state before it sends', () => {
    const storage = new MemoryStorage();
    const write = storage.write.bind(storage);
    storage.write = (record) => {
      effects.push(`${Buffer.concat(record)}`);
      write(record);
    };
    const host = counter(storage);
    expect(step(host, 'x')).toBe('count');
    expect(effects).toEqual(['{"in":[["count",{"is":1}]]}', 'b: 1']);
    expect(step(host, '')).toBe('ignore');
    expect(effects).toEqual([]);
    const restarted = counter(storage);
    storage.recover(restarted);
    expect(restarted.state).toEqual({ count: 1 });
  });

  test('recovers from snapshots as well as records', () => {
    const storage = new MemoryStorage();
    storage.snapshotThreshold = 3;
    const host = counter(storage);
    for (let count = 0; count < 10; count++) step(host, 'x');
    expect(storage.snapshotCount).toBe(3);
    const restarted = counter(storage);
    storage.recover(restarted);
    expect(restarted.state).toEqual({ count: 10 });
  });

  test('withholds its messages when the write fails, and completes the same step once it succeeds', () => {
    const storage = new MemoryStorage();
    const { write } = storage;
    storage.write = () => {
      throw new Error('power cut');
    };
    const host = counter(storage);
    expect(() => step(host, 'x')).toThrow('power cut');
    expect([host.hasStopped, effects]).toEqual([true, []]);
    storage.write = write;
    expect(step(host, 'x')).toBe('count');
    expect([host.hasStopped, effects]).toEqual([false, ['b: 1']]);
  });

  test('persists mutations of restored values', () => {
    const storage = new MemoryStorage();
    storage.write([Buffer.from('{"in":[["count",{"is":[1]}]]}')]);
    const host = counter(storage);
    storage.recover(host);
    host.host.receive = () => void (host.host.count as number[]).push(2);
    step(host, 'x');
    const restarted = counter(storage);
    storage.recover(restarted);
    expect(restarted.state).toEqual({ count: [1, 2] });
  });

  test('reports a durable field that it did not restore', () => {
    const storage = new MemoryStorage();
    step(counter(storage), 'x');
    const hosts = [counter(storage), hostOf(new Counter(), storage)];
    for (const host of hosts) storage.recover(host);
    expect(hosts.map(({ forgotten }) => forgotten)).toEqual([undefined, 'count']);
  });

  const cyclic: unknown[] = [];
  cyclic.push(cyclic);
  test.each([
    [() => 0, /the durable field `count` cannot be stored: a function is not plain data/],
    [new Counter(), /`count` cannot be stored: an object of class Counter/],
    [Promise.resolve(1), /`count` cannot be stored: an object of class Promise/],
    [cyclic, /`count` cannot be stored: a value nested more than/],
  ])('names the field that cannot be stored', (count, expected) => {
    expect(() => step(hostOf(new Counter({ count }), new MemoryStorage()), '')).toThrow(expected);
  });

  test('rejects a record from a later release', () => {
    const storage = new MemoryStorage();
    storage.write([Buffer.from('{"moved":[]}')]);
    expect(() => storage.recover(counter(storage))).toThrow(
      /a record that this release cannot read/,
    );
  });

  test.each([
    [
      '{"in":[["count",{"in":[]}]]}',
      '`count` changes a part of a value that no earlier record has',
    ],
    [
      '{"in":[["count",{"is":[]}],["count",{"edits":[[2,0,[1]]]}]]}',
      'list of 2 items, and finds 0',
    ],
  ])('reports the data missing before the record %s', (record, expected) => {
    const storage = new MemoryStorage();
    storage.write([Buffer.from(record)]);
    expect(() => storage.recover(counter(storage))).toThrow(expected);
  });
});

describe('timers', () => {
  /** A host that calls `receive` for each message. */
  const hostWithTimers = (receive: (world: World) => void, overrides: Partial<RunningHost> = {}) =>
    hostOf({
      receive: (_, __, world) => receive(world),
      timer: (name, world) => world.send('b', Buffer.from(name)),
      ...overrides,
    });

  test('fire once when due, one per step', () => {
    const host = hostWithTimers((world) => {
      world.set('tock', 20);
      world.set('tick', 10);
    });
    expect(host.nextDeadline()).toBe(Number.POSITIVE_INFINITY);
    step(host, 'x', 100);
    expect(host.nextDeadline()).toBe(110);
    expect(step(host, undefined, 109)).toBe('idle');
    expect(step(host, undefined, 130)).toBe('tick');
    expect(effects).toEqual(['b: tick']);
    expect(host.nextDeadline()).toBe(130);
    expect(step(host)).toBe('tock');
    expect([step(host), host.nextDeadline()]).toEqual(['idle', Number.POSITIVE_INFINITY]);
  });

  test('can be cancelled and restarted', () => {
    const host = hostWithTimers((world) => {
      world.set('tick', 10);
      world.set('tock', 10);
      world.cancel('tock');
    });
    step(host, 'x', 0);
    step(host, 'x', 5);
    expect(step(host, undefined, 10)).toBe('idle');
    expect([step(host, undefined, 15), step(host)]).toEqual(['tick', 'idle']);
  });

  test('get varying durations within their range', () => {
    const host = hostWithTimers((world) => world.set('tick', [150, 300]));
    const times = Array.from({ length: 50 }, (_, index) => {
      step(host, 'x', index * 1_000);
      return host.nextDeadline() - index * 1_000;
    });
    expect(Math.min(...times)).toBeGreaterThanOrEqual(150);
    expect(Math.max(...times)).toBeLessThanOrEqual(300);
    expect(new Set(times).size).toBeGreaterThan(25);
  });

  test('fire even if the clock is set back', () => {
    const host = hostWithTimers((world) => world.set('tick', 10));
    step(host, 'x', 1_000);
    step(host, '', 500);
    expect(host.nextDeadline()).toBeLessThanOrEqual(500);
    expect(step(host)).toBe('tick');
  });

  test('can be set when the host starts', () => {
    const host = hostWithTimers(() => {}, { start: (world) => world.set('tick', 10) });
    expect(host.nextDeadline()).toBe(Number.NEGATIVE_INFINITY);
    expect(step(host, undefined, 300)).toBe('idle');
    expect(host.nextDeadline()).toBe(310);
    expect(step(host, undefined, 310)).toBe('tick');
  });

  test('interleave with spontaneous actions', () => {
    let remaining = 2;
    const act = () => (remaining-- > 0 ? 'tock' : undefined);
    const host = hostWithTimers((world) => world.set('tick', 10), { act });
    step(host, 'x', 0);
    expect([step(host), step(host), step(host)]).toEqual(['tock', 'tock', 'idle']);
    expect(host.nextDeadline()).toBe(10);
    expect(step(host, undefined, 10)).toBe('tick');
    expect(host.nextDeadline()).toBe(Number.NEGATIVE_INFINITY);
  });

  test.each([
    [(world: World) => world.set(10, 'tick'), /sets the timer 10, which is not a name/],
    [(world: World) => world.set('', 10), /which is not a name/],
    [(world: World) => world.set('tick', [20, 10]), /the timer tick is set for \[20,10\]/],
    [(world: World) => world.set('tick', Number.NaN), /the timer tick is set for null/],
  ])('are rejected if the name or duration is invalid', (receive, expected) => {
    expect(() => step(hostWithTimers(receive), 'x')).toThrow(expected);
  });
});

describe('a bug in a host is reported when', () => {
  const receive = () => {};

  test('it throws', () => {
    const fails = () => {
      throw new RangeError('too high');
    };
    expect(() => step(hostOf({ receive: fails }), 'x')).toThrow(
      '`receive` throws RangeError: too high, at ',
    );
  });

  test('it returns something other than the name of an action', () => {
    const act = () => true;
    expect(() => step(hostOf({ receive, act }))).toThrow('`act` returns true, which is not a name');
  });

  test('it sets a timer without a timer method', () => {
    const sets = (_: string, __: Uint8Array, world: World) => world.set('tick', 1);
    expect(() => step(hostOf({ receive: sets }), 'x')).toThrow(/must have a method `timer`/);
  });

  test('it is asynchronous', () => {
    const asyncReceive = async () => {};
    expect(() => step(hostOf({ receive: asyncReceive }), 'x')).toThrow(
      /`receive` returns a promise/,
    );
  });

  test('it sends something other than bytes', () => {
    const receive = (from, _, world) => world.send(from, { type: 'answer' });
    expect(() => step(hostOf({ receive }), 'x')).toThrow(/a host must send bytes/);
  });

  test('it sends after its step', () => {
    let world: World | undefined;
    const captureWorld = (_: string, __: Uint8Array, stepWorld: World) => {
      world = stepWorld;
    };
    step(hostOf({ receive: captureWorld }), 'x');
    expect(() => world?.send('b', Buffer.from('late'))).toThrow(/`send` after its step has ended/);
  });
});
