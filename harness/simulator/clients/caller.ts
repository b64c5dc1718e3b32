/**
 * # A program that uses a service through its client library
 *
 * The client library is the real one. Its connections and its time are simulated, and so is the program that calls it:
 * it makes requests with different timeouts, aborts some, and may close the client while requests are in flight. Each
 * call and its result are recorded (B7).
 *
 * Like a host, a caller takes a *step* when a message or a deadline wakes it. A step runs the library's due timers, and
 * may deliver a message or make one *move*: a call, an abort, a connection fault and so on. A move is recorded as an
 * {@link ActionChoice}, so that schedules can replay it. Its `action` is the kind of move, and its `choice` the
 * argument, such as a host. `choose` selects the next move, in one of three modes, and `act` executes it:
 *
 * - *Random*, until the network heals: calls and faults, at the rates of a `Profile` that is drawn once.
 * - *Healed*, from then on: no faults. The caller reconnects, awaits its pending calls, and makes the final ones.
 * - *Scripted*, once `follow` has been called, whether healed or not: only the moves of the script.
 *
 * A connection to a member is *broken* while it is not open. It is *stuck* if it is open, but the library has requested
 * a replacement.
 */

import type { Settlement, SubmitOptions } from '../../../impl/client/caller.ts';
import { type RequestError, RequestTimeoutError } from '../../../impl/client/errors.ts';
import type { ClientNetwork, NetworkListener } from '../../../impl/client/network.ts';
import type { Timers } from '../../../impl/framework/timers.ts';
import { showCount } from '../../../impl/support/counts.ts';
import { show } from '../../../spec/framework/difference.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import type { Random } from '../random.ts';
import type { ActionChoice } from '../worldEvent.ts';
import { ConnectionRules, type RequestSummary } from './connectionRules.ts';
import { type HelloOf, SimulatedConnections } from './connections.ts';
import { ProbeLog } from './probeLog.ts';
import type { ReportedCall, ReportedCalls } from './reportedCalls.ts';
import { VirtualTimers } from './virtualTimers.ts';

interface RequestOptions extends SubmitOptions {
  /** Marks the request as read-only. A library may ignore this. */
  readonly reads?: boolean | undefined;
  /** The first version of the service that supports the request. A library may ignore this. */
  readonly requestsVersion?: number | undefined;
}

/** The interface that all client libraries share. */
export interface LibraryClient {
  request(request: Uint8Array, settlement: Settlement, options: RequestOptions): void;
  close(): void;
  readonly counters: { readonly resent: number };
}

/** The service-specific parts of a caller. */
export interface CallerProgram<Client extends LibraryClient> {
  /** Creates a client of the library under test. */
  connect(network: (listener: NetworkListener) => ClientNetwork, timers: Timers): Client;
  /** Generates the next request. `count` is the number of earlier requests. */
  request(random: Random, count: number): Uint8Array;
  /** Decodes a request, for reports. */
  decode?(request: Uint8Array): unknown;
  /** Returns true if a request is read-only. Only for libraries that use this. */
  reads?(request: Uint8Array): boolean;
  /** Returns the hello in which a host announces its capabilities on a new connection. Only if the library uses it. */
  readonly greetingOf?: HelloOf;
  /** Parses a message that the library has sent: its requests' sequence numbers, and the capability that they need. */
  askingIn(message: Uint8Array): RequestSummary;
  /** True if any request may be sent to any host. */
  readonly asksAnyHost: boolean;
  /** The final request, sent once the network has healed and all other requests have completed. */
  readonly last?: Uint8Array;
  /** The maximum number of calls that the caller makes in one turn of its event loop. By default one. */
  readonly maxBurst?: number | undefined;
  /** If true, the caller neither connects nor calls until it is given a script. */
  readonly startsLate?: boolean;
}

/** Candidates for the longest pause between two steps, and for request timeouts. */
const MAX_PAUSES_MS = [10, 40, 200] as const;
const TIMEOUTS_MS = [60, 400, 4_000, Number.POSITIVE_INFINITY] as const;
export const MAX_TIMEOUT_MS = Math.max(...TIMEOUTS_MS.filter(Number.isFinite));
/** The pause between steps once the network has healed. */
export const HEALED_PAUSE_MS = 100;
const IN_FLIGHT_LIMITS = [1, 1, 3, 8] as const;
/** Candidates for the probability, per step, that a connection breaks. */
const DISCONNECT_RATES = [0, 0.03, 0.2] as const;
/** The share of disconnects that affect all connections, as when the client's machine loses its network. */
const DISCONNECT_ALL_RATE = 0.3;
/** Candidates for the probability that a host rejects a connecting client. */
const REJECT_RATES = [0, 0, 0.05, 0.9] as const;
const RECONNECT_RATE = 0.5;
const ABORT_RATE = 0.03;
const CLOSE_RATE = 0.003;

const MAX_SHOWN_LENGTH = 100;

const FULL = 'the server is full';

export const ENDS_WHEN_DUE =
  'a call ends when it times out, when it is aborted, and when its client is closed';
export const NO_EARLY_TIMEOUT = 'a call does not time out before its timeout';

/** Allows for rounding. */
const TIMER_TOLERANCE_MS = 1;

interface PendingCall {
  readonly request: Uint8Array;
  readonly madeAt: number;
  readonly deadline: number;
  readonly reported: ReportedCall;
}

interface Profile {
  readonly maxPauseMs: number;
  readonly maxInFlight: number;
  readonly disconnectRate: number;
  readonly rejectRate: number;
}

export class SimulatedCaller<Client extends LibraryClient = LibraryClient> {
  readonly name: EndPoint;
  readonly connections: SimulatedConnections;
  readonly client: Client;
  /** Whether a request was sent again over a new connection. */
  hasResent = false;
  /** True if requests have had to wait because no connection was open. */
  hasWaited = false;
  readonly rules: ConnectionRules;
  readonly probes = new ProbeLog(() => this.#timers.now());
  readonly #program: CallerProgram<Client>;
  readonly #calls: ReportedCalls;
  readonly #timers = new VirtualTimers();
  /** The pending calls by their abort controllers, oldest first. */
  readonly #pending = new Map<AbortController, PendingCall>();
  readonly #hosts: readonly EndPoint[];
  #profile: Profile | undefined;
  /** The clock reading in the latest step. Infinite before the first, so that any reading sets a new baseline. */
  #clock = Number.POSITIVE_INFINITY;
  /** When the next move is due, in the time of `#timers`; 0 means at once. After healing, a move may come earlier. */
  #nextMoveAt = 0;
  #requestCount = 0;
  #isClosed = false;
  /** The requests to make together, once the network has healed and no call is pending. */
  #nextRequests: readonly Uint8Array[];
  /** The remaining moves, once the caller follows a script. */
  #script: ActionChoice[] | undefined;
  /** The time before which the script does not continue, while it waits. */
  #scriptResumesAt: number | undefined;
  readonly #outcomes = new WeakMap<Uint8Array, 'reply' | RequestError>();

  /** `initialMemberCount` is the number of hosts that the service started with; by default all. */
  constructor(
    name: EndPoint,
    hosts: readonly EndPoint[],
    program: CallerProgram<Client>,
    calls: ReportedCalls,
    initialMemberCount?: number,
  ) {
    this.name = name;
    this.#hosts = hosts;
    this.#program = program;
    this.#calls = calls;
    this.#nextRequests = program.last === undefined ? [] : [program.last];
    this.connections = new SimulatedConnections(hosts, initialMemberCount, program.greetingOf);
    this.connections.now = () => this.#timers.now();
    this.rules = new ConnectionRules(this.connections, program.askingIn);
    this.client = program.connect(this.connections.network, this.#timers);
  }

  /** True if the client is closed, or all its requests have completed, including the final one. */
  get isDone(): boolean {
    return !this.isActive || (this.#nextRequests.length === 0 && this.#pending.size === 0);
  }

  /** True if the caller has started, and has not closed its client. */
  get isActive(): boolean {
    return !this.#isClosed && !this.#isDormant;
  }

  /** Describes what keeps the client library from being idle, if anything does. */
  get activity(): string | undefined {
    if (this.#pending.size > 0) return 'calls';
    if (this.#timers.next < Number.POSITIVE_INFINITY) return 'timers';
    if (this.isActive && this.connections.broken.length > 0) return 'reconnection';
    return this.connections.hasMessagesInFlight ? 'messages' : undefined;
  }

  /** After healing, makes these calls together and without a timeout, once no other call is pending. */
  callNext(requests: readonly Uint8Array[]): void {
    for (const request of requests) this.#outcomes.delete(request);
    this.#nextRequests = [...this.#nextRequests, ...requests];
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  get #isDormant(): boolean {
    return this.#program.startsLate === true && this.#script === undefined;
  }

  /**
   * Makes these moves, and from now on no others: broken connections stay broken. The move `waits` delays the next by
   * `choice` milliseconds.
   */
  follow(script: readonly ActionChoice[]): void {
    this.#script = [...(this.#script ?? []), ...script];
  }

  /** True if the caller has made all moves of its script. */
  get hasFinishedScript(): boolean {
    return this.#script?.length === 0 && this.#scriptResumesAt === undefined;
  }

  /** Returns how the call with this buffer as its request has ended, if it has. */
  outcomeOf(request: Uint8Array): 'reply' | RequestError | undefined {
    return this.#outcomes.get(request);
  }

  formatRequest(request: Uint8Array): string {
    return show(this.#program.decode?.(request) ?? request, MAX_SHOWN_LENGTH);
  }

  /** Describes the oldest pending call, and the connections. Times are those of this program's clock. */
  formatPending(): readonly string[] {
    const [oldest] = this.#pending.values();
    if (oldest === undefined) return [];
    const times = `made at ${showCount(oldest.madeAt)} ms; it is ${showCount(this.#timers.now())} ms now`;
    return [
      `    call      ${this.formatRequest(oldest.request)} of ${this.name}, ${times}`,
      ...this.formatEvents(),
    ];
  }

  /** Describes the coverage probes that the library has hit least often, and the latest events of its connections. */
  formatEvents(): readonly string[] {
    return [...this.probes.format(), ...this.connections.formatEvents()];
  }

  /** Returns the clock reading at which it next needs to step, given the current one. */
  deadline(clock: number): number {
    if (this.#needsNewBaseline(clock)) return clock;
    return clock + Math.max(Math.min(this.#timers.next, this.#nextMoveAt) - this.#timeAt(clock), 0);
  }

  /** True if a step is needed: for a new baseline, a due timer, or a full send buffer that has emptied (drained). */
  isDue(clock: number): boolean {
    return (
      this.#needsNewBaseline(clock)
      || this.#timers.next <= this.#timeAt(clock)
      || this.connections.hasDrained
    );
  }

  /** Advances the timers to this clock reading. No time passes if the clock was set back. */
  advanceTo(clock: number): void {
    this.#timers.pass(this.#timeAt(clock) - this.#timers.now());
    this.#clock = clock;
    this.connections.drain();
  }

  /** Runs the callbacks that the client library deferred to the end of the step, and reports overdue calls. */
  endStep(): void {
    this.#timers.pass(0);
    for (const [{ signal }, { deadline, reported }] of this.#pending) {
      const hasExpired = this.#timers.now() > deadline + TIMER_TOLERANCE_MS;
      if (hasExpired || signal.aborted || this.#isClosed) reported.violates(ENDS_WHEN_DUE);
    }
  }

  /** Converts a clock reading to the monotonic time that programs use. */
  #timeAt(clock: number): number {
    return this.#timers.now() + (this.#needsNewBaseline(clock) ? 0 : clock - this.#clock);
  }

  /**
   * True for the first reading, and after the clock was set back. Setting a new baseline needs a step, because a
   * schedule records only the readings of steps.
   */
  #needsNewBaseline(clock: number): boolean {
    return clock < this.#clock;
  }

  /** Chooses the next move, if any. `random` is undefined once the network has healed. */
  choose(clock: number, random: Random | undefined): ActionChoice | undefined {
    const now = this.#timeAt(clock);
    if (now < this.#nextMoveAt && random !== undefined) return undefined;
    if (this.#script !== undefined || this.#isDormant) return this.#chooseFromScript(now);
    if (random === undefined) {
      this.#nextMoveAt = now + HEALED_PAUSE_MS;
      return this.#chooseAfterHeal();
    }
    this.#profile ??= {
      maxPauseMs: random.pick(MAX_PAUSES_MS),
      maxInFlight: random.pick(IN_FLIGHT_LIMITS),
      disconnectRate: random.pick(DISCONNECT_RATES),
      rejectRate: random.pick(REJECT_RATES),
    };
    this.#nextMoveAt = now + 1 + random.below(this.#profile.maxPauseMs);
    return this.#chooseAtRandom(this.#profile, random);
  }

  #chooseFromScript(now: number): ActionChoice | undefined {
    if (now >= (this.#scriptResumesAt ?? now)) this.#scriptResumesAt = undefined;
    const move = this.#scriptResumesAt === undefined ? this.#script?.shift() : undefined;
    this.#nextMoveAt = move === undefined ? now + HEALED_PAUSE_MS : 0;
    return move;
  }

  #chooseAtRandom(
    { maxInFlight, disconnectRate, rejectRate }: Profile,
    random: Random,
  ): ActionChoice | undefined {
    if (this.#isClosed) return undefined;
    const { open, broken, stuck } = this.connections;
    if (stuck !== undefined) return this.#connect(stuck);
    if (broken.length > 0 && random.happens(RECONNECT_RATE)) {
      const host = random.pick(broken);
      return random.happens(rejectRate)
        ? { action: 'is refused', choice: this.#hosts[host] }
        : this.#connect(host);
    }
    if (open.length > 0 && random.happens(disconnectRate)) {
      if (random.happens(DISCONNECT_ALL_RATE)) return { action: 'loses all connections' };
      return { action: 'loses the connection', choice: this.#hosts[random.pick(open)] };
    }
    if (this.#pending.size > 0 && random.happens(ABORT_RATE)) {
      return { action: 'aborts', choice: random.below(this.#pending.size) };
    }
    if (random.happens(CLOSE_RATE)) return { action: 'closes' };
    if (this.#pending.size >= maxInFlight) return undefined;
    const { maxBurst } = this.#program;
    const length = maxBurst === undefined ? 1 : 1 + random.below(maxBurst);
    const requests = Array.from({ length }, (_, index) =>
      this.#program.request(random, this.#requestCount + index),
    );
    return callsOf(requests, random.pick(TIMEOUTS_MS));
  }

  /** Connects to all hosts, waits for pending requests, and then makes the next ones. */
  #chooseAfterHeal(): ActionChoice | undefined {
    if (this.#isClosed) return undefined;
    const host = this.connections.stuck ?? this.connections.broken[0];
    if (host !== undefined) {
      this.#nextMoveAt = 0;
      return this.#connect(host);
    }
    const requests = this.#nextRequests;
    if (this.#pending.size > 0 || requests.length === 0) return undefined;
    this.#nextRequests = [];
    return callsOf(requests);
  }

  readonly #connect = (host: number): ActionChoice => ({
    action: 'connects',
    choice: this.#hosts[host],
  });

  /** Executes a move. Returns false if it is not possible. */
  act({ action, choice }: ActionChoice): boolean {
    const host = this.#hosts.indexOf(String(choice));
    switch (action) {
      case 'calls':
        return isCall(choice) && this.#callAll(choice);
      case 'aborts': {
        // The oldest, unless another is chosen.
        const call = [...this.#pending.keys()][typeof choice === 'number' ? choice : 0];
        call?.abort();
        return call !== undefined;
      }
      case 'closes':
        this.#isClosed = true;
        this.client.close();
        return true;
      case 'connects': {
        const { resent } = this.client.counters;
        if (host >= 0) {
          // An open connection is replaced.
          this.connections.disconnect(host);
          if (this.#mustSendOnConnect(host)) {
            this.rules.expectedHost = host;
            this.hasWaited = true;
          }
          this.connections.connect(host);
        }
        // `resent` is the library's count before it got the new connection.
        this.hasResent ||= this.client.counters.resent > resent;
        return host >= 0;
      }
      case 'loses the connection':
        if (host >= 0) this.connections.disconnect(host);
        return host >= 0;
      case 'gets no more answers from':
        if (host >= 0) this.connections.silence(host);
        return host >= 0;
      case 'waits':
        this.#scriptResumesAt = this.#timers.now() + Number(choice);
        return true;
      case 'loses all connections': {
        const { open } = this.connections;
        for (const each of open) this.connections.disconnect(each);
        return open.length > 0;
      }
      case 'is refused':
        if (host >= 0) this.connections.deliverHello(host, { refusal: FULL });
        return host >= 0;
      default:
        return false;
    }
  }

  /**
   * True if the library must send this host a request in the step in which it connects: calls are waiting with no
   * connection open, and the host may receive them. `ConnectionRules` checks that, as the rule `SENDS_PROMPTLY`.
   */
  #mustSendOnConnect(host: number): boolean {
    const { connections } = this;
    const now = this.#timers.now();
    // An overloaded client may shed a call that has used most of its time.
    const hasFreshCall = [...this.#pending.values()].some(
      ({ madeAt, deadline }) => now - madeAt <= deadline - now,
    );
    const isCutOff = hasFreshCall && connections.open.length === 0;
    return isCutOff && this.#program.asksAnyHost && connections.isMember(host);
  }

  #callAll({ request, further = [], timeout }: CallChoice): boolean {
    for (const each of [request, ...further]) this.#call(each, timeout);
    return true;
  }

  #call(request: Uint8Array, timeout: number): void {
    const controller = new AbortController();
    const call = this.#calls.recordCall(this.name, request);
    this.#requestCount++;
    const madeAt = this.#timers.now();
    const deadline = madeAt + timeout;
    this.#pending.set(controller, { request, madeAt, deadline, reported: call });
    const settlement: Settlement = {
      resolve: (reply) => {
        this.#pending.delete(controller);
        this.#outcomes.set(request, 'reply');
        call.replied(reply);
      },
      reject: (error) => {
        this.#pending.delete(controller);
        this.#outcomes.set(request, error);
        call.failed(error);
        const isEarly = this.#timers.now() < deadline - TIMER_TOLERANCE_MS;
        if (isEarly && error instanceof RequestTimeoutError) call.violates(NO_EARLY_TIMEOUT);
      },
    };
    const reads = this.#program.reads?.(request);
    this.client.request(request, settlement, { timeout, signal: controller.signal, reads });
  }
}

interface CallChoice {
  readonly request: Uint8Array;
  /** The other requests of the same turn. */
  readonly further?: readonly Uint8Array[];
  readonly timeout: number;
}

/** The move that makes these calls in one turn. */
export const callsOf = (
  [request, ...further]: readonly Uint8Array[],
  timeout = Number.POSITIVE_INFINITY,
): ActionChoice => ({
  action: 'calls',
  choice: { request, ...(further.length > 0 && { further }), timeout },
});

function isCall(choice: unknown): choice is CallChoice {
  const { request, further = [], timeout } = Object(choice) as Partial<CallChoice>;
  const hasRequests =
    Array.isArray(further) && [request, ...further].every((each) => each instanceof Uint8Array);
  return hasRequests && typeof timeout === 'number' && timeout >= 0;
}
