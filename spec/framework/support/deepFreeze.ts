/**
 * # Freezing values
 *
 * Freezes a value and everything in it, so that a function that should be pure cannot change its arguments unnoticed.
 */
import { isInstance } from '../realms.ts';
import { areListsShared, freezeShared, LONG_LIST } from '../sharedList.ts';

/** Freezes `value` recursively and returns it. The contents of byte arrays stay mutable. */
export function deepFreeze<T>(value: T): T {
  if (typeof value !== 'object' || value === null || Object.isFrozen(value)) return value;
  if (Array.isArray(value)) {
    if (value.length >= LONG_LIST && freezeLong(value)) return value;
    Object.freeze(value);
    // Much faster than a loop over its keys.
    for (let index = 0; index < value.length; index++) {
      const item: unknown = value[index];
      if (typeof item === 'object') deepFreeze(item);
    }
    return value;
  }
  if (ArrayBuffer.isView(value)) return value;
  if (isInstance(value, Map) || isInstance(value, Set)) {
    for (const name of ['set', 'add', 'delete', 'clear']) {
      if (name in value) Object.defineProperty(value, name, { value: throwFrozen });
    }
    value.forEach((item: unknown, key: unknown) => {
      deepFreeze(key);
      deepFreeze(item);
    });
  }
  Object.freeze(value);
  for (const key in value) {
    const field = value[key];
    if (typeof field === 'object') deepFreeze(field);
  }
  return value;
}

/**
 * V8 reads a frozen array several times as slowly, and slices it a hundred times as slowly. So while lists are shared,
 * a long plain array stays unfrozen, and so do items other than its new last ones. It was frozen while it was short.
 */
function freezeLong(list: readonly unknown[]): boolean {
  if (freezeShared(list, deepFreeze)) return true;
  if (!areListsShared()) return false;
  for (let index = list.length - 1; !Object.isFrozen(list[index]); index--) {
    deepFreeze(list[index]);
  }
  return true;
}

function throwFrozen(): never {
  throw new TypeError('this map or set is frozen; change a copy instead');
}
