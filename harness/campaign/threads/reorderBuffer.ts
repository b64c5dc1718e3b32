/** # Delivers results in index order, whatever order they arrive in */
export class ReorderBuffer<Result> {
  readonly #deliver: (result: Result, index: number) => void;
  /** Results that are waiting for an earlier one. */
  readonly #pending = new Map<number, Result>();
  #next = 0;

  constructor(deliver: (result: Result, index: number) => void) {
    this.#deliver = deliver;
  }

  add(index: number, result: Result): void {
    this.#pending.set(index, result);
    for (let next = this.#pending.get(this.#next); next; next = this.#pending.get(this.#next)) {
      this.#pending.delete(this.#next);
      this.#deliver(next, this.#next++);
    }
  }
}
