/**
 * # The situations of one projection, each with the shortest behaviour that has reached it
 *
 * The deep search continues from the rarely visited ones. A *continuation* is one such run of a few episodes.
 */
import type { Random } from '../../simulator/random.ts';
import type { Position } from './episodes.ts';

interface Entry {
  position: Position;
  /** How many continuations have reached it, or begun there. */
  visits: number;
  /** The number of the continuation that reached it last. */
  lastContinuation: number;
}

/** The cheapest of this many random entries counts as rare. */
const TOURNAMENT_SIZE = 16;
/** Added to a depth in the cost, so that a very short behaviour is not always the cheapest. */
const DEPTH_OFFSET = 5;

export class Archive {
  readonly #byHash = new Map<number, Entry>();
  readonly #entries: Entry[] = [];
  readonly #prefersShort: boolean;

  /** `prefersShort` favours short behaviours. Otherwise a search among very many situations is like a random walk. */
  constructor({ prefersShort }: { readonly prefersShort: boolean }) {
    this.#prefersShort = prefersShort;
  }

  /** Counts one visit for each continuation. Returns true if the situation is new. */
  record(situation: number, position: Position, continuation: number): boolean {
    // V8 stores keys of 31 bits without allocating them.
    const key = situation >> 1;
    const entry = this.#byHash.get(key);
    if (entry === undefined) {
      const added = { position, visits: 1, lastContinuation: continuation };
      this.#byHash.set(key, added);
      this.#entries.push(added);
    } else if (entry.lastContinuation !== continuation) {
      entry.lastContinuation = continuation;
      entry.visits++;
      if (position.depth <= entry.position.depth) entry.position = position;
    }
    return entry === undefined;
  }

  /** Returns the position of a rarely visited situation, and counts that as a visit. */
  visitRare(random: Random): Position {
    let rarest = random.pick(this.#entries);
    for (let round = 1; round < TOURNAMENT_SIZE; round++) {
      const other = random.pick(this.#entries);
      if (this.#costOf(other) < this.#costOf(rarest)) rarest = other;
    }
    rarest.visits++;
    return rarest.position;
  }

  #costOf({ visits, position }: Entry): number {
    return this.#prefersShort ? visits * (position.depth + DEPTH_OFFSET) : visits;
  }
}
