/**
 * # Signals
 *
 * Frames for flow control and monitoring, which the host never sees. A peer is sent them only if its hello has
 * `takesSignals`. Like hellos, they start with magic bytes that no message starts with:
 *
 *     magic (7 bytes), kind (1), value (8), payload
 *
 * | kind | sender | meaning |
 * | --- | --- | --- |
 * | `ping` | any | requests a `pong` with the same value, which is the number of bytes written before it |
 * | `pong` | a server | everything before that ping has been read; with the value 0, only a sign of life |
 * | `part` | a server | the payload continues a message whose length is the value |
 * | `busy` | a server | the client's requests wait for data in transit, so resending them would not help |
 * | `abandon` | a client | it no longer waits for requests whose sequence numbers are below the value |
 * | `compare` | a replica | the payload is a message of `impl/main/rsl/comparison.ts` |
 * | `challenge` | a server | requests a `response` with the same value; see `../peers/serverProcesses.ts` |
 * | `response` | a server | the process was running after that challenge was sent |
 *
 * A signal of an unknown kind is ignored.
 */
import { allocatePadded } from '../../framework/allocate.ts';
import { MAGIC_TEXTS } from './magic.ts';

const KINDS = [
  'ping',
  'pong',
  'part',
  'busy',
  'abandon',
  'compare',
  'challenge',
  'response',
] as const;
export type SignalKind = (typeof KINDS)[number];

export interface Signal {
  readonly kind: SignalKind;
  readonly value: number;
  readonly payload: Uint8Array;
}

const MAGIC = new TextEncoder().encode(MAGIC_TEXTS.signal);
export const SIGNAL_HEADER_BYTES = MAGIC.length + 9;

export function isSignal(frame: Uint8Array): boolean {
  if (frame[0] !== MAGIC[0]) return false; // Fast path for ordinary messages.
  return frame.length >= SIGNAL_HEADER_BYTES && MAGIC.every((byte, index) => frame[index] === byte);
}

/** Encodes a signal without its payload. */
export function encodeSignal(kind: SignalKind, value = 0): Uint8Array {
  const header = Buffer.allocUnsafe(SIGNAL_HEADER_BYTES);
  header.set(MAGIC);
  header[MAGIC.length] = KINDS.indexOf(kind);
  header.writeBigUInt64BE(BigInt(value), MAGIC.length + 1);
  return header;
}

/** Decodes a frame that satisfies {@link isSignal}. Returns `undefined` if its kind or value is invalid. */
export function decodeSignal(frame: Uint8Array): Signal | undefined {
  const kind = KINDS[frame[MAGIC.length] as number];
  const value = Number(new DataView(frame.buffer, frame.byteOffset).getBigUint64(MAGIC.length + 1));
  if (kind === undefined || !Number.isSafeInteger(value)) return undefined;
  return { kind, value, payload: frame.subarray(SIGNAL_HEADER_BYTES) };
}

/** Reassembles the messages that arrive in parts on one connection, one at a time. */
export class PartReader {
  #message: Uint8Array | undefined;
  #filled = 0;

  /** The bytes received of an incomplete message. */
  get incomplete(): number {
    return this.#filled;
  }

  /** Whether a part continues the current message, or begins one of at most `maxBytes`. */
  accepts({ value: length, payload }: Signal, maxBytes: number): boolean {
    const isExpected = length === (this.#message?.length ?? length) && length <= maxBytes;
    return isExpected && this.#filled + payload.length <= length;
  }

  /** Adds an accepted part. Returns the message once it is complete. */
  add({ value: length, payload }: Signal): Uint8Array | undefined {
    const message = this.#message ?? allocatePadded(length);
    message.set(payload, this.#filled);
    this.#message = message;
    this.#filled += payload.length;
    if (this.#filled < length) return undefined;
    this.discard();
    return message;
  }

  discard(): void {
    this.#message = undefined;
    this.#filled = 0;
  }
}
