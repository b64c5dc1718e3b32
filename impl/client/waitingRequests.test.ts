import { expect, test } from 'vitest';
import { WaitingRequests } from './waitingRequests.ts';

const TIMEOUT = 1200;
const requestAt = (submittedAt, inFlight = 1, timeout = TIMEOUT) => ({
  submittedAt,
  deadline: submittedAt + timeout,
  inFlight,
});

/** How many requests may be in flight, up to 1,000. */
function windowOf(queue, now, timeout = TIMEOUT) {
  let count = 0;
  while (count < 1000 && queue.mayJoin(requestAt(now, 1, timeout), count, now)) count++;
  return count;
}

/** At the time 1200, the last of 24 requests times out while replies arrive. So each takes 50 ms. */
function overloaded() {
  const queue = new WaitingRequests();
  queue.onReply(0, 1000);
  queue.onTimeout(requestAt(0, 24), 0, 1200);
  return queue;
}

test('after a timeout under load, a client keeps a sixth of a timeout of work in flight', () => {
  expect(windowOf(overloaded(), 1200)).toBe(4);
  expect(windowOf(overloaded(), 1200, 2 * TIMEOUT)).toBe(1000);
  expect(windowOf(overloaded(), 1200, Infinity)).toBe(1000);
});

test('an outage leaves the window open, and opens it again', () => {
  for (const queue of [new WaitingRequests(), overloaded()]) {
    queue.onTimeout(requestAt(1200, 24), 1200, 2400);
    expect(windowOf(queue, 2400)).toBe(1000);
  }
});

test.for(['onLateReply', 'onBusy'])('silence is no outage after %s', (sign) => {
  const queue = new WaitingRequests();
  queue.onReply(0, 1);
  queue[sign](sign === 'onBusy' ? 2000 : 1000);
  queue.onTimeout(requestAt(1200, 24), 1200, 2400);
  expect(windowOf(queue, 2400)).toBe(4);
});

test('silence is an outage again once a reply has come in time', () => {
  const queue = new WaitingRequests();
  queue.onLateReply(999);
  queue.onReply(999, 1000);
  queue.onTimeout(requestAt(1200, 24), 1200, 2400);
  expect(windowOf(queue, 2400)).toBe(1000);
});

test('a slow reply narrows the window only if the server has reported that it is busy', () => {
  const queue = new WaitingRequests();
  queue.onReply(0, 600, requestAt(0, 12));
  expect(windowOf(queue, 600)).toBe(1000);
  queue.onBusy(1000);
  queue.onReply(600, 1200, requestAt(600, 12));
  expect(windowOf(queue, 1200)).toBe(4);
});

test('that window opens soon, if no further report follows', () => {
  const queue = new WaitingRequests();
  queue.onBusy(1000);
  queue.onReply(600, 1200, requestAt(600, 12));
  expect(windowOf(queue, 1200 + 2 * TIMEOUT)).toBe(1000);
});

test('an urgent request is neither held back nor shed', () => {
  const fateOf = (isUrgent) => {
    const request = { ...requestAt(100), isUrgent };
    return [overloaded().mayJoin(request, 50, 1200), overloaded().shedIfLate(request, 1200)];
  };
  expect([fateOf(false), fateOf(true)]).toEqual([
    [false, true],
    [true, false],
  ]);
});

test('quick replies widen the window', () => {
  const queue = overloaded();
  for (let count = 0; count < 6; count++) queue.onReply(1199, 1200, requestAt(1199));
  expect(windowOf(queue, 1200)).toBeGreaterThan(100);
});

test('so does time, however slow the route, and sooner once a server is no longer busy', () => {
  const [silent, reporting] = [overloaded(), overloaded()];
  reporting.onBusy(1200);
  const windowsAfter = (timeouts) =>
    [silent, reporting].map((each) => windowOf(each, (1 + timeouts) * TIMEOUT));
  expect([windowsAfter(1), windowsAfter(4), windowsAfter(13)]).toEqual([
    [4, 16],
    [8, 1000],
    [1000, 1000],
  ]);
});

test('a quick reply does not narrow the window, even if the server is busy', () => {
  const queue = new WaitingRequests();
  queue.onBusy(5050);
  queue.onReply(5000, 5100, requestAt(5000, 12));
  expect(windowOf(queue, 5100)).toBe(1000);
});

test('nor does one between two reports, although it has taken much of a short timeout', () => {
  const queue = new WaitingRequests();
  queue.onBusy(5040);
  queue.onReply(5000, 5080, requestAt(5000, 1, 200));
  expect(windowOf(queue, 5080, 200)).toBe(1000);
  expect(queue.shedIfLate(requestAt(5000, 1, 200), 5120)).toBe(false);
});

test('the replies of one round trip at most double the window', () => {
  const queue = overloaded();
  for (let count = 0; count < 24; count++) queue.onReply(1200, 1200, requestAt(1200, 24));
  expect(windowOf(queue, 1200)).toBeGreaterThan(4);
  expect(windowOf(queue, 1200)).toBeLessThanOrEqual(8);
});

test('the window opens when steady replies show that the delay is no queue', () => {
  const queue = overloaded();
  for (const sentAt of [1400, 2000, 2600])
    queue.onReply(sentAt, sentAt + 600, requestAt(sentAt, 24));
  expect(windowOf(queue, 3200)).toBe(1000);
});

test('the latency of the route counts as no queue, until requests keep timing out', () => {
  const queue = new WaitingRequests();
  for (const sentAt of [0, 600, 1200]) queue.onReply(sentAt, sentAt + 600, requestAt(sentAt));
  const windows = [1800, 3000, 4200, 5400].map((sentAt) => {
    queue.onLateReply(sentAt);
    queue.onTimeout(requestAt(sentAt, 24), sentAt, sentAt + TIMEOUT);
    return windowOf(queue, sentAt + TIMEOUT);
  });
  expect([windows[0], windows.at(-1)]).toEqual([8, 4]);
});
