/**
 * # In-memory storage for tests
 *
 * Keeps a durable host's records and snapshot in memory, and replays them when the host restarts.
 */
import type {
  DurableHost,
  RecordParts,
  SnapshotChunk,
  Storage,
} from '../../../../impl/framework/durable.ts';

export class MemoryStorage implements Storage {
  isQuiet = true;
  /** The number of records after which a snapshot is due. */
  snapshotThreshold = Number.POSITIVE_INFINITY;
  snapshotCount = 0;
  /** If true, a snapshot is not written until it is read, and the host keeps running in the meantime. */
  isSlow = false;
  /** The records since the last snapshot. */
  readonly records: Uint8Array[] = [];
  #state: readonly Uint8Array[] | undefined;
  #finish = (): void => {};

  get isLong(): boolean {
    return this.records.length >= this.snapshotThreshold;
  }

  write(record: RecordParts): void {
    this.records.push(Buffer.concat(record));
  }

  save(chunks: Iterator<SnapshotChunk>, done?: () => void): void {
    this.records.length = 0;
    this.snapshotCount++;
    this.#finish = () => {
      this.#finish = () => {};
      this.#state = [...{ [Symbol.iterator]: () => chunks }].map((chunk) =>
        Buffer.concat([chunk].flat()),
      );
      done?.();
    };
    if (!this.isSlow) this.#finish();
  }

  /** The chunks of the latest snapshot. */
  get state(): readonly Uint8Array[] | undefined {
    this.#finish();
    return this.#state;
  }

  recover(host: DurableHost): void {
    const { state } = this;
    if (state !== undefined) host.restore(state);
    for (const record of this.records.slice()) host.redo(record);
    host.checkRecovered?.();
    host.restarted();
  }
}
