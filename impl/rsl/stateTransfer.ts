/**
 * # State transfer
 *
 * A replica that has fallen behind further than others remember takes over the state of one.
 *
 * Follows Impl/RSL/ExecutorModel.i.dfy of IronFleet.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { Service } from '../apps/service.ts';
import { deserializeInSteps, snapshotOf } from '../apps/snapshots.ts';
import { sendChunked } from '../framework/chunkedTransfer.ts';
import type { ChunkedMessage, Io } from '../framework/io.ts';
import { isBelow } from './ballot.ts';
import type { Configuration } from './configuration.ts';
import type { ExecutorContext } from './executor.ts';
import { voteLookahead } from './learner.ts';
import {
  CASE_OFFSET,
  type Message,
  marshal,
  marshalSupplyHeader,
  marshalSupplyTrailer,
  parse,
  SUPPLY_HEADER,
  type SupplyMetadata,
} from './messages.ts';
import { RememberedReply, ReplyCache } from './replyCache.ts';
import type { Retry } from './retry.ts';

/** What is seen of a replica when it takes over a state, or gives its own. */
export interface Transferring extends ExecutorContext {
  readonly retry: Retry;
  /** The longest message that other replicas take, in bytes. */
  readonly longestMessage: number;
  readonly counters: ExecutorContext['counters'] & { malformed: number };
  readonly observer: ExecutorContext['observer'] & {
    /** Another replica needs the state, which cannot be sent; `why` says so in words. */
    stateTooLarge?(why: string): void;
  };
  /** Services in states that others have supplied, by the messages, which are yet to be received. */
  readonly preparedStates: WeakMap<Uint8Array, Service>;
}

/**
 * A new leader begins where this replica has not come yet: as the original it asks everyone for their
 * state. Otherwise it asks one after the other, when it is stuck.
 */
export function requestState(r: Transferring, io: Io, msg: Message & { type: 'startingPhase2' }) {
  const { ballot, logTruncationPoint: operation } = msg;
  if (!r.constants.parameters.compatible) return 'ignore';
  if (operation <= r.executor.operationsComplete) return 'ignore';
  r.broadcast(io, marshal({ type: 'appStateRequest', ballot, operation }));
  return 'requestState';
}

/**
 * Gives the whole state to a replica that has fallen behind: the state of now, which is written while
 * this replica goes on.
 */
export function supplyState(
  r: Transferring,
  io: Io,
  src: EndPoint,
  { ballot, operation }: Message & { type: 'appStateRequest' },
): string {
  const { operationsComplete, maxBallotReflected } = r.executor;
  if (isBelow(ballot, maxBallotReflected) || operationsComplete < operation) return 'ignore';
  sendChunked(io, src, () => new StateInPieces(r));
  return 'supplyState';
}

/**
 * The state as it is when this is made. One that is too large is no reason to end: this replica goes
 * on, and only those that have fallen behind cannot.
 */
class StateInPieces implements ChunkedMessage, Iterator<Uint8Array> {
  readonly #replica: Transferring;
  readonly #told: SupplyMetadata;
  #app: Iterator<Uint8Array> | undefined;
  /** The replies and the members. */
  readonly #end: Iterator<Uint8Array>;
  /** How many bytes of the application's state and of the whole message have been handed out. */
  #appBytes = 0;
  #bytes = SUPPLY_HEADER;
  #isTooLarge = false;

  constructor(r: Transferring) {
    const { app, operationsComplete: operation, maxBallotReflected: ballot } = r.executor;
    const { configurations } = r.executor;
    const { compatible } = r.constants.parameters;
    const replyCache = compatible ? undefined : [...r.executor.replyCache];
    this.#replica = r;
    this.#told = { type: 'appStateSupply', ballot, operation, replyCache, configurations };
    this.#end = marshalSupplyTrailer(this.#told);
    this.#try(() => {
      this.#app = snapshotOf(app);
    });
  }

  get pieces(): Iterator<Uint8Array> {
    return this;
  }

  header(): Uint8Array | undefined {
    return this.#isTooLarge ? undefined : marshalSupplyHeader(this.#told, this.#appBytes);
  }

  next(): IteratorResult<Uint8Array> {
    const piece = this.#try(() => this.#nextPiece());
    const { longestMessage } = this.#replica;
    this.#bytes += piece?.length ?? 0;
    if (this.#bytes > longestMessage) {
      this.#refuse(`it takes more than the ${longestMessage} bytes that can be sent`);
    }
    if (piece === undefined || this.#isTooLarge) return { done: true, value: undefined };
    return { done: false, value: piece };
  }

  return(): IteratorResult<Uint8Array> {
    this.#app?.return?.();
    this.#app = undefined;
    return { done: true, value: undefined };
  }

  #nextPiece(): Uint8Array | undefined {
    const { done, value } = this.#app?.next() ?? { done: true };
    if (done) {
      this.#app = undefined;
      return this.#end.next().value;
    }
    this.#appBytes += value.length;
    return value;
  }

  /** What the platform says of arrays and strings that are too long. */
  #try<T>(act: () => T): T | undefined {
    try {
      return act();
    } catch (cause) {
      if (!(cause instanceof RangeError)) throw cause;
      this.#refuse(cause.message);
      return undefined;
    }
  }

  #refuse(why: string): void {
    this.#isTooLarge = true;
    this.return();
    this.#replica.observer.stateTooLarge?.(why);
  }
}

/** Whether these bytes, if they are a message, are a state with its replies. */
export const isSupply = (bytes: Uint8Array): boolean =>
  bytes[0] === 0
  && (bytes[CASE_OFFSET] === 11 || bytes[CASE_OFFSET] === 13 || bytes[CASE_OFFSET] === 15);

/**
 * Restores the service from a message that is yet to be received, in steps: this replica goes on
 * meanwhile.
 */
export function* prepareState(r: Transferring, bytes: Uint8Array): Generator<unknown> {
  const msg = parse(bytes, r.constants.parameters.compatible);
  if (msg?.type !== 'appStateSupply') return;
  try {
    r.preparedStates.set(bytes, yield* deserializeInSteps(r.service, msg.app));
  } catch {
    // It is no state, which is told when it is received.
  }
}

/**
 * Takes over the state of a replica that is ahead, and with it its memory of clients. `prepared` is the
 * service in this state, if it has been restored already.
 */
export function adoptState(
  r: Transferring,
  msg: Message & { type: 'appStateSupply' },
  prepared?: Service,
): string {
  const { executor, constants, proposer } = r;
  const { compatible } = constants.parameters;
  r.retry.noteState(bytesOf(msg));
  if (msg.operation <= executor.operationsComplete) return 'ignore';
  if (!compatible && msg.replyCache === undefined) return 'ignore';
  if (r.membership.mayChange && msg.configurations === undefined) return 'ignore';
  const app = prepared ?? restore(r, msg.app);
  if (app === undefined) return 'ignore';
  r.journal?.onStateAdopted();
  executor.app = app;
  executor.operationsComplete = msg.operation;
  executor.maxBallotReflected = msg.ballot;
  executor.decided = undefined;
  if (!compatible) executor.replyCache = remembered(msg.replyCache ?? []);
  if (r.membership.mayChange) r.membership.adopt((msg.configurations ?? []).map(withoutMessage));
  r.noteProgress();
  r.learner.forgetBefore(msg.operation);
  r.earlyVotes.forgetBefore(msg.operation);
  r.earlyVotes.deliver(msg.operation, msg.operation + voteLookahead(r));
  if (!compatible) r.election.onStateAdopted(executor.replyCache);
  proposer.noteSettled(msg.operation, executor.replyCache);
  return 'adoptState';
}

/** The file of a configuration is a part of the message, which need not be kept. */
const withoutMessage = (one: Configuration): Configuration => ({ ...one, file: one.file.slice() });

/** How many bytes a state has, but for its lengths. */
function bytesOf({ app, replyCache = [] }: Message & { type: 'appStateSupply' }): number {
  let bytes = app.length;
  for (const [, { reply }] of replyCache) if (typeof reply !== 'number') bytes += reply.length;
  return bytes;
}

/** The service in a state that was told, if it is one. */
function restore({ service, counters }: Transferring, state: Uint8Array): Service | undefined {
  try {
    return service.deserialize(state);
  } catch {
    counters.malformed++;
    return undefined;
  }
}

function remembered(cache: NonNullable<(Message & { type: 'appStateSupply' })['replyCache']>) {
  const replies = new ReplyCache();
  for (const [client, { seqno, reply }] of cache) {
    replies.set(client, new RememberedReply(seqno, reply));
  }
  return replies;
}
