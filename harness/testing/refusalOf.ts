/** # The refusal that a check ends in */
import { BoundaryViolation } from '../../refinement/framework/violation.ts';

/** What `check` throws. Throws itself if that is nothing, or no refusal. */
export function refusalOf(check: () => unknown): BoundaryViolation {
  try {
    check();
  } catch (error) {
    if (error instanceof BoundaryViolation) return error;
    throw error;
  }
  throw new Error('nothing was refused');
}
