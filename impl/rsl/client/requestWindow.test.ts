import { expect, test } from 'vitest';
import { RequestWindow, type SessionRequest } from './requestWindow.ts';

const NOOP_HANDLER = { replied() {}, failed() {} };

/** Adds one request per letter: `R` for a read, `W` for a write. */
function add(requests: RequestWindow, kinds: string): readonly SessionRequest[] {
  return [...kinds].map((kind) => requests.add(new Uint8Array(1), 1, NOOP_HANDLER, kind === 'R'));
}

/** One character per request: `-` if queued, `R` if it bypasses the log, `W` otherwise. */
const format = (all: readonly SessionRequest[]): string =>
  all.map(({ number, isRead }) => (number === undefined ? '-' : isRead ? 'R' : 'W')).join('');

test('reads bypass the log only while no write is in flight, and writes wait for them', () => {
  const requests = new RequestWindow({ inFlight: 9, inFlightBytes: 999 });
  const all = add(requests, 'RRWR');
  requests.admit(true);
  expect(format(all)).toBe('RR--');
  const [first, second, write, last] = all as [
    SessionRequest,
    SessionRequest,
    SessionRequest,
    SessionRequest,
  ];
  requests.remove(first);
  requests.admit(true);
  expect(format(all)).toBe('RR--');
  requests.remove(second);
  requests.admit(true);
  expect(format(all)).toBe('RRWW');
  requests.remove(write);
  requests.remove(last);
  expect(format(add(requests, 'R'))).toBe('-');
  requests.admit(true);
  expect(requests.inFlight).toBe(1);
});

test('reads go through the log if no leader accepts them', () => {
  const requests = new RequestWindow({ inFlight: 9, inFlightBytes: 999 });
  const all = add(requests, 'RWR');
  requests.admit(false);
  expect(format(all)).toBe('WWW');
});

test('each request fails once: at its deadline, or a grace period after it was first overtaken', () => {
  const requests = new RequestWindow({ inFlight: 9, inFlightBytes: 999 });
  const all = [99, 99, 99, 30, 40].map((deadline) =>
    requests.add(Buffer.of(), deadline, NOOP_HANDLER),
  );
  expect([requests.admit(false), requests.admit(false)]).toEqual([true, false]);
  for (const _ of [1, 2]) requests.remove(all[1]);
  requests.overtake(1, 0);
  requests.overtake(3, 5);
  const failures = [];
  for (let now = 5; now < 100; now++)
    for (const [{ number }, reason] of requests.expire(now, 10))
      failures.push(`${number} ${reason} at ${now}`);
  expect(failures).toEqual([
    '0 overtaken at 10',
    '2 overtaken at 15',
    '3 timeout at 30',
    '4 timeout at 40',
  ]);
  expect(requests).toMatchObject({ inFlight: 0, bytesInFlight: 0, oldest: 5 });
});

test('a cleared window is empty', () => {
  const requests = new RequestWindow({ inFlight: 1, inFlightBytes: 999 });
  add(requests, 'RR');
  requests.admit(true);
  requests.clear();
  expect(requests).toMatchObject({ waiting: 0, inFlight: 0, bytesInFlight: 0 });
  add(requests, 'W');
  expect(requests.admit(true)).toBe(true);
});

test('a requeued request starts afresh, and leaves the bytes that were sent alone', () => {
  const requests = new RequestWindow({ inFlight: 9, inFlightBytes: 999 });
  const request = requests.add(new Uint8Array(1), 60_000, NOOP_HANDLER);
  const unsent = { ...request, entry: expect.anything(), asked: [] };
  requests.admit(false);
  request.asked.push(0);
  request.sentAt = 1;
  requests.overtake(1, 2);
  requests.requeue(request);
  expect([requests.inFlight, requests.bytesInFlight, requests.waiting]).toEqual([0, 0, 1]);
  expect(request).toEqual(unsent);
  expect(request.message).not.toBe(unsent.message);
});
