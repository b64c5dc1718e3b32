/**
 * # A call succeeds, within a few round trips and flushes
 *
 * That holds unless a fault has struck the service, or the call's own client, server or link; see `routes.ts`. Each
 * call is checked when it ends. A *waiver* (`waivers.ts`) is a named reason to skip the check, and the campaign counts
 * its uses. A waiver does not depend on the call's outcome, so the counts show how many calls could have failed the
 * check. The exceptions are a call whose client or session is closed, and one that a host has forgotten. Times are in
 * milliseconds.
 */

import { showCount } from '../../../impl/support/counts.ts';
import type { ClientCall } from '../../programs/history.ts';
import type { ProgramStep, StepOutput } from '../../programs/worldMessages.ts';
import type { WaiverLog } from '../../simulator/waivers.ts';
import { CLIENTS, type ServiceDeployment } from './deployments.ts';
import { type Failure, type FailureKind, failureKindOf } from './failureKind.ts';
import { type Route, Routes } from './routes.ts';
import type { ServerScenario } from './scenario.ts';
import type { CallFields } from './scripts/script.ts';
import { isError, TRANSIENT, userOf } from './sessions/history.ts';
import { SERVER_WAIVERS, type WaiverName } from './waivers.ts';

const SUCCEEDS = 'a call succeeds while nothing is wrong';
const IS_PROMPT = 'a call takes a few round trips and flushes while nothing is wrong';

/** Operations that are not checked: tasks and probes repeat other calls, and the rest are parts of a larger call. */
const UNCOUNTED = ['task', 'backup', 'probe', 'message', 'see', 'commit', 'look', 'isHeld'];

/** These wait for other clients, or make many requests. They have only the deadline of `deadlines.ts`. */
const UNTIMED = ['lock', 'watch', 'cache', 'bulk', 'export'];

/** A server delays the reply to a wrong password, and a client that pings does not read for a while. */
const UNTIMED_COMMANDS = ['AUTH', 'PING'];

/** The latencies that a prompt call may take, each for a packet or a flush. This covers connecting and a relay. */
const PROMPT_DELAYS = 30;
/** The wait for a batch or a tick. */
const PROMPT_MS = 100;
/** With small limits, data travels in many parts. */
const SMALL_LIMITS_FACTOR = 4;
/** A longer value needs several round trips, so its call need not be prompt. */
const SHORT_BYTES = 4_096;
/** How much longer a call may take that need not be prompt. */
const SLACK_MS = 5_000;

/** The fields that matter here, of the requests of all kinds of client. */
interface Request extends CallFields {
  readonly value?: string;
  readonly ttl?: number;
  /** Set if the caller may give the call up. */
  readonly timeout?: number;
  readonly words?: readonly string[];
  readonly action?: { readonly type: string; readonly name?: string };
}

interface PendingCall {
  readonly call: ClientCall;
  readonly route: Route;
  readonly request: Request;
  /** The end of the client's latest earlier call, if that is later than the start of this one. */
  queuedUntil: number;
}

export interface FailedCall {
  readonly clause: string;
  readonly call: ClientCall;
  readonly error: string;
}

type CallOutput = StepOutput & { readonly call: number };

function failureIn(output: CallOutput): Failure | undefined {
  if (output.type === 'failure') return output;
  const reply = 'value' in output ? output.value : undefined;
  return isError(reply) && TRANSIENT.test(reply.error) ? { text: reply.error } : undefined;
}

const isTimed = ({ op, words = [] }: Request): boolean =>
  !UNTIMED.includes(op) && !words.some((word) => UNTIMED_COMMANDS.includes(word));

const isLong = (value: unknown): boolean => typeof value === 'string' && value.length > SHORT_BYTES;

export class SuccessCheck {
  readonly routes: Routes;
  readonly #limits: Readonly<Record<string, number>>;
  readonly #waived: WaiverLog;
  readonly #isStore: boolean;
  /** True if hosts of the hash table remember so few clients that a new one displaces the others. */
  readonly #forgetsClients: boolean;
  /** True if a server may stall, or drop a request that has overtaken a long one in its log, as the hash table does. */
  readonly #mayStall: boolean;
  readonly #promptMs: number;
  /** By client, and then by number. */
  readonly #pending = new Map<string, Map<number, PendingCall>>();
  /** The users whose removal has been requested. */
  readonly #removedUsers = new Set<string | undefined>();
  #passwordSetAt = Number.POSITIVE_INFINITY;

  constructor({ type }: ServiceDeployment, scenario: ServerScenario, waived: WaiverLog) {
    const { limits = {}, option } = scenario.setup;
    this.routes = new Routes(scenario, type.startsWith('IronRSL'));
    this.#limits = limits;
    this.#waived = waived;
    this.#isStore = type === 'IronRSLStore';
    this.#forgetsClients = option.startsWith('peers=');
    this.#mayStall = 'flushBytes' in limits || (type === 'IronSHT' && 'longRecordBytes' in limits);
    const factor = Object.keys(limits).length > 0 ? SMALL_LIMITS_FACTOR : 1;
    this.#promptMs = factor * (PROMPT_MS + PROMPT_DELAYS * scenario.latency);
  }

  onStart({ time }: ProgramStep, number: number, call: ClientCall): void {
    const calls = this.#pending.get(call.client) ?? new Map<number, PendingCall>();
    const request = call.request as Request;
    const route = this.routes.begin(call.client, request, time);
    if (request.action?.type === 'removeUser') this.#removedUsers.add(request.action.name);
    calls.set(number, { call, route, request, queuedUntil: time });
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
    const { route, request } = pending;
    const failure = failureIn(output);
    const kind = failure && failureKindOf(failure);
    if (output.type === 'reply' && request.task === 'setPassword') this.#passwordSetAt = time;
    const isStruck = this.routes.isStruck(route, hasRecovered(route.calledAt));
    const failed =
      this.#isRequired(pending, isStruck, kind) && this.#judge(pending, time, failure?.text);
    const isLate = isTimed(request) && time - route.calledAt > this.#promptMs;
    this.routes.end(route, time, { isAnswered: failure === undefined, isLate });
    return failed || undefined;
  }

  /** Counts the call, and returns whether it must succeed. */
  #isRequired(pending: PendingCall, isStruck: boolean, kind?: FailureKind): boolean {
    const { op, value = '' } = pending.request;
    // A value as long as the whole store must fail. `serverChecker.ts` checks that no shorter one fails for its size.
    const mustBeRejected = value.length >= (this.#limits['storeBytes'] ?? Number.POSITIVE_INFINITY);
    if (UNCOUNTED.includes(op) || mustBeRejected) return false;
    const waiver = isStruck ? 'recovery' : this.#waiverFor(pending, kind);
    return !this.#waived.count(SERVER_WAIVERS[waiver ?? 'recovery'], waiver !== undefined);
  }

  #judge(pending: PendingCall, time: number, error: string | undefined): FailedCall | undefined {
    const { call } = pending;
    if (error !== undefined) return { clause: SUCCEEDS, call, error };
    if (!isTimed(pending.request)) return undefined;
    const boundMs = this.#promptMs + (this.#mustBePrompt(pending) ? 0 : SLACK_MS);
    if (time - pending.queuedUntil <= boundMs) return undefined;
    return { clause: IS_PROMPT, call, error: `it may take ${showCount(boundMs)} ms` };
  }

  #waiverFor(pending: PendingCall, kind?: FailureKind): WaiverName | undefined {
    const { request, route } = pending;
    const { op, timeout } = request;
    // A key client waits for a lock only for a while.
    const mayGiveUp = timeout !== undefined || (op === 'lock' && CLIENTS[route.client] !== 'locks');
    const isClosed = kind === 'closed' || (op === 'redis' && kind === 'connectionLost');
    if (mayGiveUp || isClosed) return 'cancelledCall';
    if (kind === 'wrongPassword' && route.calledAt < this.#passwordSetAt) return 'recovery';
    if (op === 'export' && 'changesBytes' in this.#limits) return 'forgottenChanges';
    if ('requestMs' in this.#limits) return 'smallTimeout';
    if ('cachedReplies' in this.#limits && kind === 'fateUnknown') return 'lostReply';
    // A host that has forgotten its client cannot tell whether it has executed a resent request.
    const isForgotten =
      this.#forgetsClients && kind === 'answerLost' && this.routes.mayRedial(route);
    return isForgotten || this.#mayLoseReply(pending) ? 'lostReply' : undefined;
  }

  /**
   * True if the reply may be needed again after a cache has dropped it. That takes a lost connection or a dropped
   * message. A store's client needs only its latest reply, and repeats its reads.
   */
  #mayLoseReply({ request, route }: PendingCall): boolean {
    const hasSmallCache = 'cachedBytes' in this.#limits;
    const mayRedial = this.routes.mayRedial(route);
    const mayDrop = this.routes.mayDrop(route);
    if (!this.#isStore) return mayDrop || (hasSmallCache && mayRedial);
    return hasSmallCache && request.op !== 'get' && (mayDrop || mayRedial);
  }

  /** Returns whether the tight bound applies, and counts the call for the waiver that could lift it. */
  #mustBePrompt({ call, request, route }: PendingCall): boolean {
    const hasLongValue = isLong(request.value) || isLong(call.reply);
    if (hasLongValue || this.#mayStall || this.routes.mayDrop(route))
      return !this.#waived.count(SERVER_WAIVERS.slowData, true);
    if (request.op === 'library' && this.#removedUsers.has(userOf(call.client)))
      return !this.#waived.count(SERVER_WAIVERS.removedUser, true);
    const isUnsettled = this.routes.mayRedial(route) || this.routes.maySearch(route);
    return !this.#waived.count(SERVER_WAIVERS.newRoute, isUnsettled);
  }
}
