/**
 * # Scan cursors
 *
 * A Redis client receives a numeric cursor with each page of a scan, and sends it back for the next page. A key does
 * not fit in a cursor, so the server maps cursors to keys.
 *
 * A scan in progress needs one position in memory, however long it runs. Consumed positions are cached separately, in
 * case a client retries, so they do not evict other scans. Scans waiting at the same key share a position, so clients
 * that only ever read the first page need just one.
 */

import { createHash, randomBytes } from 'node:crypto';
import { Limit } from '../framework/probes.ts';

/** The cursor that starts a scan, and that marks its end. */
export const NO_CURSOR = '0';

/** The memory budget in bytes, once for active and once for consumed positions. */
const MAX_COST = new Limit(16 * 1024 * 1024, {
  name: 'cursorBytes',
  scope: 'rejections',
  small: [100, 200, 300],
  goal: 'a server forgets the cursor of a scan',
});

/** The overhead of a position besides its key, in bytes. The budget thus allows about 100,000 scans. */
export const POSITION_COST = 128;

/** The key to resume from, with one character per byte, and the number of scans waiting there. */
interface ScanPosition {
  readonly key: string;
  readonly scans: number;
}

export class ScanCursors {
  readonly #active: PositionCache;
  readonly #consumed: PositionCache;
  /** Prevents cursors from another server or an earlier run from being mistaken for ours. */
  readonly #secret = randomBytes(16);

  constructor(maxCost = MAX_COST.value) {
    this.#active = new PositionCache(maxCost);
    this.#consumed = new PositionCache(maxCost);
  }

  /** Returns the cursor for a scan that resumes at the first key ≥ `key`. */
  save(key: Uint8Array): string {
    const hash = createHash('sha256').update(this.#secret).update(key).digest();
    // Some clients parse a cursor as a JavaScript number, which is exact up to 53 bits.
    const cursor = `${hash.readBigUInt64BE() >> 11n}`;
    const scans = (this.#active.take(cursor)?.scans ?? 0) + 1;
    this.#active.add(cursor, { key: Buffer.from(key).toString('latin1'), scans });
    return cursor;
  }

  /** Returns the key at which a scan resumes, or `undefined` if the cursor is unknown. */
  find(cursor: string): Buffer | undefined {
    if (cursor === NO_CURSOR) return Buffer.alloc(0);
    const position = this.#active.take(cursor) ?? this.#consumed.take(cursor);
    if (position === undefined) return undefined;
    const scans = Math.max(0, position.scans - 1);
    (scans > 0 ? this.#active : this.#consumed).add(cursor, { key: position.key, scans });
    return Buffer.from(position.key, 'latin1');
  }
}

/** Positions by cursor. The oldest are evicted when the budget is exceeded. */
class PositionCache {
  readonly #positions = new Map<string, ScanPosition>();
  readonly #maxCost: number;
  #cost = 0;

  constructor(maxCost: number) {
    this.#maxCost = maxCost;
  }

  add(cursor: string, position: ScanPosition): void {
    this.#positions.set(cursor, position);
    this.#cost += position.key.length + POSITION_COST;
    if (this.#cost <= this.#maxCost) return;
    MAX_COST.hit();
    // Evict in bulk, because a Map is slow to find its oldest entry after deletions.
    for (const oldest of this.#positions.keys()) {
      if (this.#cost <= this.#maxCost / 2) break;
      this.take(oldest);
    }
  }

  take(cursor: string): ScanPosition | undefined {
    const position = this.#positions.get(cursor);
    if (position === undefined) return undefined;
    this.#positions.delete(cursor);
    this.#cost -= position.key.length + POSITION_COST;
    return position;
  }
}
