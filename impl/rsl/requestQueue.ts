/**
 * # Queued requests
 *
 * A FIFO queue of the requests to propose. It maintains the size of the next batch incrementally. A batch has as many
 * requests as the count and byte limits allow, but at least one, however long.
 */

import type { EndPoint } from '../../spec/framework/environment.ts';
import { Limit, Probe } from '../framework/probes.ts';
import { youngCopy } from '../framework/youngCopy.ts';
import type { Batch, Request } from './batch.ts';
import type { Parameters } from './parameters.ts';
import type { RequestList } from './replicaState.ts';

const FULL_BY_REQUESTS = new Probe('replica', 'a batch has all the requests that it may have');
const FULL_BY_BYTES = new Probe('replica', 'a batch has all the bytes that it may have');

/** The number of consumed slots above which the array may be compacted. */
const COMPACTION_THRESHOLD = new Limit(1024, {
  name: 'compaction',
  scope: 'replica',
  small: [0],
  goal: 'the queue of requests is compacted',
});

export class RequestQueue implements RequestList {
  readonly #maxSize: number;
  readonly #maxBytes: number;
  #items: (Request | undefined)[] = [];
  #head = 0;
  #batchSize = 0;
  /** How many bytes the requests of the next batch have. */
  #batchBytes = 0;
  /** For each client, the highest number to drop. Many clients give up together, so one pass removes them all later. */
  readonly #dropped = new Map<EndPoint, number>();

  constructor({ maxBatchSize, maxBatchBytes }: Parameters) {
    this.#maxSize = maxBatchSize;
    this.#maxBytes = maxBatchBytes;
  }

  get length(): number {
    if (this.#dropped.size > 0) this.#removeDropped();
    return this.#items.length - this.#head;
  }

  /** How many requests the next batch would have. */
  get batchSize(): number {
    return this.length === 0 ? 0 : this.#batchSize;
  }

  /** True if the next batch has reached a limit, or the next queued request does not fit in it. */
  get isFull(): boolean {
    return (
      this.length > this.#batchSize
      || this.#batchSize === this.#maxSize
      || this.#batchBytes >= this.#maxBytes
    );
  }

  /** Returns the request at `index`, counted from the front. */
  at(index: number): Request | undefined {
    return index < this.length ? this.#items[this.#head + index] : undefined;
  }

  *[Symbol.iterator](): Generator<Request> {
    for (let index = 0; index < this.length; index++) yield this.at(index) as Request;
  }

  push(request: Request): void {
    if (this.#dropped.size > 0) this.#removeDropped();
    this.#items.push(request);
    this.#extendBatch();
  }

  /** Removes a client's requests up to a sequence number. */
  drop(client: EndPoint, seqno: number): void {
    this.#dropped.set(client, Math.max(seqno, this.#dropped.get(client) ?? seqno));
  }

  #removeDropped(): void {
    const kept = (this.#items.slice(this.#head) as Request[]).filter(
      ({ client, seqno }) => seqno > (this.#dropped.get(client) ?? -1),
    );
    this.clear();
    this.#items = kept;
    this.#extendBatch();
  }

  /** Takes the next batch from the front. */
  takeBatch(): readonly Request[] {
    const { batchSize } = this;
    const end = this.#head + batchSize;
    const batch = this.#items.slice(this.#head, end) as Request[];
    // Allows garbage collection. `fill` is slow here.
    for (let index = this.#head; index < end; index++) this.#items[index] = undefined;
    this.#head = end;
    if (
      this.length === 0
      || (this.#head > this.length && COMPACTION_THRESHOLD.isExceededBy(this.#head))
    ) {
      this.#items = this.#items.slice(this.#head);
      this.#head = 0;
    }
    this.#batchSize = 0;
    this.#batchBytes = 0;
    this.#extendBatch();
    return batch;
  }

  clear(): void {
    this.#items = [];
    this.#dropped.clear();
    this.#head = 0;
    this.#batchSize = 0;
    this.#batchBytes = 0;
  }

  #extendBatch(): void {
    while (this.#batchSize < this.#maxSize) {
      const request = this.at(this.#batchSize);
      if (request === undefined) return;
      const bytes = this.#batchBytes + request.request.length;
      if (this.#batchSize > 0 && FULL_BY_BYTES.hitIf(bytes > this.#maxBytes)) return;
      this.#batchSize++;
      this.#batchBytes = bytes;
    }
    FULL_BY_REQUESTS.hit();
  }
}

/**
 * Tracks which clients have requests in flight. A client may pipeline requests, and relies on execution in
 * sequence-number order. If two operations with requests from one client were in flight, and the first were lost with
 * its leader, the second could settle requests that were never executed. So a leader has at most one operation in
 * flight per client.
 */
export class InFlightClients {
  /** For each client, the latest operation that contains one of its requests. */
  #operations = new Map<EndPoint, number>();
  /** Length of the queue's prefix whose clients are known to have nothing in flight. */
  #unblockedCount = 0;
  /** The operation that blocks the first request after that prefix. */
  #blockingOperation = -1;

  /** Records a proposal. All operations before `complete` are executed. */
  add(operation: number, { requests }: Batch, complete: number): void {
    this.restartScan();
    if (operation < complete) return;
    for (const { client } of requests) this.#operations.set(client, operation);
  }

  /** Called when an operation has been executed. */
  remove(operation: number, { requests }: Batch): void {
    for (const { client } of requests) {
      if ((this.#operations.get(client) ?? Infinity) <= operation) this.#operations.delete(client);
    }
  }

  /** Called when all operations before this one have been executed. */
  removeBefore(operation: number): void {
    for (const [client, latest] of this.#operations) {
      if (latest < operation) this.#operations.delete(client);
    }
  }

  renewMaps(): void {
    this.#operations = youngCopy(this.#operations);
  }

  clear(): void {
    this.#operations.clear();
    this.restartScan();
  }

  /** Call when requests have left the queue. */
  restartScan(): void {
    this.#unblockedCount = 0;
    this.#blockingOperation = -1;
  }

  /**
   * True if a client in the next batch already has a request in flight. All operations before `complete` are executed.
   * Scans each request only once.
   */
  blocksNextBatch(queue: RequestQueue, complete: number): boolean {
    if (this.#blockingOperation >= complete) return true;
    for (; this.#unblockedCount < queue.batchSize; this.#unblockedCount++) {
      const client = queue.at(this.#unblockedCount)?.client ?? '';
      this.#blockingOperation = this.#operations.get(client) ?? -1;
      if (this.#blockingOperation >= complete) return true;
    }
    return false;
  }
}
