/**
 * # Calls to a key-value store
 *
 * Each key is a partition, because calls to different keys are independent. The state of a key is its value, or that
 * it has none. Requests that are malformed or too long get an `invalidRequest` and change nothing.
 *
 * If the store has a budget, keys do depend on each other: a set fails if the other keys leave too little space. Two
 * things are checked about such failures. A full store still accepts a value that is no longer than the current one, so
 * a failure is wrong if the key has a value as long as the new one. And some budget must explain all failures: see
 * `budget.ts`.
 *
 * Values are numbered from 3; 0 means no value. An operation is encoded as `value * KINDS + kind`.
 */
import { MAX_REPLY_BYTES } from '../../../spec/apps/application.ts';
import { ENTRY_BYTES, keyValue } from '../../../spec/apps/keyValue.ts';
import {
  decodeReply,
  decodeRequest,
  encodeReply,
  type KeyValueReply,
  type KeyValueRequest,
} from '../../../spec/apps/keyValueMessages.ts';
import { type Bytes, ofUtf8 } from '../../../spec/framework/bytes.ts';
import { show } from '../../../spec/framework/difference.ts';
import {
  type CallModel,
  type CrossPartitionViolation,
  ImpossibleReply,
  type PartitionedCall,
} from '../../framework/linearizability.ts';
import { ILLEGAL, NO_STATE } from '../../framework/linearizing/machine.ts';
import type { CallTable } from '../../framework/linearizing/timeline.ts';
import { findUnexplained, type KeySizes, type SizeObservation } from './budget.ts';

/** The state of a key that has no value. */
const NONE = 0;

/** A value that no call sets or gets, perhaps because it is too long to be read. */
const ANY = 1;

/** A value that is set and never read, although it could be. */
const UNREAD = 2;

/** The kinds of operations: each is a request type with a reply type. */
const GET_FOUND = 0;
const GET_UNFOUND = 1;
/** The value is too long for a reply. */
const GET_INVALID = 2;
const SET = 3;
const SET_UNANSWERED = 4;
const DELETE_FOUND = 5;
const DELETE_UNFOUND = 6;
const DELETE_UNANSWERED = 7;
/** The store was full. */
const SET_FAILED = 8;

const KINDS = 9;

const REPLIES: Readonly<Record<KeyValueRequest['type'], Readonly<Record<string, number>>>> = {
  get: { getFound: GET_FOUND, getUnfound: GET_UNFOUND, invalidRequest: GET_INVALID },
  set: { setSuccess: SET, setFailure: SET_FAILED },
  delete: { deleteFound: DELETE_FOUND, deleteUnfound: DELETE_UNFOUND },
};

const REPLY_CLAUSES: Readonly<Record<KeyValueRequest['type'], string>> = {
  get: 'a get is answered with a value, or that there is none',
  set: 'a set is answered with success, or that the store is full',
  delete: 'a delete is answered with whether there was a value',
};

const INVALID = encodeReply({ type: 'invalidRequest' });

/** Only requests longer than this can have an oversized key or value. */
const LONG_REQUEST = 0x10_0000;

/** Only values longer than this can be too long for a reply; a code unit is at most three bytes. */
const LONG_VALUE = Math.floor(MAX_REPLY_BYTES / 3) - 8;

export class KeyValueCalls implements CallModel {
  readonly service = 'kv';
  readonly initial = NONE;
  readonly others = [NONE, ANY];
  readonly #numbers = new Map<string, number>();
  readonly #values: string[] = ['', 'some value', 'some value'];
  /** The UTF-8 lengths of values, computed on demand. */
  readonly #sizes: number[] = [];
  /** For each size, the state that represents all unread values of that size. */
  readonly #unread = new Map<number, number>();
  /** Whether the store was ever full. Only then do the lengths of values matter. */
  #wasFull = false;
  hasObservation = false;

  read(request: Bytes, reply: Bytes | undefined): PartitionedCall | undefined {
    const decodedRequest = decodeRequest(request);
    if (decodedRequest === undefined || isTooLong(request)) {
      if (reply === undefined || reply === INVALID) return undefined;
      throw impossibleReply('what is no request is answered so', decodedRequest, reply);
    }
    const partition = decodedRequest.key;
    if (reply === undefined) {
      if (decodedRequest.type === 'get') return undefined;
      const isSet = decodedRequest.type === 'set';
      const op = isSet ? this.#op(SET_UNANSWERED, decodedRequest.value) : DELETE_UNANSWERED;
      return { partition, op };
    }
    const decodedReply = decodeReply(reply);
    const kind = decodedReply && REPLIES[decodedRequest.type][decodedReply.type];
    if (kind === undefined)
      throw impossibleReply(REPLY_CLAUSES[decodedRequest.type], decodedRequest, reply);
    if (kind === SET_FAILED) this.#wasFull = true;
    this.hasObservation ||= kind !== SET;
    const value = decodedRequest.type === 'set' ? decodedRequest.value : valueFound(decodedReply);
    return { partition, op: value === undefined ? kind : this.#op(kind, value) };
  }

  step(state: number, op: number): number {
    switch (kindOf(op)) {
      case GET_FOUND:
        return state === valueIn(op) ? state : ILLEGAL;
      case GET_INVALID:
        return state !== NONE && this.#isTooLongToRead(state) ? state : ILLEGAL;
      case GET_UNFOUND:
      case DELETE_UNFOUND:
        return state === NONE ? NONE : ILLEGAL;
      case DELETE_FOUND:
        return state === NONE ? ILLEGAL : NONE;
      case DELETE_UNANSWERED:
        return NONE;
      case SET_FAILED:
        return this.#isShorter(state, valueIn(op)) ? state : ILLEGAL;
      default:
        return valueIn(op);
    }
  }

  observes(op: number): boolean {
    const kind = kindOf(op);
    return kind <= GET_INVALID || kind === DELETE_UNFOUND || kind === SET_FAILED;
  }

  enables(earlier: number, op: number): boolean {
    const before = kindOf(earlier);
    const sets = before === SET || before === SET_UNANSWERED;
    switch (kindOf(op)) {
      case GET_FOUND:
        return sets && valueIn(earlier) === valueIn(op);
      case GET_INVALID:
      case DELETE_FOUND:
        return sets;
      case GET_UNFOUND:
      case DELETE_UNFOUND:
        return before === DELETE_FOUND || before === DELETE_UNANSWERED;
      case SET_FAILED:
        return sets ? this.#isShorter(valueIn(earlier), valueIn(op)) : before !== SET_FAILED;
      default:
        return false;
    }
  }

  wants(op: number): number {
    switch (kindOf(op)) {
      case GET_FOUND:
        return valueIn(op);
      case GET_UNFOUND:
      case DELETE_UNFOUND:
        return NONE;
      default:
        return NO_STATE;
    }
  }

  gives(op: number): number {
    const kind = kindOf(op);
    if (kind === GET_INVALID || kind === SET_FAILED) return NO_STATE;
    return kind < DELETE_FOUND ? valueIn(op) : NONE;
  }

  forget(op: number): number {
    switch (kindOf(op)) {
      case SET:
        return op - SET + SET_UNANSWERED;
      case DELETE_FOUND:
        return DELETE_UNANSWERED;
      default:
        return op;
    }
  }

  anonymous(op: number): number {
    if (kindOf(op) !== SET_UNANSWERED) return op;
    const value = valueIn(op);
    if (!this.#wasFull)
      return (this.#isTooLongToRead(value) ? ANY : UNREAD) * KINDS + SET_UNANSWERED;
    return this.#isTooLongToRead(value) ? op : this.#unreadLike(value) * KINDS + SET_UNANSWERED;
  }

  judgeTogether(partitions: ReadonlyMap<string, CallTable>): CrossPartitionViolation | undefined {
    if (!this.#wasFull) return undefined;
    const keys = [...partitions].map(([key, table]) => this.#sizesIn(key, table));
    const unexplained = findUnexplained(keys);
    if (unexplained === undefined) return undefined;
    const [partition, table] = [...partitions][unexplained.key] as [string, CallTable];
    const failed = [...table.op.keys()].filter((row) => kindOf(table.op[row]) === SET_FAILED);
    const row = failed[unexplained.rejection] as number;
    return {
      partition,
      row,
      rows: [row],
      clause: 'a store is not full that held more before or after',
    };
  }

  /** Collects the sizes of a key that its calls imply. */
  #sizesIn(key: string, { op, invoked, completed }: CallTable): KeySizes {
    const changes: SizeObservation[] = [];
    const seen: SizeObservation[] = [];
    const rejected: SizeObservation[] = [];
    const overhead = ENTRY_BYTES + ofUtf8(key).length;
    for (const [row, operation] of op.entries()) {
      const kind = kindOf(operation);
      const isDeleted = kind === DELETE_FOUND || kind === DELETE_UNANSWERED;
      const bytes = isDeleted ? 0 : overhead + this.#sizeOf(valueIn(operation));
      const observation = { from: invoked[row] as number, to: completed[row] as number, bytes };
      if (isDeleted || kind === SET || kind === SET_UNANSWERED) changes.push(observation);
      if (kind === SET || kind === GET_FOUND) seen.push(observation);
      if (kind === SET_FAILED) rejected.push(observation);
    }
    return { changes, seen, rejected };
  }

  showRequest(op: number): string {
    const kind = kindOf(op);
    if (kind <= GET_INVALID) return 'get';
    return kind <= SET_UNANSWERED || kind === SET_FAILED
      ? `set ${this.showState(valueIn(op))}`
      : 'delete';
  }

  showReply(op: number): string {
    switch (kindOf(op)) {
      case GET_FOUND:
        return this.showState(valueIn(op));
      case GET_UNFOUND:
        return 'no value';
      case GET_INVALID:
        return 'invalid request';
      case SET:
        return 'done';
      case DELETE_FOUND:
        return 'deleted';
      case DELETE_UNFOUND:
        return 'nothing to delete';
      case SET_FAILED:
        return 'the store is full';
      default:
        return 'no answer';
    }
  }

  showState(state: number): string {
    if (state === ANY || state === UNREAD) return 'some value';
    return state === NONE ? 'no value' : show(this.#values[state], MAX_SHOWN_LENGTH);
  }

  #op(kind: number, value: string): number {
    let number = this.#numbers.get(value);
    if (number === undefined) {
      number = this.#values.push(value) - 1;
      this.#numbers.set(value, number);
    }
    return number * KINDS + kind;
  }

  /** True if the key's value in `state` may be shorter than `value`. That includes an unknown value. */
  #isShorter(state: number, value: number): boolean {
    return state <= UNREAD || this.#sizeOf(state) < this.#sizeOf(value);
  }

  #sizeOf(value: number): number {
    this.#sizes[value] ??= ofUtf8(this.#values[value] as string).length;
    return this.#sizes[value];
  }

  /** Returns the state that represents all unread values of the same size. */
  #unreadLike(value: number): number {
    const size = this.#sizeOf(value);
    let number = this.#unread.get(size);
    if (number === undefined) {
      number = this.#values.push('some value') - 1;
      this.#sizes[number] = size;
      this.#unread.set(size, number);
    }
    return number;
  }

  #isTooLongToRead(state: number): boolean {
    const value = this.#values[state] as string;
    return state === ANY || (value.length > LONG_VALUE && !fitsIntoReply(value));
  }
}

const MAX_SHOWN_LENGTH = 60;

const kindOf = (op = 0): number => op % KINDS;

const valueIn = (op: number): number => Math.floor(op / KINDS);

const valueFound = (reply: KeyValueReply | undefined): string | undefined =>
  reply?.type === 'getFound' ? reply.value : undefined;

const fitsIntoReply = (value: string): boolean =>
  encodeReply({ type: 'getFound', value }).length <= MAX_REPLY_BYTES;

/** Whether a request has a key or a value that is too long. */
const isTooLong = (request: Bytes): boolean =>
  request.length > LONG_REQUEST && keyValue.handle(keyValue.initial, request).reply === INVALID;

const impossibleReply = (
  clauseName: string,
  decodedRequest: KeyValueRequest | undefined,
  reply: Bytes,
): ImpossibleReply =>
  new ImpossibleReply(
    clauseName,
    show(decodedRequest ?? 'no request'),
    show(decodeReply(reply) ?? reply),
  );
