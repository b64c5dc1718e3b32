import { getHeapStatistics } from 'node:v8';
import { describe, expect, test, vi } from 'vitest';
import { UsageError } from '../support/usageError.ts';
import {
  checkStateBytes,
  defaultStateBytes,
  type MemoryLimits,
  memoryOfProcess,
} from './stateBudget.ts';

const MiB = 2 ** 20;
const GiB = 2 ** 30;

/** A process with --max-old-space-size=128 on a large machine. */
const SMALL_HEAP: MemoryLimits = { heap: 128 * MiB, total: 16 * GiB };

/** Checks a budget and returns the warning, if any. */
function warningFor(bytes: number, memory: MemoryLimits): string | undefined {
  const warnings: string[] = [];
  checkStateBytes(bytes, (warning) => warnings.push(warning), memory);
  expect(warnings.length).toBeLessThanOrEqual(1);
  return warnings[0];
}

describe('the budget of a state', () => {
  test.each<[string, MemoryLimits, number]>([
    ['256 MiB with typical memory', { heap: 4096 * MiB, total: 8 * GiB }, 256],
    ['256 MiB where that just fits', { heap: 544 * MiB, total: 2 * GiB }, 256],
    ['half of it where the heap is too small', { heap: 543 * MiB, total: 2 * GiB }, 128],
    ['half of it where the machine is too small', { heap: 544 * MiB, total: 1.5 * GiB }, 128],
    [
      '256 MiB on a machine of 2 GiB, which reports less',
      { heap: 900 * MiB, total: 1_800 * MiB },
      256,
    ],
    ['less with a small heap', SMALL_HEAP, 32],
    ['at least 1 MiB', { heap: 16 * MiB, total: 16 * MiB }, 1],
  ])('defaults to %s', (_, memory, expected) => {
    expect(defaultStateBytes(memory)).toBe(expected * MiB);
    expect(warningFor(expected * MiB, memory)).toEqual(
      expected < 256 ? expect.stringContaining(`gets storebytes=${expected}MiB`) : undefined,
    );
    checkStateBytes(expected * MiB, expect.unreachable, memory, expected * MiB);
  });

  test('may be as large as the heap can hold', () => {
    expect(warningFor(48 * MiB, SMALL_HEAP)).toBeUndefined();
    expect(() => warningFor(48 * MiB + 1, SMALL_HEAP)).toThrow(UsageError);
    expect(() => warningFor(100 * MiB, SMALL_HEAP)).toThrow(
      'storebytes=104857600 does not fit into the heap of this process, which would crash when the '
        + 'store is full: start Node with --max-old-space-size=232, which can be set in '
        + 'NODE_OPTIONS, or give all servers storebytes=48MiB or less',
    );
  });

  test('keeps its stored value, with a warning if that no longer fits', () => {
    const lines: string[] = [];
    checkStateBytes(100 * MiB, (line) => lines.push(line), SMALL_HEAP, 100 * MiB);
    expect(lines).toEqual([expect.stringMatching(/^The store was made with storebytes=104857600/)]);
  });

  test('causes a warning if a state transfer may exhaust memory', () => {
    const memory = { heap: 4 * GiB, total: 4 * GiB };
    expect(warningFor(512 * MiB, memory)).toBeUndefined();
    expect(warningFor(GiB, memory)).toMatch(
      /^storebytes=1073741824 may need up to 8192MiB .* there are 4096MiB; .*storebytes=602MiB or/,
    );
  });

  test('is based on the memory of this process', () => {
    const { heap, total } = memoryOfProcess();
    expect(heap).toBeGreaterThan(16 * MiB);
    expect(total).toBeGreaterThan(16 * MiB);
    expect(total).toBeLessThan(2 ** 50);
  });

  test('counts the old generation of the heap only', () => {
    const heapWith = (args: readonly string[], options = ''): number => {
      const { execArgv } = process;
      vi.stubEnv('NODE_OPTIONS', options);
      process.execArgv = [...args];
      try {
        return memoryOfProcess().heap;
      } finally {
        process.execArgv = execArgv;
        vi.unstubAllEnvs();
      }
    };
    expect(heapWith([])).toBeLessThan(getHeapStatistics().heap_size_limit);
    expect(heapWith(['--max-old-space-size=64'])).toBe(64 * MiB);
    expect(heapWith([], '--enable-source-maps --max_old_space_size=128')).toBe(128 * MiB);
    expect(heapWith(['--max-old-space-size=64'], '--max-old-space-size=128')).toBe(64 * MiB);
  });
});
