/** # Where the formulas have become too large */
import { TooLarge } from '../smt/terms.ts';

/** What the prover was working on when it reached a limit. */
export interface Site {
  /** Such as "`vote` at a". */
  readonly step?: string | undefined;
  readonly condition?: string | undefined;
  /** `file:line`, with an absolute path. */
  readonly location?: string | undefined;
}

const sites = new WeakMap<Error, Site>();

export const isTooLarge = (error: unknown): error is Error =>
  error instanceof TooLarge
  || (error instanceof RangeError && error.message.includes('call stack'));

export const siteOf = (error: Error): Site => sites.get(error) ?? {};

/** Adds to the site of an error, and returns the error. What inner code has recorded is kept. */
export function withSite(error: unknown, site: () => Site): unknown {
  if (isTooLarge(error)) sites.set(error, { ...site(), ...siteOf(error) });
  return error;
}

export function atSite<Result>(site: Site, run: () => Result): Result {
  try {
    return run();
  } catch (error) {
    throw withSite(error, () => site);
  }
}
