/**
 * # The coverage map
 *
 * A set of cells, as in a coverage-guided fuzzer. A cell represents one of:
 *
 * - an action, and the previous action of the same host;
 * - an action, a part of the state that it changed, and the new size of that part in powers of two;
 * - the set of parts that an action changed together;
 * - a fault, a coverage goal or a guard clause.
 *
 * This works for every system, because states are plain data.
 */
import type { SystemStep } from '../../../refinement/framework/systemRefinement.ts';
import { kindOf } from '../../../spec/framework/kind.ts';

/** Hash collisions between cells are possible, and cost little. */
const CELL_COUNT = 2 ** 16;

/** The depth to which nested records are compared field by field. */
const MAX_DEPTH = 3;

/** Longer strings count as data and share a bucket. Shorter ones may name a host's phase. */
const MAX_TAG_LENGTH = 16;

const MAX_CACHED_HASHES = 10_000;

/** A cell is rare if at most this share of the earlier behaviours reached it. */
const RARE_SHARE = 0.1;

/** A behaviour has stalled after this many steps without reaching a rare cell. */
const STALL_STEPS = 200;

export class StateCoverage {
  /** For each cell, the number of behaviours that reached it, and the latest of them, numbered from 1. */
  readonly #hitCounts = new Uint32Array(CELL_COUNT);
  readonly #lastHitBy = new Uint32Array(CELL_COUNT);
  #behaviours = 0;
  /** The cells that the current behaviour was the first to reach. */
  #newCells: number[] = [];
  #runsToEnd = false;
  /** The latest action of each host. */
  #actions: number[] = [];
  /**
   * Whether a rare cell was reached since the last call of {@link hasStalled}, and the step count of the previous such
   * hit.
   */
  #hasRareHit = false;
  #lastRareStep = 0;

  /** Starts a new behaviour. With `runsToEnd` it never counts as stalled. */
  begin(runsToEnd: boolean): void {
    this.#behaviours++;
    this.#newCells = [];
    this.#runsToEnd = runsToEnd;
    this.#actions = [];
    this.#hasRareHit = false;
    this.#lastRareStep = 0;
  }

  get newCells(): readonly number[] {
    return this.#newCells;
  }

  /** Records a host's step. */
  step({ host, action, before, step: { state } }: SystemStep<unknown, unknown>): void {
    const actionHash = hashOf(action);
    this.#hit(mix(this.#actions[host] ?? 0, actionHash));
    this.#actions[host] = actionHash;
    if (state !== before) this.#hit(this.#hitChanges(actionHash, before, state, MAX_DEPTH));
  }

  /** Marks a cell for each name whose count is non-zero or true. */
  recordCounts(counts: Readonly<Record<string, number | boolean>>): void {
    for (const [name, count] of Object.entries(counts)) {
      if (count) this.#hit(hashOf(name));
    }
  }

  /** Returns true if no rare cell was reached recently. `steps` is the number of steps so far. */
  hasStalled(steps: number): boolean {
    if (this.#hasRareHit) {
      this.#hasRareHit = false;
      this.#lastRareStep = steps;
    }
    return !this.#runsToEnd && steps - this.#lastRareStep > STALL_STEPS;
  }

  #hit(hash: number): void {
    const cell = hash & (CELL_COUNT - 1);
    if (this.#lastHitBy[cell] === this.#behaviours) return;
    this.#lastHitBy[cell] = this.#behaviours;
    const earlierHits = this.#hitCounts[cell] as number;
    this.#hitCounts[cell] = earlierHits + 1;
    if (earlierHits === 0) this.#newCells.push(cell);
    if (earlierHits <= RARE_SHARE * (this.#behaviours - 1)) this.#hasRareHit = true;
  }

  /** Marks a cell for each changed part. Returns a combined hash of their paths. */
  #hitChanges(path: number, before: unknown, after: unknown, depth: number): number {
    if (kindOf(after) !== 'record' || depth === 0) {
      this.#hit(mix(path, bucketOf(after)));
      return path;
    }
    const old = Object(before) as Readonly<Record<string, unknown>>;
    const current = after as Readonly<Record<string, unknown>>;
    let changed = path;
    // Much faster than making a list of the entries.
    for (const name in current) {
      const value = current[name];
      if (value === old[name]) continue;
      changed = mix(
        changed,
        this.#hitChanges(mix(path, hashOf(name)), old[name], value, depth - 1),
      );
    }
    return changed;
  }
}

/** Buckets a value by its size in powers of two or, if it has no size, by its value or kind. */
function bucketOf(value: unknown): number {
  switch (kindOf(value)) {
    case 'number':
      return magnitude(value as number);
    case 'boolean':
      return value ? -2 : -3;
    case 'string':
      return (value as string).length > MAX_TAG_LENGTH ? -6 : hashOf(value as string);
    case 'array':
    case 'bytes':
    case 'log':
      return magnitude((value as { readonly length: number }).length);
    case 'map':
    case 'orderedMap':
    case 'set':
      return magnitude((value as { readonly size: number }).size);
    case 'undefined':
    case 'null':
      return -4;
    default:
      return -5;
  }
}

const magnitude = (value: number): number =>
  value > 0 ? 33 - Math.clz32(Math.min(value, 2 ** 31) - 1) : value === 0 ? 0 : -1;

const hashCache = new Map<string, number>();

/** Hashes a name. The result is the same on every machine. */
function hashOf(name: string): number {
  const cached = hashCache.get(name);
  if (cached !== undefined) return cached;
  let hash = 0;
  for (let i = 0; i < name.length; i++) hash = mix(hash, name.charCodeAt(i));
  if (hashCache.size < MAX_CACHED_HASHES) hashCache.set(name, hash);
  return hash;
}

const mix = (a: number, b: number): number => {
  const mixed = Math.imul(a ^ Math.imul(b + 1, 0xcc9e2d51), 0x9e3779b1);
  return mixed ^ (mixed >>> 15);
};
