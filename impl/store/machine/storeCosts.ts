/**
 * # What requests cost the store
 *
 * An `each` is a request that carries several others, its *parts*. It stops once their *work*, a deterministic measure
 * of their cost, exceeds a limit. So work is part of the specification: see `spec/apps/storeEach.ts`. The estimate of a
 * reply's size only paces clients, and may be wrong: see `impl/network/flow/replyPacer.ts`.
 */

import { STEP_WORK } from '../../../spec/apps/storeEach.ts';
import type { StoreLimits } from '../../../spec/apps/storeState.ts';
import type { EntryMap } from '../../apps/entryMap.ts';
import type { IncomingMessage } from '../../apps/messages.ts';
import type { StoreChanges } from './storeChanges.ts';
import { decodeRequest, REQUESTS, tagOf } from './storeMessages.ts';

type Request = IncomingMessage<typeof REQUESTS>;

/** Returns the work of a request before it is executed. The caller adds the entries of a range, and the changes. */
export function workOf(request: Request, changes: StoreChanges): number {
  switch (request.type) {
    case 'as':
      return workOf(request.request, changes);
    case 'changes':
    case 'commits':
      return STEP_WORK + countAfter(changes, request.since);
    case 'transaction': {
      const { conditions, operations, otherwise } = request;
      return STEP_WORK * (1 + conditions.length + operations.length + otherwise.length);
    }
    case 'batch': {
      let work = STEP_WORK * (1 + request.watched.length);
      let earliest = changes.revision;
      for (const each of request.watched)
        if (each.type === 'unchanged') earliest = Math.min(earliest, each.since);
      for (const each of request.requests) work += workOf(each, changes);
      return work + countAfter(changes, earliest);
    }
    default:
      return STEP_WORK;
  }
}

/** The number of changes that are read to find those after a revision. */
const countAfter = ({ forgotten, revision }: StoreChanges, since: number): number =>
  since < forgotten || since > revision ? 0 : revision - since;

/** The memory for an entry of a reply that is being built, besides its bytes. It also bounds the number of short reads. */
const ITEM_BYTES = 128;

/** If no value in the store is longer than this, a get is estimated from the longest, without a look-up. */
const SHORT_BYTES = 2_048;

/** A range with more entries counts as a full page. */
const COUNTED_ENTRIES = 256;

/** Decoding copies values, so it stops at this length. A longer request is assumed to have a long reply. */
const DECODED_BYTES = 1024 * 1024;

/** Estimates the memory that the reply to a request would need in the present state. */
export class ReplyEstimator {
  readonly #entries: EntryMap;
  readonly #changes: StoreChanges;
  readonly #limits: StoreLimits;

  constructor(entries: EntryMap, changes: StoreChanges, limits: StoreLimits) {
    this.#entries = entries;
    this.#changes = changes;
    this.#limits = limits;
  }

  estimate(bytes: Uint8Array): number {
    const tag = tagOf(bytes);
    if (tag === REQUESTS.set.number) return 0;
    const { maxValueBytes } = this.#entries;
    if (tag === REQUESTS.get.number && maxValueBytes <= SHORT_BYTES)
      return ITEM_BYTES + maxValueBytes;
    if (bytes.length > DECODED_BYTES && tag !== REQUESTS.each.number) return bytes.length;
    const request = decodeRequest(bytes);
    return request === undefined ? 0 : this.#estimateOf(request);
  }

  #estimateOf(request: Request): number {
    switch (request.type) {
      case 'as':
        return this.#estimateOf(request.request);
      case 'get':
      case 'read':
      case 'turn':
        return ITEM_BYTES + (this.#entries.lengthOf(request.key) ?? 0);
      case 'length':
      case 'revisionOf':
        return ITEM_BYTES;
      case 'range':
      case 'readRange':
        return this.#estimateRange(request);
      case 'changes':
      case 'commits': {
        const bytes = countAfter(this.#changes, request.since) * this.#changes.meanBytes;
        return Math.min(bytes, this.#limits.rangeBytes);
      }
      case 'transaction':
        return Math.max(
          this.#estimateAll(request.operations),
          this.#estimateAll(request.otherwise),
        );
      case 'batch':
        return this.#estimateAll(request.requests);
      case 'each':
        return this.#estimateEach(request);
      default:
        return 0;
    }
  }

  #estimateAll(requests: readonly Request[]): number {
    return requests.reduce((sum, each) => sum + this.#estimateOf(each), 0);
  }

  #estimateEach({ requests, maxReplyBytes }: Request & { type: 'each' }): number {
    const limit = Math.min(maxReplyBytes, this.#limits.repliesBytes);
    let bytes = 0;
    let decodedBytes = 0;
    for (const part of requests) {
      const tag = tagOf(part);
      if (tag === REQUESTS.set.number || tag === REQUESTS.each.number) continue;
      decodedBytes += part.length;
      if (decodedBytes > DECODED_BYTES) return Math.max(bytes, limit);
      bytes += this.estimate(part);
      if (bytes > limit) break;
    }
    return bytes;
  }

  #estimateRange({ from, to, limit, keysOnly }: Request & { type: 'range' | 'readRange' }): number {
    const { rangeBytes } = this.#limits;
    let bytes = 0;
    let count = 0;
    for (const key of this.#entries.keys(from)) {
      if ((to !== '' && key >= to) || count >= limit || bytes > rangeBytes) break;
      if (++count > COUNTED_ENTRIES) return rangeBytes;
      bytes += ITEM_BYTES + key.length + (keysOnly ? 0 : (this.#entries.lengthOf(key) ?? 0));
    }
    return bytes;
  }
}
