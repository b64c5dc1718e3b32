import { describe, expect, test } from 'vitest';
import { Connections } from './connections.ts';

/** A client's connections with two hosts, and what it was told of them. */
function scene() {
  const told: string[] = [];
  const connections = new Connections(['a0', 'b0']);
  connections.network({
    connected: (host) => told.push(`connected ${host}`),
    disconnected: (host) => told.push(`disconnected ${host}`),
    drained: (host) => told.push(`drained ${host}`),
    received: (host, message) => told.push(`received ${message} from ${host}`),
    greeted: (host) => told.push(`greeted ${host}`),
    refused: () => told.push('refused'),
  });
  return { told, connections };
}

const message = (index: number) => ({
  src: '01',
  dst: 'a0',
  msg: Uint8Array.of(index),
  frame: Uint8Array.of(index),
  index,
});

describe('simulated connections', () => {
  test('deliver in order, and lose what is under way when they break', () => {
    const { told, connections } = scene();
    connections.connect(0);
    for (const index of [1, 2, 3]) connections.carryToClient(0, message(index));
    connections.carryToHost(0, message(4));
    connections.arriveAtClient(0);
    connections.disconnect(0);
    connections.arriveAtClient(0);
    connections.connect(0);
    connections.arriveAtClient(0);
    expect(connections.toHost(0)).toEqual([]);
    const connected = ['greeted 0', 'connected 0'];
    expect(told).toEqual([...connected, 'received 1 from 0', 'disconnected 0', ...connected]);
  });

  test('take nothing while they are broken', () => {
    const { connections } = scene();
    connections.send(0, Uint8Array.of(1));
    connections.carryToClient(0, message(1));
    expect(connections.takeSent()).toEqual([]);
    expect(connections.toClient(0)).toEqual([]);
  });

  test('know whether a host was a member when it was sent something', () => {
    const { connections } = scene();
    connections.connect(0);
    connections.send(0, Uint8Array.of(1));
    connections.changeMembers({ number: 1, hosts: [1] });
    connections.send(0, Uint8Array.of(2));
    expect(connections.takeSent().map(({ isToMember }) => isToMember)).toEqual([true, false]);
  });

  test('say when they are full, and when there is room again', () => {
    const { told, connections } = scene();
    connections.connect(0);
    told.length = 0;
    let sent = 1;
    while (connections.send(0, Uint8Array.of(sent))) sent++;
    for (const [index] of connections.takeSent().entries()) {
      connections.carryToHost(0, message(index));
    }
    expect(connections.toHost(0)).toHaveLength(sent);
    for (let left = sent; left > 0; left--) {
      connections.drain();
      expect(told).toEqual([]);
      connections.arrivedAtHost(0);
    }
    connections.drain();
    expect(told).toEqual(['drained 0']);
  });

  test('tell that all hosts refuse the client, and not before', () => {
    const { told, connections } = scene();
    connections.greet(0, { refusal: 'full' });
    expect(connections.isRefused).toBe(false);
    expect(connections.trouble(0)).toBe('full');
    connections.greet(1, { refusal: 'full' });
    expect(told).toEqual(['greeted 0', 'greeted 1', 'refused']);
    connections.connect(1);
    expect(connections.isRefused).toBe(false);
  });

  test('are made with the members that the client was told last', () => {
    const told: string[] = [];
    const listener = { connected() {}, disconnected() {}, drained() {}, received() {} };
    const connections = new Connections(['a0', 'b0', 'c0'], 2);
    connections.network({ ...listener, membersChanged: () => told.push('changed') });
    expect([connections.names, connections.broken]).toEqual([
      ['a0', 'b0'],
      [0, 1],
    ]);
    connections.connect(0);
    connections.changeMembers({ number: 1, hosts: [1, 2] });
    expect(told).toEqual(['changed']);
    expect([connections.names, connections.broken]).toEqual([
      ['a0', 'b0', 'c0'],
      [1, 2],
    ]);
    // The connection with a former member stays until it breaks.
    expect(connections.open).toEqual([0]);
    expect(connections.isMember(0)).toBe(false);
  });
});
