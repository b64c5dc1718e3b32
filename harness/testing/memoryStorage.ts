/**
 * # A storage for tests
 *
 * Keeps in memory what a durable host writes, and gives it back to the host that starts again.
 */
import type {
  DurableHost,
  RecordParts,
  SnapshotChunk,
  Storage,
} from '../../impl/framework/durable.ts';

export class MemoryStorage implements Storage {
  isQuiet = true;
  /** The number of records after which a whole state is due. */
  longFrom = Number.POSITIVE_INFINITY;
  /** How many whole states were saved. */
  saved = 0;
  /** Whether a whole state is written only when it is read, and the host goes on meanwhile. */
  isSlow = false;
  /** Since the last whole state. */
  readonly records: Uint8Array[] = [];
  #state: readonly Uint8Array[] | undefined;
  #finish = (): void => {};

  get isLong(): boolean {
    return this.records.length >= this.longFrom;
  }

  write(record: RecordParts): void {
    this.records.push(Buffer.concat(record));
  }

  save(pieces: Iterator<SnapshotChunk>, done?: () => void): void {
    this.records.length = 0;
    this.saved++;
    this.#finish = () => {
      this.#finish = () => {};
      this.#state = [...{ [Symbol.iterator]: () => pieces }].map((piece) =>
        Buffer.concat([piece].flat()),
      );
      done?.();
    };
    if (!this.isSlow) this.#finish();
  }

  /** The pieces of the latest whole state. */
  get state(): readonly Uint8Array[] | undefined {
    this.#finish();
    return this.#state;
  }

  recover(host: DurableHost): void {
    const { state } = this;
    if (state !== undefined) host.restore(state);
    for (const record of this.records.slice()) host.redo(record);
    host.restarted();
  }
}
