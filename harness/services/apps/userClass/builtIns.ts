/** # Detecting and undoing prototype pollution, which would corrupt the campaign too */

/** Every plain object seems to have these keys. */
export const INHERITED_NAMES = [
  'constructor',
  '__proto__',
  'toString',
  'valueOf',
  'hasOwnProperty',
];

const { defineProperty, deleteProperty, get } = Reflect;
const { is, keys } = Object;

/** Saves the built-ins that those keys reach. The returned function restores them, and returns one changed key. */
export function saveBuiltIns(): () => string | undefined {
  const inherited = INHERITED_NAMES.map((name): object => get({}, name));
  const saved = [...inherited, Function.prototype, Array, Array.prototype].map((owner) => ({
    owner,
    enumerable: new Set(keys(owner)),
    properties: Object.entries(Object.getOwnPropertyDescriptors(owner))
      .filter(([, { writable }]) => writable)
      .map(([key, descriptor]) => ({ key, descriptor: { __proto__: null, ...descriptor } })),
  }));
  return () => {
    let changed: string | undefined;
    for (const { owner, enumerable, properties } of saved) {
      for (const key of keys(owner))
        if (!enumerable.has(key) && deleteProperty(owner, key)) changed = key;
      for (const { key, descriptor } of properties)
        if (!is(get(owner, key), descriptor.value) && defineProperty(owner, key, descriptor))
          changed = key;
    }
    return changed;
  };
}
