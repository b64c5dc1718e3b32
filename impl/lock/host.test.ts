import { describe, expect, test } from 'vitest';
import { MemoryStorage } from '../../harness/dev/testing/hosts/memoryStorage.ts';
import type { Io } from '../framework/io.ts';
import { DEFAULT_OPTIONS, LockHost } from './host.ts';
import { marshal } from './messages.ts';

test('a lock host ignores and counts malformed packets', () => {
  const host = new LockHost('b', ['a', 'b'], DEFAULT_OPTIONS);
  const transfer = marshal({ type: 'transfer', epoch: 2 });
  const deliver = (bytes: Uint8Array): string => {
    const io: Io = { receive: () => ({ src: 'a', bytes }), readClock: () => 0, send() {} };
    return host.step(io, 'packet');
  };
  expect([deliver(new Uint8Array(0)), deliver(transfer.subarray(1))]).toEqual(['ignore', 'ignore']);
  expect(host.counters).toEqual({ malformed: 2 });
  expect([deliver(transfer), deliver(marshal({ type: 'locked', epoch: 9 }))]).toEqual([
    'accept',
    'ignore',
  ]);
  expect(host.counters).toEqual({ malformed: 2 });
});

test('a lock host keeps the lock for the configured hold time', () => {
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
  // The hold time restarts when the lock returns.
  const transferBack = { src: 'b', bytes: marshal({ type: 'transfer', epoch: 3 }) };
  host.step({ receive: () => transferBack, readClock: () => 2_000, send() {} }, 'packet');
  expect([wakeAt(2_000), wakeAt(2_100)]).toEqual(['idle', 'grant']);
});

describe('a durable lock host', () => {
  const RING = ['a', 'b'];
  const fakeIo = (bytes?: Uint8Array, send = () => {}): Io => ({
    receive: () => bytes && { src: 'a', bytes },
    readClock: () => 500,
    send,
  });

  test('recovers the lock or repeats its offer, with or without a snapshot', () => {
    for (const longFrom of [1, 2, 100]) {
      const storage = new MemoryStorage();
      storage.snapshotThreshold = longFrom;
      const lines: string[] = [];
      const host = new LockHost('b', RING, DEFAULT_OPTIONS, () => {}, storage);
      const recovered = () => {
        const restarted = new LockHost(
          'b',
          RING,
          DEFAULT_OPTIONS,
          (line) => lines.push(line),
          storage,
        );
        storage.recover(restarted);
        return restarted;
      };
      expect(recovered().snapshot()).toEqual({ held: false, epoch: 0, offeredAt: undefined });
      host.step(fakeIo(marshal({ type: 'transfer', epoch: 2 })), 'packet');
      expect(recovered().snapshot()).toEqual({ held: true, epoch: 2, offeredAt: undefined });
      expect(recovered().step(fakeIo(), 'deadline')).toBe('grant');
      expect(lines).toEqual(['I start holding the lock', 'I grant the lock 2']);
      expect(recovered().snapshot()).toEqual({ held: false, epoch: 2, offeredAt: 0 });
      expect(storage.snapshotCount).toBe(longFrom === 100 ? 0 : 2 / longFrom);
    }
  });

  test('neither changes state nor sends if the write fails', () => {
    const storage = new MemoryStorage();
    storage.write = () => {
      throw new Error('the disk is full');
    };
    const host = new LockHost('a', RING, DEFAULT_OPTIONS, () => {}, storage);
    const sent: unknown[] = [];
    expect(() =>
      host.step(
        fakeIo(undefined, () => sent.push(1)),
        'deadline',
      ),
    ).toThrow('full');
    expect([host.held, sent]).toEqual([true, []]);
  });

  test('rejects a malformed record', () => {
    const host = new LockHost('a', RING, DEFAULT_OPTIONS, () => {}, new MemoryStorage());
    expect(() => host.redo(new Uint8Array(3))).toThrow('cannot be parsed as a lock record');
  });
});

describe('a lock host has no deadline', () => {
  const options = { ...DEFAULT_OPTIONS, retryPeriod: 50, maxEpoch: 2 };
  const fakeIo = (now: number, bytes?: Uint8Array): Io => ({
    receive: () => bytes && { src: 'a', bytes },
    readClock: () => now,
    send() {},
  });

  test('while it is idle, or in the final epoch', () => {
    const host = new LockHost('b', ['a', 'b'], options);
    expect(host.nextDeadline()).toBe(Number.POSITIVE_INFINITY);
    host.step(fakeIo(0, marshal({ type: 'transfer', epoch: 2 })), 'packet');
    expect(host.held).toBe(true);
    expect(host.nextDeadline()).toBe(Number.POSITIVE_INFINITY);
    expect(host.step(fakeIo(0), 'deadline')).toBe('idle');
  });

  test('after a grant in compatible mode', () => {
    const host = new LockHost('a', ['a', 'b'], { ...options, compatible: true });
    expect(host.step(fakeIo(0), 'deadline')).toBe('grant');
    expect(host.nextDeadline()).toBe(Number.POSITIVE_INFINITY);
  });
});
