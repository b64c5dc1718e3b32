/**
 * # The call model of versioned registers
 *
 * A register's version starts at 0, and each write or successful compare-and-set increments it. A reply may include the
 * version read or written, as in Jepsen's tests of etcd.
 */
import type { CallModel, PartitionedCall } from '../../refinement/framework/linearizability.ts';
import { ILLEGAL, NO_STATE } from '../../refinement/framework/linearizing/machine.ts';
import { Interner } from '../simulator/interner.ts';
import type { CallRequest } from './callRequest.ts';
import { NIL } from './edn.ts';

interface State {
  readonly version: number;
  /** In EDN. */
  readonly value: string;
}

interface Operation {
  readonly f: 'read' | 'write' | 'cas';
  /** The version read or written; `undefined` if the reply has none. */
  readonly version: number | undefined;
  /** The value read or written; `undefined` if a read's value is ignored. */
  readonly value: string | undefined;
  /** The expected value of a compare-and-set. */
  readonly expected: string | undefined;
  readonly isAnswered: boolean;
}

const keyOf = (fields: State | Operation): string => JSON.stringify(Object.values(fields));

export class VersionedRegisterCalls implements CallModel<CallRequest> {
  readonly service = 'registers with versions';
  readonly others = [];
  readonly initial: number;
  readonly #states = new Interner<State>(keyOf);
  readonly #ops = new Interner<Operation>(keyOf);
  readonly #ignoreNilReads: boolean;
  hasObservation = false;

  constructor(initial?: string, ignoreNilReads = false) {
    this.#ignoreNilReads = ignoreNilReads;
    this.initial = this.#stateOf(0, initial);
  }

  /** The reply to a read is its value, and nil is no value. */
  read(request: CallRequest, reply: string | undefined): PartitionedCall | undefined {
    const { f, key, values, version } = request;
    const valueRead = reply === NIL && this.#ignoreNilReads ? undefined : reply;
    if (f === 'read' && version === undefined && valueRead === undefined) return undefined;
    this.hasObservation ||=
      version !== undefined || f === 'read' || (f === 'cas' && reply !== undefined);
    const operation: Operation = {
      f: f === 'read' || f === 'cas' ? f : 'write',
      version,
      value: f === 'read' ? valueRead : values.at(-1),
      expected: f === 'cas' ? values[0] : undefined,
      isAnswered: reply !== undefined,
    };
    return {
      partition: key === undefined ? 'the register' : `key ${key}`,
      op: this.#ops.idOf(operation),
    };
  }

  step(state: number, op: number): number {
    const before = this.#states.at(state);
    const { f, version, value, expected, isAnswered } = this.#ops.at(op);
    if (f === 'read') {
      const matches =
        (version ?? before.version) === before.version && (value ?? before.value) === before.value;
      return matches ? state : ILLEGAL;
    }
    if (f === 'cas' && before.value !== expected) return isAnswered ? ILLEGAL : state;
    const next = before.version + 1;
    return version === undefined || version === next ? this.#stateOf(next, value) : ILLEGAL;
  }

  observes(op: number): boolean {
    return this.#ops.at(op).f === 'read';
  }

  enables(earlier: number, op: number): boolean {
    return !this.observes(earlier) && this.#ops.at(op).isAnswered;
  }

  wants(op: number): number {
    const { f, version, value, expected } = this.#ops.at(op);
    if (version === undefined) return NO_STATE;
    if (f === 'read') return value === undefined ? NO_STATE : this.#stateOf(version, value);
    return f === 'cas' ? this.#stateOf(version - 1, expected) : NO_STATE;
  }

  gives(op: number): number {
    const { version, value } = this.#ops.at(op);
    return version === undefined || value === undefined ? NO_STATE : this.#stateOf(version, value);
  }

  mayBecome(state: number, other: number): boolean {
    return state === other || this.#states.at(state).version < this.#states.at(other).version;
  }

  forget(op: number): number {
    if (this.observes(op)) return op;
    return this.#ops.idOf({ ...this.#ops.at(op), version: undefined, isAnswered: false });
  }

  anonymous(op: number): number {
    return op;
  }

  showRequest(op: number): string {
    const { f, value, expected } = this.#ops.at(op);
    if (f === 'read') return f;
    return f === 'cas' ? `cas ${expected} to ${value}` : `write ${value}`;
  }

  showReply(op: number): string {
    const { f, version, value, isAnswered } = this.#ops.at(op);
    if (!isAnswered) return 'no answer';
    const parts = [f === 'read' ? value : 'ok', version !== undefined && `version ${version}`];
    return parts.filter(Boolean).join(', ');
  }

  showState(state: number): string {
    const { version, value } = this.#states.at(state);
    return `${value}, version ${version}`;
  }

  #stateOf(version: number, value = NIL): number {
    return this.#states.idOf({ version, value });
  }
}
