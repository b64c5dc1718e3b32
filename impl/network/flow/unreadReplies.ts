/**
 * # The memory for replies that clients have not read
 *
 * A client's *backlog* is the bytes written to its socket that the kernel has not accepted. All ports of a server share
 * one limit on their sum. From half of it on, no long reply is built (`replyPacer.ts`), and clients that have stopped
 * reading are disconnected. Not every reply can be held back, so at the limit slow clients are disconnected too.
 *
 * The largest backlog does not count, so that any single reply can be sent. Each port bounds the backlog of one client.
 */

/** A connection with a client. */
export interface ReplyReader {
  /** The bytes that the kernel has not accepted yet. */
  readonly backlog: number;
  destroy(): void;
}

/** Smaller backlogs are not counted. Over TLS, every write briefly has one. */
const MIN_COUNTED_BYTES = 16 * 1024;

/** A backlog may stay the same for this long, plus its time on a slow link: a long write shows no progress until it ends. */
const STALL_MS = 2_000;
const SLOW_BYTES_PER_MS = 4 * 1024;

interface Backlog {
  bytes: number;
  /** When it began, or was last seen to shrink. */
  progressAt: number;
}

export class UnreadReplies {
  readonly #onLimit: (text: string) => void;
  readonly #maxBytes: number;
  readonly #backlogs = new Map<ReplyReader, Backlog>();
  /** The sum of the backlogs as they were last seen. They only shrink between updates. */
  #bytes = 0;

  constructor(maxBytes: number, onLimit: (text: string) => void) {
    this.#onLimit = onLimit;
    this.#maxBytes = maxBytes;
  }

  /** Call it before and after writing to a client. */
  update(reader: ReplyReader): void {
    const before = this.#bytes;
    this.#measure(reader);
    if (this.#bytes > before && this.#bytes > this.#maxBytes / 2) this.#enforceLimit();
  }

  delete(reader: ReplyReader): void {
    this.#bytes -= this.#backlogs.get(reader)?.bytes ?? 0;
    this.#backlogs.delete(reader);
  }

  /**
   * `scarce` above a quarter of the limit: long replies are only for clients that have read their earlier ones. `full`
   * above half: none is built. Reading this property may disconnect clients.
   */
  get pressure(): 'none' | 'scarce' | 'full' {
    if (this.#bytes <= this.#maxBytes / 4) return 'none';
    const bytes = this.#enforceLimit();
    if (bytes > this.#maxBytes / 2) return 'full';
    return this.#bytes > this.#maxBytes / 4 ? 'scarce' : 'none';
  }

  #measure(reader: ReplyReader): void {
    const { backlog: bytes } = reader;
    if (bytes < MIN_COUNTED_BYTES) {
      if (this.#backlogs.size > 0) this.delete(reader);
      return;
    }
    const known = this.#backlogs.get(reader);
    this.#bytes += bytes - (known?.bytes ?? 0);
    if (known === undefined || bytes < known.bytes)
      this.#backlogs.set(reader, { bytes, progressAt: performance.now() });
    else known.bytes = bytes;
  }

  /** Disconnects clients as needed, longest stalled first. Returns the remaining sum, without the largest backlog. */
  #enforceLimit(): number {
    let largest: Backlog | undefined;
    for (const reader of this.#backlogs.keys()) this.#measure(reader);
    for (const backlog of this.#backlogs.values())
      if (backlog.bytes > (largest?.bytes ?? 0)) largest = backlog;
    const counted = (): number => this.#bytes - (largest?.bytes ?? 0);
    if (counted() <= this.#maxBytes / 2) return counted();
    const now = performance.now();
    const byProgress = [...this.#backlogs].sort(([, a], [, b]) => a.progressAt - b.progressAt);
    for (const [reader, backlog] of byProgress) {
      const isStalled = now - backlog.progressAt > STALL_MS + backlog.bytes / SLOW_BYTES_PER_MS;
      const allowedBytes = isStalled ? this.#maxBytes / 2 : this.#maxBytes;
      if (backlog === largest || counted() <= allowedBytes) continue;
      this.#onLimit(
        `Unread replies exceed ${this.#maxBytes / 2} bytes: the slowest clients are disconnected`,
      );
      this.delete(reader);
      reader.destroy();
    }
    return counted();
  }
}
