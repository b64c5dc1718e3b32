/**
 * # The check of the ledger's replies
 *
 * Each reply shows the balance at one index of the ledger. That of a deposit also shows the request there, and a list shows
 * both and the points for all indices. No two replies may disagree. With the order of the calls, that makes the history linearizable.
 */
import type { LedgerReply, LedgerRequest } from './ledger.ts';
import { CLAUSES } from './requirements.ts';

interface Observation {
  readonly value: number;
  /** The step of the reply. */
  readonly step: number;
}

export interface LedgerConflict {
  readonly clause: string;
  readonly detail: string;
  readonly step?: number;
}

/** What was acknowledged when a call began. */
export interface Acknowledged {
  readonly length: number;
}

export class LedgerCheck {
  /** What replies have shown about each entry, keyed by the ledger's length after that entry. */
  readonly #balances = new Map<number, Observation>();
  readonly #points = new Map<number, Observation>();
  readonly #ids = new Map<number, Observation>();
  /** The requests that may have been executed, and those that throw after their change. */
  readonly #possible = new Set<number>();
  readonly #failing = new Set<number>();
  readonly #executed = new Set<number>();
  #length = 0;

  onCall(request: LedgerRequest): Acknowledged {
    if ('id' in request) this.#possible.add(request.id);
    if (request.op === 'fail') this.#failing.add(request.id);
    return { length: this.#length };
  }

  *onNotExecuted(request: LedgerRequest): Iterable<LedgerConflict> {
    if (!('id' in request)) return;
    this.#possible.delete(request.id);
    if (this.#executed.has(request.id))
      yield { clause: CLAUSES.once, detail: `Request ${request.id} is in the ledger.` };
  }

  *onReply(
    request: LedgerRequest,
    { length, balance, entries }: LedgerReply,
    before: Acknowledged,
    step: number,
  ): Iterable<LedgerConflict> {
    yield* this.#record(length, ['id' in request ? request.id : undefined, balance], step);
    for (const [index, entry] of entries?.entries() ?? [])
      yield* this.#record(index + 1, entry, step);
    if (length < before.length + Number('id' in request)) {
      const detail = `The ledger had ${before.length} entries before the call, and has ${length} after it.`;
      yield { clause: CLAUSES.current, detail };
    }
    this.#length = Math.max(this.#length, length);
  }

  /**
   * Forgets balances and points, which new code may change, but not the requests. Returns how many balances it forgot.
   */
  forgetBalances(): number {
    const { size } = this.#balances;
    this.#balances.clear();
    this.#points.clear();
    return size;
  }

  get balances(): number {
    return this.#balances.size;
  }

  *#record(
    length: number,
    [id, balance, points]: readonly [id: number | undefined, balance: number, points?: number],
    step: number,
  ): Iterable<LedgerConflict> {
    if (id !== undefined && !this.#ids.has(length)) {
      const detail = `Entry ${length} is of request ${id}.`;
      if (this.#failing.has(id)) yield { clause: CLAUSES.noEffect, detail };
      else if (this.#executed.has(id) || !this.#possible.has(id))
        yield { clause: CLAUSES.once, detail };
      this.#executed.add(id);
    }
    const facts = [
      ['request', this.#ids, id],
      ['balance', this.#balances, balance],
      ['number of points', this.#points, points],
    ] as const;
    for (const [name, observations, value] of facts) {
      if (value === undefined) continue;
      const earlier = observations.get(length) ?? { value, step };
      observations.set(length, earlier);
      const detail = `The ${name} at entry ${length} was ${earlier.value}, and is now ${value}.`;
      if (earlier.value !== value) yield { clause: CLAUSES.staysTrue, detail, step: earlier.step };
    }
  }
}
