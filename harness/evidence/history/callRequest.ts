/** # The request of a call to a register or a counter */
import { type Bytes, toUtf8 } from '../../../spec/framework/bytes.ts';

export interface CallRequest {
  readonly f: 'read' | 'write' | 'cas' | 'append' | 'add';
  /** Identifies the register or counter, if there are several. */
  readonly key?: string | undefined;
  /** The value to write, append or add. For a compare-and-set, the expected value and the new one. */
  readonly values: readonly string[];
}

export const encodeCallRequest = (call: CallRequest): Uint8Array =>
  Buffer.from(JSON.stringify(call));

export const decodeCallRequest = (request: Bytes): CallRequest => JSON.parse(toUtf8(request));
