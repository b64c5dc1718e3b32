/** # Catching the violation that a check throws */
import { BoundaryViolation } from '../../../../refinement/framework/violation.ts';

/** Returns the violation that `check` throws. Throws if `check` succeeds or throws any other error. */
export function catchViolation(check: () => unknown): BoundaryViolation {
  try {
    check();
  } catch (error) {
    if (error instanceof BoundaryViolation) return error;
    throw error;
  }
  throw new Error('expected a violation, but the check passed');
}
