/** # Where the formulas have become too large */
import { TooLarge } from '../smt/terms.ts';

/** What the prover was working on when it reached a limit. */
export interface Place {
  /** Such as "`vote` at a". */
  readonly step?: string | undefined;
  readonly condition?: string | undefined;
  /** `file:line`, with an absolute path. */
  readonly location?: string | undefined;
}

const places = new WeakMap<Error, Place>();

export const isTooLarge = (error: unknown): error is Error =>
  error instanceof TooLarge
  || (error instanceof RangeError && error.message.includes('call stack'));

export const placeOf = (error: Error): Place => places.get(error) ?? {};

/** Adds to the place of an error, and returns the error. What inner code has recorded is kept. */
export function withPlace(error: unknown, place: () => Place): unknown {
  if (isTooLarge(error)) places.set(error, { ...place(), ...placeOf(error) });
  return error;
}

export function atPlace<Result>(place: Place, run: () => Result): Result {
  try {
    return run();
  } catch (error) {
    throw withPlace(error, () => place);
  }
}
