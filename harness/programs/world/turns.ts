/**
 * # Lets background work take turns in a serial run
 *
 * Two copies of a poller race even if no requests overlap, and a serial run with that race would excuse it. All copies
 * still run, since they may need each other. But a *wake-up* waits until the work of the previous one, its *turn*, has
 * ended. A wake-up is a timer or a notification from a database. Events inherit the turn of their cause.
 *
 * - While a turn has a packet, a statement, a call or a short sleep pending, the wake-ups of other processes wait.
 * - While it sleeps for longer, only those of its program's copies wait. A timer other than the turn's own waits for at
 *   most half its period, because it may renew a lease or send a heartbeat.
 * - The next tick of its own timer always waits.
 * - Other timers of its process wait only for a packet in flight. Otherwise two turns could share a reply of Redis.
 *
 * A turn that sleeps for long may be polling for the work of another program, so that is not held. A request has a
 * turn too, and for the same reason holds nothing while it sleeps.
 */
import type {
  Channel,
  Origin,
  ProgramEvent,
  ProgramWorld,
  SimProgram,
  TimerSite,
  Turn,
  TurnScheduler,
} from './core/simProgram.ts';
import { MAX_WORK_MS } from './gatedRequest.ts';

/** Data that a database sends this long after a statement is a notification, unless it is a result of SQL. */
const MAX_REPLY_MS = 50;

/** A package's timer of at least this duration is assumed to be a timeout, and not a sleep. */
const MIN_TIMEOUT_MS = 1_000;

/** A sleep is short if it ends this soon after the start of its turn. */
const MAX_SHORT_SLEEP_MS = 250;

interface Statement {
  readonly turn: Turn | undefined;
  readonly time: number;
  /** Always false for Redis, whose commands may block until another program acts. */
  isPending: boolean;
}

interface PendingWork {
  readonly turn?: Turn | undefined;
  /** The timer for which it sleeps, in its own process or in one that it has called. */
  readonly sleep?: ProgramEvent;
  /** The time at which its packet arrives, or its job ends. */
  readonly arrivesAt?: number;
}

interface EventQueue {
  events(): readonly ProgramEvent[];
  /** The origins of the packets that the gate holds. */
  gated(): readonly Origin[];
  push(event: ProgramEvent): void;
}

/** Compares callbacks or stacks. A prefix suffices, since only a loop's first iteration has its caller on the stack. */
const isSameTimer = (a: TimerSite | undefined, b: TimerSite | undefined): boolean =>
  a !== undefined
  && b !== undefined
  && (a.callback === b.callback || a.stack.startsWith(b.stack) || b.stack.startsWith(a.stack));

/** True for a *sleep*: a timer that continues its turn. A repetition of the turn's first timer begins a new turn. */
function isSleep({ site, time, duration = 0, origin: { turn } }: ProgramEvent): boolean {
  if (site === undefined || turn === undefined || turn.request) return false;
  const isAwaited = site.position !== undefined || duration < MIN_TIMEOUT_MS;
  return isAwaited && !site.repeats && time < turn.endsAt && !isSameTimer(site, turn.site);
}

function isWakeUp(event: ProgramEvent): boolean {
  const { turn, isNotification = false } = event.origin;
  if (event.phase !== 'timers') return isNotification;
  const isOfRequest = turn?.request === 'open' && !event.site?.repeats;
  return event.site !== undefined && !isOfRequest && !isSleep(event);
}

/** True if the wake-up `event`, first due at `dueAt`, must wait for `work`. The header lists the rules. */
function mustWait(event: ProgramEvent, dueAt: number, work: PendingWork): boolean {
  const { turn, sleep, arrivesAt = Number.POSITIVE_INFINITY } = work;
  const { program, site, origin, duration = 0 } = event;
  if (turn === undefined) return false;
  // Timers that requests have set may depend on each other, as when they fill one batch.
  const isOwnTimer = isSameTimer(site, turn.site);
  if (isOwnTimer && !origin.turn?.request) return true;
  if (turn === origin.turn) return false;
  if (turn.program === program) return arrivesAt <= dueAt + Math.min(duration / 2, MAX_REPLY_MS);
  if (sleep === undefined) return true;
  const isShort = sleep.time < turn.startedAt + MAX_SHORT_SLEEP_MS;
  if (turn.program.command.file === program?.command.file)
    return isShort || isOwnTimer || site === undefined || sleep.time <= dueAt + duration / 2;
  // The turn waits for a call, and the callee may need its own timers.
  if (sleep.program !== turn.program) return sleep.program !== program;
  return isShort;
}

export class Turns implements TurnScheduler {
  readonly #world: ProgramWorld;
  readonly #queue: EventQueue;
  readonly #maxTurnMs: number;
  /** The latest statement of each connection to a database. */
  readonly #statements = new Map<Channel, Statement>();
  readonly #held = new Set<ProgramEvent>();
  /** When each wake-up was first due. It may be held several times. */
  readonly #dueTimes = new WeakMap<ProgramEvent, number>();
  /** When `#held` last became non-empty, and for how long it was non-empty before. */
  #heldSince = 0;
  #earlierHeldMs = 0;
  /** The client that waits for all turns to end. It has a deadline, since some turn may always be in progress. */
  #waiter: { readonly resume: () => void; readonly until: number } | undefined;

  constructor(world: ProgramWorld, queue: EventQueue, maxTurnMs: number) {
    this.#world = world;
    this.#queue = queue;
    this.#maxTurnMs = maxTurnMs;
  }

  get heldMs(): number {
    return this.#earlierHeldMs + (this.#held.size > 0 ? this.#world.time - this.#heldSince : 0);
  }

  whenIdle(resume: () => void): void {
    this.#waiter = { resume, until: this.#world.time + this.#maxTurnMs };
  }

  #newTurn(program: SimProgram): Turn {
    const { time } = this.#world;
    return { program, startedAt: time, endsAt: time + this.#maxTurnMs };
  }

  beginRequest(client: SimProgram): Turn {
    const world = this.#world;
    const turn: Turn = { ...this.#newTurn(client), request: 'open' };
    world.origin = { ...world.origin, turn, isNotification: false };
    return turn;
  }

  /** A result belongs to the turn of its statement, whatever has woken the server. */
  onDeliver(channel: Channel, reverse: Channel): void {
    const world = this.#world;
    const { origin, time } = world;
    const kind = channel.peerMachine?.config.database?.kind;
    const statement = this.#statements.get(reverse);
    if (kind !== undefined) {
      // After a logout, the server closes the connection first and sends nothing more.
      const isPending = kind !== 'redis' && reverse.isOpen && !reverse.peerMachine?.database;
      this.#statements.set(channel, { turn: origin.turn, time, isPending });
    } else if (statement !== undefined) {
      const isNotification = !statement.isPending && time > statement.time + MAX_REPLY_MS;
      statement.isPending = false;
      world.origin = {
        ...origin,
        isNotification,
        turn: (isNotification ? origin : statement).turn,
      };
    }
  }

  /** Called for a due event of a program. Returns true if it must wait; it is queued again later. */
  hold(event: ProgramEvent, program: SimProgram): boolean {
    const { client, database } = program.machine.config;
    if (client || database || !isWakeUp(event)) return false;
    const { time } = this.#world;
    if (this.#mustWait(event, this.#pendingWork())) {
      if (this.#held.size === 0) this.#heldSince = time;
      this.#held.add(event);
      event.time = Number.POSITIVE_INFINITY;
      return true;
    }
    const turn = { ...this.#newTurn(program), site: event.site };
    event.origin = { ...event.origin, turn, isNotification: false };
    return false;
  }

  beforeTimePasses(): void {
    const waiter = this.#waiter;
    if (this.#held.size === 0 && waiter === undefined) return;
    const pending = this.#pendingWork();
    if (waiter && (pending.length === 0 || this.#world.time >= waiter.until)) {
      this.#waiter = undefined;
      waiter.resume();
      return;
    }
    for (const event of this.#held) {
      if (this.#mustWait(event, pending)) continue;
      if (this.#held.size === 1) this.#earlierHeldMs = this.heldMs;
      this.#held.delete(event);
      event.time = this.#world.time;
      this.#queue.push(event);
    }
  }

  #mustWait(event: ProgramEvent, pending: readonly PendingWork[]): boolean {
    const dueAt = this.#dueTimes.get(event) ?? this.#world.time;
    this.#dueTimes.set(event, dueAt);
    return pending.some((work) => mustWait(event, dueAt, work));
  }

  #pendingWork(): readonly PendingWork[] {
    const { time } = this.#world;
    const events = this.#queue
      .events()
      .filter(({ run, program }) => run !== undefined && !program?.isTerminated);
    const isInFlight = (event: ProgramEvent): boolean =>
      event.phase !== 'timers' && event.time < time + MAX_WORK_MS && !isWakeUp(event);
    const all: readonly PendingWork[] = [
      ...events
        .filter(isInFlight)
        .map(({ origin, time }) => ({ turn: origin.turn, arrivesAt: time })),
      ...events.filter(isSleep).map((sleep) => ({ turn: sleep.origin.turn, sleep })),
      ...this.#queue.gated(),
      ...[...this.#statements.values()].filter(({ isPending }) => isPending),
    ];
    return all.filter(({ turn }) => turn !== undefined && time < turn.endsAt);
  }
}
