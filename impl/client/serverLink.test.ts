import { Duplex } from 'node:stream';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { systemTimers } from '../framework/timers.ts';
import { DEFAULT_LIMITS } from '../network/transportLimits.ts';
import { encodeFrame, FrameReader } from '../network/wire/frame.ts';
import { encodeHello } from '../network/wire/hello.ts';
import { ServerLink, STILL_CONNECTING } from './serverLink.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const SERVER = {
  endPoint: 'server',
  friendlyName: 'one',
  host: 'host',
  port: 1,
  publicKey: Buffer.of(1),
};
const [MIN_REDIAL_MS, MAX_REDIAL_MS] = DEFAULT_LIMITS.redialMs;
const helloBytes = (hello) => Buffer.concat(encodeHello(hello).map((frame) => encodeFrame(frame)));

function fixture() {
  const [events, lines] = [[], []];
  const note = (name) => () => void events.push(name);
  const names = ['connected', 'disconnected', 'drained', 'onHello', 'received'];
  const link = new ServerLink(SERVER, 0, {
    handshake: { dial: () => note('dial')() ?? { fail: note('cancel') } },
    listener: Object.fromEntries(names.map((name) => [name, note(name)])),
    timers: systemTimers,
    log: { line: (line) => lines.push(line) },
    hello: {},
    failed: note('failed'),
    told: (file) => events.push(file),
    hearsStrangers: true,
  });
  const open = (hello, peer = SERVER.endPoint) => {
    const written = [];
    const write = (chunk, _, done) => done(void written.push(Buffer.from(chunk)));
    const socket = Object.assign(new Duplex({ read() {}, write }), {
      destroySoon: () => socket.destroy(),
      unref() {},
      sent: () => Buffer.concat(written.splice(0)),
    });
    const reader = new FrameReader(10);
    if (hello) reader.feed(helloBytes(hello));
    link.opened({ socket, reader, peer, address: 'host:1' });
    return socket;
  };
  /** Lets time pass, and returns the events since the last call. */
  const after = async (ms = 0) => {
    await vi.advanceTimersByTimeAsync(ms);
    return events.splice(0).join(' ');
  };
  const expectAfter = async (ms, expected) =>
    expect([await after(ms - 1), await after(1)]).toEqual(['', expected]);
  const fail = (reason = 'unreachable') =>
    link.failed({ reason, detail: 'why', address: 'host:1' });
  expect(events.splice(0)).toEqual(['dial']);
  return { link, lines, open, after, expectAfter, fail };
}

test('backs off up to a limit, and logs an unreachable server once', async () => {
  const { link, lines, after, expectAfter, fail } = fixture();
  expect(link).toMatchObject({
    connectionError: STILL_CONNECTING,
    hasFailed: false,
    movement: undefined,
    hearsStrangers: true,
  });
  for (let attempt = 0; attempt < 10; attempt++) {
    link.dial();
    fail(attempt === 5 ? 'wrongKey' : 'unreachable');
    expect([await after(), lines.length]).toEqual(['failed', attempt < 5 ? 1 : 2]);
    await expectAfter(Math.min(MIN_REDIAL_MS * 2 ** attempt, MAX_REDIAL_MS), 'dial');
  }
  expect(link).toMatchObject({ connectionError: 'why', hasFailed: true });
  expect(lines).toEqual(['Cannot reach host:1: why', 'Refused host:1: why']);
});

test.for([
  [999, 2],
  [1_000, 1],
])('only a stable connection resets the back-off: %d ms', async ([ms, factor]) => {
  const { link, lines, open, after, expectAfter, fail } = fixture();
  await after(1_000);
  fail();
  link.dial();
  const socket = open({ members: 'file' });
  expect(await after(ms)).toBe('failed dial file onHello connected');
  socket.destroy(new Error('reset'));
  expect([await after(), link.connectionError, link.hasFailed]).toEqual([
    'disconnected',
    'reset',
    false,
  ]);
  expect(lines.at(-1)).toMatch(/^Lost the connection.*reset$/);
  await expectAfter(factor * MIN_REDIAL_MS, 'dial');
  fail();
  expect(link.hello).toBeUndefined();
});

test.for([
  [0, 250],
  [400, 400],
])('after a handshake of %d ms, waits %d ms for a hello, but only once', async ([ms, waitMs]) => {
  const { link, open, after, expectAfter } = fixture();
  open({});
  await after(1_000);
  link.dial();
  await after(ms);
  const socket = open();
  expect([link.sendHello(), link.send(Buffer.of(1)), await after()]).toEqual([
    false,
    true,
    'disconnected',
  ]);
  await expectAfter(waitMs, 'connected');
  expect([socket.sent(), link.hello]).toEqual([helloBytes({}), undefined]);
  socket.emit('data', encodeFrame(Buffer.of(1)).subarray(0, 8));
  expect([socket.sent(), link.movement.at]).toEqual([helloBytes({}), performance.now()]);
  open();
  expect(await after()).toBe('disconnected connected');
  open({});
  await after();
  const last = open();
  expect(await after()).toBe('disconnected');
  last.emit('data', encodeFrame(Buffer.of(1)));
  expect([await after(), link.movement.at]).toEqual(['connected received', -Infinity]);
});

test('a server that no longer sends a hello is not expected to answer pings', async () => {
  const { link, open, after } = fixture();
  open({ takesSignals: true });
  const socket = open();
  await after(250);
  expect(link.movement.isReported).toBe(true);
  socket.emit('data', encodeFrame(Buffer.of(1)));
  expect(link.movement.isReported).toBeUndefined();
  await after();
  link.renew();
  expect(await after()).toBe('dial');
});

test('a rejection is logged once, and redialled at longer intervals', async () => {
  const { link, lines, open, after, expectAfter } = fixture();
  for (let attempt = 0; attempt < 12; attempt++) {
    expect([open({ refusal: 'no' }).destroyed, await after()]).toEqual([true, 'onHello failed']);
    await expectAfter(Math.min(MIN_REDIAL_MS * 2 ** attempt, 5_000), 'dial');
  }
  expect([link.connectionError, lines.length]).toEqual(['no', 1]);
});

test('a replaced connection neither delivers nor passes on messages, and a failed renewal changes nothing', async () => {
  const { link, open, after, fail } = fixture();
  const old = open({});
  fail();
  expect(await after(10_000)).toBe('onHello connected');
  link.send(Buffer.alloc(2 ** 20));
  const socket = open({});
  expect(link.send(Buffer.of(1))).toBe(true);
  old.emit('data', encodeFrame(Buffer.of(1)));
  old.emit('drain');
  expect(await after(10_000)).toBe('disconnected onHello connected');
  expect(socket.sent()).toEqual(Buffer.concat([helloBytes({}), encodeFrame(Buffer.of(1))]));
  expect([link.sendHello(), socket.sent()]).toEqual([true, helloBytes({})]);
});

test('signals backpressure at a mebibyte, and then that it is over', async () => {
  const { link, open, after } = fixture();
  const socket = open({});
  expect([2 ** 20 - 1, 1].map((length) => link.send(Buffer.alloc(length)))).toEqual([true, false]);
  expect(await after(100)).toContain('drained');
  socket.emit('drain');
  expect([link.send(Buffer.of(1)), await after()]).toEqual([true, 'drained']);
});

test('an oversized frame before the hello fails the attempt', async () => {
  const { open, after } = fixture();
  open().emit('data', Buffer.alloc(8, 0x7f));
  expect([await after(), vi.getTimerCount()]).toEqual(['failed', 1]);
});

test.for(['retire', 'close'])('%s ends the redialling', async (method) => {
  const [waiting, dialling] = [fixture(), fixture()];
  waiting.fail();
  for (const { link } of [waiting, dialling]) link[method]();
  dialling.fail();
  waiting.link.dial();
  expect(vi.getTimerCount()).toBe(0);
  expect([await waiting.after(), await dialling.after()]).toEqual([
    'failed',
    method === 'close' ? 'cancel' : 'failed',
  ]);
});

test.for([true, false])(
  'close sends what is queued, and waits only for a silent server: %s',
  async (isSilent) => {
    const { link, open, after } = fixture();
    const socket = open();
    if (!isSilent) socket.emit('data', helloBytes({}));
    await after(250);
    link.send(Buffer.from('last'));
    link.close();
    expect(await after(DEFAULT_LIMITS.closingMs - 1)).toBe('');
    expect([socket.destroyed, socket.writableEnded, vi.getTimerCount()]).toEqual([
      !isSilent,
      isSilent,
      +isSilent,
    ]);
    expect([await after(1), socket.destroyed]).toEqual(['', true]);
    expect(`${socket.sent()}`).toMatch(/last$/);
  },
);

test.for([
  [
    'sends a service file',
    (socket) => socket.emit('data', helloBytes({ members: 'file' })),
    'file failed',
  ],
  ['sends a message', (socket) => socket.emit('data', encodeFrame(Buffer.of(1))), 'failed'],
  ['sends an oversized frame', (socket) => socket.emit('data', Buffer.alloc(8, 0x7f)), 'failed'],
  ['resets the connection', (socket) => socket.destroy(new Error('reset')), 'failed'],
  ['stays silent', () => vi.advanceTimersByTime(1_000), 'failed'],
])('a server with another key gets only a hello, and %s', async ([, act, expected]) => {
  const { link, open, after } = fixture();
  const socket = open(undefined, 'another');
  act(socket);
  expect([await after(), socket.sent()]).toEqual([expected, helloBytes({})]);
  socket.emit('data', helloBytes({ members: 'late' }));
  expect([await after(), socket.writable, link.connectionError]).toEqual([
    '',
    false,
    'its key is not the one in the service file',
  ]);
});

test.for([
  [SERVER.endPoint, 'onHello connected'],
  ['another', 'failed'],
])('the hello of %s may have several frames', async ([peer, expected]) => {
  const { open, after } = fixture();
  const socket = open(undefined, peer);
  for (const frame of encodeHello({ members: 'file' }, 20)) socket.emit('data', encodeFrame(frame));
  expect(await after()).toBe(`file ${expected}`);
});

test('a server that sent another key is redialled, even if its hello came with the handshake', async () => {
  const { open, after } = fixture();
  open({}, 'another');
  expect(await after(MAX_REDIAL_MS)).toBe('failed dial');
});

test('a connection is reported once, and delivers nothing after a rejection', async () => {
  const { open, after } = fixture();
  const socket = open();
  expect(await after(249)).toBe('');
  const message = encodeFrame(Buffer.of(1));
  socket.emit(
    'data',
    Buffer.concat([helloBytes({}), message, helloBytes({ refusal: 'no' }), message]),
  );
  expect(await after()).toBe('onHello connected received disconnected onHello failed');
});

test.for([
  [{}, 8],
  [undefined, 1],
])(
  'with the hello %j, %d bytes of a frame are progress, and need no acknowledgement',
  async ([hello, bytes]) => {
    const { link, open, after } = fixture();
    const socket = open(hello);
    await after(250);
    socket.sent();
    socket.emit('data', encodeFrame(Buffer.of(1)).subarray(0, bytes));
    expect([socket.sent().length, link.movement.at]).toEqual([0, performance.now()]);
  },
);

test('backpressure lasts while the socket holds the bytes', async () => {
  const { link, open, after } = fixture();
  const socket = open({});
  socket.cork();
  link.send(Buffer.alloc(2 ** 21));
  await after();
  socket.emit('drain');
  expect([link.send(Buffer.of(1)), await after()]).toEqual([false, '']);
});
