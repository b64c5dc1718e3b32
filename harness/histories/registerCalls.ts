/**
 * # The call model of registers
 *
 * A register supports read, write, compare-and-set and, for strings, append. A key-value store is a set of registers,
 * one per partition. Values are EDN strings, and states are their interned numbers.
 *
 * An operation is one number: `operand * OPERAND`, plus its kind and its flags. The operand is the value read, written or
 * appended. For a compare-and-set it is the index of the pair of values.
 */
import type { CallModel, PartitionedCall } from '../../refinement/framework/linearizability.ts';
import { ILLEGAL, NO_STATE } from '../../refinement/framework/linearizing/machine.ts';
import { Interner } from '../simulator/interner.ts';
import type { CallRequest } from './callRequest.ts';
import { EMPTY_STRING, NIL } from './edn.ts';

const READ = 0;
const WRITE = 1;
const APPEND = 2;
const CAS = 3;
const KIND_MASK = 3;
const ANSWERED = 4;
const NIL_READ = 8;
const OPERAND = 16;

const KIND_NAMES = ['read', 'write', 'append', 'cas'];

const kindOf = (op: number): number => op & KIND_MASK;
const isAnswered = (op: number): boolean => (op & ANSWERED) !== 0;
const operandOf = (op: number): number => (op - (op % OPERAND)) / OPERAND;

/** More than a `Map` can hold, and small enough that a pair of ids is one exact number. */
const MAX_VALUES = 2 ** 26;

/** The ids of the two values that the constructor interns first: the initial one, and one that no call expects. */
const INITIAL = 0;
const ANY = 1;

export class RegisterCalls implements CallModel<CallRequest> {
  readonly service = 'registers';
  readonly initial = INITIAL;
  readonly others = [ANY];
  readonly hasExactWants = true;
  readonly #values: Interner<string>;
  /** The expected and the new value of each compare-and-set. */
  readonly #pairs = new Interner<readonly [number, number]>(
    (pair) => pair[0] * MAX_VALUES + pair[1],
  );
  readonly #partitions = new Map<string, string>();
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
    this.hasObservation ||= reply !== undefined && (f === 'read' || f === 'cas');
    this.#hasAppends ||= f === 'append';
    const flags = (reply === undefined ? 0 : ANSWERED) + (read === NIL ? NIL_READ : 0);
    const value = this.#values.idOf(read ?? (values[0] as string));
    const partition = this.#partitionOf(key);
    if (f !== 'cas') {
      const kind = f === 'read' ? READ : f === 'append' ? APPEND : WRITE;
      return { partition, op: value * OPERAND + kind + flags };
    }
    const next = this.#values.idOf(values[1] as string);
    this.#casExpected.add(value);
    this.#casWritten.add(next);
    return { partition, op: this.#pairs.idOf([value, next]) * OPERAND + CAS + flags };
  }

  /** Returns the same string for each call to a key, so that it is hashed once. */
  #partitionOf(key: string | undefined): string {
    if (key === undefined) return 'the register';
    let name = this.#partitions.get(key);
    if (name === undefined) {
      name = `key ${key}`;
      this.#partitions.set(key, name);
    }
    return name;
  }

  /** The value read, written, appended or expected. */
  #valueOf(op: number): number {
    return kindOf(op) === CAS ? this.#pairs.at(operandOf(op))[0] : operandOf(op);
  }

  /** The new value of a compare-and-set. */
  #nextOf(op: number): number {
    return this.#pairs.at(operandOf(op))[1];
  }

  step(state: number, op: number): number {
    const value = this.#valueOf(op);
    switch (kindOf(op)) {
      case READ:
        return state === value ? state : ILLEGAL;
      case CAS:
        if (state === value) return this.#nextOf(op);
        return isAnswered(op) ? ILLEGAL : state;
      case APPEND:
        return this.#values.idOf(concatQuoted(this.#values.at(state), this.#values.at(value)));
      default:
        return value;
    }
  }

  observes(op: number): boolean {
    return kindOf(op) === READ || (kindOf(op) === CAS && this.#valueOf(op) === this.#nextOf(op));
  }

  enables(earlier: number, op: number): boolean {
    if (this.observes(earlier) || this.wants(op) === NO_STATE) return false;
    const dependsOnState = this.#hasAppends || this.#casExpected.size > 0;
    return dependsOnState || this.#valueOf(earlier) === this.wants(op);
  }

  wants(op: number): number {
    const kind = kindOf(op);
    return isAnswered(op) && (kind === READ || kind === CAS) ? this.#valueOf(op) : NO_STATE;
  }

  gives(op: number): number {
    if (kindOf(op) === CAS) return isAnswered(op) ? this.#nextOf(op) : NO_STATE;
    return kindOf(op) === APPEND ? NO_STATE : operandOf(op);
  }

  /** An append extends a string, and a compare-and-set turns an expected value into a new one. They may alternate. */
  mayBecome(state: number, other: number): boolean {
    if (!this.#hasAppends) return this.#casExpected.has(state) && this.#casWritten.has(other);
    return (
      this.#casExpected.size > 0 || isQuotedPrefix(this.#values.at(state), this.#values.at(other))
    );
  }

  forget(op: number): number {
    return this.observes(op) || !isAnswered(op) ? op : op - ANSWERED;
  }

  anonymous(op: number): number {
    if (this.observes(op)) return op;
    const operand = kindOf(op) === CAS ? this.#pairs.idOf([ANY, this.#nextOf(op)]) : ANY;
    return operand * OPERAND + (op % OPERAND);
  }

  showRequest(op: number): string {
    if (kindOf(op) === READ) return 'read';
    const shown = `${KIND_NAMES[kindOf(op)]} ${this.showState(this.#valueOf(op))}`;
    return kindOf(op) === CAS ? `${shown} to ${this.showState(this.#nextOf(op))}` : shown;
  }

  showReply(op: number): string {
    if (!isAnswered(op)) return 'no answer';
    if ((op & NIL_READ) !== 0) return NIL;
    return kindOf(op) === READ ? this.showState(operandOf(op)) : 'ok';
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
