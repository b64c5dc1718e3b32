/**
 * # The call model of registers
 *
 * A register supports read, write, compare-and-set and, for strings, append. A key-value store is a set of registers,
 * one per partition. Values are EDN strings, and states are their interned numbers.
 */
import type { CallModel, PartitionedCall } from '../../refinement/framework/linearizability.ts';
import { ILLEGAL, NO_STATE } from '../../refinement/framework/linearizing/machine.ts';
import { Interner } from '../simulator/interner.ts';
import type { CallRequest } from './callRequest.ts';
import { EMPTY_STRING, NIL } from './edn.ts';

interface Operation {
  readonly f: CallRequest['f'];
  /** The value read, written, appended or expected. */
  readonly value: number;
  /** The new value of a compare-and-set. */
  readonly next: number;
  readonly isAnswered: boolean;
  readonly isNilRead: boolean;
}

/** The ids of the two values that the constructor interns first: the initial one, and one that no call expects. */
const INITIAL = 0;
const ANY = 1;

const KINDS = { read: 0, write: 1, append: 2, add: 3 } as const;

/** A unique key for interning. Except for a cas, it packs the fields into a number, which is faster to look up. */
function keyOf({ f, value, next, isAnswered, isNilRead }: Operation): number | string {
  const flags = 2 * Number(isAnswered) + Number(isNilRead);
  return f === 'cas' ? `${value} ${next} ${flags}` : 16 * value + 4 * KINDS[f] + flags;
}

export class RegisterCalls implements CallModel<CallRequest> {
  readonly service = 'registers';
  readonly initial = INITIAL;
  readonly others = [ANY];
  readonly #values: Interner<string>;
  readonly #ops = new Interner<Operation>(keyOf);
  /** The result of an append depends on the previous value. */
  #hasAppends = false;
  /** The expected and the new values of all compare-and-sets. */
  readonly #casExpected = new Set<number>();
  readonly #casWritten = new Set<number>();
  readonly #ignoreNilReads: boolean;
  hasObservation = false;

  /** Nil means no value. A store that starts at "" returns that for a missing key, so there the two are equal. */
  constructor(initial: string = NIL, ignoreNilReads = false) {
    this.#ignoreNilReads = ignoreNilReads;
    this.#values = new Interner(initial === EMPTY_STRING ? nilToEmpty : undefined);
    for (const value of [initial, 'some value']) this.#values.idOf(value);
  }

  read({ f, key, values }: CallRequest, reply: string | undefined): PartitionedCall | undefined {
    const read = f === 'read' ? reply : undefined;
    if (f === 'read' && (read === undefined || (read === NIL && this.#ignoreNilReads)))
      return undefined;
    const [value, next] = f === 'read' ? [read] : values;
    this.hasObservation ||= reply !== undefined && (f === 'read' || f === 'cas');
    if (f === 'append') this.#hasAppends = true;
    const operation = {
      f,
      value: this.#values.idOf(value as string),
      next: next === undefined ? NO_STATE : this.#values.idOf(next),
      isAnswered: reply !== undefined,
      isNilRead: read === NIL,
    };
    if (f === 'cas') {
      this.#casExpected.add(operation.value);
      this.#casWritten.add(operation.next);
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
        return this.#values.idOf(concatQuoted(this.#values.at(state), this.#values.at(value)));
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
    const dependsOnState = this.#hasAppends || this.#casExpected.size > 0;
    return dependsOnState || this.#ops.at(earlier).value === this.wants(op);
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

  /** An append extends a string, and a compare-and-set turns an expected value into a new one. */
  mayBecome(state: number, other: number): boolean {
    if (this.#casExpected.has(state) && this.#casWritten.has(other)) return true;
    return this.#hasAppends && isQuotedPrefix(this.#values.at(state), this.#values.at(other));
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
    const { f, value, isAnswered, isNilRead } = this.#ops.at(op);
    if (!isAnswered) return 'no answer';
    if (isNilRead) return NIL;
    return f === 'read' ? this.showState(value) : 'ok';
  }

  showState(state: number): string {
    return this.#values.at(state);
  }
}

const nilToEmpty = (value: string): string => (value === NIL ? EMPTY_STRING : value);

/** Concatenates two quoted strings. */
const concatQuoted = (text: string, suffix: string): string =>
  nilToEmpty(text).slice(0, -1) + suffix.slice(1);

const isQuotedPrefix = (text: string, other: string): boolean =>
  text === NIL || other.startsWith(text.slice(0, -1));
