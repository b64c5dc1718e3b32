import { beforeEach, describe, expect, test } from 'vitest';
import { SimulatedDisk } from '../../harness/simulation/simulatedDisk.ts';
import { Ledger } from '../../harness/testing/ledger.ts';
import { FakeNetwork } from '../../harness/testing/scriptedHosts.ts';
import { DurableNetwork } from './durableNetwork.ts';
import { DurableStore } from './durableStore.ts';

let flushes: (() => void)[];
let events: string[];
let arrived: FakeNetwork;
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
  arrived = new FakeNetwork(events);
  network = new DurableNetwork(arrived, ledger, store);
  network.onWaiting = () => events.push('woken');
});

/** Without bytes a packet leaves no record. */
const arrive = (...packets: readonly string[]): void => {
  for (const text of packets) arrived.packets.push({ src: 'a', bytes: Buffer.from(text) });
};

describe('the network of a durable host', () => {
  test('gives a packet when its record is on disk, and wakes the host', () => {
    arrive('x', 'y');
    expect(network.waiting).toBe(0);
    network.flush();
    expect(network.waiting).toBe(0);
    flushes.shift()?.();
    expect(events).toEqual(['release 0', 'woken']);
    expect(network.waiting).toBe(2);
    expect(Buffer.from(network.receive()?.bytes ?? []).toString()).toBe('x');
  });

  test('leaves packets that need no disk where their senders can be held up', () => {
    arrive('x', '', '', '');
    expect(network.waiting).toBe(1);
    expect(arrived.packets).toHaveLength(2);
    network.receive();
    expect(network.waiting).toBe(1);
    expect(arrived.packets).toHaveLength(1);
  });

  test('has the network send messages in pieces', () => {
    const sent: string[] = [];
    const sendInPieces = (dst: string) => sent.push(dst);
    Object.assign(arrived, { sendInPieces });
    network.sendInPieces('b', () => {
      throw new Error('only the network asks for the pieces');
    });
    expect(sent).toEqual(['b']);
  });

  test('sends nothing more when a flush has failed', () => {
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
