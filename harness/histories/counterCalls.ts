/**
 * # The call model of counters
 *
 * An add reveals nothing about the sum. A read returns the sum, or nil, which counts as 0. States are interned sums.
 */
import type {
  CallModel,
  OrderViolation,
  PartitionedCall,
} from '../../refinement/framework/linearizability.ts';
import type { WorkBudget } from '../../refinement/framework/linearizing/contradiction.ts';
import { ILLEGAL, NO_STATE } from '../../refinement/framework/linearizing/machine.ts';
import type { CallTable } from '../../refinement/framework/linearizing/timeline.ts';
import { Interner } from '../simulator/interner.ts';
import type { CallRequest } from './callRequest.ts';
import { findCounterViolation } from './counterLinearizability.ts';
import { NIL } from './edn.ts';

interface Operation {
  readonly f: 'read' | 'add';
  readonly value: number;
  readonly isAnswered: boolean;
  readonly isNilRead: boolean;
}

export class CounterCalls implements CallModel<CallRequest> {
  readonly service = 'counters';
  readonly others = [];
  readonly #sums = new Interner<string>();
  readonly initial: number;
  readonly #ops = new Interner<Operation>((operation) => Object.values(operation).join());
  #canIncrease = false;
  #canDecrease = false;
  readonly #ignoreNilReads: boolean;
  hasObservation = false;

  constructor(initial = '0', ignoreNilReads = false) {
    this.#ignoreNilReads = ignoreNilReads;
    this.initial = this.#sums.idOf(initial);
  }

  read({ f, key, values }: CallRequest, reply: string | undefined): PartitionedCall | undefined {
    const isNilRead = f === 'read' && reply === NIL;
    if ((f === 'read' && reply === undefined) || (isNilRead && this.#ignoreNilReads))
      return undefined;
    this.hasObservation ||= f === 'read';
    const value = isNilRead ? 0 : Number(f === 'read' ? reply : values[0]);
    if (f === 'add' && value > 0) this.#canIncrease = true;
    if (f === 'add' && value < 0) this.#canDecrease = true;
    const operation = {
      f: f === 'read' ? f : 'add',
      value,
      isAnswered: reply !== undefined,
      isNilRead,
    } as const;
    return {
      partition: key === undefined ? 'the counter' : `key ${key}`,
      op: this.#ops.idOf(operation),
    };
  }

  judge(table: CallTable, effort?: WorkBudget): OrderViolation | 'undecided' | undefined {
    const meaningOf = (op: number) => {
      const { f, value } = this.#ops.at(op);
      return { reads: f === 'read', value };
    };
    const counter = { initial: this.#sum(this.initial), meaningOf };
    return findCounterViolation(table, counter, effort);
  }

  step(state: number, op: number): number {
    const { f, value } = this.#ops.at(op);
    if (f === 'read') return state === this.wants(op) ? state : ILLEGAL;
    return this.#sums.idOf(`${this.#sum(state) + value}`);
  }

  observes(op: number): boolean {
    const { f, value } = this.#ops.at(op);
    return f === 'read' || value === 0;
  }

  enables(earlier: number, op: number): boolean {
    return !this.observes(earlier) && this.#ops.at(op).f === 'read';
  }

  wants(op: number): number {
    const { f, value } = this.#ops.at(op);
    return f === 'read' ? this.#sums.idOf(`${value}`) : NO_STATE;
  }

  gives(op: number): number {
    return this.wants(op);
  }

  mayBecome(state: number, other: number): boolean {
    const delta = this.#sum(other) - this.#sum(state);
    return delta === 0 || (delta > 0 ? this.#canIncrease : this.#canDecrease);
  }

  forget(op: number): number {
    return this.observes(op) ? op : this.#ops.idOf({ ...this.#ops.at(op), isAnswered: false });
  }

  anonymous(op: number): number {
    return op;
  }

  showRequest(op: number): string {
    const { f, value } = this.#ops.at(op);
    return f === 'read' ? f : `add ${value}`;
  }

  showReply(op: number): string {
    const { f, value, isAnswered, isNilRead } = this.#ops.at(op);
    if (!isAnswered) return 'no answer';
    if (isNilRead) return NIL;
    return f === 'read' ? `${value}` : 'ok';
  }

  showState(state: number): string {
    return this.#sums.at(state);
  }

  #sum(state: number): number {
    return Number(this.#sums.at(state));
  }
}
