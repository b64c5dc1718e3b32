/** # Binary search */

/**
 * The first index below `length` for which a condition holds, by binary search; `length` if there is none. A
 * condition that holds for an index must hold for all later ones.
 */
export function firstIndex(length: number, holds: (index: number) => boolean): number {
  let low = 0;
  let high = length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (holds(middle)) high = middle;
    else low = middle + 1;
  }
  return low;
}
