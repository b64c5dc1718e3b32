/**
 * # What a behaviour reached
 *
 * A set of cells, as fuzzers keep it. A cell stands for an action and the one that its host took
 * before; for an action and a part of the host's state that it changed, with the size of what is
 * there now, by powers of two; for all the parts that an action changed together; or for a fault, a
 * coverage goal or a clause of a guard. This works for every system, because states are plain data.
 */
import type { SystemStep } from '../../refinement/framework/systemRefinement.ts';
import { kindOf } from '../../spec/framework/kind.ts';

/** How many cells there are. Different ones may fall together, which costs little. */
const CELLS = 2 ** 16;

/** How deep records may be within a state for their parts to be told apart. */
const DEPTH = 3;

/** Longer strings are contents, and all alike; shorter ones may say what phase a host is in. */
const MAX_WORD = 16;

/** How many names are remembered with their numbers. */
const MAX_NAMES = 10_000;

/** A cell is rare that at most this share of the earlier behaviours has reached. */
const RARE = 0.1;

/** How many steps a behaviour goes on without reaching a rare cell. */
const PATIENCE = 200;

export class StateCoverage {
  /** For each cell how many behaviours have reached it, and which was the latest, from 1 on. */
  readonly #reachedBy = new Uint32Array(CELLS);
  readonly #latest = new Uint32Array(CELLS);
  #behaviours = 0;
  /** What the present behaviour reached and no earlier one had. */
  #found: number[] = [];
  #isWhole = false;
  /** The latest action of each host. */
  #actions: number[] = [];
  /** Whether a rare cell was reached since {@link hasStalled} was asked, and when that was so before. */
  #hasNews = false;
  #latestNews = 0;

  /** Another behaviour begins; one that is to be whole never stalls. */
  begin(isWhole: boolean): void {
    this.#behaviours++;
    this.#found = [];
    this.#isWhole = isWhole;
    this.#actions = [];
    this.#hasNews = false;
    this.#latestNews = 0;
  }

  get found(): readonly number[] {
    return this.#found;
  }

  /** A host has taken a step. */
  step({ host, action, before, step: { state } }: SystemStep<unknown, unknown>): void {
    const taken = numberOf(action);
    this.#reach(mix(this.#actions[host] ?? 0, taken));
    this.#actions[host] = taken;
    if (state !== before) this.#reach(this.#compare(taken, before, state, DEPTH));
  }

  /** Things that can happen, with how often they did, or whether. */
  happened(counts: Readonly<Record<string, number | boolean>>): void {
    for (const [name, count] of Object.entries(counts)) {
      if (count) this.#reach(numberOf(name));
    }
  }

  /** Whether nothing rare has been reached for long; `steps` is how many hosts have taken by now. */
  hasStalled(steps: number): boolean {
    if (this.#hasNews) {
      this.#hasNews = false;
      this.#latestNews = steps;
    }
    return !this.#isWhole && steps - this.#latestNews > PATIENCE;
  }

  #reach(hash: number): void {
    const cell = hash & (CELLS - 1);
    if (this.#latest[cell] === this.#behaviours) return;
    this.#latest[cell] = this.#behaviours;
    const others = this.#reachedBy[cell] as number;
    this.#reachedBy[cell] = others + 1;
    if (others === 0) this.#found.push(cell);
    if (others <= RARE * (this.#behaviours - 1)) this.#hasNews = true;
  }

  /** Reaches a cell for each part that has changed; gives a number for all of them together. */
  #compare(path: number, before: unknown, after: unknown, depth: number): number {
    if (kindOf(after) !== 'record' || depth === 0) {
      this.#reach(mix(path, sizeOf(after)));
      return path;
    }
    const old = Object(before) as Readonly<Record<string, unknown>>;
    const now = after as Readonly<Record<string, unknown>>;
    let changed = path;
    // Much faster than making a list of the entries.
    for (const name in now) {
      const value = now[name];
      if (value === old[name]) continue;
      changed = mix(changed, this.#compare(mix(path, numberOf(name)), old[name], value, depth - 1));
    }
    return changed;
  }
}

/** How much there is of a value, by powers of two; for one without a size, what it is. */
function sizeOf(value: unknown): number {
  switch (kindOf(value)) {
    case 'number':
      return magnitude(value as number);
    case 'boolean':
      return value ? -2 : -3;
    case 'string':
      return (value as string).length > MAX_WORD ? -6 : numberOf(value as string);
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

const numbers = new Map<string, number>();

/** A number for a name, the same on every machine. */
function numberOf(name: string): number {
  const known = numbers.get(name);
  if (known !== undefined) return known;
  let number = 0;
  for (let at = 0; at < name.length; at++) number = mix(number, name.charCodeAt(at));
  if (numbers.size < MAX_NAMES) numbers.set(name, number);
  return number;
}

const mix = (a: number, b: number): number => {
  const mixed = Math.imul(a ^ Math.imul(b + 1, 0xcc9e2d51), 0x9e3779b1);
  return mixed ^ (mixed >>> 15);
};
