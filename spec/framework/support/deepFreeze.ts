/**
 * # Freezing values
 *
 * Freezes a value and everything in it, so that a function that should be pure cannot change its arguments unnoticed.
 */
import { isInstance } from '../realms.ts';

/** Freezes `value` recursively and returns it. The contents of byte arrays stay mutable. */
export function deepFreeze<T>(value: T): T {
  if (typeof value !== 'object' || value === null || Object.isFrozen(value)) return value;
  if (Array.isArray(value)) {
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

function throwFrozen(): never {
  throw new TypeError('this map or set is frozen; change a copy instead');
}
