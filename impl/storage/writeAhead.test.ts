import { beforeEach, describe, expect, test } from 'vitest';
import { Ledger } from '../../harness/dev/testing/hosts/ledger.ts';
import { SimulatedDisk } from '../../harness/simulator/hosts/simulatedDisk.ts';
import { DurableStore } from './durableStore.ts';
import { WriteAheadQueue } from './writeAhead.ts';

const IDENTITY = { service: 'IronLedger', host: 'server1', parameters: {} };

let flushes: (() => void)[];
let store: DurableStore;
let queue: WriteAheadQueue;
let readyCalls: number;

beforeEach(() => {
  flushes = [];
  readyCalls = 0;
  store = DurableStore.open(
    new SimulatedDisk({ flushing: (end) => flushes.push(end) }),
    IDENTITY,
    'id',
  );
  const ledger = new Ledger();
  store.recover(ledger);
  queue = new WriteAheadQueue(ledger, store);
  queue.onReady = () => readyCalls++;
});

const arrive = (...texts: string[]): void => {
  for (const text of texts) queue.push({ src: 'client', bytes: Buffer.from(text) });
};

const receive = (): string | undefined => {
  const packet = queue.shift();
  return packet && Buffer.from(packet.bytes).toString();
};

describe('the write-ahead queue', () => {
  test('delivers a packet once its record is on disk', () => {
    arrive('a', 'b');
    expect(queue.ready).toBe(0);
    queue.write();
    expect([queue.ready, store.isQuiet, readyCalls]).toEqual([0, false, 0]);
    flushes.shift()?.();
    expect([queue.ready, store.isQuiet, readyCalls]).toEqual([2, false, 1]);
    expect([receive(), store.isQuiet]).toEqual(['a', false]);
    expect([receive(), store.isQuiet]).toEqual(['b', true]);
    expect(receive()).toBeUndefined();
  });

  test('delivers packets without a record immediately', () => {
    arrive('a', '', 'b');
    queue.write();
    expect(queue.ready).toBe(1);
    expect(receive()).toBe('');
  });

  test('writes one batch at a time, and the next when the host has received it', () => {
    arrive('a', 'b');
    queue.write();
    arrive('c', 'd');
    queue.write();
    expect(flushes).toHaveLength(1);
    flushes.shift()?.();
    receive();
    queue.write();
    expect(flushes).toHaveLength(0);
    receive();
    queue.write();
    expect(flushes).toHaveLength(1);
    expect(store.position).toBe(2);
  });

  test('writes a long record in parts, interleaved with other records', () => {
    const disk = new SimulatedDisk({ flushing: (end) => flushes.push(end) });
    store = DurableStore.open(disk, IDENTITY, 'id');
    store.recover(new Ledger());
    queue = new WriteAheadQueue(new Ledger(), store, 12);
    arrive('a long record', 'a');
    const received: (string | undefined)[] = [];
    const wasQuiet: boolean[] = [];
    for (const next of ['b', 'c', 'd', 'e', 'f', 'g']) {
      queue.write();
      flushes.shift()?.();
      while (queue.ready > 0) received.push(receive());
      wasQuiet.push(store.isQuiet);
      arrive(next);
    }
    expect(received).toEqual(['a', 'b', 'c', 'd', 'e', 'a long record', 'f']);
    expect(wasQuiet).toEqual([false, false, false, false, true, true]);
    const ledger = new Ledger();
    DurableStore.open(disk, IDENTITY, 'id').recover(ledger);
    expect(ledger.records).toEqual(received);
  });

  test('keeps the long record of a short packet in order, as a checkpoint needs', () => {
    const recordOf = ({ bytes }) => [`${bytes}` === 'checkpoint' ? Buffer.alloc(400) : bytes];
    queue = new WriteAheadQueue({ recordOf }, store, 100);
    arrive('checkpoint', 'vote');
    queue.write();
    flushes.shift()?.();
    expect([receive(), receive()]).toEqual(['checkpoint', 'vote']);
  });

  test('is full at its byte limit or its packet limit', () => {
    queue.push({ src: 'client', bytes: new Uint8Array(2 ** 24 - 1) });
    expect(queue.isFull).toBe(false);
    arrive('a');
    expect(queue.isFull).toBe(true);
    queue.write();
    expect(queue.isFull).toBe(false);
    for (let count = 0; count < 16_384; count++) arrive('a');
    expect(queue.isFull).toBe(true);
  });
});
