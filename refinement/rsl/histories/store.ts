/**
 * # Calls to a store
 *
 * Each key is a partition, because calls to different keys are independent. A transaction joins the partitions of its
 * keys, and a range those of all keys in it: these calls need one order together.
 *
 * What a call does is taken from the pure application. States are numbered as they come up: each is a store that has
 * only the keys of its partition. Nothing else is known of them, so every order may have to be tried. That is quick
 * for histories of a few hundred calls by a few clients at a time, and for any number of them if few meet at a key. A
 * range over all keys of a large history makes it one partition, which may remain undecided.
 *
 * A history does not say which budget the store had. A full store refuses only what would make it larger, and that is
 * all that is checked here of such a reply.
 */
import { onlyReads, type Store, store } from '../../../spec/apps/store.ts';
import {
  decodeReply,
  decodeRequest,
  encodeEntry,
  isAnswer,
  isFailure,
  type Range,
  type StoreReply,
  type StoreRequest,
} from '../../../spec/apps/storeMessages.ts';
import type { Bytes } from '../../../spec/framework/bytes.ts';
import { show } from '../../../spec/framework/difference.ts';
import {
  type CallModel,
  ImpossibleReply,
  type PartitionedCall,
} from '../../framework/linearizability.ts';
import { ILLEGAL, NO_STATE } from '../../framework/linearizing/machine.ts';

interface Operation {
  readonly request: Bytes;
  readonly reply: Bytes | undefined;
  /** Whether it changes nothing where this is its reply. */
  readonly observes: boolean;
  /** The only state in which this is the reply, if there is one. */
  readonly wants: number;
}

/** Operations have lower numbers. */
const MOST_OPERATIONS = 2 ** 26;

export class StoreCalls implements CallModel {
  readonly service = 'store';
  readonly initial = 0;
  readonly others = [];
  readonly #states: Store[] = [store.initial as Store];
  readonly #stateNumbers = new Map<Bytes, number>([['', 0]]);
  readonly #shown: string[] = [];
  readonly #operations: Operation[] = [];
  readonly #operationNumbers = new Map<string, number>();
  /** The steps that were taken before, by state and operation. */
  readonly #steps = new Map<number, number>();
  /** For each key another of its partition, or itself. */
  readonly #joined = new Map<Bytes, Bytes>();
  /** Ranges whose keys are not joined yet, since others may come. */
  readonly #ranges: Range[] = [];

  read(request: Bytes, reply: Bytes | undefined): PartitionedCall | undefined {
    const asked = decodeRequest(request);
    const answered = reply === undefined ? undefined : decodeReply(reply);
    const isPossible = answered !== undefined && isAnswer(answered, asked);
    if (reply !== undefined && !isPossible) {
      const shown = show(answered ?? reply);
      throw new ImpossibleReply('a reply answers its request', showRequest(asked), shown);
    }
    if (asked === undefined || (answered === undefined && onlyReads(asked))) return undefined;
    const keys = keysOf(asked);
    const [partition = ''] = keys;
    for (const key of keys) this.#join(key, partition);
    if (asked.type === 'range') this.#ranges.push(asked);
    return { partition, op: this.#numberOf(request, reply) };
  }

  partitionOf(name: string): string {
    for (const { from, to } of this.#ranges.splice(0)) {
      for (const key of this.#joined.keys()) {
        if (from <= key && (to === '' || key < to)) this.#join(key, from);
      }
    }
    return this.#rootOf(name);
  }

  step(state: number, op: number): number {
    const at = state * MOST_OPERATIONS + op;
    let next = this.#steps.get(at);
    if (next === undefined) {
      next = this.#handle(this.#states[state] as Store, this.#operations[op] as Operation);
      this.#steps.set(at, next);
    }
    return next;
  }

  #handle(before: Store, { request, reply }: Operation): number {
    const isFull = reply !== undefined && saysFull(reply);
    const application = isFull ? (store.limitedTo?.(before.bytes) ?? store) : store;
    const handled = application.handle(before, request);
    const isRight =
      reply === undefined || (isFull ? saysFull(handled.reply) : handled.reply === reply);
    return isRight ? this.#numberOfState(handled.state as Store) : ILLEGAL;
  }

  observes(op: number): boolean {
    return (this.#operations[op] as Operation).observes;
  }

  enables(earlier: number): boolean {
    return !this.observes(earlier);
  }

  wants(op: number): number {
    return (this.#operations[op] as Operation).wants;
  }

  gives(): number {
    return NO_STATE;
  }

  forget(op: number): number {
    return this.#numberOf((this.#operations[op] as Operation).request, undefined);
  }

  anonymous(op: number): number {
    return op;
  }

  showRequest(op: number): string {
    return showRequest(decodeRequest((this.#operations[op] as Operation).request));
  }

  showReply(op: number): string {
    const { reply } = this.#operations[op] as Operation;
    return reply === undefined ? 'no answer' : show(decodeReply(reply), LONGEST);
  }

  showState(state: number): string {
    this.#shown[state] ??= show((this.#states[state] as Store).entries, LONGEST);
    return this.#shown[state];
  }

  #numberOf(request: Bytes, reply: Bytes | undefined): number {
    const name = `${request.length} ${request}${reply ?? ' '}`;
    let number = this.#operationNumbers.get(name);
    if (number === undefined) {
      const asked = decodeRequest(request) as StoreRequest;
      const answered = reply === undefined ? undefined : decodeReply(reply);
      const observes = isWithoutEffect(asked, answered);
      const wants = this.#listed(asked, answered);
      number = this.#operations.push({ request, reply, observes, wants }) - 1;
      this.#operationNumbers.set(name, number);
    }
    return number;
  }

  /** The state of which all entries were listed. */
  #listed(request: StoreRequest, reply: StoreReply | undefined): number {
    if (request.type !== 'range' || request.from + request.to !== '' || request.keysOnly) {
      return NO_STATE;
    }
    if (reply?.type !== 'entries' || reply.more) return NO_STATE;
    const state = store.deserialize(reply.entries.map(encodeEntry).join(''));
    return state === undefined ? NO_STATE : this.#numberOfState(state as Store);
  }

  #numberOfState(state: Store): number {
    const bytes = store.serialize(state);
    let number = this.#stateNumbers.get(bytes);
    if (number === undefined) {
      number = this.#states.push(state) - 1;
      this.#stateNumbers.set(bytes, number);
    }
    return number;
  }

  #join(key: Bytes, other: Bytes): void {
    this.#joined.set(this.#rootOf(key), this.#rootOf(other));
  }

  /** The key that stands for a partition. */
  #rootOf(key: Bytes): Bytes {
    let root = key;
    for (;;) {
      const next = this.#joined.get(root) ?? root;
      if (next === root) break;
      root = next;
    }
    this.#joined.set(key, root);
    return root;
  }
}

const LONGEST = 60;

/** The keys that a request concerns; of a range the first, whether it is there or not. */
function keysOf(request: StoreRequest): readonly Bytes[] {
  switch (request.type) {
    case 'range':
      return [request.from];
    case 'transaction': {
      const { conditions, operations, otherwise } = request;
      return [...conditions, ...operations, ...otherwise].map(({ key }) => key);
    }
    default:
      return 'key' in request ? [request.key] : [];
  }
}

/** Whether a call that was answered so has changed nothing. */
function isWithoutEffect(request: StoreRequest, reply: StoreReply | undefined): boolean {
  if (reply === undefined) return false;
  if (onlyReads(request) || isFailure(reply) || reply.type === 'aborted') return true;
  if (request.type !== 'transaction' || reply.type !== 'committed')
    return reply.type === 'notDeleted';
  return (reply.holds ? request.operations : request.otherwise).every(onlyReads);
}

/** Whether a store was full, in the reply to an operation or to a transaction. */
function saysFull(bytes: Bytes): boolean {
  const reply = decodeReply(bytes);
  return (reply?.type === 'aborted' ? reply.reply : reply)?.type === 'full';
}

const showRequest = (request: StoreRequest | undefined): string => {
  if (request === undefined) return 'no request';
  const { type, ...others } = request;
  return `${type} ${show(others, LONGEST)}`;
};
