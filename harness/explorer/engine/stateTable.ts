/**
 * # The states found so far
 *
 * For each state, the table stores only its fingerprint, its predecessor, and the index of the step that first reached
 * it. States get consecutive ids in order of discovery. Fingerprints are looked up by open addressing in a table that
 * is at most half full; a state takes about 30 bytes.
 *
 * Two different states with the same fingerprint would be merged. The probability of that follows from the number of
 * states, and is reported.
 */
export class StateTable {
  #size = 0;
  #slots = new Int32Array(1 << 12); // A state's id plus one; 0 for an empty slot.
  #fingerprints = new Int32Array(1 << 12); // Two words per state.
  #parents = new Int32Array(1 << 11);
  #stepIndices = new Int32Array(1 << 11);

  get size(): number {
    return this.#size;
  }

  /** The table's memory use. */
  get bytes(): number {
    const { length } = this.#parents;
    return (this.#slots.length + 4 * length) * Int32Array.BYTES_PER_ELEMENT;
  }

  /** Adds a state unless it is known, and returns its id. The id of a new state is the previous `size`. */
  add(hi: number, lo: number, parent: number, stepIndex: number): number {
    const slots = this.#slots;
    const mask = slots.length - 1;
    let slot = lo & mask;
    for (;;) {
      const state = (slots[slot] as number) - 1;
      if (state < 0) break;
      if (this.#hasFingerprint(state, hi, lo)) return state;
      slot = (slot + 1) & mask;
    }
    const state = this.#size++;
    slots[slot] = state + 1;
    this.#fingerprints[2 * state] = hi;
    this.#fingerprints[2 * state + 1] = lo;
    this.#parents[state] = parent;
    this.#stepIndices[state] = stepIndex;
    if (2 * this.#size >= slots.length) this.#grow();
    return state;
  }

  /** Returns the id of the state with this fingerprint, or −1. */
  find(hi: number, lo: number): number {
    const mask = this.#slots.length - 1;
    for (let slot = lo & mask; ; slot = (slot + 1) & mask) {
      const state = (this.#slots[slot] as number) - 1;
      if (state < 0 || this.#hasFingerprint(state, hi, lo)) return state;
    }
  }

  /** Returns the path to a state: the index of the initial state, then the index of each step. */
  stepIndicesTo(state: number): number[] {
    const stepIndices: number[] = [];
    for (let current = state; current >= 0; current = this.#parents[current] as number) {
      stepIndices.push(this.#stepIndices[current] as number);
    }
    return stepIndices.reverse();
  }

  /** Returns a predicate: does the path to `state` have this fingerprint after `steps` steps? */
  pathMatcher(state: number): (steps: number, hi: number, lo: number) => boolean {
    const states: number[] = [];
    for (let current = state; current >= 0; current = this.#parents[current] as number)
      states.push(current);
    return (steps, hi, lo) => this.#hasFingerprint(states.at(-1 - steps) as number, hi, lo);
  }

  #hasFingerprint(state: number, hi: number, lo: number): boolean {
    return (
      this.#fingerprints[2 * state + 1] === (lo | 0) && this.#fingerprints[2 * state] === (hi | 0)
    );
  }

  #grow(): void {
    this.#fingerprints = doubleCapacity(this.#fingerprints);
    this.#parents = doubleCapacity(this.#parents);
    this.#stepIndices = doubleCapacity(this.#stepIndices);
    const slots = new Int32Array(2 * this.#slots.length);
    const mask = slots.length - 1;
    for (let state = 0; state < this.#size; state++) {
      let slot = (this.#fingerprints[2 * state + 1] as number) & mask;
      while (slots[slot] !== 0) slot = (slot + 1) & mask;
      slots[slot] = state + 1;
    }
    this.#slots = slots;
  }
}

function doubleCapacity(numbers: Int32Array) {
  const larger = new Int32Array(2 * numbers.length);
  larger.set(numbers);
  return larger;
}

/** The probability that any two of `states` distinct states share a fingerprint. */
export const collisionProbability = (states: number): number =>
  -Math.expm1((-states * (states - 1)) / 2 ** 65);
