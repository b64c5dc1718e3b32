import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { systemTimers } from '../framework/timers.ts';
import { InProcessLink } from './inProcessLink.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function fixture() {
  const events = [];
  const noting = (...names) =>
    Object.fromEntries(names.map((name) => [name, () => events.push(name) < 0]));
  const transport = { terms: {}, join: vi.fn(() => noting('send', 'close')) };
  const listener = noting('onHello', 'connected', 'disconnected', 'received', 'drained');
  const link = new InProcessLink(transport, 'me', 0, systemTimers, listener);
  const after = (ms) => vi.advanceTimersByTime(ms) && events.splice(0).join(' ');
  return { link, after, server: transport.join.mock.calls[0][1] };
}

test.for([
  ['overdrawn', 0],
  ['refused', 5_000],
])('when %s, the link drops messages and reconnects after %d ms', ([event, ms]) => {
  const { link, after, server } = fixture();
  expect([link.hasFailed, after(0), link.hello]).toEqual([false, 'onHello connected', {}]);
  server[event]('why');
  server[event]('again');
  server.received();
  expect([link.send(), link.sendHello(), link.hasFailed]).toEqual([true, false, true]);
  expect(after(ms)).toBe('disconnected onHello connected');
  server.received();
  server.drained();
  expect([link.send(), link.sendHello(), link.hasFailed, after(0)]).toEqual([
    false,
    true,
    false,
    'received drained send',
  ]);
});

test('a closed link does not connect', () => {
  const { link, after } = fixture();
  link.close();
  expect([after(10), link.connectionError]).toEqual(['close', 'the client is closed']);
});

test('the link passes on the backpressure of the inbox', () => {
  const send = vi.fn(() => false).mockReturnValueOnce(true);
  const link = new InProcessLink({ join: () => ({ send }) }, 'me', 0, systemTimers, {
    connected() {},
  });
  vi.advanceTimersByTime(0);
  expect([link.send(), link.send()]).toEqual([true, false]);
});

test("the server's new hello is reported only while the link is connected", () => {
  const { after, server } = fixture();
  server.onHello();
  expect(after(0)).toBe('onHello connected');
  server.onHello();
  expect(after(0)).toBe('onHello');
});
