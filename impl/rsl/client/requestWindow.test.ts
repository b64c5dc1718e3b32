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
