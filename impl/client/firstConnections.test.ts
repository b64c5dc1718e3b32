import { getEventListeners } from 'node:events';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { systemTimers } from '../framework/timers.ts';
import { FirstConnections } from './firstConnections.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test.for([
  ['a b', 20, /connected/],
  ['a', 260, /connected/],
  ['a lose', 260, /Unreachable.*a: down.*b: down/s],
  ['nothing', 1_000, /Unreachable/],
  ['refuse', 10, /Unreachable/],
  ['abort', 10, /stopped/],
  ['a+abort', 10, /stopped/],
  ['a abort', 20, /stopped/],
])(
  'with the events "%s", 10 ms apart, the wait ends after %d ms and leaves nothing behind',
  async ([events, ms, expected]) => {
    const [first, stop, connected] = [
      new FirstConnections(systemTimers),
      new AbortController(),
      new Set(),
    ];
    const names = ['a', 'b', 'removed'];
    const network = {
      names,
      isMember: (index) => index < 2,
      trouble: (index) => (connected.has(names[index]) ? undefined : 'down'),
    };
    const startedAt = performance.now();
    const ended = first
      .wait('Main', network, 1_000, stop.signal)
      .then(() => 'connected', String)
      .then((outcome) => [outcome, performance.now() - startedAt, vi.getTimerCount()]);
    for (const event of events.split(' ')) {
      await vi.advanceTimersByTimeAsync(10);
      connected.add(event.split('+')[0]);
      if (event === 'lose') connected.clear();
      if (event.endsWith('abort')) stop.abort('stopped');
      network.isRefused = event === 'refuse';
      first.notifyChange();
    }
    await vi.advanceTimersByTimeAsync(2_000);
    expect(await ended).toEqual([expect.stringMatching(expected), ms, 0]);
    expect(getEventListeners(stop.signal, 'abort')).toEqual([]);
  },
);
