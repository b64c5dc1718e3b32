import { describe, expect, test } from 'vitest';
import { SimulatedConnections } from './connections.ts';

/** Creates connections to two hosts, and a log of the listener's events. */
function setUp() {
  const events: string[] = [];
  const connections = new SimulatedConnections(['a0', 'b0']);
  connections.network({
    connected: (host) => events.push(`connected ${host}`),
    disconnected: (host) => events.push(`disconnected ${host}`),
    drained: (host) => events.push(`drained ${host}`),
    received: (host, message) => events.push(`received ${message} from ${host}`),
    onHello: (host) => events.push(`hello ${host}`),
    refused: () => events.push('refused'),
  });
  return { events, connections };
}

const message = (index: number) => ({
  src: '01',
  dst: 'a0',
  msg: Uint8Array.of(index),
  frame: Uint8Array.of(index),
  index,
});

describe('simulated connections', () => {
  test('deliver in order, and lose the messages in flight when they break', () => {
    const { events, connections } = setUp();
    connections.connect(0);
    for (const index of [1, 2, 3]) connections.enqueueToClient(0, message(index));
    connections.enqueueToHost(0, message(4));
    connections.deliverToClient(0);
    connections.disconnect(0);
    connections.deliverToClient(0);
    connections.connect(0);
    connections.deliverToClient(0);
    expect(connections.toHost(0)).toEqual([]);
    const connected = ['hello 0', 'connected 0'];
    expect(events).toEqual([...connected, 'received 1 from 0', 'disconnected 0', ...connected]);
  });

  test('drop messages while they are closed', () => {
    const { connections } = setUp();
    connections.send(0, Uint8Array.of(1));
    connections.enqueueToClient(0, message(1));
    expect(connections.takeSent()).toEqual([]);
    expect(connections.toClient(0)).toEqual([]);
  });

  test('record whether the host was a member when a message was sent', () => {
    const { connections } = setUp();
    connections.connect(0);
    connections.send(0, Uint8Array.of(1));
    connections.changeMembers({ number: 1, hosts: [1] });
    connections.send(0, Uint8Array.of(2));
    expect(connections.takeSent().map(({ isToMember }) => isToMember)).toEqual([true, false]);
  });

  test('report when they are full and when they have drained', () => {
    const { events, connections } = setUp();
    connections.connect(0);
    events.length = 0;
    let sent = 1;
    while (connections.send(0, Uint8Array.of(sent))) sent++;
    for (const [index] of connections.takeSent().entries()) {
      connections.enqueueToHost(0, message(index));
    }
    expect(connections.toHost(0)).toHaveLength(sent);
    for (let left = sent; left > 0; left--) {
      connections.drain();
      expect(events).toEqual([]);
      connections.dequeueAtHost(0);
    }
    connections.drain();
    expect(events).toEqual(['drained 0']);
  });

  test('report that they have drained even if the client sent more while they were full', () => {
    const { events, connections } = setUp();
    connections.connect(0);
    while (connections.send(0, Uint8Array.of(1)));
    connections.takeSent();
    expect(connections.send(0, Uint8Array.of(2))).toBe(false);
    connections.drain();
    expect(events.at(-1)).toBe('drained 0');
  });

  test('stay open but deliver nothing once they are silent', () => {
    const { connections } = setUp();
    connections.connect(0);
    connections.enqueueToClient(0, message(1));
    connections.silence(0);
    connections.enqueueToClient(0, message(2));
    connections.enqueueToHost(0, message(3));
    expect([connections.toClient(0), connections.toHost(0)]).toEqual([[], []]);
    expect(connections.open).toEqual([0]);
  });

  test('report a rejection only when all hosts have rejected the client', () => {
    const { events, connections } = setUp();
    connections.deliverHello(0, { refusal: 'full' });
    expect(connections.isRefused).toBe(false);
    expect(connections.connectionError(0)).toBe('full');
    connections.deliverHello(1, { refusal: 'full' });
    expect(events).toEqual(['hello 0', 'hello 1', 'refused']);
    connections.connect(1);
    expect(connections.isRefused).toBe(false);
  });

  test('follow the latest announced membership', () => {
    const events: string[] = [];
    const listener = { connected() {}, disconnected() {}, drained() {}, received() {} };
    const connections = new SimulatedConnections(['a0', 'b0', 'c0'], 2);
    connections.network({ ...listener, membersChanged: () => events.push('changed') });
    expect([connections.names, connections.broken]).toEqual([
      ['a0', 'b0'],
      [0, 1],
    ]);
    connections.connect(0);
    connections.changeMembers({ number: 1, hosts: [1, 2] });
    expect(events).toEqual(['changed']);
    expect([connections.names, connections.broken]).toEqual([
      ['a0', 'b0', 'c0'],
      [1, 2],
    ]);
    // The connection with a former member stays until it breaks.
    expect(connections.open).toEqual([0]);
    expect(connections.isMember(0)).toBe(false);
  });
});
