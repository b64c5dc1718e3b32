/**
 * # Times and sizes with units
 *
 * Parses values such as `10s`, `1h30m` or `64k`. A bare number is in the option's base unit.
 */
import type { ValueKind } from './keyValue.ts';

/** Help text on time and size units. */
export const UNITS_HELP = `Times may have a unit (500ms, 10s, 5m, 8h, 1h30m), and so may sizes: 64k and 1M count by 1024,
like 64KiB and 1MiB; 64kB and 1MB count by 1000.`;

/** The longest time that a timer can wait, in milliseconds. */
const MAX_TIMER_MS = 2 ** 31 - 1;

export const milliseconds = (min: number, max = MAX_TIMER_MS): ValueKind<number> =>
  quantity({ name: 'milliseconds', size: 1, units: TIMES, examples: '500ms or 10s' }, min, max);

export const seconds = (min: number, max = Number.MAX_SAFE_INTEGER): ValueKind<number> =>
  quantity({ name: 'seconds', size: 1000, units: TIMES, examples: '10s or 5m' }, min, max);

export const byteCount = (min: number, max: number): ValueKind<number> =>
  quantity({ name: 'bytes', size: 1, units: SIZES, examples: '64k or 1MiB' }, min, max);

/** In milliseconds. */
const TIMES = { ms: 1, s: 1000, sec: 1000, m: 60_000, min: 60_000, h: 3_600_000, d: 86_400_000 };

/** In bytes, following GNU conventions. */
const SIZES = {
  b: 1,
  k: 2 ** 10,
  kib: 2 ** 10,
  kb: 1e3,
  m: 2 ** 20,
  mib: 2 ** 20,
  mb: 1e6,
  g: 2 ** 30,
  gib: 2 ** 30,
  gb: 1e9,
};

/** An option's base unit, and the other units that it accepts. */
interface Unit {
  readonly name: string;
  /** On the same scale as `units`, whose keys are lower case and whose smallest unit has size 1. */
  readonly size: number;
  readonly units: Readonly<Record<string, number>>;
  readonly examples: string;
}

function quantity(baseUnit: Unit, min: number, max: number): ValueKind<number> {
  const part = `(\\d{1,16}(?:\\.\\d{1,9})?) ?(${Object.keys(baseUnit.units).join('|')})(?![a-z])`;
  const fullPattern = new RegExp(`^(?:${part} ?)+$`, 'i');
  const parts = new RegExp(part, 'gi');
  const sizeOf = ([, number, unit = '']: RegExpExecArray): number =>
    Number(number) * (baseUnit.units[unit.toLowerCase()] ?? Number.NaN);
  const parseQuantity = (text: string): number => {
    if (/^\d{1,16}$/.test(text)) return Number(text);
    if (!fullPattern.test(text)) return Number.NaN;
    const size = [...text.matchAll(parts)].reduce((sum, match) => sum + sizeOf(match), 0);
    // Fractions are not exact: 4.35 times 1000 is a little less than 4350.
    return Math.round((size / baseUnit.size) * 1e6) / 1e6;
  };
  const range = max === Number.MAX_SAFE_INTEGER ? `of at least ${min}` : `from ${min} to ${max}`;
  return {
    mustBe:
      `must be a whole number ${range}, in ${baseUnit.name}, or have a unit, `
      + `such as ${baseUnit.examples}`,
    read(text) {
      const number = parseQuantity(text);
      return Number.isInteger(number) && number >= min && number <= max ? number : undefined;
    },
  };
}
