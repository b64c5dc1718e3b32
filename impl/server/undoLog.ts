/**
 * # Undoing a request that has thrown
 *
 * A class may keep its state in any objects, so only its snapshot can restore that. A replica keeps an earlier snapshot,
 * the *base*, and the writes since. After an exception it loads the base and repeats the writes. The result does not depend
 * on the age of the base, so each replica renews it when it likes.
 */

import { replyChecksum } from '../apps/checksum.ts';
import type { Service, ServiceClass } from '../apps/service.ts';
import { restoreFrom, snapshotOf } from '../apps/snapshots.ts';
import { UndoError } from '../rsl/serviceFailure.ts';
import { messageOf } from '../trace/traceFile.ts';

/** The base is renewed once redoing the writes would take this many times as long as a renewal, and `MIN_REDO_MS`. */
const REDO_FACTOR = 20;
const MIN_REDO_MS = 5;

/** It is also renewed when the logged writes are larger than both the state and this size. */
const MIN_WRITES_BYTES = 32 * 2 ** 20;

/** A smaller base is loaded on trial, to learn how long an undo would take. Trials take this share of the time. */
const MAX_TRIAL_BYTES = 2 ** 20;
const TRIAL_SHARE = 0.001;

/** An entry has the length of a request, the checksum of its reply, and the request. */
const CHECKSUM_OFFSET = 4;
const HEADER_BYTES = 8;

/** Requests in one buffer, which costs the garbage collector nothing. */
class WriteLog {
  #buffer = Buffer.allocUnsafeSlow(1024);
  bytes = 0;

  append(request: Uint8Array, checksum: number): void {
    const end = this.bytes + HEADER_BYTES + request.length;
    if (end > this.#buffer.length) {
      const larger = Buffer.allocUnsafeSlow(Math.max(end, 2 * this.#buffer.length));
      this.#buffer.copy(larger, 0, 0, this.bytes);
      this.#buffer = larger;
    }
    this.#buffer.writeUInt32LE(request.length, this.bytes);
    this.#buffer.writeUInt32LE(checksum, this.bytes + CHECKSUM_OFFSET);
    this.#buffer.set(request, this.bytes + HEADER_BYTES);
    this.bytes = end;
  }

  /** Yields copies, because a service may keep a long request. */
  *[Symbol.iterator](): Generator<readonly [request: Uint8Array, checksum: number]> {
    for (let offset = 0; offset < this.bytes;) {
      const start = offset + HEADER_BYTES;
      const checksum = this.#buffer.readUInt32LE(offset + CHECKSUM_OFFSET);
      offset = start + this.#buffer.readUInt32LE(offset);
      yield [new Uint8Array(this.#buffer.subarray(start, offset)), checksum];
    }
  }
}

const checksumOf = (reply: Uint8Array): number => replyChecksum(reply) >>> 0;

const readAll = (chunks: Iterator<Uint8Array>): readonly Uint8Array[] =>
  Array.from({ [Symbol.iterator]: () => chunks }, copyOf);

export class UndoLog {
  /** The size of the base, when it was last read. */
  stateBytes = 0;
  /** About how long it takes to load the base. A large state that is read in chunks has no estimate until it is loaded. */
  loadMs = Number.POSITIVE_INFINITY;
  readonly #service: ServiceClass;
  #nextTrialAt = 0;
  /** The chunks of the base that have been read. */
  #chunks: Uint8Array[] = [];
  /** The rest of the base. Later requests do not affect a class's `snapshot`, so it is read only for an undo. */
  #unread: Iterator<Uint8Array> | undefined;
  /** Why there is no base. The service still runs, until it throws. */
  #problem: string | undefined = 'there is no snapshot';
  #writes = new WriteLog();
  /** The size of the writes at the last attempt to renew the base. */
  #attemptedBytes = 0;
  #renewalMs = 0;
  /** The time that the writes since the base have taken. It starts at ∞, so that the first write creates a base. */
  #redoMs = Number.POSITIVE_INFINITY;
  #writeStartedAt = 0;

  constructor(service: ServiceClass) {
    this.#service = service;
  }

  /** Call before each write. */
  beforeWrite(app: Service): void {
    const isDue =
      this.#redoMs > Math.max(MIN_REDO_MS, REDO_FACTOR * this.#renewalMs)
      || this.#writes.bytes - this.#attemptedBytes > Math.max(MIN_WRITES_BYTES, this.stateBytes);
    if (isDue) this.#renew(app);
    this.#writeStartedAt = performance.now();
  }

  /** Call after a write that has succeeded. */
  afterWrite(request: Uint8Array, reply: Uint8Array): void {
    this.#redoMs += performance.now() - this.#writeStartedAt;
    if (this.#problem === undefined) this.#writes.append(request, checksumOf(reply));
  }

  /** Serialises the state, and makes that the base. So a replica that needs the bytes anyway saves a renewal. */
  serialize(app: Service): Uint8Array {
    const startedAt = performance.now();
    const state = app.serialize();
    this.#setWholeBase([state], startedAt);
    return state;
  }

  /** Makes the whole current state the base, which then needs nothing of `app`. Returns false if that fails. */
  capture(app: Service): boolean {
    try {
      const startedAt = performance.now();
      this.#setBase(readAll(snapshotOf(app)).values(), startedAt);
      return true;
    } catch {
      return false;
    }
  }

  /** Returns the service as it was before the write that has thrown. Throws an {@link UndoError} if it cannot. */
  undo(): Service {
    try {
      if (this.#problem !== undefined) throw new Error(this.#problem);
      this.#readBase();
      const app = this.#load();
      for (const [request, checksum] of this.#writes) {
        if (checksumOf(app.handleRequest(request)) !== checksum)
          throw new Error('it is not deterministic, or its snapshot lacks some state');
      }
      // Further exceptions should not repeat many writes again.
      if (this.#redoMs > this.#renewalMs) this.#renew(app);
      return app;
    } catch (cause) {
      throw new UndoError(`the failed call cannot be undone: ${messageOf(cause)}`, { cause });
    }
  }

  #load(): Service {
    const startedAt = performance.now();
    const app = restoreFrom(this.#service, this.#chunks.map(copyOf));
    this.loadMs = performance.now() - startedAt;
    this.#nextTrialAt = startedAt + this.loadMs / TRIAL_SHARE;
    return app;
  }

  #estimateLoad(): void {
    try {
      if (this.stateBytes >= MAX_TRIAL_BYTES) this.loadMs = Math.max(this.loadMs, this.#renewalMs);
      else if (performance.now() >= this.#nextTrialAt) this.#load();
    } catch {
      // An undo will report it.
      this.#nextTrialAt = Number.POSITIVE_INFINITY;
    }
  }

  /** If the state cannot be serialised, as after a deeply nested request, the previous base stays. */
  #renew(app: Service): void {
    const startedAt = performance.now();
    try {
      if (app.snapshot === undefined) this.serialize(app);
      else this.#renewInChunks(snapshotOf(app), startedAt);
    } catch (error) {
      this.#onAttempt(startedAt);
      this.#problem &&= messageOf(error);
    }
  }

  /** If a trial is due, reads enough chunks to learn whether the state is small. */
  #renewInChunks(chunks: Iterator<Uint8Array>, startedAt: number): void {
    const head: Uint8Array[] = [];
    const isTrialDue = startedAt >= this.#nextTrialAt && this.stateBytes < MAX_TRIAL_BYTES;
    let bytes = 0;
    while (isTrialDue && bytes < MAX_TRIAL_BYTES) {
      const { done, value } = chunks.next();
      if (done) {
        this.#setWholeBase(head, startedAt);
        return;
      }
      head.push(copyOf(value));
      bytes += value.length;
    }
    this.#setBase(chunks, startedAt);
    this.#chunks = head;
    if (!isTrialDue) return;
    this.stateBytes = bytes;
    this.loadMs = Number.POSITIVE_INFINITY;
  }

  #setWholeBase(chunks: readonly Uint8Array[], startedAt: number): void {
    this.#setBase(chunks.values(), startedAt);
    this.#readBase();
    this.#estimateLoad();
  }

  #setBase(chunks: Iterator<Uint8Array>, startedAt: number): void {
    this.#unread?.return?.();
    this.#unread = chunks;
    this.#chunks = [];
    this.#problem = undefined;
    this.#writes = new WriteLog();
    this.#onAttempt(startedAt);
  }

  #onAttempt(startedAt: number): void {
    this.#renewalMs = performance.now() - startedAt;
    this.#redoMs = 0;
    this.#attemptedBytes = this.#writes.bytes;
  }

  #readBase(): void {
    const unread = this.#unread;
    if (unread === undefined) return;
    this.#unread = undefined;
    this.#chunks = this.#chunks.concat(readAll(unread));
    this.stateBytes = this.#chunks.reduce((sum, { length }) => sum + length, 0);
  }
}

/** An instance must share no memory with the base. */
export const copyOf = (chunk: Uint8Array): Uint8Array => Buffer.from(chunk);
