/**
 * Like `instanceof`, but compares class names, because a user's module may have loaded another copy of this package.
 */
export function isOfClass<Type extends Error>(
  error: unknown,
  type: abstract new (...args: never[]) => Type,
): error is Type {
  if (!(error instanceof Error)) return false;
  for (
    let prototype = Object.getPrototypeOf(error);
    prototype !== null;
    prototype = Object.getPrototypeOf(prototype)
  ) {
    if (prototype.constructor.name === type.name) return true;
  }
  return false;
}
