import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { DiskWatch } from './diskWatch.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const HANGS_MS = 60_000;

/** A watched disk whose flushes take `flushMs`. */
function watchedDisk(flushMs: number) {
  const disk = { flushMs, probes: 0, lines: [] as string[] };
  const watch = new DiskWatch((line) => disk.lines.push(line), {
    fdatasync: (_, done) => void setTimeout(done, disk.flushMs, null),
    fdatasyncSync() {},
  });
  watch.start((done) => {
    disk.probes++;
    setTimeout(done, disk.flushMs);
  });
  const keepFlushing = (): void => watch.fdatasync(0, keepFlushing);
  return { disk, watch, keepFlushing };
}

test.each([20, 600, 2_900])('a busy disk that takes %i ms a flush is not stalled', (flushMs) => {
  const { disk, keepFlushing } = watchedDisk(flushMs);
  keepFlushing();
  vi.advanceTimersByTime(20_000);
  expect(disk).toMatchObject({ lines: [], probes: 0 });
});

test.each(['busy', 'idle'])(
  'a hung disk of a %s server is reported once, and so is its recovery',
  (load) => {
    const { disk, watch, keepFlushing } = watchedDisk(HANGS_MS);
    if (load === 'busy') keepFlushing();
    vi.advanceTimersByTime(6_000);
    expect(watch.stallSeconds).toBeGreaterThanOrEqual(3);
    disk.flushMs = 1;
    vi.advanceTimersByTime(HANGS_MS - 7_000);
    expect(watch.stallSeconds).toBeGreaterThan(50);
    expect(disk.probes).toBeLessThanOrEqual(1);
    vi.advanceTimersByTime(5_000);
    expect(watch.stallSeconds).toBe(0);
    expect(disk.lines).toEqual([
      expect.stringMatching(/^WARNING - The disk of data= has stalled/),
      expect.stringMatching(/^The disk of data= works again/),
    ]);
  },
);

test('one hung file is a stall, although other flushes complete', () => {
  const { disk, watch, keepFlushing } = watchedDisk(HANGS_MS);
  watch.fdatasync(1, () => {});
  disk.flushMs = 10;
  keepFlushing();
  vi.advanceTimersByTime(10_000);
  expect(watch.stallSeconds).toBe(9);
  expect(disk.lines).toHaveLength(1);
});

test('a disk stays stalled while every flush is late', () => {
  const { disk, watch, keepFlushing } = watchedDisk(5_000);
  keepFlushing();
  vi.advanceTimersByTime(31_000);
  expect(watch.stallSeconds).toBe(30);
  expect(disk.lines).toHaveLength(1);
});
