/**
 * # The journal of a durable replica
 *
 * Promises, votes and adopted snapshots are caused by packets, so the packet itself is the log record. This module
 * makes the *local* records: a ballot that the replica starts, its log truncation point, and its checkpoints. Only those
 * of an election are written within their step; see `backgroundWrites.ts` for the others.
 *
 * A checkpoint holds no application state, only the operation up to which everything is executed. Recovery replays
 * these operations on top of the latest snapshot. The executed batch is almost always the one that the replica last
 * voted for, which is already on disk. Otherwise the checkpoint includes the batch.
 */
import type { RecordParts, SnapshotChunk, Storage } from '../framework/durable.ts';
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
import { Probe } from '../framework/probes.ts';
import { isBelow } from './ballot.ts';
import { BATCH, type Batch } from './batch.ts';
import { BALLOT, type Ballot, type Vote } from './messages.ts';
import type { Parameters } from './parameters.ts';

const ADOPTS_BEFORE_SAVING = new Probe(
  'replicaRare',
  'a replica adopts a snapshot while its own is due',
);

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

export const encodeLocalRecord = (record: LocalRecord): RecordParts => [
  LOCAL_MARKER,
  marshal(LOCAL_RECORD, record),
];

/** The progress of a packet that the replica sends to itself in order to have a record written. */
export type BackgroundWrite = 'unsent' | 'sent' | 'logged';

/** A checkpoint that has begun and is not on disk yet. */
export interface PendingCheckpoint {
  readonly operation: number;
  readonly reflected: Ballot;
  /** The batches that were executed since the checkpoint before. */
  readonly executed: ReadonlyMap<number, Batch>;
  write: BackgroundWrite;
}

/** Writes local records to storage, and tracks which batches are already on disk. */
export class Journal {
  readonly storage: Storage;
  readonly #window: number;
  /**
   * The batch last voted for, for each operation since the latest checkpoint. Separate from the acceptor's votes, which
   * are truncated earlier than the records on disk.
   */
  readonly voted = new Map<number, Batch>();
  /** The batches that were executed since the latest checkpoint began. */
  #executed = new Map<number, Batch>();
  /** The highest operation of a proposal that has a record, even if the replica has yet to receive it. */
  #highestLogged = -1;
  pendingCheckpoint: PendingCheckpoint | undefined;
  truncation: BackgroundWrite = 'unsent';
  /** The chunks of the executor's state at the pending or latest checkpoint, if it is to be saved as a snapshot. */
  captured: Iterator<SnapshotChunk> | undefined;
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

  onProposalLogged(operation: number): void {
    if (operation > this.#highestLogged) this.#highestLogged = operation;
  }

  onExecuted(operation: number, batch: Batch): void {
    this.#executed.set(operation, batch);
  }

  /** The adopted snapshot is on disk, and covers all batches executed so far. */
  onStateAdopted(): void {
    ADOPTS_BEFORE_SAVING.hitIf(this.captured !== undefined);
    this.#executed.clear();
    // A snapshot of an earlier state would replace the record of this one.
    this.captured?.return?.();
    this.captured = undefined;
  }

  write(record: LocalRecord): void {
    this.storage.write(encodeLocalRecord(record));
  }

  /** Begins a checkpoint at which all operations before `operation` are executed. */
  beginCheckpoint(operation: number, reflected: Ballot): PendingCheckpoint {
    this.pendingCheckpoint = { operation, reflected, executed: this.#executed, write: 'unsent' };
    this.#executed = new Map();
    this.announcedStaleCheckpoint = false;
    return this.pendingCheckpoint;
  }

  /**
   * The record of a checkpoint. It follows those of proposals that the replica has yet to receive, and recovery applies
   * these first. They may evict old votes. And unless the replica has promised the ballot in which the operations were
   * decided, they may replace a vote with one for another batch.
   */
  checkpointRecord(
    { operation, reflected: ballot, executed }: PendingCheckpoint,
    promised: Ballot,
  ): RecordParts {
    const firstKept = isBelow(promised, ballot)
      ? Number.POSITIVE_INFINITY
      : this.#highestLogged - 2 * this.#window;
    const otherBatches = [...executed]
      .filter(([each, batch]) => each < firstKept || !isSameBatch(batch, this.voted.get(each)))
      .map(([each, batch]) => ({ operation: each, batch }));
    return encodeLocalRecord({ type: 'checkpoint', operation, ballot, otherBatches });
  }

  /** @deprecated Blocks until the record is on disk; use {@link beginCheckpoint}. */
  writeCheckpoint(operation: number, reflected: Ballot): void {
    const pending = this.beginCheckpoint(operation, reflected);
    this.storage.write(this.checkpointRecord(pending, reflected));
    this.completeCheckpoint(operation);
  }

  completeCheckpoint(operation: number): void {
    this.pendingCheckpoint = undefined;
    this.forgetVotedBefore(operation);
  }

  /** Treats packets to this replica that have not arrived as lost. Called with each heartbeat. */
  expireSends(): void {
    if (this.pendingCheckpoint?.write === 'sent') this.pendingCheckpoint.write = 'unsent';
    if (this.truncation === 'sent') this.truncation = 'unsent';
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
