import { expect, test, vi } from 'vitest';
import { AbortListeners } from './abortListeners.ts';

test('a signal aborts its remaining requests, also after a time without any', () => {
  const [listeners, stop] = [new AbortListeners(), new AbortController()];
  const [done, open] = [{ abort: vi.fn() }, { abort: vi.fn() }];
  for (const requests of [[done], [done, open]]) {
    for (const request of requests) listeners.add(stop.signal, request);
    listeners.remove(stop.signal, done);
  }
  stop.abort();
  expect([done, open].map(({ abort }) => abort.mock.calls.length)).toEqual([0, 1]);
});
