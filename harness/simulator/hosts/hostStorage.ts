/**
 * # The storage of a simulated host
 *
 * Forwards writes to the machine's durable store until the machine stops, and tracks the records and snapshots for the
 * simulator. The store appends records to its log in *batches*; its `position` is the number of the last one.
 *
 * After a crash, the simulator reruns on the old host the steps whose records survived, so that it can be compared with
 * the recovered host; see `durableHosts.ts`. Those steps must not write again.
 */
import type {
  DurableHost,
  RecordParts,
  Scratch,
  SnapshotChunk,
  Storage,
} from '../../../impl/framework/durable.ts';
import type { DurableStore } from '../../../impl/storage/durableStore.ts';

/** The disk writes of one step. */
export interface StepWrites {
  /** The batch that has the record of the step, or of the packet that it received. */
  readonly batch?: number | undefined;
  /** True if the host started a snapshot. */
  readonly saves?: boolean;
}

/** Creates a fresh host, fills it with `recover`, and compares it with the state that must survive a restart. */
export type RecoveryCheck = (recover: (host: DurableHost) => void) => void;

/** A snapshot that is being written to disk. */
export interface SnapshotWrite {
  /** The chunks written so far. */
  readonly chunks: Uint8Array[];
  /** Checks the chunks once all are on disk. */
  check?: RecoveryCheck;
}

/** Wraps an iterator so that each chunk it yields is also copied to `written`. */
const copyingIterator = (
  chunks: Iterator<SnapshotChunk>,
  written: Uint8Array[],
): Iterator<SnapshotChunk> => ({
  next(scratch: Scratch) {
    const result = chunks.next(scratch);
    if (!result.done) written.push(Buffer.concat([result.value].flat()));
    return result;
  },
  return: () => chunks.return?.() ?? { done: true, value: undefined },
});

export class HostStorage implements Storage {
  /** True after a crash. Writes are then ignored. */
  hasStopped = false;
  /** The value of `isLong` before the latest record. A step that is rerun must make the same decision as before. */
  #wasLong = false;
  /** True if the host has been offered a logged packet and has not received it yet. */
  hasLoggedPacketPending = false;
  /** The batch of the record being written at the crash, or infinity if it never reached the log. */
  tornPosition: number | undefined;
  /** The snapshot being written. */
  pendingSnapshot: SnapshotWrite | undefined;
  /** True if the next chunk of that snapshot can be written now. */
  hasWork = false;
  /** The snapshot that has just become durable. */
  completedSnapshot: SnapshotWrite | undefined;
  /** The disk writes of the host's latest step. */
  stepWrites: StepWrites = {};
  readonly #store: DurableStore;
  readonly #onWrite: () => void;

  constructor(store: DurableStore, onWrite: () => void) {
    this.#store = store;
    this.#onWrite = onWrite;
  }

  get isQuiet(): boolean {
    return this.#store.isQuiet && !this.hasLoggedPacketPending;
  }

  get isLong(): boolean {
    return this.hasStopped ? this.#wasLong : this.#store.isLong;
  }

  /** Returns false ("retry later") during every snapshot, to test a case that is rare with a real store. */
  requireFormat(): boolean {
    return this.hasStopped || this.pendingSnapshot === undefined;
  }

  write(record: RecordParts): void {
    if (this.hasStopped) return;
    this.#wasLong = this.#store.isLong;
    this.#onWrite();
    const { position } = this.#store;
    try {
      this.#store.write(record);
      this.stepWrites = { ...this.stepWrites, batch: this.#store.position };
    } catch (error) {
      const isWritten = this.#store.position > position;
      this.tornPosition = isWritten ? this.#store.position : Number.POSITIVE_INFINITY;
      throw error;
    }
  }

  save(chunks: Iterator<SnapshotChunk>, done: () => void = () => {}): void {
    if (this.hasStopped) return;
    const snapshot: SnapshotWrite = { chunks: [] };
    this.pendingSnapshot = snapshot;
    this.stepWrites = { ...this.stepWrites, saves: true };
    this.hasWork = true;
    this.#store.save(copyingIterator(chunks, snapshot.chunks), () => {
      this.pendingSnapshot = undefined;
      this.completedSnapshot = snapshot;
      done();
    });
  }
}
