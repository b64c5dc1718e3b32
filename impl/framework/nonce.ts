/** # Nonces */
import { randomBytes } from 'node:crypto';

/** Returns a random 64-bit number. */
export const nonce = (): bigint => randomBytes(8).readBigUInt64BE();
