/**
 * # What calls to registers mean
 *
 * A register has a value, which is read, written, or compared with one value and set to another; a text can be
 * appended to. A key-value store is many registers, and each is a partition. Values are texts in EDN,
 * and states are their numbers.
 */
import type { CallModel, PartitionedCall } from '../../../refinement/framework/linearizability.ts';
import { ILLEGAL, NO_STATE } from '../../../refinement/framework/linearizing/machine.ts';
import { type Bytes, toUtf8 } from '../../../spec/framework/bytes.ts';
import { Interner } from '../../simulation/interner.ts';
import { type AskedCall, readAsked } from './askedCall.ts';
import { NIL } from './edn.ts';

interface Operation {
  readonly f: AskedCall['f'];
  /** What is read, written, appended or expected. */
  readonly value: number;
  /** What a compare-and-set writes. */
  readonly next: number;
  readonly isAnswered: boolean;
}

/** The value at the beginning, and one that no call expects. */
const INITIAL = 0;
const ANY = 1;

export class RegisterCalls implements CallModel {
  readonly service = 'registers';
  readonly initial = INITIAL;
  readonly others = [ANY];
  readonly #values = new Interner<string>();
  readonly #ops = new Interner<Operation>((operation) => Object.values(operation).join());
  /** Whether there are calls whose effect depends on the value before. */
  #appends = false;
  /** The values that some compare-and-set expects, and those that it writes. */
  readonly #expected = new Set<number>();
  readonly #set = new Set<number>();
  /** Whether to read nil is to read a value. */
  readonly #hasNil: boolean;

  /** A read that gives nil tells nothing, as for Jepsen, unless it is said that registers begin with nil. */
  constructor(initial?: string) {
    this.#hasNil = initial === NIL;
    for (const value of [initial ?? NIL, 'some value']) this.#values.idOf(value);
  }

  read(request: Bytes, reply: Bytes | undefined): PartitionedCall | undefined {
    const { f, key, values } = readAsked(request);
    const read = reply === undefined || f !== 'read' ? undefined : toUtf8(reply);
    if (f === 'read' && (read === undefined || (read === NIL && !this.#hasNil))) return undefined;
    const [value, next] = f === 'read' ? [read] : values;
    if (f === 'append') this.#appends = true;
    const operation = {
      f,
      value: this.#values.idOf(value as string),
      next: next === undefined ? NO_STATE : this.#values.idOf(next),
      isAnswered: reply !== undefined,
    };
    if (f === 'cas') {
      this.#expected.add(operation.value);
      this.#set.add(operation.next);
    }
    return {
      partition: key === undefined ? 'the register' : `key ${key}`,
      op: this.#ops.idOf(operation),
    };
  }

  step(state: number, op: number): number {
    const { f, value, next, isAnswered } = this.#ops.at(op);
    switch (f) {
      case 'read':
        return state === value ? state : ILLEGAL;
      case 'cas':
        if (state === value) return next;
        return isAnswered ? ILLEGAL : state;
      case 'append':
        return this.#values.idOf(joined(this.#values.at(state), this.#values.at(value)));
      default:
        return value;
    }
  }

  observes(op: number): boolean {
    const { f, value, next } = this.#ops.at(op);
    return f === 'read' || (f === 'cas' && value === next);
  }

  enables(earlier: number, op: number): boolean {
    if (this.observes(earlier) || this.wants(op) === NO_STATE) return false;
    const depends = this.#appends || this.#expected.size > 0;
    return depends || this.#ops.at(earlier).value === this.wants(op);
  }

  wants(op: number): number {
    const { f, value, isAnswered } = this.#ops.at(op);
    return isAnswered && (f === 'read' || f === 'cas') ? value : NO_STATE;
  }

  gives(op: number): number {
    const { f, value, next, isAnswered } = this.#ops.at(op);
    if (f === 'cas') return isAnswered ? next : NO_STATE;
    return f === 'append' ? NO_STATE : value;
  }

  /** A text becomes one that begins with it, and what is expected may become what is set. */
  mayBecome(state: number, other: number): boolean {
    if (this.#expected.has(state) && this.#set.has(other)) return true;
    return this.#appends && isBeginning(this.#values.at(state), this.#values.at(other));
  }

  forget(op: number): number {
    return this.observes(op) ? op : this.#ops.idOf({ ...this.#ops.at(op), isAnswered: false });
  }

  anonymous(op: number): number {
    return this.observes(op) ? op : this.#ops.idOf({ ...this.#ops.at(op), value: ANY });
  }

  showRequest(op: number): string {
    const { f, value, next } = this.#ops.at(op);
    if (f === 'read') return f;
    const shown = `${f} ${this.showState(value)}`;
    return f === 'cas' ? `${shown} to ${this.showState(next)}` : shown;
  }

  showReply(op: number): string {
    const { f, value, isAnswered } = this.#ops.at(op);
    if (!isAnswered) return 'no answer';
    return f === 'read' ? this.showState(value) : 'ok';
  }

  showState(state: number): string {
    return this.#values.at(state);
  }
}

/** Two texts in quotation marks as one. */
const joined = (text: string, more: string): string => text.slice(0, -1) + more.slice(1);

const isBeginning = (text: string, other: string): boolean => other.startsWith(text.slice(0, -1));
