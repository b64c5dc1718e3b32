/**
 * # Queued requests
 *
 * The requests that are to be proposed, in their order, and how many of them would be proposed
 * together now: as many as the limits of number and of bytes allow, but the first in any case,
 * however long it is. That is kept up to date, not counted anew.
 */

import type { EndPoint } from '../../spec/framework/environment.ts';
import type { Batch, Request } from './batch.ts';
import type { Parameters } from './parameters.ts';
import type { Proposing } from './proposer.ts';
import type { Requests } from './replicaState.ts';

/** How many places may lie idle before those that are used move to the front. */
const IDLE = 1024;

export class RequestQueue implements Requests {
  readonly #maxSize: number;
  readonly #maxBytes: number;
  #items: (Request | undefined)[] = [];
  #head = 0;
  #batchSize = 0;
  /** How many bytes the requests of the next batch have. */
  #batchBytes = 0;

  constructor({ maxBatchSize, maxBatchBytes }: Parameters) {
    this.#maxSize = maxBatchSize;
    this.#maxBytes = maxBatchBytes;
  }

  get length(): number {
    return this.#items.length - this.#head;
  }

  /** How many requests the next batch would have. */
  get batchSize(): number {
    return this.#batchSize;
  }

  /** Whether no request can join the next batch any more: the next does not fit, or none would. */
  get isFull(): boolean {
    return (
      this.#batchSize < this.length
      || this.#batchSize === this.#maxSize
      || this.#batchBytes >= this.#maxBytes
    );
  }

  /** The request at a place, counting from 0. */
  at(place: number): Request | undefined {
    return this.#items[this.#head + place];
  }

  *[Symbol.iterator](): Generator<Request> {
    for (let place = 0; place < this.length; place++) yield this.at(place) as Request;
  }

  push(request: Request): void {
    this.#items.push(request);
    this.#extendBatch();
  }

  /** Takes the next batch from the front. */
  takeBatch(): readonly Request[] {
    const end = this.#head + this.#batchSize;
    const batch = this.#items.slice(this.#head, end) as Request[];
    this.#items.fill(undefined, this.#head, end); // What has been taken is not kept alive.
    this.#head = end;
    if (this.length === 0 || (this.#head > IDLE && this.#head > this.length)) {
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
    this.#head = 0;
    this.#batchSize = 0;
    this.#batchBytes = 0;
  }

  #extendBatch(): void {
    while (this.#batchSize < this.#maxSize) {
      const request = this.at(this.#batchSize);
      if (request === undefined) return;
      const bytes = this.#batchBytes + request.request.length;
      if (this.#batchSize > 0 && bytes > this.#maxBytes) return;
      this.#batchSize++;
      this.#batchBytes = bytes;
    }
  }
}

/** How often it looks in vain. */
const LOOKS = 4;

/**
 * Gathering requests. Clients that are answered together soon ask again. If the first of their requests were proposed
 * alone, all others would wait for it. So with nothing in flight, the leader first looks a few times whether more
 * have come, until it has as many as in the latest batch. That takes microseconds, and a lone client waits for
 * nothing.
 */
export class Gathering {
  #gathered = 0;
  #looks = 0;

  /** Whether to look again before anything is done. To be asked once after each look. */
  goesOn({ proposer: p, constants }: Pick<Proposing, 'proposer' | 'constants'>): boolean {
    const { length, isFull } = p.requestQueue;
    const isWorthIt = length > 0 && length < p.latestBatchSize && !isFull && p.proposed.size === 0;
    if (!isWorthIt || p.phase !== 2 || constants.parameters.compatible) {
      this.#gathered = 0;
      return false;
    }
    if (length > this.#gathered) this.#looks = 0;
    this.#gathered = length;
    return ++this.#looks <= LOOKS;
  }
}

/**
 * Clients with requests in flight. A client may have many requests in flight, and counts on their being executed in
 * the order of their numbers. If two operations with requests of one client were in flight, and the first were lost
 * with its leader, the second could settle requests that were never executed. So a leader has one such operation in
 * flight at a time. Which client's that is, and how long, is known here.
 */
export class InFlight {
  /** For each client the latest operation that has requests of it. */
  readonly #operations = new Map<EndPoint, number>();
  /** How many queued requests, from the first, are known to be of clients with none in flight. */
  #clear = 0;
  /** The operation for which the request after those waits. */
  #obstacle = -1;

  /** An operation is proposed, when all before `complete` are executed: the queue is another. */
  note(operation: number, { requests }: Batch, complete: number): void {
    this.#clear = 0;
    this.#obstacle = -1;
    if (operation < complete) return;
    for (const { client } of requests) this.#operations.set(client, operation);
  }

  /** An operation is executed. */
  done(operation: number, { requests }: Batch): void {
    for (const { client } of requests) {
      if ((this.#operations.get(client) ?? Infinity) <= operation) this.#operations.delete(client);
    }
  }

  /** All operations before this one are executed. */
  doneBefore(operation: number): void {
    for (const [client, latest] of this.#operations) {
      if (latest < operation) this.#operations.delete(client);
    }
  }

  clear(): void {
    this.#operations.clear();
    this.#clear = 0;
    this.#obstacle = -1;
  }

  /**
   * Whether the next batch of the queue would have a request of a client with another in flight,
   * when all operations before `complete` are executed. Looks at each request once.
   */
  blocksNextBatch(queue: RequestQueue, complete: number): boolean {
    if (this.#obstacle >= complete) return true;
    for (; this.#clear < queue.batchSize; this.#clear++) {
      const client = queue.at(this.#clear)?.client ?? '';
      this.#obstacle = this.#operations.get(client) ?? -1;
      if (this.#obstacle >= complete) return true;
    }
    return false;
  }
}
