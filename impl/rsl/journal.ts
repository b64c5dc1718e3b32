/**
 * # The journal of a durable replica
 *
 * Promises, votes and adopted snapshots are caused by packets, so the packet itself is the log record. This module
 * writes the *local* records: a ballot that the replica starts, its log truncation point, and its checkpoints.
 *
 * A checkpoint holds no application state, only the operation up to which everything is executed. Recovery replays
 * these operations on top of the latest snapshot. The executed batch is almost always the one that the replica last
 * voted for, which is already on disk. Otherwise the checkpoint includes the batch.
 */
import type { SnapshotChunk, Storage } from '../framework/durable.ts';
import {
  array,
  type CodecValue,
  lengthPrefixed,
  marshal,
  parse,
  taggedUnion,
  tuple,
  u64,
} from '../framework/marshal.ts';
import { BATCH, type Batch } from './batch.ts';
import { BALLOT, type Ballot, type Vote } from './messages.ts';
import type { Parameters } from './parameters.ts';

const EXECUTED_BATCH = tuple({ operation: u64, batch: lengthPrefixed(BATCH) });

const LOCAL_RECORD = taggedUnion({
  startPhase1: { ballot: BALLOT },
  truncateLog: { from: u64 },
  checkpoint: { operation: u64, ballot: BALLOT, otherBatches: array(EXECUTED_BATCH) },
});

export type LocalRecord = CodecValue<typeof LOCAL_RECORD>;

/** Prefix of local records. No message starts with this byte. */
const LOCAL_MARKER = Uint8Array.of(0xff);

/** Returns `undefined` if this is not a local record. */
export const parseLocalRecord = (record: Uint8Array): LocalRecord | undefined =>
  record[0] === LOCAL_MARKER[0] ? parse(LOCAL_RECORD, record.subarray(1)) : undefined;

/** Writes local records to storage, and tracks which batches are already on disk. */
export class Journal {
  readonly storage: Storage;
  readonly #window: number;
  /**
   * The batch last voted for, for each operation since the latest checkpoint. Separate from the acceptor's votes, which
   * are truncated earlier than the records on disk.
   */
  readonly voted = new Map<number, Batch>();
  /** The batches that were executed since the latest checkpoint. */
  readonly #executed = new Map<number, Batch>();
  /** True if the last announced checkpoint was behind the executed log. */
  announcedStaleCheckpoint = false;
  /** True while a snapshot is being saved. */
  #isSaving = false;

  constructor(storage: Storage, { maxLogLength }: Parameters) {
    this.storage = storage;
    this.#window = maxLogLength;
  }

  /**
   * A lagging replica votes for many operations that it never executes, so old entries are evicted. Eviction depends
   * only on votes, so that recovery rebuilds the same map.
   */
  onVoted(operation: number, batch: Batch): void {
    this.voted.set(operation, batch);
    if (operation % this.#window === 0) this.forgetVotedBefore(operation - 2 * this.#window);
  }

  onExecuted(operation: number, batch: Batch): void {
    this.#executed.set(operation, batch);
  }

  /** The adopted snapshot is on disk, and covers all batches executed so far. */
  onStateAdopted(): void {
    this.#executed.clear();
  }

  write(record: LocalRecord): void {
    this.storage.write([LOCAL_MARKER, marshal(LOCAL_RECORD, record)]);
  }

  /** Records that all operations before `operation` are executed. */
  writeCheckpoint(operation: number, reflected: Ballot): void {
    const otherBatches = [...this.#executed]
      .filter(([executed, batch]) => !isSameBatch(batch, this.voted.get(executed)))
      .map(([executed, batch]) => ({ operation: executed, batch }));
    this.write({ type: 'checkpoint', operation, ballot: reflected, otherBatches });
    this.#executed.clear();
    this.forgetVotedBefore(operation);
    this.announcedStaleCheckpoint = false;
  }

  forgetVotedBefore(operation: number): void {
    for (const voted of this.voted.keys()) if (voted < operation) this.voted.delete(voted);
  }

  /** True if a snapshot should be saved as soon as the current state is checkpointed. */
  get needsSnapshot(): boolean {
    return !this.#isSaving && this.storage.isLong;
  }

  /** Starts saving a snapshot. `votes` are the only votes that it contains. */
  saveSnapshot(chunks: Iterator<SnapshotChunk>, votes: ReadonlyMap<number, Vote>): void {
    for (const operation of this.voted.keys()) {
      if (!votes.has(operation)) this.voted.delete(operation);
    }
    this.#isSaving = true;
    this.storage.save(chunks, () => {
      this.#isSaving = false;
    });
  }
}

const isSameBatch = (batch: Batch, other: Batch | undefined): boolean =>
  batch === other || (other !== undefined && Buffer.compare(batch.bytes, other.bytes) === 0);
