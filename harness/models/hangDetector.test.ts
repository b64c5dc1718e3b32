import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, test } from 'vitest';
import { LiveCounts } from '../campaign/threads/liveCounts.ts';
import { ROOT } from '../dev/testing/pages.ts';
import { Watchdog } from '../simulator/supervision/watchdog.ts';
import { HangDetector, userLocationIn } from './hangDetector.ts';

test('a thread is hung once it stops polling its signals', () => {
  const counts = new LiveCounts();
  const signal = counts.countPolls({ aborted: false });
  let now = 0;
  const computing = () => ({ processorMs: now, state: 'runnable' }) as const;
  const detector = new HangDetector(counts, new Watchdog(counts, computing));
  /** True if a hang is detected within this number of seconds. */
  const hangsIn = (seconds: number, isStopping = false): boolean => {
    const end = now + seconds * 1_000;
    for (; now < end; now += 250) if (detector.isHung(isStopping, now)) return true;
    return false;
  };
  // There is no timeout before the first poll, while the thread is loading.
  expect(hangsIn(60)).toBe(false);
  expect(signal.aborted).toBe(false);
  expect(hangsIn(9)).toBe(false);
  expect(signal.aborted).toBe(false);
  expect(hangsIn(9)).toBe(false);
  expect(hangsIn(2)).toBe(true);
  expect(hangsIn(3, true)).toBe(true);
});

test('the reported location is the innermost frame of user code', () => {
  const internalFile = pathToFileURL(join(ROOT, 'dist/harness/explorer/hosts/systemModel.js')).href;
  const stack = (...frames: readonly string[]) =>
    ['Error', 'at eval (eval at count (/ring.ts), <anonymous>:1:1)', ...frames].join('\n    ');
  const userFrame = 'at Object.count (file:///home/me/ring.ts:5:12)';
  expect(userLocationIn(stack(userFrame, `at follow (${internalFile}:7:1)`))).toBe(
    'count, at ring.ts:5:12',
  );
  expect(userLocationIn(stack('at file:///home/me/ring.ts:5:12'))).toBe('ring.ts:5:12');
  expect(
    userLocationIn(stack(`at follow (${internalFile}:7:1)`, 'at node:internal/main:1:1')),
  ).toBeUndefined();
});
