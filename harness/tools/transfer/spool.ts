/**
 * # A sorted map of entries on disk
 *
 * This is an external merge sort. Most keys arrive once and in order, and are appended to the first run. Other writes
 * and deletions collect in memory, and become a further sorted run when there are enough. Reading merges the runs, and
 * a later run overrides an earlier one.
 *
 * Memory holds one block of each run. Long values have blocks of their own, which are read only if they are needed.
 */
import type { Entry } from './entry.ts';
import type { Block, ScratchFile } from './scratchFile.ts';

export interface SpoolLimits {
  readonly blockBytes: number;
  /** The size of the writes in memory at which they become a run. */
  readonly pendingBytes: number;
}

const LIMITS: SpoolLimits = { blockBytes: 32 * 1024, pendingBytes: 4 * 1024 * 1024 };

/** Keys and values have one character for each byte, so they compare in byte order and need no Buffer each. */
type Row = readonly [
  key: string,
  /** A short value, the index of a long one, or `null` for a deletion. */
  value: string | number | null,
  /** `null` if the key does not expire. */
  ttl: Entry['ttl'] | null,
];

/** About the memory of a row, without its key and value. */
const ROW_BYTES = 100;

const bytesOf = ([key, value]: Row): number =>
  ROW_BYTES + key.length + (typeof value === 'string' ? value.length : 0);

export class Spool {
  readonly #file: Pick<ScratchFile, 'append'>;
  readonly #limits: SpoolLimits;
  readonly #first: Run;
  readonly #later: Run[] = [];
  readonly #pending = new Map<string, Row>();
  readonly #longValues: Block[] = [];
  #pendingBytes = 0;
  /** The highest key that was ever set. */
  #highest: string | undefined;

  constructor(file: Pick<ScratchFile, 'append'>, limits = LIMITS) {
    this.#file = file;
    this.#limits = limits;
    this.#first = new Run(file, limits.blockBytes);
  }

  set({ key, value, ttl }: Entry): void {
    const name = key.toString('latin1');
    const stored =
      value.length > this.#limits.blockBytes
        ? this.#longValues.push(this.#file.append(value)) - 1
        : value.toString('latin1');
    const row: Row = [name, stored, ttl === Number.POSITIVE_INFINITY ? null : ttl];
    if (this.#mayHave(name)) this.#override(row);
    else {
      this.#highest = name;
      this.#first.add(row);
    }
  }

  delete(key: Buffer): void {
    const name = key.toString('latin1');
    if (this.#mayHave(name)) this.#override([name, null, null]);
  }

  /** Yields the entries in byte order of their keys. */
  *entries(): Generator<Entry> {
    this.#flush();
    for (const [key, value, ttl] of overlay(this.#first.rows(), merge(this.#later))) {
      if (value === null) continue;
      yield {
        key: Buffer.from(key, 'latin1'),
        value:
          typeof value === 'string'
            ? Buffer.from(value, 'latin1')
            : (this.#longValues[value] as Block)(),
        ttl: ttl ?? Number.POSITIVE_INFINITY,
      };
    }
  }

  #mayHave(name: string): boolean {
    return this.#highest !== undefined && name <= this.#highest;
  }

  #override(row: Row): void {
    const earlier = this.#pending.get(row[0]);
    this.#pending.set(row[0], row);
    this.#pendingBytes += bytesOf(row) - (earlier ? bytesOf(earlier) : 0);
    if (this.#pendingBytes >= this.#limits.pendingBytes) this.#flush();
  }

  #flush(): void {
    const run = new Run(this.#file, this.#limits.blockBytes);
    for (const row of [...this.#pending.values()].sort(([a], [b]) => (a < b ? -1 : 1)))
      run.add(row);
    run.endBlock();
    this.#later.push(run);
    this.#pending.clear();
    this.#pendingBytes = 0;
  }
}

/** Rows in ascending order of their keys. */
class Run {
  readonly #file: Pick<ScratchFile, 'append'>;
  readonly #blockBytes: number;
  readonly #blocks: Block[] = [];
  /** The rows of the next block. */
  #rows: Row[] = [];
  #bytes = 0;

  constructor(file: Pick<ScratchFile, 'append'>, blockBytes: number) {
    this.#file = file;
    this.#blockBytes = blockBytes;
  }

  add(row: Row): void {
    this.#rows.push(row);
    this.#bytes += bytesOf(row);
    if (this.#bytes >= this.#blockBytes) this.endBlock();
  }

  endBlock(): void {
    this.#blocks.push(this.#file.append(Buffer.from(JSON.stringify(this.#rows), 'latin1')));
    this.#rows = [];
    this.#bytes = 0;
  }

  *rows(): Generator<Row> {
    for (const block of this.#blocks) yield* JSON.parse(block().toString('latin1')) as Row[];
    yield* this.#rows;
  }
}

/** Merges runs pairwise, so a row takes a logarithmic number of comparisons. */
function* merge(runs: readonly Run[]): Generator<Row> {
  const middle = runs.length >> 1;
  if (middle === 0) yield* runs[0]?.rows() ?? [];
  else yield* overlay(merge(runs.slice(0, middle)), merge(runs.slice(middle)));
}

/** Merges two sorted sequences. If both have a key, the later one wins. */
function* overlay(earlier: Iterable<Row>, later: Generator<Row>): Generator<Row> {
  let next = later.next();
  for (const row of earlier) {
    for (; !next.done && next.value[0] < row[0]; next = later.next()) yield next.value;
    if (next.done || next.value[0] !== row[0]) yield row;
  }
  for (; !next.done; next = later.next()) yield next.value;
}
