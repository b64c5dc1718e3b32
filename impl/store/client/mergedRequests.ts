/**
 * # Merging requests to a store
 *
 * `impl/rsl/client/callMerging.ts` sends concurrent calls as one request: it calls `add` for each, then `encode`, and
 * `split` on the reply. For a store, that request is an `each`, which carries the encoded calls as its *parts*; see
 * `spec/apps/storeEach.ts`. Until a server has announced a version that supports `each`, calls are sent singly.
 */
import { MANAGEMENT } from '../../../spec/apps/storeMessages.ts';
import { Limit } from '../../framework/probes.ts';
import type { MergedRequest, Merger } from '../../rsl/client/callMerging.ts';
import {
  decodeReply,
  encodeRequest,
  REQUESTS,
  tagOf,
  userHeaderBytesOf,
} from '../machine/storeMessages.ts';

/** The store bounds the work of a request itself. This only keeps the client from sending much more than that. */
const MAX_PARTS = new Limit(2000, {
  name: 'groupCalls',
  scope: 'storeServer',
  small: [1, 2],
  goal: 'a merged request has all the calls that it may',
});

/** The tags of the requests that may be parts. */
const PART_TAGS: ReadonlySet<number> = new Set(
  [
    ...Object.values(REQUESTS).filter((row) => row !== REQUESTS.each && row !== REQUESTS.as),
    ...Object.values(MANAGEMENT).filter(({ by }) => by !== 'server'),
  ].map(({ number }) => number),
);

const NO_BYTES = new Uint8Array(0);

export const STORE_MERGER: Merger = {
  begin: (version) => (version >= REQUESTS.each.since ? new EachRequest() : undefined),
};

class EachRequest implements MergedRequest {
  readonly #parts: Uint8Array[] = [];

  add(request: Uint8Array): boolean {
    if (MAX_PARTS.isReachedBy(this.#parts.length) || !PART_TAGS.has(tagOf(request))) return false;
    this.#parts.push(request);
    return true;
  }

  /** If all parts are of one user, the header that names the user is sent only once. */
  encode(readOnly: boolean, maxReplyBytes: number): Uint8Array {
    const parts = this.#parts;
    const encodeEach = (requests: readonly Uint8Array[]): Uint8Array =>
      encodeRequest({ type: 'each', readOnly, maxReplyBytes, requests });
    const [first = NO_BYTES] = parts;
    const header = first.subarray(0, userHeaderBytesOf(first));
    if (header.length === 0 || !parts.every((part) => startsWith(part, header)))
      return encodeEach(parts);
    return Buffer.concat([header, encodeEach(parts.map((part) => part.subarray(header.length)))]);
  }

  split(bytes: Uint8Array): readonly Uint8Array[] {
    const reply = decodeReply(bytes);
    if (reply?.type === 'invalid') return [];
    if (reply?.type === 'replies' && reply.replies.length <= this.#parts.length)
      return reply.replies.map(copyOf);
    // The reply is malformed. Each call gets an empty one, which its caller fails to decode.
    return this.#parts.map(() => NO_BYTES);
  }
}

function startsWith(bytes: Uint8Array, prefix: Uint8Array): boolean {
  for (let index = 0; index < prefix.length; index++)
    if (bytes[index] !== prefix[index]) return false;
  return true;
}

/** A view would keep the replies to all other calls alive. */
function copyOf(reply: Uint8Array): Uint8Array {
  const copy = Buffer.allocUnsafe(reply.length);
  copy.set(reply);
  return copy;
}
