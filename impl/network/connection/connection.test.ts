import { EventEmitter } from 'node:events';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { encodeChunk } from '../../framework/chunkedTransfer.ts';
import { Inboxes } from '../flow/inboxes.ts';
import { DEFAULT_LIMITS, newCounters } from '../transportLimits.ts';
import { encodeFrame, FrameReader } from '../wire/frame.ts';
import { encodeHello } from '../wire/hello.ts';
import { encodeRelayed } from '../wire/relayFrames.ts';
import { PeerConnection } from './connection.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const [HELLO] = encodeHello({});
const FRAMES = {
  message: Buffer.from('message'),
  relayed: encodeRelayed([]),
  chunk: encodeChunk('header', 7n, 3),
};

function connect(role, remoteAddress) {
  const socket = Object.assign(new EventEmitter(), { remoteAddress });
  const counters = newCounters();
  const inboxes = new Inboxes(DEFAULT_LIMITS, counters);
  const listener = {
    role,
    onData: vi.fn(),
    onHello() {},
    onMissingHello: vi.fn(),
    onChunk: vi.fn(),
    onRelayed: vi.fn(),
    filterMessages: vi.fn((_, messages) => messages),
  };
  const opened = { socket, peer: 'peer', reader: new FrameReader() };
  const connection = new PeerConnection(opened, inboxes, counters, listener);
  connection.start();
  const receive = (...frames) => {
    for (const frame of frames) socket.emit('data', encodeFrame(frame));
  };
  /** The callbacks that have been given a frame. */
  const recipients = () =>
    ['filterMessages', 'onRelayed', 'onChunk'].filter((name) => listener[name].mock.lastCall);
  return { socket, connection, listener, receive, recipients };
}

test.for([
  ['192.0.2.1', '192.0.2.1'],
  [undefined, ''],
])('a socket with the remote address %s gives the connection "%s"', ([address, expected]) => {
  expect(connect('client', address).connection.remoteAddress).toBe(expected);
});

test.for([
  ['server', 'message', 'filterMessages'],
  ['server', 'relayed', 'onRelayed'],
  ['server', 'chunk', 'onChunk'],
  ['client', 'message', 'filterMessages'],
  // Relayed messages bypass the gate, so a client must not be able to send them.
  ['client', 'relayed', 'filterMessages'],
])('from a %s, a frame of the kind %s goes only to %s', ([role, kind, recipient]) => {
  const { receive, recipients } = connect(role);
  receive(HELLO, FRAMES[kind]);
  expect(recipients()).toEqual([recipient]);
});

test('a muted connection passes on no messages or chunks', () => {
  const { connection, receive, recipients } = connect('server');
  connection.isMuted = true;
  receive(HELLO, ...Object.values(FRAMES));
  expect(recipients()).toEqual([]);
});

test('even a part of a frame is reported as a sign of life', () => {
  const { socket, listener } = connect('server');
  socket.emit('data', encodeFrame(FRAMES.message).subarray(0, 1));
  expect(listener.onData).toHaveBeenCalledOnce();
});

test.for([
  ['a hello', 0, HELLO],
  ['a message', 1, FRAMES.message],
])('if a peer begins with %s, a missing hello is reported %i times', ([, count, first]) => {
  const { listener, receive } = connect('server');
  receive(first, FRAMES.message);
  expect(listener.onMissingHello).toHaveBeenCalledTimes(count);
});
