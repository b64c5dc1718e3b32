/**
 * # The situations of one projection, or the hazards of one kind, each with the shortest behaviour that has reached it
 *
 * The deep search continues from the rarely visited ones. A *continuation* is one such run of a few episodes.
 * Length is counted in episodes: in moves, a few idle timeouts would be shorter than one election.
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
/** Added to a length in the cost, so that a very short behaviour is not always the cheapest. */
const LENGTH_OFFSET = 2;

type Cost = (entry: Entry) => number;

/** Among very many situations, this is like a random walk. It suits bugs that need many episodes. */
export const byVisits: Cost = ({ visits }) => visits;

export const byVisitsAndLength: Cost = ({ visits, position }) =>
  visits * (position.episodes + LENGTH_OFFSET) ** 2;

export class Archive {
  readonly #byHash = new Map<number, Entry>();
  readonly #entries: Entry[] = [];
  readonly #passingWeight: number;

  /** `passingWeight` is the part of a visit that a continuation counts if it reaches an entry, and has not begun there. */
  constructor({ passingWeight = 1 } = {}) {
    this.#passingWeight = passingWeight;
  }

  get isEmpty(): boolean {
    return this.#entries.length === 0;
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
      entry.visits += this.#passingWeight;
      if (position.episodes <= entry.position.episodes) entry.position = position;
    }
    return entry === undefined;
  }

  /** Returns the position of a rarely visited situation, and counts that as a visit. */
  visitRare(random: Random, cost: Cost): Position {
    let rarest = random.pick(this.#entries);
    for (let round = 1; round < TOURNAMENT_SIZE; round++) {
      const other = random.pick(this.#entries);
      if (cost(other) < cost(rarest)) rarest = other;
    }
    rarest.visits++;
    return rarest.position;
  }
}
