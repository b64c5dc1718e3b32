import { beforeEach, describe, expect, test } from 'vitest';
import { Ledger } from '../../harness/dev/testing/hosts/ledger.ts';
import { FakeNetwork } from '../../harness/dev/testing/hosts/scriptedHosts.ts';
import { SimulatedDisk } from '../../harness/simulator/hosts/simulatedDisk.ts';
import { DurableNetwork } from './durableNetwork.ts';
import { DurableStore } from './durableStore.ts';

let flushes: (() => void)[];
let events: string[];
let inner: FakeNetwork;
let network: DurableNetwork;
let failing: boolean;

beforeEach(() => {
  flushes = [];
  events = [];
  failing = false;
  const before = (operation: string): void => {
    if (failing && operation === 'flush') throw new Error('EIO');
  };
  const disk = new SimulatedDisk({ before, flushing: (end) => flushes.push(end) });
  const store = DurableStore.open(disk, { service: 's', host: 'h', parameters: {} }, 'id');
  const ledger = new Ledger();
  store.recover(ledger);
  inner = new FakeNetwork(events);
  network = new DurableNetwork(inner, ledger, store);
  network.onWaiting = () => events.push('woken');
});

/** An empty packet needs no record. */
const arrive = (...packets: readonly string[]): void => {
  for (const text of packets) inner.packets.push({ src: 'a', bytes: Buffer.from(text) });
};

describe('the network of a durable host', () => {
  test('delivers a packet once its record is on disk, and wakes the host', () => {
    arrive('x', 'y');
    expect(network.waiting).toBe(0);
    network.flush();
    expect(network.waiting).toBe(0);
    flushes.shift()?.();
    expect(events).toEqual(['release 0', 'woken']);
    expect(network.waiting).toBe(2);
    expect(Buffer.from(network.receive()?.bytes ?? []).toString()).toBe('x');
  });

  test('leaves packets without records in the network, for back-pressure', () => {
    arrive('x', '', '', '');
    expect(network.waiting).toBe(1);
    expect(inner.packets).toHaveLength(2);
    network.receive();
    expect(network.waiting).toBe(1);
    expect(inner.packets).toHaveLength(1);
  });

  test('delegates chunked sends', () => {
    const sent: string[] = [];
    const sendChunked = (dst: string) => sent.push(dst);
    Object.assign(inner, { sendChunked });
    network.sendChunked('b', () => {
      throw new Error('only the inner network may read the chunks');
    });
    expect(sent).toEqual(['b']);
  });

  test('stops sending after a failed flush', () => {
    arrive('x');
    expect(network.waiting).toBe(0);
    network.flush();
    failing = true;
    flushes.shift()?.();
    expect(events).toEqual(['release 0', 'woken']);
    expect(() => network.waiting).toThrow('EIO');
    expect(() => network.flush()).toThrow('EIO');
    expect(events).toEqual(['release 0', 'woken']);
  });
});
