/**
 * # Buffered log output
 *
 * A server may log faster than its output is read. Lines are buffered and written in batches. If the reader falls
 * behind, lines are dropped instead of accumulating in memory, and the number dropped is logged.
 */
import type { Writable } from 'node:stream';
import { formatLogLine, type LogStyle } from './logLine.ts';

/** Lines are dropped once this much output is unread, in bytes or UTF-16 code units. */
const MAX_BACKLOG = 1024 * 1024;

/** How long `end` waits for the reader. */
const DRAIN_TIMEOUT_MS = 1000;

export class LineOutput {
  readonly #stream: Writable;
  readonly #maxBacklog: number;
  readonly #style: LogStyle;
  #lines = '';
  #lineCount = 0;
  #droppedCount = 0;
  #broken = false;

  constructor(stream: Writable, maxBacklog = MAX_BACKLOG, style: LogStyle = 'plain') {
    this.#stream = stream;
    this.#style = style;
    this.#maxBacklog = maxBacklog;
    // Keep serving if the reader disconnects.
    stream.on('error', () => {
      this.#broken = true;
    });
  }

  /** Buffers a line until the next flush. Line breaks and control characters in it are escaped. */
  line(text: string): void {
    this.#lines += `${formatLogLine(this.#style, text)}\n`;
    this.#lineCount++;
  }

  /** For the progress of work that blocks the event loop. */
  readonly lineNow = (text: string): void => {
    this.line(text);
    this.flush();
  };

  /** Writes the buffered lines, or drops them if the reader is too far behind. */
  flush(): void {
    if (this.#lineCount === 0) return;
    const lines = this.#lines;
    const count = this.#lineCount;
    this.#lines = '';
    this.#lineCount = 0;
    if (this.#broken) return;
    if (this.#stream.writableLength > this.#maxBacklog) {
      this.#droppedCount += count;
      return;
    }
    this.#stream.write(this.#droppedCount > 0 ? `${this.#dropNotice()}${lines}` : lines);
    this.#droppedCount = 0;
  }

  /** Flushes and waits for the stream to drain. Resolves to false on timeout. */
  end(): Promise<boolean> {
    this.flush();
    return new Promise((resolve) => {
      const timer = setTimeout(() => resolve(false), DRAIN_TIMEOUT_MS);
      // An empty write completes once all earlier writes have completed or failed.
      this.#stream.write('', () => {
        clearTimeout(timer);
        resolve(true);
      });
    });
  }

  #dropNotice(): string {
    const lines = `${this.#droppedCount} lines are left out here`;
    const text = `(${lines}: they were read too slowly, or the disk was full)`;
    return `${formatLogLine(this.#style, text)}\n`;
  }
}
