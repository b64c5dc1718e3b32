import { afterEach, expect, test, vi } from 'vitest';
import { FirstConnections } from './firstConnections.ts';

afterEach(() => vi.useRealTimers());

const timers = {
  now: () => Date.now(),
  after(ms, callback) {
    const timer = setTimeout(callback, ms);
    return () => clearTimeout(timer);
  },
};

test.for([
  [9_000, 'connected'],
  [10_100, 'ServiceUnreachableError'],
])(
  'a client loses its first connection, and gets another after %i ms: %s',
  async ([ms, expected]) => {
    vi.useFakeTimers();
    const errors = [undefined, 'refused'];
    const network = { names: ['a', 'b'], trouble: (server) => errors[server] };
    const first = new FirstConnections(timers);
    const outcome = first.wait('Main', network, 10_000, undefined).then(
      () => 'connected',
      ({ name }) => name,
    );
    await vi.advanceTimersByTimeAsync(10);
    errors[0] = 'reset';
    await vi.advanceTimersByTimeAsync(ms);
    errors.fill(undefined);
    first.notifyChange();
    expect(await outcome).toBe(expected);
  },
);
