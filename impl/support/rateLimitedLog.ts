/**
 * # A log that peers cannot flood
 *
 * Writes a few lines per time window and suppresses the rest. The next line written reports how many were suppressed.
 * Every text becomes a single line of bounded length.
 */

import { terminalLine } from './terminalText.ts';

/** Maximum number of lines per window. */
const MAX_LINES = 10;
const WINDOW_MS = 10_000;

/** The longest text, in UTF-16 code units. */
const MAX_LENGTH = 500;

/**
 * Escapes and truncates text to one line, without splitting a surrogate pair. Error messages from libraries may quote
 * anything that a peer sent.
 */
export const oneLine = (text: string): string => {
  const trimmed = text.trim();
  if (trimmed.length <= MAX_LENGTH) return terminalLine(trimmed);
  return `${terminalLine(trimmed.slice(0, MAX_LENGTH).replace(/[\ud800-\udbff]$/, ''))}…`;
};

export class RateLimitedLog {
  readonly #write: (line: string) => void;
  readonly #now: () => number;
  #windowEnd = Number.NEGATIVE_INFINITY;
  #written = 0;
  #suppressed = 0;

  constructor(write: (line: string) => void, now: () => number = () => performance.now()) {
    this.#write = write;
    this.#now = now;
  }

  line(text: string): void {
    const now = this.#now();
    if (now >= this.#windowEnd) {
      this.#windowEnd = now + WINDOW_MS;
      this.#written = 0;
    }
    if (this.#written === MAX_LINES) {
      this.#suppressed++;
      return;
    }
    this.#written++;
    const line = oneLine(text);
    this.#write(
      this.#suppressed > 0 ? `${line} (and ${this.#suppressed} lines like it before)` : line,
    );
    this.#suppressed = 0;
  }
}
