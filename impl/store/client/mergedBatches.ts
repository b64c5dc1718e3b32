/**
 * # Merging requests to a store that lacks `each`
 *
 * Up to version 4, two requests of the store are *containers* for some others:
 *
 * - A `batch` executes each on its own, so that one may fail. It also takes conditional transactions.
 * - A `transaction` takes only plain operations, and has no effect if one fails. But it can bypass the log, and the first
 *   version of the store has it.
 *
 * Both have the rights of one user, and are denied as a whole. A merged request is a transaction if it only reads, or
 * if no batch can hold it. Otherwise it is a batch.
 */
import type { IncomingMessage } from '../../apps/messages.ts';
import {
  BATCHED,
  decodeReply,
  decodeRequest,
  encodeCached,
  encodeRequest,
  isReadOnly,
  OPERATIONS,
  type OperationReply,
  type SentReply,
  type StoreReply,
  userHeaderBytesOf,
} from '../../apps/storeMessages.ts';
import type { MergedRequest } from '../../rsl/client/callMerging.ts';

/** The operations and conditions of a merged request. A replica executes them without a pause. */
const MAX_GROUP_OPERATIONS = 500;

/** After the store has rejected a batch, this many merged requests are transactions. */
const REQUESTS_WITHOUT_BATCH = 100;

/** The length of a message's number, and of the count before a list or a key. */
const WORD_BYTES = 4;

/** The items of a batch without watched keys begin here, and so do the operations of a transaction without conditions. */
const LIST_OFFSET = 3 * WORD_BYTES;

const NO_BYTES = new Uint8Array(0);

const EMPTY_REQUESTS = {
  batch: { type: 'batch', watched: [], requests: [] },
  transaction: { type: 'transaction', conditions: [], operations: [], otherwise: [] },
} as const;

type Container = keyof typeof EMPTY_REQUESTS;
type Item = IncomingMessage<typeof BATCHED>;

/** A request as elements of a container's list. */
interface Elements {
  readonly items: readonly Item[];
  readonly bytes: Uint8Array;
  /** The reply that encloses theirs, unless the request is a single element. */
  readonly reply?: 'batched' | 'committed';
}

/** One call's request, in the form for each container. `transaction` is undefined if only a batch can hold it. */
interface Part {
  /** The header of the enclosing `as` request, which names the user. Empty without one. */
  readonly prefix: Uint8Array;
  readonly reads: boolean;
  readonly batch: Elements;
  readonly transaction: Elements | undefined;
}

const isOperation = ({ type }: Item): boolean => type in OPERATIONS;

/** Returns `undefined` if no container takes the request. */
function parsePart(message: Uint8Array, isUpgraded: boolean): Part | undefined {
  const outer = decodeRequest(message);
  if (outer === undefined) return undefined;
  const request = outer.type === 'as' ? outer.request : outer;
  const prefix = outer.type === 'as' ? message.subarray(0, userHeaderBytesOf(message)) : NO_BYTES;
  const bytes = prefix === NO_BYTES ? message : message.subarray(prefix.length);
  const reads = isReadOnly(outer);
  if (request.type === 'batch') {
    const { watched, requests: items } = request;
    if (watched.length > 0 || items.length === 0) return undefined;
    const batch: Elements = { items, bytes: bytes.subarray(LIST_OFFSET), reply: 'batched' };
    // A store of the first version must reject a batch, or the caller would conclude that it is upgraded.
    return {
      prefix,
      reads,
      batch,
      transaction: isUpgraded && items.every(isOperation) ? batch : undefined,
    };
  }
  if (!(request.type in BATCHED)) return undefined;
  const item = request as Item;
  const batch = { items: [item], bytes };
  return {
    prefix,
    reads,
    batch,
    transaction: isOperation(item) ? batch : unconditionalOperations(item, bytes),
  };
}

/** Unwraps a transaction without conditions. Its last word, the count of the empty `otherwise`, is cut off. */
function unconditionalOperations(item: Item, bytes: Uint8Array): Elements | undefined {
  if (item.type !== 'transaction' || item.conditions.length + item.otherwise.length > 0)
    return undefined;
  return {
    items: item.operations,
    bytes: bytes.subarray(LIST_OFFSET, -WORD_BYTES),
    reply: 'committed',
  };
}

/** An item, and the conditions and operations in it. */
const stepsOf = (item: Item): readonly { readonly type: string; readonly key?: string }[] =>
  item.type === 'transaction'
    ? [item, ...item.conditions, ...item.operations, ...item.otherwise]
    : [item];

const returnsValue = (item: Item): boolean => stepsOf(item).some(({ type }) => type === 'get');

/** Merges the requests to one store, and remembers whether it has recently rejected a batch. */
export class BatchMerger {
  /** Returns true if the store is known to be past its first version. */
  readonly isUpgraded: () => boolean;
  /** Counts down the merged requests until a batch is tried again. */
  requestsWithoutBatch = 0;

  constructor(isUpgraded: () => boolean) {
    this.isUpgraded = isUpgraded;
  }

  begin(): MergedRequest {
    if (this.requestsWithoutBatch > 0) this.requestsWithoutBatch--;
    return new MergedStoreRequest(this);
  }
}

class MergedStoreRequest implements MergedRequest {
  readonly #merger: BatchMerger;
  readonly #parts: Part[] = [];
  /**
   * The keys that batch-only parts may delete, as the release of a lock does. The store hands a lock to its next waiter
   * only at the end of the request, so later parts must not use these keys: they would find the lock free.
   */
  readonly #releasedKeys = new Set<string | undefined>();
  #stepCount = 0;
  /** Which containers can hold all parts so far. At least one can. */
  #fitsBatch: boolean;
  #fitsTransaction = true;
  #readOnly = true;
  #returnsValues = false;

  constructor(merger: BatchMerger) {
    this.#merger = merger;
    this.#fitsBatch = merger.requestsWithoutBatch === 0 || merger.isUpgraded();
  }

  add(request: Uint8Array): boolean {
    const part = parsePart(request, this.#merger.isUpgraded());
    if (part === undefined || !this.#hasSameUser(part)) return false;
    const { items } = part.batch;
    const steps = items.length === 1 ? stepsOf(items[0] as Item) : items.flatMap(stepsOf);
    if (this.#stepCount + steps.length > MAX_GROUP_OPERATIONS) return false;
    if (this.#releasedKeys.size > 0 && steps.some(({ key }) => this.#releasedKeys.has(key)))
      return false;
    // A batch stops when its replies are too long. Values that others have read must not make it stop within this part.
    const fitsBatch = this.#fitsBatch && !(this.#returnsValues && items.length > 1);
    const fitsTransaction = this.#fitsTransaction && part.transaction !== undefined;
    const reads = this.#readOnly && part.reads;
    const needsTransaction = reads || !fitsBatch;
    if (!fitsTransaction && needsTransaction) return false;

    this.#parts.push(part);
    this.#stepCount += steps.length;
    this.#fitsBatch = fitsBatch;
    this.#fitsTransaction = fitsTransaction;
    this.#readOnly = reads;
    this.#returnsValues ||= items.some(returnsValue);
    const isBatchOnly = part.transaction === undefined;
    if (isBatchOnly)
      for (const { type, key } of steps) if (type === 'delete') this.#releasedKeys.add(key);
    return true;
  }

  /** Splices the encoded parts into an empty container, and corrects the count before its list. */
  encode(): Uint8Array {
    const elements = this.#elements;
    const empty = encodeRequest(EMPTY_REQUESTS[this.#container]);
    const count = elements.reduce((sum, { items }) => sum + items.length, 0);
    empty.writeInt32BE(count, LIST_OFFSET - WORD_BYTES);
    return Buffer.concat([
      (this.#parts[0] as Part).prefix,
      empty.subarray(0, LIST_OFFSET),
      ...elements.map(({ bytes }) => bytes),
      empty.subarray(LIST_OFFSET),
    ]);
  }

  /** Returns the replies to the first calls. The remaining calls have had no effect. */
  split(bytes: Uint8Array): readonly Uint8Array[] {
    const reply = decodeReply(bytes);
    switch (reply?.type) {
      case 'batched':
      case 'committed':
        return this.#distribute(reply.replies);
      case 'invalid':
        if (this.#container === 'batch') this.#merger.requestsWithoutBatch = REQUESTS_WITHOUT_BATCH;
        return [];
      case 'aborted':
      case 'denied':
        return [];
      default:
        // No caller can decode this.
        return this.#parts.map(() => NO_BYTES);
    }
  }

  #distribute(all: readonly StoreReply[]): readonly Uint8Array[] {
    // After the limit on replies, a batch answers `invalid`. Those requests may succeed in the next one.
    const executed = all.findLastIndex(({ type }) => type !== 'invalid') + 1;
    const results: Uint8Array[] = [];
    let start = 0;
    for (const { items, reply: type } of this.#elements) {
      // The first call always gets its reply: no other call can have caused its `invalid`.
      if (start >= executed && results.length > 0) break;
      const replies = all.slice(start, start + items.length) as OperationReply[];
      const reply = type === undefined ? replies[0] : { type, holds: true, replies };
      results.push(reply === undefined ? NO_BYTES : encodeCached(reply as SentReply));
      start += items.length;
    }
    return results;
  }

  get #container(): Container {
    return this.#fitsTransaction && (this.#readOnly || !this.#fitsBatch) ? 'transaction' : 'batch';
  }

  get #elements(): readonly Elements[] {
    const container = this.#container;
    return this.#parts.map((part) => part[container] as Elements);
  }

  #hasSameUser({ prefix }: Part): boolean {
    const first = this.#parts[0]?.prefix ?? prefix;
    return first.length + prefix.length === 0 || Buffer.compare(first, prefix) === 0;
  }
}
