/** # The error of a wire format that has no room for a value */
import { UsageError } from '../../impl/support/usageError.ts';

/** A user's wire format cannot carry a message. */
export class UnencodableError extends UsageError {
  /** What `encode` has returned, if anything. */
  bytes: Uint8Array = new Uint8Array(0);
}
