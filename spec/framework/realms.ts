/**
 * # Values from other realms
 *
 * Jest runs each test file in a realm of its own, with its own `Object`, `Map`, `Error` and so on. Values from that
 * realm meet values from Node's, and `instanceof` recognises only those of one.
 */

/** Like `instanceof` for a built-in class, but also true for an instance of that class in another realm. */
export const isInstance = <T>(
  value: unknown,
  type: { readonly name: string; readonly prototype: T } & (new (...args: never) => unknown),
): value is T =>
  value instanceof Object
    ? value instanceof type
    : Object.prototype.toString.call(value) === `[object ${type.name}]`;

/** Returns the name of the built-in class, of any realm, that has this prototype. Subclasses are not built in. */
export function builtInClassOf(prototype: object): string | undefined {
  const type: unknown = prototype.constructor;
  if (typeof type !== 'function' || type.prototype !== prototype) return undefined;
  return NATIVE_FUNCTION.exec(Function.prototype.toString.call(type))?.[1];
}

const NATIVE_FUNCTION = /^function (\w+)\(\) \{ \[native code\] \}$/;
