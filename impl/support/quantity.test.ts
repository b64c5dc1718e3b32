import { describe, expect, test } from 'vitest';
import { byteCount, milliseconds, seconds } from './quantity.ts';

describe('times', () => {
  test.each([
    ['0', 0],
    ['250', 250],
    ['250ms', 250],
    ['10s', 10_000],
    ['10 sec', 10_000],
    ['4.35s', 4350],
    ['2m', 120_000],
    ['2MIN', 120_000],
    ['8h', 28_800_000],
    ['1h30m', 5_400_000],
    ['1h 30m', 5_400_000],
    ['1d', 86_400_000],
  ])('%s is %i ms', (text, expected) => {
    expect(milliseconds(0).read(text)).toBe(expected);
  });

  test('must be integers in the base unit', () => {
    expect(seconds(0).read('10')).toBe(10);
    expect(seconds(0).read('1.5m')).toBe(90);
    expect(seconds(0).read('1500ms')).toBeUndefined();
    expect(milliseconds(0).read('0.5ms')).toBeUndefined();
  });

  test.each(['', 's', '-1s', '1x', '1 0s', '1h30', '1e3', '1,5s', '10s!', '1m5', ' 1s'])(
    '%j is rejected',
    (text) => {
      expect(milliseconds(0).read(text)).toBeUndefined();
    },
  );

  test('are range-checked in any unit', () => {
    const kind = seconds(1, 3600);
    expect([kind.read('1h'), kind.read('61m'), kind.read('0s')]).toEqual([
      3600,
      undefined,
      undefined,
    ]);
    expect(kind.mustBe).toBe(
      'must be a whole number from 1 to 3600, in seconds, or have a unit, such as 10s or 5m',
    );
    expect(milliseconds(0).read('25d')).toBeUndefined();
  });
});

describe('sizes', () => {
  test.each([
    ['1023', 1023],
    ['64b', 64],
    ['64k', 65_536],
    ['64K', 65_536],
    ['64KiB', 65_536],
    ['64kB', 64_000],
    ['1M', 1_048_576],
    ['1 MiB', 1_048_576],
    ['1.5MiB', 1_572_864],
    ['1MB', 1_000_000],
    ['2g', 2_147_483_648],
  ])('%s is %i bytes', (text, expected) => {
    expect(byteCount(0, 2 ** 40).read(text)).toBe(expected);
  });

  test.each(['1kib2', '1ki', '0.3k', '1t', '99999999999999999'])('%j is rejected', (text) => {
    expect(byteCount(0, 2 ** 40).read(text)).toBeUndefined();
  });
});
