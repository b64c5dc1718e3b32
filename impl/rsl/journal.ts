/**
 * # What a durable replica writes down of its own accord
 *
 * Promises, votes and states of others follow from packets, whose bytes are their records. Here are
 * the other records: a ballot that it starts, where its log begins, and its checkpoints.
 *
 * A checkpoint does not hold the state. It says up to which operation all is executed: after a
 * restart these operations are executed again, from the latest whole state on. Nearly always the
 * batch that was executed is the one that the replica voted for last, which is on disk; where it is
 * not, the checkpoint holds the batch.
 */
import type { SnapshotChunk, Storage } from '../framework/durable.ts';
import {
  array,
  type CodecValue,
  marshal,
  parse,
  taggedUnion,
  tuple,
  u64,
} from '../framework/marshal.ts';
import { lengthPrefixed } from '../framework/snapshotChunks.ts';
import { BATCH, type Batch } from './batch.ts';
import { BALLOT, type Ballot, type Vote } from './messages.ts';
import type { Parameters } from './parameters.ts';

const EXECUTED = tuple({ operation: u64, batch: lengthPrefixed(BATCH) });

const OWN_RECORD = taggedUnion({
  startPhase1: { ballot: BALLOT },
  truncateLog: { from: u64 },
  checkpoint: { operation: u64, ballot: BALLOT, otherBatches: array(EXECUTED) },
});

export type OwnRecord = CodecValue<typeof OWN_RECORD>;

/** No message begins with this byte. */
const OWN = Uint8Array.of(0xff);

/** The record, if it is not a message of a replica. */
export const ownRecordIn = (record: Uint8Array): OwnRecord | undefined =>
  record[0] === OWN[0] ? parse(OWN_RECORD, record.subarray(1)) : undefined;

/** What the replica writes into its storage, and what it needs to know for that. */
export class Journal {
  readonly storage: Storage;
  readonly #window: number;
  /**
   * For each operation from the latest checkpoint on the batch of the latest vote. The acceptor
   * forgets votes earlier than the disk does.
   */
  readonly voted = new Map<number, Batch>();
  /** The batches that were executed since the latest checkpoint. */
  readonly #executed = new Map<number, Batch>();
  /** Whether others were told of a checkpoint when there was more to tell. */
  hasToldLess = false;
  /** Whether the whole state is being saved. */
  #isSaving = false;

  constructor(storage: Storage, { maxLogLength }: Parameters) {
    this.storage = storage;
    this.#window = maxLogLength;
  }

  /**
   * A replica that has fallen behind votes for much that it does not execute. What is forgotten here
   * depends on votes only, so that after a restart the same is known.
   */
  noteVoted(operation: number, batch: Batch): void {
    this.voted.set(operation, batch);
    if (operation % this.#window === 0) this.forgetVotedBefore(operation - 2 * this.#window);
  }

  noteExecuted(operation: number, batch: Batch): void {
    this.#executed.set(operation, batch);
  }

  /** Others have executed what comes before; their state is on disk. */
  noteAdopted(): void {
    this.#executed.clear();
  }

  write(record: OwnRecord): void {
    this.storage.write([OWN, marshal(OWN_RECORD, record)]);
  }

  /** All operations before this one are executed. */
  writeCheckpoint(operation: number, reflected: Ballot): void {
    const otherBatches = [...this.#executed]
      .filter(([executed, batch]) => !isSameBatch(batch, this.voted.get(executed)))
      .map(([executed, batch]) => ({ operation: executed, batch }));
    this.write({ type: 'checkpoint', operation, ballot: reflected, otherBatches });
    this.#executed.clear();
    this.forgetVotedBefore(operation);
    this.hasToldLess = false;
  }

  forgetVotedBefore(operation: number): void {
    for (const voted of this.voted.keys()) if (voted < operation) this.voted.delete(voted);
  }

  /** Whether the whole state is to be saved as soon as there is a checkpoint of it. */
  get isLong(): boolean {
    return !this.#isSaving && this.storage.isLong;
  }

  /** Begins to save the whole state, in which no votes are but these. */
  save(pieces: Iterator<SnapshotChunk>, votes: ReadonlyMap<number, Vote>): void {
    for (const operation of this.voted.keys()) {
      if (!votes.has(operation)) this.voted.delete(operation);
    }
    this.#isSaving = true;
    this.storage.save(pieces, () => {
      this.#isSaving = false;
    });
  }
}

const isSameBatch = (batch: Batch, other: Batch | undefined): boolean =>
  batch === other || (other !== undefined && Buffer.compare(batch.bytes, other.bytes) === 0);
