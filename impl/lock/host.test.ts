import { describe, expect, test } from 'vitest';
import { MemoryStorage } from '../../harness/testing/memoryStorage.ts';
import type { Io } from '../framework/io.ts';
import { DEFAULT_OPTIONS, LockHost } from './host.ts';
import { marshal } from './messages.ts';

test('a lock host ignores bytes that are no message, and counts them', () => {
  const host = new LockHost('b', ['a', 'b'], DEFAULT_OPTIONS);
  const transfer = marshal({ type: 'transfer', epoch: 2 });
  const hear = (bytes: Uint8Array): string => {
    const io: Io = { receive: () => ({ src: 'a', bytes }), readClock: () => 0, send() {} };
    return host.step(io, 'packet');
  };
  expect([hear(new Uint8Array(0)), hear(transfer.subarray(1))]).toEqual(['ignore', 'ignore']);
  expect(host.counters).toEqual({ malformed: 2 });
  expect([hear(transfer), hear(marshal({ type: 'locked', epoch: 9 }))]).toEqual([
    'accept',
    'ignore',
  ]);
  expect(host.counters).toEqual({ malformed: 2 });
});

test('a lock host keeps the lock for as long as it is told, by its own clock', () => {
  const host = new LockHost('a', ['a', 'b'], { ...DEFAULT_OPTIONS, hold: 100 });
  const wakeAt = (now: number): string => {
    const io: Io = { receive: () => undefined, readClock: () => now, send() {} };
    return host.step(io, 'deadline');
  };
  expect(host.nextDeadline()).toBe(Number.NEGATIVE_INFINITY);
  expect(wakeAt(1_000)).toBe('idle');
  expect(host.nextDeadline()).toBe(1_100);
  expect([wakeAt(1_099), host.held]).toEqual(['idle', true]);
  expect([wakeAt(1_100), host.held]).toEqual(['grant', false]);
  // The time counts anew when the lock comes back.
  const back = { src: 'b', bytes: marshal({ type: 'transfer', epoch: 3 }) };
  host.step({ receive: () => back, readClock: () => 2_000, send() {} }, 'packet');
  expect([wakeAt(2_000), wakeAt(2_100)]).toEqual(['idle', 'grant']);
});

describe('a lock host with a storage', () => {
  const RING = ['a', 'b'];
  const at = (bytes?: Uint8Array, send = () => {}): Io => ({
    receive: () => bytes && { src: 'a', bytes },
    readClock: () => 500,
    send,
  });

  test('starts again with the lock, or offers it again, whatever was saved as a whole', () => {
    for (const longFrom of [1, 2, 100]) {
      const storage = new MemoryStorage();
      storage.longFrom = longFrom;
      const lines: string[] = [];
      const host = new LockHost('b', RING, DEFAULT_OPTIONS, () => {}, storage);
      const recovered = () => {
        const other = new LockHost('b', RING, DEFAULT_OPTIONS, (line) => lines.push(line), storage);
        storage.recover(other);
        return other;
      };
      expect(recovered().snapshot()).toEqual({ held: false, epoch: 0, offeredAt: undefined });
      host.step(at(marshal({ type: 'transfer', epoch: 2 })), 'packet');
      expect(recovered().snapshot()).toEqual({ held: true, epoch: 2, offeredAt: undefined });
      expect(recovered().step(at(), 'deadline')).toBe('grant');
      expect(lines).toEqual(['I start holding the lock', 'I grant the lock 2']);
      expect(recovered().snapshot()).toEqual({ held: false, epoch: 2, offeredAt: 0 });
      expect(storage.saved).toBe(longFrom === 100 ? 0 : 2 / longFrom);
    }
  });

  test('does nothing that it cannot write down', () => {
    const storage = new MemoryStorage();
    storage.write = () => {
      throw new Error('the disk is full');
    };
    const host = new LockHost('a', RING, DEFAULT_OPTIONS, () => {}, storage);
    const sent: unknown[] = [];
    expect(() =>
      host.step(
        at(undefined, () => sent.push(1)),
        'deadline',
      ),
    ).toThrow('full');
    expect([host.held, sent]).toEqual([true, []]);
  });

  test('refuses a record that is none', () => {
    const host = new LockHost('a', RING, DEFAULT_OPTIONS, () => {}, new MemoryStorage());
    expect(() => host.redo(new Uint8Array(3))).toThrow('cannot be parsed as one of a lock');
  });
});

describe('a lock host asks to be woken', () => {
  const options = { ...DEFAULT_OPTIONS, retryPeriod: 50, maxEpoch: 2 };
  const at = (now: number, bytes?: Uint8Array): Io => ({
    receive: () => bytes && { src: 'a', bytes },
    readClock: () => now,
    send() {},
  });

  test('never while it has nothing to do, nor in the last epoch', () => {
    const host = new LockHost('b', ['a', 'b'], options);
    expect(host.nextDeadline()).toBe(Number.POSITIVE_INFINITY);
    host.step(at(0, marshal({ type: 'transfer', epoch: 2 })), 'packet');
    expect(host.held).toBe(true);
    expect(host.nextDeadline()).toBe(Number.POSITIVE_INFINITY);
    expect(host.step(at(0), 'deadline')).toBe('idle');
  });

  test('never after a grant that is not to be repeated', () => {
    const host = new LockHost('a', ['a', 'b'], { ...options, compatible: true });
    expect(host.step(at(0), 'deadline')).toBe('grant');
    expect(host.nextDeadline()).toBe(Number.POSITIVE_INFINITY);
  });
});
