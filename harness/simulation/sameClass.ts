/**
 * Whether an error is of a class, or of the class of this name in another copy of this package: a
 * user's module may have loaded one.
 */
export function isOfClass<Type extends Error>(
  error: unknown,
  type: abstract new (...args: never[]) => Type,
): error is Type {
  if (!(error instanceof Error)) return false;
  for (let each = Object.getPrototypeOf(error); each !== null; each = Object.getPrototypeOf(each)) {
    if (each.constructor.name === type.name) return true;
  }
  return false;
}
