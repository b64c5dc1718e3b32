/**
 * # What a simulated host writes into
 *
 * The store of its machine, until that stops; and what the simulation must know of its records and of the
 * whole states that it saves.
 */
import type {
  DurableHost,
  RecordParts,
  SnapshotChunk,
  Storage,
} from '../../impl/framework/durable.ts';
import type { DurableStore } from '../../impl/storage/durableStore.ts';
import type { Recorded } from './durableHosts.ts';

/** Makes a new host, lets `recover` fill it, and compares it with what a restart must keep. */
export type RecoveryCheck = (recover: (host: DurableHost) => void) => void;

/** A whole state on its way to the disk. */
export interface Saving {
  /** What has been written of it. */
  readonly pieces: Uint8Array[];
  /** For the pieces, once all are on disk. */
  check?: RecoveryCheck;
}

/** The same pieces. Each is copied to `written` when it is asked for. */
const copied = (
  pieces: Iterator<SnapshotChunk>,
  written: Uint8Array[],
): Iterator<SnapshotChunk> => ({
  next() {
    const result = pieces.next();
    if (!result.done) written.push(Buffer.concat([result.value].flat()));
    return result;
  },
  return: () => pieces.return?.() ?? { done: true, value: undefined },
});

/** What the host is given: its store, until it stops. Then the host may still end what the disk has kept. */
export class HostStorage implements Storage {
  hasStopped = false;
  /** Whether it was long before the latest record: a step that is taken again must decide as before. */
  #wasLong = false;
  /** Whether the host has been given a packet with a record, and has not received it yet. */
  isGivingRecorded = false;
  /** The number of the record that was being written when the host stopped; infinity if it is nowhere. */
  torn: number | undefined;
  /** The whole state that is not on disk yet, and whether a piece of it may be written now. */
  saving: Saving | undefined;
  hasWork = false;
  /** A whole state that has just come to be on disk. */
  saved: Saving | undefined;
  /** What the host wrote in its latest step. */
  recorded: Recorded = {};
  readonly #store: DurableStore;
  readonly #onWrite: () => void;

  constructor(store: DurableStore, onWrite: () => void) {
    this.#store = store;
    this.#onWrite = onWrite;
  }

  get isQuiet(): boolean {
    return this.#store.isQuiet && !this.isGivingRecorded;
  }

  get isLong(): boolean {
    return this.hasStopped ? this.#wasLong : this.#store.isLong;
  }

  write(record: RecordParts): void {
    if (this.hasStopped) return;
    this.#wasLong = this.#store.isLong;
    this.#onWrite();
    const { position } = this.#store;
    try {
      this.#store.write(record);
      this.recorded = { ...this.recorded, batch: this.#store.position };
    } catch (error) {
      const isWritten = this.#store.position > position;
      this.torn = isWritten ? this.#store.position : Number.POSITIVE_INFINITY;
      throw error;
    }
  }

  save(pieces: Iterator<SnapshotChunk>, done: () => void = () => {}): void {
    if (this.hasStopped) return;
    const saving: Saving = { pieces: [] };
    this.saving = saving;
    this.recorded = { ...this.recorded, saves: true };
    this.hasWork = true;
    this.#store.save(copied(pieces, saving.pieces), () => {
      this.saving = undefined;
      this.saved = saving;
      done();
    });
  }
}
