/**
 * # A program that uses a service through its client library
 *
 * The client library is the one that users have. Its connections and its time are simulated, and so is
 * the program that calls it: it makes requests with different time limits, aborts some, and may close the
 * client while requests are in flight. Each call and its result are recorded (B7).
 *
 * Like a host, a caller takes a step when a message or a deadline wakes it. Random choices of a step are
 * a {@link Move}, so that schedules can repeat them.
 */

import type { ClientNetwork, NetworkListener } from '../../impl/client/network.ts';
import type { Timers } from '../../impl/framework/timers.ts';
import type { Settlement } from '../../impl/rsl/client/call.ts';
import type { SubmitOptions } from '../../impl/rsl/client/client.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import { type Asking, ConnectionRules } from './connectionRules.ts';
import { Connections, type GreetingOf } from './connections.ts';
import type { Random } from './random.ts';
import type { ReportedCalls } from './reportedCalls.ts';
import { VirtualTimers } from './virtualTimers.ts';
import type { Move } from './world.ts';

/** What a client of any client library can do. */
export interface LibraryClient {
  request(request: Uint8Array, settlement: Settlement, options: SubmitOptions): void;
  close(): void;
  readonly counters: { readonly resent: number };
}

/** A program, and the service that it uses. */
export interface Program<Client extends LibraryClient> {
  /** Makes a client of the client library. */
  connect(network: (listener: NetworkListener) => ClientNetwork, timers: Timers): Client;
  /** The next request; `count` requests came before. */
  request(random: Random, count: number): Uint8Array;
  /** Whether a request changes nothing, if the client library wants to know. */
  reads?(request: Uint8Array): boolean;
  /** What hosts tell the client about themselves, if the client library wants to know. */
  readonly greetingOf?: GreetingOf;
  /** Reads a message that the client library has sent. */
  askingIn(message: Uint8Array): Asking;
  /** Whether any host may be sent any request. */
  readonly asksAnyHost: boolean;
  /** The last request, once the network works and all others have ended. */
  readonly last: Uint8Array;
}

/** The longest pause between two steps, and time limits of requests, in milliseconds. */
const PACES = [10, 40, 200] as const;
const TIMEOUTS = [60, 400, 4_000, Number.POSITIVE_INFINITY] as const;
/** The pause once the network works. */
const FAIR_PACE = 100;
/** How many requests are in flight, at most. */
const AT_ONCE = [1, 1, 3, 8] as const;
/** How often a connection breaks, for each step. */
const BREAKS = [0, 0.03, 0.2] as const;
/** How often all connections break at once, as when the client's machine loses its network. */
const BREAKS_ALL = 0.3;
/** How often a host refuses the client that connects. */
const REFUSES = [0, 0, 0.05, 0.9] as const;
const REOPENS = 0.5;
const ABORTS = 0.03;
const CLOSES = 0.003;

const FULL = 'the server is full';

interface Habits {
  readonly pace: number;
  readonly atOnce: number;
  readonly breaks: number;
  readonly refuses: number;
}

export class Caller<Client extends LibraryClient = LibraryClient> {
  readonly name: EndPoint;
  readonly connections: Connections;
  readonly client: Client;
  /** Whether a request was sent again over a new connection. */
  hasResent = false;
  /** Whether requests have waited without any connection until one was made. */
  hasWaited = false;
  readonly rules: ConnectionRules;
  readonly #program: Program<Client>;
  readonly #calls: ReportedCalls;
  readonly #timers = new VirtualTimers();
  /** Aborts the calls that have not ended, the oldest first. */
  readonly #open = new Set<AbortController>();
  readonly #hosts: readonly EndPoint[];
  #habits: Habits | undefined;
  /** What its clock read in its latest step. */
  #clock = Number.POSITIVE_INFINITY;
  #actsAt = 0;
  #count = 0;
  #isClosed = false;
  /** Whether it has made its last request. */
  #isLast = false;

  /** `founders` is how many of the hosts the service began with, if not all. */
  constructor(
    name: EndPoint,
    hosts: readonly EndPoint[],
    program: Program<Client>,
    calls: ReportedCalls,
    founders?: number,
  ) {
    this.name = name;
    this.#hosts = hosts;
    this.#program = program;
    this.#calls = calls;
    this.connections = new Connections(hosts, founders, program.greetingOf);
    this.rules = new ConnectionRules(this.connections, program.askingIn);
    this.client = program.connect(this.connections.network, this.#timers);
  }

  /** Whether all its requests have ended, the last one among them. */
  get hasEnded(): boolean {
    return this.#isClosed || (this.#isLast && this.#open.size === 0);
  }

  /** When it wants to act next, if its clock reads `clock` now. */
  deadline(clock: number): number {
    if (this.#isNew(clock)) return clock;
    return clock + Math.max(Math.min(this.#timers.next, this.#actsAt) - this.#timeAt(clock), 0);
  }

  /** Whether the client library has something to do, if its clock reads `clock` now. */
  isDue(clock: number): boolean {
    return (
      this.#isNew(clock) || this.#timers.next <= this.#timeAt(clock) || this.connections.areDrained
    );
  }

  /** Lets as much time pass as its clock shows; none if the clock was set back. */
  pass(clock: number): void {
    this.#timers.pass(this.#timeAt(clock) - this.#timers.now());
    this.#clock = clock;
    this.connections.drain();
  }

  /** The client library does what it has put off until the end of a step. */
  endStep(): void {
    this.#timers.pass(0);
  }

  /** Programs measure time with clocks that are never set back. */
  #timeAt(clock: number): number {
    return this.#timers.now() + (this.#isNew(clock) ? 0 : clock - this.#clock);
  }

  /**
   * Whether time is to be counted from this reading on: the first, or one of a clock that was set back. That takes a
   * step, because a schedule has only the readings of steps.
   */
  #isNew(clock: number): boolean {
    return clock < this.#clock;
  }

  /**
   * What it does now, or which fault its connections have, if there is anything. Without `chance` the
   * network works.
   */
  choose(clock: number, chance: Random | undefined): Move | undefined {
    const now = this.#timeAt(clock);
    if (now < this.#actsAt && chance !== undefined) return undefined;
    if (chance === undefined) {
      this.#actsAt = now + FAIR_PACE;
      return this.#chooseFairly();
    }
    this.#habits ??= {
      pace: chance.pick(PACES),
      atOnce: chance.pick(AT_ONCE),
      breaks: chance.pick(BREAKS),
      refuses: chance.pick(REFUSES),
    };
    this.#actsAt = now + 1 + chance.below(this.#habits.pace);
    return this.#chooseAtRandom(this.#habits, chance);
  }

  #chooseAtRandom({ atOnce, breaks, refuses }: Habits, chance: Random): Move | undefined {
    if (this.#isClosed) return undefined;
    const { open, broken, stuck } = this.connections;
    if (stuck !== undefined) return this.#connect(stuck);
    if (broken.length > 0 && chance.happens(REOPENS)) {
      const host = chance.pick(broken);
      return chance.happens(refuses)
        ? { action: 'is refused', choice: this.#hosts[host] }
        : this.#connect(host);
    }
    if (open.length > 0 && chance.happens(breaks)) {
      if (chance.happens(BREAKS_ALL)) return { action: 'loses all connections' };
      return { action: 'loses the connection', choice: this.#hosts[chance.pick(open)] };
    }
    if (this.#open.size > 0 && chance.happens(ABORTS)) {
      return { action: 'aborts', choice: chance.below(this.#open.size) };
    }
    if (chance.happens(CLOSES)) return { action: 'closes' };
    if (this.#open.size >= atOnce) return undefined;
    const request = this.#program.request(chance, this.#count);
    return { action: 'calls', choice: { request, timeout: chance.pick(TIMEOUTS) } };
  }

  /** It connects to all hosts, waits for what it has asked, and makes its last request. */
  #chooseFairly(): Move | undefined {
    if (this.#isClosed) return undefined;
    const host = this.connections.stuck ?? this.connections.broken[0];
    if (host !== undefined) {
      this.#actsAt = 0;
      return this.#connect(host);
    }
    if (this.#open.size > 0 || this.#isLast) return undefined;
    this.#isLast = true;
    const request = this.#program.last;
    return { action: 'calls', choice: { request, timeout: Number.POSITIVE_INFINITY } };
  }

  readonly #connect = (host: number): Move => ({ action: 'connects', choice: this.#hosts[host] });

  /** Carries out a move; says whether that was possible. */
  act({ action, choice }: Move): boolean {
    const host = this.#hosts.indexOf(String(choice));
    switch (action) {
      case 'calls':
        return isCall(choice) && this.#call(choice.request, choice.timeout);
      case 'aborts': {
        // The oldest, unless another is chosen.
        const call = [...this.#open][typeof choice === 'number' ? choice : 0];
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
          this.connections.disconnect(host);
          if (this.#waitsFor(host)) [this.rules.awaited, this.hasWaited] = [host, true];
          this.connections.connect(host);
        }
        this.hasResent ||= this.client.counters.resent > resent;
        return host >= 0;
      }
      case 'loses the connection':
        if (host >= 0) this.connections.disconnect(host);
        return host >= 0;
      case 'loses all connections': {
        const { open } = this.connections;
        for (const each of open) this.connections.disconnect(each);
        return open.length > 0;
      }
      case 'is refused':
        if (host >= 0) this.connections.greet(host, { refusal: FULL });
        return host >= 0;
      default:
        return false;
    }
  }

  /** Whether requests wait that this host may be sent, and no other can. */
  #waitsFor(host: number): boolean {
    const { connections } = this;
    const isCutOff = this.#open.size > 0 && connections.open.length === 0;
    return isCutOff && this.#program.asksAnyHost && connections.isMember(host);
  }

  #call(request: Uint8Array, timeout: number): boolean {
    const controller = new AbortController();
    const call = this.#calls.made(this.name, request);
    this.#count++;
    this.#open.add(controller);
    const settlement: Settlement = {
      resolve: (reply) => {
        this.#open.delete(controller);
        call.replied(reply);
      },
      reject: (error) => {
        this.#open.delete(controller);
        call.failed(error);
      },
    };
    const reads = this.#program.reads?.(request);
    this.client.request(request, settlement, { timeout, signal: controller.signal, reads });
    return true;
  }
}

interface CallChoice {
  readonly request: Uint8Array;
  readonly timeout: number;
}

function isCall(choice: unknown): choice is CallChoice {
  const { request, timeout } = Object(choice) as Partial<CallChoice>;
  return request instanceof Uint8Array && typeof timeout === 'number' && timeout >= 0;
}
