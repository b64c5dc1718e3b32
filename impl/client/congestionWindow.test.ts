import { expect, test } from 'vitest';
import { CongestionWindow } from './congestionWindow.ts';
import { WaitingRequests } from './waitingRequests.ts';

const TIMEOUT = 1000;
const DURATION = 12_000;

interface Route {
  /** By the time, and the request's number. */
  readonly latencyMs: (now: number, index: number) => number;
  /** The time between two calls of one client. */
  readonly gapMs: number;
  /** The time for which a request occupies the service. */
  readonly costMs?: number;
  /** When each client makes its first call. */
  readonly starts?: readonly number[];
  /** The timeout of a health check at this time, if there is one. It is never answered. */
  readonly checkMs?: (now: number) => number | false;
}

/** Clients of a service with one queue, which reports when it is busy. Returns the calls and their successes. */
function simulate({ latencyMs, gapMs, costMs = 0, starts = [0], checkMs = () => false }: Route) {
  const events = Array.from({ length: DURATION + TIMEOUT }, (): (() => void)[] => []);
  const clients = starts.map((start) => ({ start, queue: new WaitingRequests(), inFlight: 0 }));
  const counts = { calls: 0, successes: 0 };
  let sent = 0;
  let freeAt = 0;
  let now = 0;
  const end = (client, request) => {
    request.hasEnded = true;
    client.queue.delete(request);
    if (request.inFlight) client.inFlight--;
  };
  const call = (client, timeout) => {
    const request = {
      submittedAt: now,
      deadline: now + timeout,
      inFlight: 0,
      sentAt: 0,
      hasEnded: false,
    };
    client.queue.add(request);
    if (timeout === TIMEOUT) counts.calls++;
    events[request.deadline]?.push(() => {
      if (request.hasEnded) return;
      if (request.inFlight) client.queue.onTimeout(request, request.sentAt, now);
      end(client, request);
    });
  };
  const send = (client, request) => {
    client.queue.delete(request);
    request.inFlight = ++client.inFlight;
    request.sentAt = now;
    if (request.deadline - request.submittedAt < TIMEOUT) return;
    freeAt = Math.max(freeAt, now) + costMs;
    events[freeAt + latencyMs(now, sent++)]?.push(() => {
      if (request.hasEnded) return client.queue.onLateReply(now);
      client.queue.onReply(request.sentAt, now, request);
      end(client, request);
      counts.successes++;
    });
  };
  for (; now < events.length; now++) {
    for (const event of events[now]) event();
    for (const client of clients) {
      const { start, queue } = client;
      if (now % 200 === 0 && freeAt - now > 200) queue.onBusy(now);
      if (now >= start && now < DURATION && (now - start) % gapMs === 0) call(client, TIMEOUT);
      if (checkMs(now)) call(client, checkMs(now));
      for (let next = queue.first; next; next = queue.first) {
        if (queue.shedIfLate(next.item, now)) continue;
        if (!queue.mayJoin(next.item, client.inFlight, now)) break;
        send(client, next.item);
      }
    }
  }
  return counts;
}

/** The timeout of most health checks is near that of the calls, so that it could be a sign of overload. */
const IDLE_ROUTES: Record<string, Omit<Route, 'gapMs'>> = {
  'a distant service': { latencyMs: () => 290, checkMs: (now) => now === 5000 && 950 },
  'a service that needs most of the timeout': {
    latencyMs: () => 700,
    checkMs: (now) => now === 5000 && 950,
  },
  'health checks that always time out': {
    latencyMs: () => 290,
    checkMs: (now) => now % 700 === 0 && 250,
  },
  'slow writes among quick reads': {
    latencyMs: (_, index) => (index % 4 === 0 ? 2 : 400),
    checkMs: (now) => now === 5000 && 950,
  },
  'a route that has become longer': {
    latencyMs: (now) => (now < 4000 ? 2 : 290),
    checkMs: (now) => now === 5000 && 950,
  },
  'a client that has just started': {
    latencyMs: (_, index) => (index % 4 === 0 ? 2 : 400),
    checkMs: (now) => now === 0 && 350,
  },
};

test.for(Object.keys(IDLE_ROUTES))('a timeout fails no other call with %s', (name) => {
  expect(simulate({ gapMs: 16, ...IDLE_ROUTES[name] })).toEqual({ calls: 750, successes: 750 });
});

const startsOf = (count: number, first: number): number[] =>
  Array.from({ length: count }, (_, index) => first + 3 * index);

test.for([
  ['near clients', 2, startsOf(8, 0)],
  ['distant clients', 100, startsOf(8, 0)],
  ['clients that start during the peak', 2, [...startsOf(8, 0), ...startsOf(8, 4000)]],
] as const)('under overload, the successes of %s use the capacity', ([, latency, starts]) => {
  const { successes } = simulate({ latencyMs: () => latency, gapMs: 26, costMs: 10, starts });
  expect(successes).toBeGreaterThan((0.95 * DURATION) / 10);
});

test('an overload that has ended has no effect on the next', () => {
  const used = new CongestionWindow();
  used.onOverload({ timeoutMs: 10 * TIMEOUT, tookMs: 10 * TIMEOUT, inFlight: 2 }, 0);
  used.onBusy(0);
  used.reset();
  const [actual, expected] = [used, new CongestionWindow()].map((window) => {
    window.onOverload({ timeoutMs: TIMEOUT, tookMs: TIMEOUT, inFlight: 3000 }, 0);
    return [100, 300, 1000, 3000].map((inFlight) => ({
      atOnce: window.admits(inFlight, TIMEOUT, 0),
      withLongerTimeout: window.admits(inFlight, 2 * TIMEOUT, 0),
      later: window.admits(inFlight, TIMEOUT, TIMEOUT),
    }));
  });
  expect(actual).toEqual(expected);
});
