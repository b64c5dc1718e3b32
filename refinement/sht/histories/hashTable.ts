/**
 * # Calls to a hash table
 *
 * The model for linearizability checks. Each key is a partition, because calls to different keys are independent. Its
 * state is its value, or the absence of one. The reply to a set only echoes the value, so only gets reveal the state.
 *
 * A call that was redirected or rejected has not taken effect. Shard commands are not calls.
 *
 * Values are interned as ids from 2; 0 means no value. An operation is encoded as `id * KINDS + kind`.
 */
import type { Key, Value } from '../../../protocol/sht/keys.ts';
import type { Content } from '../../../protocol/sht/messages.ts';
import type { Bytes } from '../../../spec/framework/bytes.ts';
import { show } from '../../../spec/framework/difference.ts';
import { ofBytes } from '../../framework/byteStrings.ts';
import {
  type CallModel,
  ImpossibleReply,
  type PartitionedCall,
} from '../../framework/linearizability.ts';
import { ILLEGAL, NO_STATE } from '../../framework/linearizing/machine.ts';
import { readContent } from '../wire.ts';

/** The state of a key that has no value. */
const NONE = 0;

/** A value that is set and never read. */
const UNREAD = 1;

const GET = 0;
const SET = 1;
const SET_UNANSWERED = 2;

const KINDS = 3;

type GetOrSet = Extract<Content, { readonly type: 'get' | 'set' }>;

/** Requests and replies are the contents of single messages. */
export class HashTableCalls implements CallModel {
  readonly service = 'sht';
  readonly initial = NONE;
  readonly others = [UNREAD];
  readonly #ids = new Map<Value, number>();
  readonly #values: Value[] = ['', ''];
  hasObservation = false;

  read(request: Bytes, reply: Bytes | undefined): PartitionedCall | undefined {
    const call = contentOf(request);
    if (call?.type !== 'get' && call?.type !== 'set') {
      throw impossible('a get or a set is asked', call, reply);
    }
    const partition = nameOf(call.key);
    if (reply === undefined) {
      if (call.type === 'get') return undefined;
      return { partition, op: this.#op(SET_UNANSWERED, call.value) };
    }
    const answer = contentOf(reply);
    if (answer?.type === 'redirect' || answer?.type === 'refusal') return undefined;
    if (answer?.type === 'done' && call.type === 'set') {
      return { partition, op: this.#op(SET, call.value) };
    }
    if (answer?.type !== 'reply') throw impossible('a request is answered', call, reply);
    if (answer.key !== call.key) {
      throw impossible('a request is answered for its key', call, reply);
    }
    this.hasObservation ||= call.type === 'get';
    if (call.type === 'get') return { partition, op: this.#op(GET, answer.value) };
    if (answer.value !== call.value) {
      throw impossible('a set is answered with the value set', call, reply);
    }
    return { partition, op: this.#op(SET, call.value) };
  }

  step(state: number, op: number): number {
    if (op % KINDS !== GET) return stateIn(op);
    return state === stateIn(op) ? state : ILLEGAL;
  }

  observes(op: number): boolean {
    return op % KINDS === GET;
  }

  enables(earlier: number, op: number): boolean {
    return op % KINDS === GET && earlier % KINDS !== GET && stateIn(earlier) === stateIn(op);
  }

  wants(op: number): number {
    return op % KINDS === GET ? stateIn(op) : NO_STATE;
  }

  gives(op: number): number {
    return stateIn(op);
  }

  forget(op: number): number {
    return op % KINDS === SET ? op - SET + SET_UNANSWERED : op;
  }

  anonymous(op: number): number {
    return op % KINDS === SET_UNANSWERED ? UNREAD * KINDS + SET_UNANSWERED : op;
  }

  showRequest(op: number): string {
    if (op % KINDS === GET) return 'get';
    return stateIn(op) === NONE ? 'delete' : `set ${this.showState(stateIn(op))}`;
  }

  showReply(op: number): string {
    switch (op % KINDS) {
      case GET:
        return this.showState(stateIn(op));
      case SET:
        return 'done';
      default:
        return 'no answer';
    }
  }

  showState(state: number): string {
    if (state === UNREAD) return 'some value';
    return state === NONE ? 'no value' : show(this.#values[state], MAX_SHOWN_LENGTH);
  }

  #op(kind: number, value: Value | undefined): number {
    return (value === undefined ? NONE : this.#intern(value)) * KINDS + kind;
  }

  #intern(value: Value): number {
    let id = this.#ids.get(value);
    if (id === undefined) {
      id = this.#values.push(value) - 1;
      this.#ids.set(value, id);
    }
    return id;
  }
}

const MAX_SHOWN_LENGTH = 60;

const stateIn = (op: number): number => Math.floor(op / KINDS);

const nameOf = (key: Key): string => `key ${key}`;

const contentOf = (bytes: Bytes): Content | undefined => readContent(ofBytes(bytes), false);

const impossible = (
  expectation: string,
  call: GetOrSet | Content | undefined,
  reply: Bytes | undefined,
): ImpossibleReply =>
  new ImpossibleReply(
    expectation,
    describe(call),
    describe(reply === undefined ? reply : contentOf(reply)),
  );

function describe(content: Content | undefined): string {
  if (content === undefined) return 'no valid message';
  return 'key' in content ? `${content.type} ${nameOf(content.key)}` : content.type;
}
