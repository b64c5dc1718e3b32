/**
 * # State transfer
 *
 * A replica that has fallen behind the other replicas' logs adopts a snapshot from one of them.
 *
 * Follows Impl/RSL/ExecutorModel.i.dfy of IronFleet.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { Service } from '../apps/service.ts';
import { deserializeInSteps, snapshotOf } from '../apps/snapshots.ts';
import { sendChunked } from '../framework/chunkedTransfer.ts';
import type { ChunkedMessage, Io } from '../framework/io.ts';
import type { RepeatFinder } from '../framework/repeats.ts';
import { isBelow } from './ballot.ts';
import type { MemberConfiguration } from './configuration.ts';
import type { ExecutorContext } from './executor.ts';
import { voteLookahead } from './learner.ts';
import type { Links } from './links.ts';
import {
  type Message,
  marshal,
  marshalSupplyHeader,
  marshalSupplyTrailer,
  parse,
  SUPPLY_HEADER,
  type SupplyMetadata,
  wireTypeOf,
} from './messages.ts';
import { EncodedReply, ReplyCache } from './replyCache.ts';
import type { Retry } from './retry.ts';

/** The part of a replica that sends and adopts snapshots. */
export interface StateTransferContext extends ExecutorContext {
  readonly retry: Retry;
  readonly links: Links;
  readonly acceptor: { readonly lastCheckpointed: readonly number[] };
  /** The longest message that other replicas accept, in bytes. */
  readonly longestMessage: number;
  readonly counters: ExecutorContext['counters'] & { malformed: number };
  readonly observer: ExecutorContext['observer'] & {
    /** Called when another replica needs a snapshot that is too large to send. */
    stateTooLarge?(reason: string): void;
  };
  /** Services deserialised in advance, keyed by the snapshot message that has yet to be received. */
  readonly preparedStates: WeakMap<Uint8Array, Service>;
}

/**
 * In compatible mode, broadcasts a snapshot request if a new leader starts ahead of this replica. Otherwise snapshots
 * are requested from one replica at a time, and only when this one is stuck.
 */
export function requestState(
  r: StateTransferContext,
  io: Io,
  msg: Message & { type: 'startingPhase2' },
) {
  const { ballot, logTruncationPoint: operation } = msg;
  if (!r.constants.parameters.compatible) return 'ignore';
  if (operation <= r.executor.operationsComplete) return 'ignore';
  r.broadcast(io, marshal({ type: 'appStateRequest', ballot, operation }));
  return 'requestState';
}

/**
 * Sends a snapshot of the current state to a lagging replica. It is encoded incrementally, while this replica keeps
 * running.
 */
export function supplyState(
  r: StateTransferContext,
  io: Io,
  src: EndPoint,
  { ballot, operation }: Message & { type: 'appStateRequest' },
): string {
  const { operationsComplete, maxBallotReflected } = r.executor;
  if (isBelow(ballot, maxBallotReflected) || operationsComplete < operation) return 'ignore';
  const begin = () => new ChunkedSnapshot(r);
  if (withholdsState(r, src, operation)) io.lose?.(src, begin);
  else sendChunked(io, src, begin);
  r.catchUp.onStateSupplied();
  return 'supplyState';
}

/**
 * True if this replica's state is provisional, if the requester may be unable to read it, or if the majority disagrees
 * with it and another replica can supply its own. The requester then turns to the next source.
 */
function withholdsState(r: StateTransferContext, requester: EndPoint, operation: number): boolean {
  const { policy, constants, membership, links, acceptor } = r;
  const versionOf = (replica: EndPoint): number => policy?.versionOf?.(replica) ?? 1;
  if (policy?.isProvisional?.() || versionOf(constants.me) > versionOf(requester)) return true;
  if (!policy?.isOutvoted?.(constants.me)) return false;
  const linked = links.linksOf(membership.indices.get(requester) ?? -1);
  return [...membership.sources].some(
    ([other, index]) =>
      other !== requester
      && !policy.isOutvoted?.(other)
      && versionOf(other) <= versionOf(requester)
      && (linked?.has(index) ?? links.works(index))
      && (acceptor.lastCheckpointed[index] ?? 0)
        >= Math.min(operation, r.executor.checkpoint ?? operation),
  );
}

/**
 * A snapshot of the state at construction time. An oversized snapshot is not fatal: this replica continues, but lagging
 * replicas cannot catch up.
 */
class ChunkedSnapshot implements ChunkedMessage, Iterator<Uint8Array> {
  readonly #replica: StateTransferContext;
  readonly #metadata: SupplyMetadata;
  #app: Iterator<Uint8Array> | undefined;
  /** The reply cache and the configurations. */
  readonly #trailer: Iterator<Uint8Array>;
  /** Bytes produced so far: of the application state, and of the entire message. */
  #appBytes = 0;
  #bytes = SUPPLY_HEADER;
  #isTooLarge = false;
  readonly findRepeats: RepeatFinder;

  constructor(r: StateTransferContext) {
    const { app, operationsComplete: operation, maxBallotReflected: ballot } = r.executor;
    const { forgotten, configurations } = r.executor;
    const { compatible } = r.constants.parameters;
    const replyCache = compatible ? undefined : [...r.executor.replyCache];
    this.#replica = r;
    this.#metadata = { type: 'appStateSupply', ballot, operation, replyCache, configurations };
    if (forgotten !== 0) this.#metadata = { ...this.#metadata, forgotten };
    this.#trailer = marshalSupplyTrailer(this.#metadata);
    this.#catchTooLarge(() => {
      this.#app = snapshotOf(app);
    });
    const findInApp = app.repeatFinder?.();
    this.findRepeats = (chunk) => (this.#app && findInApp?.(chunk)) ?? [];
  }

  get chunks(): Iterator<Uint8Array> {
    return this;
  }

  header(): Uint8Array | undefined {
    return this.#isTooLarge ? undefined : marshalSupplyHeader(this.#metadata, this.#appBytes);
  }

  next(): IteratorResult<Uint8Array> {
    const chunk = this.#catchTooLarge(() => this.#nextChunk());
    const { longestMessage } = this.#replica;
    this.#bytes += chunk?.length ?? 0;
    if (this.#bytes > longestMessage) {
      this.#abort(`it takes more than the ${longestMessage} bytes that can be sent`);
    }
    if (chunk === undefined || this.#isTooLarge) return { done: true, value: undefined };
    return { done: false, value: chunk };
  }

  return(): IteratorResult<Uint8Array> {
    this.#app?.return?.();
    this.#app = undefined;
    return { done: true, value: undefined };
  }

  #nextChunk(): Uint8Array | undefined {
    const { done, value } = this.#app?.next() ?? { done: true };
    if (done) {
      this.#app = undefined;
      return this.#trailer.next().value;
    }
    this.#appBytes += value.length;
    return value;
  }

  /** Aborts on a RangeError, which the runtime throws for arrays and strings that are too long. */
  #catchTooLarge<T>(run: () => T): T | undefined {
    try {
      return run();
    } catch (cause) {
      if (!(cause instanceof RangeError)) throw cause;
      this.#abort(cause.message);
      return undefined;
    }
  }

  #abort(reason: string): void {
    this.#isTooLarge = true;
    this.return();
    this.#replica.observer.stateTooLarge?.(reason);
  }
}

/** True if the case number is that of a snapshot with a reply cache: the `supplyWith…` cases of `messages.ts`. */
export const isSupply = (bytes: Uint8Array): boolean =>
  bytes[0] === 0 && wireTypeOf(bytes)?.startsWith('supplyWith') === true;

/** Deserialises a snapshot before its message is received. Works in steps, so that the replica keeps running. */
export function* prepareState(r: StateTransferContext, bytes: Uint8Array): Generator<unknown> {
  const msg = parse(bytes, r.constants.parameters.compatible);
  if (msg?.type !== 'appStateSupply' || msg.operation <= r.executor.operationsComplete) return;
  try {
    r.preparedStates.set(bytes, yield* deserializeInSteps(r.service, msg.app));
  } catch {
    // A malformed snapshot is counted when its message is received.
  }
}

/**
 * Adopts the state and reply cache of a replica that is ahead. `prepared` is the service, if it has already been
 * deserialised.
 */
export function adoptState(
  r: StateTransferContext,
  msg: Message & { type: 'appStateSupply' },
  prepared?: Service,
): string {
  const { executor, constants, proposer } = r;
  const { compatible } = constants.parameters;
  r.retry.onStateReceived(payloadBytes(msg));
  if (msg.operation <= executor.operationsComplete) return 'ignore';
  if (!compatible && msg.replyCache === undefined) return 'ignore';
  if (r.membership.mayChange && msg.configurations === undefined) return 'ignore';
  const app = prepared ?? restore(r, msg.app);
  if (app === undefined) return 'ignore';
  r.journal?.onStateAdopted();
  r.catchUp.clear();
  r.forwarding.forwarded.clear();
  executor.app = app;
  executor.operationsComplete = msg.operation;
  executor.maxBallotReflected = msg.ballot;
  executor.decided = undefined;
  if (!compatible) executor.replyCache = buildReplyCache(msg);
  if (r.membership.mayChange) r.membership.adopt((msg.configurations ?? []).map(withCopiedFile));
  r.noteProgress();
  r.learner.forgetBefore(msg.operation);
  r.earlyVotes.forgetBefore(msg.operation);
  r.earlyVotes.deliver(msg.operation, msg.operation + voteLookahead(r));
  if (!compatible) r.election.removeSettled(executor.replyCache);
  proposer.onStateAdopted(msg, executor.replyCache);
  return 'adoptState';
}

/** `file` is a view of the message. Copying it lets the message be freed. */
const withCopiedFile = (configuration: MemberConfiguration): MemberConfiguration => ({
  ...configuration,
  file: configuration.file.slice(),
});

/** The size of a snapshot, excluding length prefixes. */
function payloadBytes({ app, replyCache = [] }: Message & { type: 'appStateSupply' }): number {
  let bytes = app.length;
  for (const [, { reply }] of replyCache) if (typeof reply !== 'number') bytes += reply.length;
  return bytes;
}

/** Deserialises a received state. Returns `undefined` if it is malformed. */
function restore(
  { service, counters }: StateTransferContext,
  state: Uint8Array,
): Service | undefined {
  try {
    return service.deserialize(state);
  } catch {
    counters.malformed++;
    return undefined;
  }
}

function buildReplyCache({ replyCache = [], forgotten = 0 }: SupplyMetadata): ReplyCache {
  const replies = new ReplyCache();
  replies.forget(forgotten);
  for (const [client, { seqno, reply }] of replyCache) {
    replies.set(client, new EncodedReply(seqno, reply));
  }
  return replies;
}
