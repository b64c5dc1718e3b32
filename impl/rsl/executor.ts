/**
 * # The executor
 *
 * Runs the service, one decided operation after the other, and answers clients: those whose
 * requests it executes, where this replica proposed them, and those who ask again.
 *
 * Follows Impl/RSL/ExecutorModel.i.dfy of IronFleet.
 */
import { MAX_REPLY_BYTES } from '../../spec/apps/application.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { Service, ServiceClass } from '../apps/service.ts';
import type { FlowControl, Io } from '../framework/io.ts';
import { marshal, u64 } from '../framework/marshal.ts';
import { isBelow, isSame, NO_BALLOT } from './ballot.ts';
import type { Batch } from './batch.ts';
import type { Configuration } from './configuration.ts';
import type { Election } from './election.ts';
import { type Learning, reachOf } from './learner.ts';
import type { Ballot, ToldReply, Vote } from './messages.ts';
import type { Proposer } from './proposer.ts';
import { noteVoters } from './quickest.ts';
import { RememberedReply, ReplyCache, remember } from './replyCache.ts';

export class Executor {
  app: Service;
  operationsComplete = 0;
  maxBallotReflected: Ballot = NO_BALLOT;
  replyCache = new ReplyCache();
  decided: Vote | undefined;
  /** The operation of the latest checkpoint, if the replica is durable. */
  checkpoint: number | undefined;
  /** The members of now and soon; absent where replicas are fixed. */
  configurations: readonly Configuration[] | undefined;

  constructor(app: Service, isDurable = false) {
    this.app = app;
    this.checkpoint = isDurable ? 0 : undefined;
  }
}

/** What the executor's actions see of a replica: also the roles that remember what waits for it. */
export interface Executing extends Learning {
  readonly executor: Executor;
  readonly election: Election;
  readonly proposer: Proposer;
  readonly service: ServiceClass;
  readonly flow: FlowControl;
  readonly counters: {
    /** Replies of the service that were too long to be sent. */
    repliesTooLong: number;
    /** Requests that the service refused for want of room. */
    writesRefused: number;
  };
  readonly observer: { replySent?(client: EndPoint, seqno: number): void };
  /** More is executed, so the members for later operations may be known. */
  noteProgress(): void;
}

/** What clients of the original's replicas are told of a reply that is too long to be sent. */
const NOTHING = new Uint8Array(0);

/** What is seen of a replica when it decides: also its own votes. */
interface Deciding extends Executing {
  readonly acceptor: { readonly votes: ReadonlyMap<number, Vote> };
}

/** The next operation is chosen. */
export const mayDecide = (r: Deciding): boolean =>
  r.executor.decided === undefined && chosenNext(r) !== undefined;

/** The next operation, if a quorum has voted for it, or this replica has and the leader says that it is chosen. */
function chosenNext({ membership, learner, acceptor, executor }: Deciding): Vote | undefined {
  const { operationsComplete: next } = executor;
  const tally = learner.tallies.get(next);
  if (tally !== undefined && membership.isQuorum(next, tally.voters)) {
    return { batch: tally.batch, ballot: learner.maxBallotSeen };
  }
  const { ballot, before } = learner.chosen;
  if (next >= before || !membership.hasJoined) return undefined;
  const vote = acceptor.votes.get(next);
  return vote !== undefined && isSame(vote.ballot, ballot) ? vote : undefined;
}

export function decide(r: Deciding): string {
  const { learner, proposer, executor } = r;
  const { operationsComplete: next } = executor;
  const tally = proposer.phase === 2 ? learner.tallies.get(next) : undefined;
  if (tally !== undefined) noteVoters(r, next, tally.voters);
  executor.decided = chosenNext(r);
  return 'decide';
}

/** The next operation is decided, and can be counted. */
export const mayExecute = ({ constants, executor: e }: Executing): boolean =>
  e.decided !== undefined && e.operationsComplete < constants.parameters.maxInteger;

export function execute(r: Executing, io: Io): string {
  const { executor: e, constants } = r;
  if (e.decided === undefined) return 'idle';
  const { batch, ballot } = e.decided;
  const { compatible } = constants.parameters;
  if (compatible) executeAsOriginal(r, io, batch);
  else executeOnce(r, batch, ballot.proposer === constants.index ? io : undefined);
  const operation = e.operationsComplete;
  r.journal?.noteExecuted(operation, batch);
  e.operationsComplete++;
  r.noteProgress();
  if (isBelow(e.maxBallotReflected, ballot)) e.maxBallotReflected = ballot;
  e.decided = undefined;
  r.learner.tallies.delete(operation);
  // A replica that can execute needs no state; it was only slow when it asked for one.
  r.flow.losePieces?.();
  r.earlyVotes.deliver(e.operationsComplete, e.operationsComplete + reachOf(r));
  r.election.noteExecuted(batch);
  r.proposer.noteExecuted(operation, batch);
  return 'execute';
}

/** After a restart: executes what was executed before. */
export function executeAgain(r: Executing, batch: Batch): void {
  executeOnce(r, batch, undefined);
  r.executor.operationsComplete++;
  r.noteProgress();
}

/** Executes what is not settled, and answers if there is a way to. */
function executeOnce(r: Executing, { requests }: Batch, io: Io | undefined): void {
  const { replyCache } = r.executor;
  const { parameters } = r.constants;
  for (const asked of requests) {
    const { client, seqno } = asked;
    let latest = replyCache.get(client);
    if (latest === undefined || latest.seqno < seqno) {
      const order = r.membership.orderIn(asked);
      const reply =
        order === undefined
          ? handle(r, client, asked.request)
          : marshal(u64, r.membership.change(order));
      latest = new RememberedReply(seqno, reply);
      remember(replyCache, client, latest, parameters);
    }
    // If a settled request is not the client's latest, the client does not wait for an answer.
    if (io === undefined || latest.seqno !== seqno) continue;
    io.send(client, latest.message);
    r.observer.replySent?.(client, seqno);
  }
}

/** Executes whatever was executed before as well, and answers in any case. */
function executeAsOriginal(r: Executing, io: Io, { requests }: Batch): void {
  for (const { client, seqno, request } of requests) {
    const latest = new RememberedReply(seqno, handle(r, client, request));
    remember(r.executor.replyCache, client, latest, r.constants.parameters);
    io.send(client, latest.message);
    r.observer.replySent?.(client, seqno);
  }
}

/** What the client is told of the service's reply, the same at all replicas. */
export function handle(r: Executing, client: EndPoint, request: Uint8Array): ToldReply {
  const { counters, service } = r;
  const { app } = r.executor;
  let reply: Uint8Array;
  try {
    const refused = app.requestsRefused;
    reply = app.handleRequest(request);
    if (app.requestsRefused !== refused) counters.writesRefused++;
  } catch (cause) {
    throw failureOf(service, client, request, cause);
  }
  if (!(reply instanceof Uint8Array)) throw noReply(service, reply);
  if (reply.length <= MAX_REPLY_BYTES) return reply;
  counters.repliesTooLong++;
  return r.constants.parameters.compatible ? NOTHING : reply.length;
}

/** A service that throws ends its replica; this says which, and at what. */
function failureOf(
  { serviceName }: ServiceClass,
  client: EndPoint,
  { length }: Uint8Array,
  cause: unknown,
): Error {
  const request = `a request of ${length} bytes of client ${client}`;
  const what = cause instanceof Error ? cause.message : String(cause);
  return new Error(`the service ${serviceName} failed on ${request}: ${what}`, { cause });
}

function noReply({ serviceName }: ServiceClass, reply: unknown): TypeError {
  const isPromised = typeof (reply as { then?: unknown } | undefined | null)?.then === 'function';
  const given = isPromised ? 'a promise: it must not be async' : describe(reply);
  const gave = `handleRequest of the service ${serviceName} gave ${given}`;
  return new TypeError(isPromised ? gave : `${gave}, where a Uint8Array must be`);
}

const describe = (value: unknown): string =>
  typeof value === 'object' && value !== null
    ? `an object of ${value.constructor?.name ?? 'no class'}`
    : `${typeof value === 'string' ? JSON.stringify(value.slice(0, 40)) : String(value)}`;
