import dns from 'node:dns';
import { fc, test } from '@fast-check/vitest';
import { afterEach, expect, vi } from 'vitest';
import { SharedLookups } from './sharedLookups.ts';

const TIMEOUT_MS = 10_000;

afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

/** Replaces the resolver. Dead names time out, and all others lead to `address` in a millisecond. */
class MockResolver {
  readonly #lookups = new SharedLookups();
  dead: readonly string[] = [];
  address = 'old';
  hints = 0;
  readonly started: string[] = [];
  #pending = 0;
  /** For how long the application had no slot. */
  blockedMs = 0;
  #changedAt = 0;

  constructor() {
    vi.useFakeTimers().clearAllTimers();
    const lookup = (host: string, _: unknown, done: (...results: unknown[]) => void): void => {
      const error = this.dead.includes(host) ? new Error('EAI_AGAIN') : null;
      this.started.push(host);
      this.#addPending(1);
      const end = (): void => {
        this.#addPending(-1);
        done(error, [{ address: this.address }]);
      };
      setTimeout(end, error ? TIMEOUT_MS : 1);
    };
    vi.spyOn(dns, 'lookup').mockImplementation(lookup as typeof dns.lookup);
  }

  #addPending(count: number): void {
    if (this.#pending > 1) this.blockedMs += performance.now() - this.#changedAt;
    this.#changedAt = performance.now();
    this.#pending += count;
  }

  /** Requests all names in each second, and returns their latest results. */
  async dial(hosts: readonly string[], seconds = 1, acceptsStale = true) {
    const results: Record<string, string | undefined> = {};
    for (let second = 0; second < seconds; second++) {
      for (const host of hosts) {
        this.#lookups.lookUp(host, this.hints, {
          acceptsStale,
          callback: (error, [first]) => (results[host] = error?.message ?? first?.address),
        });
      }
      await vi.advanceTimersByTimeAsync(1_000);
    }
    return { ...results };
  }
}

const NAMES = [...'abcdefg'];
const property = test.prop([fc.subarray(NAMES)], { numRuns: 10 });

property('names that die leave a slot free, and resolve when they return', async (dead) => {
  const resolver = new MockResolver();
  await resolver.dial([...NAMES, 'live']);
  resolver.dead = dead;
  await resolver.dial(dead, 80);
  expect(await resolver.dial(['live'])).toEqual({ live: 'old' });
  resolver.address = 'new';
  expect(await resolver.dial([...dead, 'live'], 11, false)).toMatchObject({ live: 'new' });
  resolver.dead = [];
  expect(Object.values(await resolver.dial(NAMES, 17))).toEqual(NAMES.map(() => 'new'));
  expect(resolver.blockedMs).toBe(0);
});

property('a new process takes both slots for one timeout at most', async (dead) => {
  const resolver = new MockResolver();
  resolver.dead = dead;
  expect(await resolver.dial([...NAMES, 'live'], 80)).toMatchObject({ live: 'old' });
  expect(resolver.blockedMs).toBeLessThanOrEqual(TIMEOUT_MS);
});

test('one dead name does not hide the others from a new process', async () => {
  const resolver = new MockResolver();
  resolver.dead = ['a'];
  expect(await resolver.dial(['a', 'b', 'c'])).toEqual({ b: 'old', c: 'old' });
});

test('a dead name takes one slot, even if its callers have different hints', async () => {
  const resolver = new MockResolver();
  resolver.dead = ['a'];
  await resolver.dial(['a', 'b']);
  resolver.hints = dns.ADDRCONFIG;
  expect(await resolver.dial(['a', 'b'])).toEqual({ b: 'old' });
  expect(resolver.started).toEqual(['a', 'b']);
});

test('callers share a look-up, and then its failure during the back-off', async () => {
  const resolver = new MockResolver();
  resolver.dead = ['a'];
  await resolver.dial(['a'], 14);
  expect(await resolver.dial(['a'])).toEqual({ a: 'EAI_AGAIN' });
  expect(resolver.started).toEqual(['a']);
});

test('an old address is used only while the slot is blocked, and if the caller accepts it', async () => {
  const resolver = new MockResolver();
  await resolver.dial(['b']);
  resolver.address = 'new';
  expect(await resolver.dial(['b'])).toEqual({ b: 'new' });
  resolver.dead = ['a'];
  expect(await resolver.dial(['a', 'b'], 1, false)).toEqual({});
});
