/**
 * # The 32-bit halves of a 64-bit integer
 *
 * Arithmetic on `bigint`s allocates, and a `DataView` converts them through a call. V8 inlines typed arrays.
 */
const whole = BigUint64Array.of(1n);
const halves = new Uint32Array(whole.buffer);

/** The indices of the halves, which depend on the machine's byte order. */
const LOW = halves.indexOf(1);
const HIGH = 1 - LOW;

export function highHalf(value: bigint): number {
  whole[0] = value;
  return halves[HIGH] as number;
}

export function lowHalf(value: bigint): number {
  whole[0] = value;
  return halves[LOW] as number;
}

export function joinHalves(high: number, low: number): bigint {
  halves[HIGH] = high;
  halves[LOW] = low;
  return whole[0] as bigint;
}
