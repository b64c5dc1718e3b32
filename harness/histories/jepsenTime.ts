/**
 * # The times of Jepsen operations
 *
 * Times order the calls, so they are read without rounding. A double cannot hold nanoseconds since 1970.
 */

const FRACTION_DIGITS = 30;
const SCALE = 10n ** BigInt(FRACTION_DIGITS);
const NANOSECOND_DIGITS = 9;

/** Most times are whole numbers from 0 that a double holds exactly. They are kept as such, which is faster. */
export type OperationTime = number | ScaledTime;

interface ScaledTime {
  /** Times can be compared only if they are of one kind. */
  readonly kind: 'number' | 'date with a time zone' | 'date without a time zone';
  /** The number, or a date's nanoseconds since 1970, multiplied by `SCALE`. */
  readonly scaled: bigint;
}

const scaledTime = (time: OperationTime): ScaledTime =>
  typeof time === 'number' ? { kind: 'number', scaled: BigInt(time) * SCALE } : time;

export const kindOf = (time: OperationTime): ScaledTime['kind'] =>
  typeof time === 'number' ? 'number' : time.kind;

/** Returns a negative number if `a` is earlier, and 0 if the times are equal. */
export const compareTimes = (a: OperationTime, b: OperationTime): number =>
  typeof a === 'number' && typeof b === 'number'
    ? a - b
    : Number(scaledTime(a).scaled - scaledTime(b).scaled);

const INTEGER = /^\d+$/;
const DECIMAL = /^(-?\d+)(?:\.(\d+))?$/;
const DATE = /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d:\d\d)(?:[.,](\d+))? ?(Z|[+-]\d\d(?::?\d\d)?)?$/i;

/** Parses a canonical form. JSON writers often quote long numbers. Returns `undefined` if the form is not a time. */
export function parseTime(form: string): OperationTime | undefined {
  if (INTEGER.test(form)) {
    const time = Number(form);
    return Number.isSafeInteger(time) ? time : { kind: 'number', scaled: BigInt(form) * SCALE };
  }
  const text = /^(?:#inst )?"(.*)"$/.exec(form)?.[1] ?? form;
  const [, whole, fraction = ''] = DECIMAL.exec(text) ?? [];
  if (whole === undefined) return parseDate(text);
  if (fraction.length > FRACTION_DIGITS) return undefined;
  return { kind: 'number', scaled: BigInt(whole + fraction.padEnd(FRACTION_DIGITS, '0')) };
}

function parseDate(text: string): OperationTime | undefined {
  const [, day, clock, fraction = '', zone] = DATE.exec(text) ?? [];
  const digits = FRACTION_DIGITS + NANOSECOND_DIGITS;
  const offset = zone?.length === 3 ? `${zone}:00` : (zone ?? 'Z');
  const milliseconds = Date.parse(`${day}T${clock}${offset}`);
  if (Number.isNaN(milliseconds) || fraction.length > digits) return undefined;
  // `Date.parse` takes 30 February for a day in March.
  if (!new Date(`${day}`).toISOString().startsWith(`${day}`)) return undefined;
  return {
    kind: zone === undefined ? 'date without a time zone' : 'date with a time zone',
    scaled: BigInt(milliseconds) * 1_000_000n * SCALE + BigInt(fraction.padEnd(digits, '0')),
  };
}

/** Jepsen's times are nanoseconds. A number with a fraction has another unit, which is not known. */
export const isInNanoseconds = (time: OperationTime): boolean =>
  typeof time === 'number' || time.kind !== 'number' || time.scaled % SCALE === 0n;

/** Reports hold times as doubles. Events beyond this bound can still be counted exactly. */
const MAX_SHOWN = 2 ** 52;

/** Returns the nanoseconds that a report shows for a time. Large times count from the `first` of the history. */
export function shownTime(time: OperationTime, first: OperationTime): number {
  if (typeof time === 'number' && typeof first === 'number')
    return Math.min(first < MAX_SHOWN ? time : time - first, MAX_SHOWN);
  const start = scaledTime(first).scaled;
  const isSmall = start >= 0n && Number(start / SCALE) < MAX_SHOWN;
  const origin = isSmall ? 0n : start;
  return Math.min(Number((scaledTime(time).scaled - origin) / SCALE), MAX_SHOWN);
}
