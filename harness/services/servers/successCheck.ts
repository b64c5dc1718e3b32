/**
 * # A call succeeds, within a few round trips and flushes
 *
 * That holds unless a fault has struck the service, or the call's own client, server or link; see `disruptions.ts`. Each
 * call is judged when it ends. Whether a waiver holds does not depend on its outcome, so the counts show how many calls
 * could have been refused. The exception is a call whose client or session is closed.
 * Times are in milliseconds.
 */
import { match } from 'ts-pattern';
import { showCount } from '../../../impl/commandLine/counts.ts';
import type { ClientCall } from '../../programs/history.ts';
import type { ProgramStep, StepOutput } from '../../programs/worldMessages.ts';
import type { WaiverLog } from '../../simulation/waivers.ts';
import { CLIENTS, OPERATOR, RECOVERY_MS, type ServiceDeployment } from './deployments.ts';
import { Disruptions } from './disruptions.ts';
import { hasStoreFeatures, type ServerScenario } from './scenario.ts';
import { isError, limitsReachedIn, RELAYED_USER, TRANSIENT, userOf } from './sessions/history.ts';
import { SERVER_WAIVERS, type WaiverName } from './waivers.ts';

const SUCCEEDS = 'a call succeeds while nothing is wrong';
const IS_PROMPT = 'a call takes a few round trips and flushes while nothing is wrong';

/** These are no calls of a user: tasks and probes repeat other calls, and the others are parts of one. */
const UNCOUNTED = ['task', 'backup', 'probe', 'message', 'see', 'isHeld'];

/** These wait for other clients, or make many requests. They have only the deadline of `deadlines.ts`. */
const UNTIMED = ['lock', 'watch', 'bulk', 'export'];

/** A server delays the reply to a wrong password, and a client that pings does not read for a while. */
const UNTIMED_COMMANDS = ['AUTH', 'PING'];

/** A flush takes no longer than a packet. The count includes connecting, a relay, and a request that is in flight. */
const PROMPT_DELAYS = 30;
/** The wait for a batch or a tick. */
const PROMPT_MS = 100;

/** With small limits, data travels in many parts. */
const SMALL_LIMITS_FACTOR = 4;
/** A longer value takes several windows. */
const SHORT_BYTES = 4_096;

/** After a disruption, clients and servers redial within this time. */
const REDIAL_MS = 1_500;
/** A client may take a follower for the leader until it searches again. */
const SEARCH_MS = 11_000;
/** How much longer a call may take that need not be prompt. */
const SLACK_MS = 5_000;

interface Request {
  readonly op: string;
  readonly value?: string;
  readonly ttl?: number;
  /** Set if the caller may give the call up. */
  readonly timeout?: number;
  readonly words?: readonly string[];
}

interface PendingCall {
  readonly call: ClientCall;
  readonly request: Request;
  /** The server of a Redis command. */
  readonly server: string | undefined;
  readonly calledAt: number;
  /** The end of the client's latest earlier call, if that is later than `calledAt`. */
  queuedUntil: number;
  /** True if its client may have to connect first. */
  readonly isFirst: boolean;
  /** True if its client has sent something to the leader at once. */
  isDirect: boolean;
}

export interface FailedCall {
  readonly clause: string;
  readonly call: ClientCall;
  readonly error: string;
}

type CallOutput = StepOutput & { readonly call: number };

function errorOf(output: CallOutput): string | undefined {
  if (output.type === 'failure') return output.text;
  const reply = 'value' in output ? output.value : undefined;
  return isError(reply) && TRANSIENT.test(reply.error) ? reply.error : undefined;
}

const isTimed = ({ op, words = [] }: Request): boolean =>
  !UNTIMED.includes(op) && !words.some((word) => UNTIMED_COMMANDS.includes(word));

const isChange = ({ client, text = '' }: ClientCall): boolean =>
  client === OPERATOR && /^(?:replace|let|move|rebalance)\b/.test(text);

export const usesTtl = (request: unknown): boolean => {
  const { op, ttl } = Object(request);
  return ttl !== undefined || op === 'persist' || op === 'ttl';
};

export class SuccessCheck {
  readonly #disruptions: Disruptions;
  readonly #scenario: ServerScenario;
  readonly #limits: Readonly<Record<string, number>>;
  readonly #waived: WaiverLog;
  readonly #hasLeader: boolean;
  readonly #isStore: boolean;
  readonly #mayLackRequests: boolean;
  readonly #promptMs: number;
  /** The small limits that a program has reached. */
  readonly #reached = new Set<string>();
  /** When a call of a client, or one at a server's Redis port, has last ended late. */
  readonly #slowAt = new Map<string, number>();
  /** The clients that have been answered since the operator last signalled them. */
  readonly #connected = new Set<string>();
  /** The end of the operator's latest change of members, leader or owners. */
  #changedUntil = 0;
  /** By client, and then by number, in the order of their start. */
  readonly #pending = new Map<string, Map<number, PendingCall>>();

  constructor({ type }: ServiceDeployment, scenario: ServerScenario, waived: WaiverLog) {
    const { servers, limits = {}, earlier } = scenario.setup;
    this.#scenario = scenario;
    this.#limits = limits;
    this.#waived = waived;
    this.#hasLeader = type.startsWith('IronRSL');
    this.#isStore = type === 'IronRSLStore';
    const factor = Object.keys(limits).length > 0 ? SMALL_LIMITS_FACTOR : 1;
    this.#promptMs = factor * (PROMPT_MS + PROMPT_DELAYS * scenario.latency);
    this.#mayLackRequests = earlier !== undefined && !hasStoreFeatures(earlier);
    this.#disruptions = new Disruptions(servers, this.#hasLeader, scenario.latency);
  }

  /** Call before the step's outputs. */
  onStep(step: ProgramStep): void {
    this.#disruptions.onStep(step);
    if (step.action === 'signal') this.#connected.delete(step.program);
    for (const limit of limitsReachedIn(step)) this.#reached.add(limit);
  }

  /** Call after the step's outputs. */
  onSent({ program, time, sent }: ProgramStep): void {
    const calls = this.#pending.get(program);
    if (!calls || !sent.some(({ to }) => to === this.#disruptions.leader)) return;
    for (const each of calls.values())
      each.isDirect ||= each.calledAt === time && !each.server && !this.#mayUseAnyServer(each);
  }

  onStart({ time }: ProgramStep, number: number, call: ClientCall): void {
    const calls = this.#pending.get(call.client) ?? new Map();
    const server = / at (server\d+)$/.exec(call.text ?? '')?.[1];
    const isFirst = !this.#connected.has(call.client);
    const times = { calledAt: time, queuedUntil: time };
    calls.set(number, { call, request: call.request, server, ...times, isFirst, isDirect: false });
    if (isChange(call)) this.#changedUntil = Number.POSITIVE_INFINITY;
    this.#pending.set(call.client, calls);
  }

  /** `hasRecovered` returns true for a time at which the servers must be ready, whatever they report. */
  onEnd(
    { program, time }: ProgramStep,
    output: CallOutput,
    hasRecovered: (time: number) => boolean,
  ): FailedCall | undefined {
    const calls = this.#pending.get(program);
    const pending = calls?.get(output.call);
    if (calls === undefined || pending === undefined) return undefined;
    calls.delete(output.call);
    for (const [number, later] of calls) if (number > output.call) later.queuedUntil = time;
    if (isChange(pending.call)) this.#changedUntil = time;
    const error = errorOf(output);
    if (error === undefined) this.#connected.add(program);
    const failure = this.#judge(pending, time, error, hasRecovered(pending.calledAt));
    const isSlow = isTimed(pending.request) && time - pending.calledAt > this.#promptMs;
    if (isSlow) this.#slowAt.set(pending.server ?? program, time);
    return failure;
  }

  #judge(
    pending: PendingCall,
    time: number,
    error: string | undefined,
    hasRecovered: boolean,
  ): FailedCall | undefined {
    const { call, request, calledAt } = pending;
    if (UNCOUNTED.includes(request.op) || this.#mustBeRejected(request)) return undefined;
    const isStruck = this.#struckUntil(pending) >= calledAt && !hasRecovered;
    const waiver = isStruck ? 'recovery' : this.#waiverFor(pending, error);
    if (this.#waived.count(SERVER_WAIVERS[waiver ?? 'recovery'], waiver !== undefined))
      return undefined;
    if (error !== undefined) return { clause: SUCCEEDS, call, error };
    const boundMs = this.#boundOf(pending);
    if (time - pending.queuedUntil <= boundMs) return undefined;
    return { clause: IS_PROMPT, call, error: `it may take ${showCount(boundMs)} ms` };
  }

  /** The checker refuses a store that rejects any other value for its length. */
  #mustBeRejected({ value = '' }: Request): boolean {
    return value.length >= (this.#limits['storeBytes'] ?? Number.POSITIVE_INFINITY);
  }

  /** When the service, or the call's own machines, were last struck. */
  #struckUntil({ call: { client }, server, request }: PendingCall): number {
    const disruptions = this.#disruptions;
    // A burst may use any Redis port.
    const serverUntil =
      request.op === 'bulk' ? disruptions.serversStruckUntil : disruptions.struckUntil(server);
    return Math.max(disruptions.serviceStruckUntil, disruptions.struckUntil(client), serverUntil);
  }

  #waiverFor(pending: PendingCall, error = ''): WaiverName | undefined {
    const { request, call } = pending;
    const { op, timeout } = request;
    const mayGiveUp = timeout !== undefined || (op === 'lock' && CLIENTS[call.client] !== 'locks');
    const isClosed =
      /The client is closed/.test(error) || (op === 'redis' && /is lost$/.test(error));
    if (mayGiveUp || isClosed) return 'cancelledCall';
    if (this.#mayLackRequests && (usesTtl(request) || op === 'watch')) return 'newRequest';
    if (op === 'export' && 'changesBytes' in this.#limits) return 'forgottenChanges';
    if ('requestMs' in this.#limits) return 'smallTimeout';
    return this.#mayLoseReply(pending) ? 'lostReply' : undefined;
  }

  /**
   * A reply is needed again only if its server had no connection to the client, or has dropped a message. A store's
   * client then needs only its latest reply, and repeats its reads.
   */
  #mayLoseReply(pending: PendingCall): boolean {
    const hasSmallCache = 'cachedBytes' in this.#limits;
    const mayDrop = this.#reached.has('outboxBytes');
    if (!this.#isStore) return mayDrop || (hasSmallCache && this.#mayRedial(pending));
    return hasSmallCache && pending.request.op !== 'get' && (mayDrop || this.#mayRedial(pending));
  }

  #mayRedial(pending: PendingCall): boolean {
    const disruptions = this.#disruptions;
    const anyServer = this.#mayUseAnyServer(pending) ? disruptions.serversStruckUntil : 0;
    const from = Math.max(
      this.#struckUntil(pending),
      disruptions.electedAt,
      anyServer,
      this.#changedUntil,
    );
    // The delay before a redial is at most about as long as the outage so far.
    const isShort = disruptions.isFirstStart && from < REDIAL_MS;
    return pending.calledAt < from + (isShort ? from : REDIAL_MS);
  }

  /** A client may take a follower for the leader after an election, and after it has had to repeat a request. */
  #maySearch({ call, server = call.client, calledAt, isDirect }: PendingCall): boolean {
    const slowAt = this.#slowAt.get(server) ?? Number.NEGATIVE_INFINITY;
    const from = Math.max(this.#disruptions.electedAt, slowAt);
    return this.#hasLeader && !isDirect && calledAt < from + SEARCH_MS;
  }

  /** A client that connects waits briefly for all servers, and one with `relay` may have chosen any. */
  #mayUseAnyServer({ call: { client }, server, isFirst }: PendingCall): boolean {
    if (server !== undefined) return false;
    if (isFirst) return true;
    return match(CLIENTS[client])
      .with('library', () => false)
      .with('session', () => userOf(client) === RELAYED_USER)
      .with('locks', () => this.#scenario.setup.relayed?.includes(client) === true)
      .otherwise(() => true);
  }

  #boundOf(pending: PendingCall): number {
    if (!isTimed(pending.request)) return RECOVERY_MS;
    const { value = '' } = pending.request;
    const isSlowed =
      value.length > SHORT_BYTES
      || 'flushBytes' in this.#limits
      || this.#reached.has('outboxBytes');
    const isEarlier = this.#scenario.setup.earlier !== undefined;
    const isWaived = isSlowed || isEarlier || this.#mayRedial(pending) || this.#maySearch(pending);
    this.#waived.count(SERVER_WAIVERS[isSlowed ? 'slowData' : 'newRoute'], isWaived);
    return this.#promptMs + (isWaived ? SLACK_MS : 0);
  }
}
