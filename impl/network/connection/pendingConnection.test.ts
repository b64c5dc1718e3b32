import type { Socket } from 'node:net';
import { PassThrough } from 'node:stream';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { DEFAULT_LIMITS } from '../transportLimits.ts';
import { type HandshakeListener, PendingConnection } from './pendingConnection.ts';
import { UNFINISHED_HANDSHAKES } from './unfinishedHandshakes.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** A connection that is closed in the middle of its handshake. */
function abandonHandshake(listener: Partial<HandshakeListener> = {}) {
  const unref = vi.fn();
  const socket = Object.assign(new PassThrough(), { connecting: false, unref });
  const pending = new PendingConnection(
    socket as unknown as Socket,
    DEFAULT_LIMITS,
    { opened() {}, failed() {}, ...listener },
    'server',
    'secureConnect',
  );
  pending.fail('brokenHandshake', 'the client is closed');
  return { socket, unref };
}

test('an abandoned handshake with a slow server is completed before closing', () => {
  const { socket, unref } = abandonHandshake();
  vi.advanceTimersByTime(29_000);
  expect([unref.mock.calls.length, UNFINISHED_HANDSHAKES.value.size]).toEqual([0, 1]);
  vi.advanceTimersByTime(200_000); // A program with other things to do waits for longer.
  expect([unref.mock.calls.length, UNFINISHED_HANDSHAKES.value.size]).toEqual([1, 0]);
  expect([socket.destroyed, socket.writableEnded]).toEqual([false, false]);
  socket.emit('secureConnect');
  expect(socket.writableEnded).toBe(true);
});

test('a refused connection does not keep the process alive', () => {
  const socket = new PassThrough();
  const failed = vi.fn();
  const listener = { opened() {}, failed };
  new PendingConnection(
    socket as unknown as Socket,
    DEFAULT_LIMITS,
    listener,
    'server',
    'secureConnect',
  );
  socket.destroy();
  socket.emit('close');
  expect([failed.mock.calls.length, vi.getTimerCount(), UNFINISHED_HANDSHAKES.value.size]).toEqual([
    1, 0, 0,
  ]);
});

test.for([
  [['ENETUNREACH', 'ECONNREFUSED'], true],
  [['ETIMEDOUT', 'ECONNREFUSED'], false],
  [['ENETUNREACH', 'EADDRNOTAVAIL'], false],
])('addresses that fail with %j show that no server listens: %s', ([codes, isRefused]) => {
  const socket = new PassThrough();
  const failed = vi.fn();
  new PendingConnection(socket as unknown as Socket, DEFAULT_LIMITS, { opened() {}, failed }, '');
  socket.emit('error', new AggregateError(codes.map((code) => ({ code }))));
  socket.emit('close');
  expect(failed).toHaveBeenCalledWith(expect.objectContaining({ isRefused }));
});

test('an abandoned handshake eventually times out', () => {
  const { socket } = abandonHandshake();
  vi.advanceTimersByTime(300_000);
  expect(socket.destroyed).toBe(true);
});

test('a server that survives broken handshakes does not keep the process alive', () => {
  const { socket, unref } = abandonHandshake({ survivesBrokenHandshakes: true });
  vi.advanceTimersByTime(1);
  expect([unref.mock.calls.length, UNFINISHED_HANDSHAKES.value.size, socket.destroyed]).toEqual([
    1,
    0,
    false,
  ]);
});
