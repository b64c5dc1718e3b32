/** # Formatting counts and sizes */

/** Rounded, with commas between the thousands. */
export function showCount(count: number): string {
  const rounded = Math.round(count);
  // The first call of `toLocaleString` loads locale data, which takes as long as a small check.
  if (!Number.isSafeInteger(rounded)) return rounded.toLocaleString('en-US');
  return `${rounded}`.replace(/\B(?=(?:\d{3})+$)/g, ',');
}

/** Formats a count with its noun: `1 step`, `2 steps`. */
export const plural = (count: number, noun: string): string =>
  `${showCount(count)} ${noun}${count === 1 ? '' : 's'}`;

const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];

/** Formats a size in the largest unit that fits: `1.5 MiB`. */
export function showBytes(bytes: number): string {
  const unit = Math.min(Math.floor(Math.log2(Math.max(bytes, 1)) / 10), UNITS.length - 1);
  const value = bytes / 1024 ** unit;
  return `${value.toFixed(value < 10 && unit > 0 ? 1 : 0)} ${UNITS[unit]}`;
}
