/**
 * # The pending work of one request at the gate, which orders concurrent requests (`gate.ts`)
 *
 * The gate *holds* the packets of requests and *releases* one at a time; each such decision is a *choice*. An event
 * belongs to the request that began its chain of causes. While another request runs, the timers of this one are
 * suspended, so that a preemption causes no timeout.
 */
import type { GateChoice } from '../worldMessages.ts';
import type {
  Channel,
  Origin,
  ProgramEvent,
  ProgramWorld,
  Ticket,
  WorldMachine,
} from './core/simProgram.ts';

/** An event that is due within this time counts as work in flight, which the gate awaits before its next choice. */
export const MAX_WORK_MS = 150;
/** Limits on *sleeps*, the timers that fire when a request runs alone. Node closes a connection held for a minute. */
const MAX_SLEEPS = 32;
const MAX_SLEEP_SPAN_MS = 20_000;

/** What the gate can release: a packet, the flush of a commit, or a *wait*, which lets time pass for a request. */
export class GateItem implements Ticket {
  isHeld = true;
  arrivesAt = 0;
  /** The item whose release led to this one. */
  parent: GateItem | undefined;
  /** Items of one channel are released in order. */
  channel: Channel | undefined;
  sender: WorldMachine | undefined;
  origin: Origin | undefined;
  /** For a wait: the timer, unless the request waits for something else. */
  timer: ProgramEvent | undefined;
  /** For a statement without a result: whether its flush may still become a choice. */
  mayHoldFlush = false;
  readonly request: GatedRequest;
  readonly kind: GateChoice['kind'];
  readonly receiver: WorldMachine;
  readonly release: () => void;

  constructor(
    request: GatedRequest,
    kind: GateChoice['kind'],
    receiver: WorldMachine,
    release: () => void = () => {},
  ) {
    this.request = request;
    this.kind = kind;
    this.receiver = receiver;
    this.release = release;
  }
}

const isPending = ({ run, program }: ProgramEvent): boolean =>
  run !== undefined && !program?.isTerminated;

export class GatedRequest {
  readonly index: number;
  readonly client: WorldMachine;
  /** The durations of the timers that have fired. */
  readonly firedTimers: number[] = [];
  /** The latest item that was released. */
  latest: GateItem | undefined;
  /** The machine that has received the request. */
  server: WorldMachine | undefined;
  respondedAt: number | undefined;
  /** True if one of its timers has fired after the response. */
  hasLateTimer = false;
  /** True once the gate has stopped ordering this request, and no longer holds its packets. */
  isFinished = false;
  readonly #world: ProgramWorld;
  readonly #startedAt: number;
  readonly #events = new Set<ProgramEvent>();
  /** The timers that stand still, each with its remaining time. */
  readonly #suspended = new Map<ProgramEvent, number>();
  /** The durations of the sleeps that it may still wait for. Other timers are timeouts, or retries after a conflict. */
  readonly #sleeps: number[];

  constructor(world: ProgramWorld, index: number, client: WorldMachine, sleeps: readonly number[]) {
    this.#world = world;
    this.#startedAt = world.time;
    this.index = index;
    this.client = client;
    this.#sleeps = [...sleeps];
  }

  /** True if the server has received the request, and the client has no response yet. */
  get isInProgress(): boolean {
    return this.latest !== undefined && this.respondedAt === undefined;
  }

  /** True if some of its work is due soon, such as a packet in flight or a job of the thread pool. */
  get isBusy(): boolean {
    const until = this.#world.time + MAX_WORK_MS;
    return this.#pendingEvents().some(({ phase, time }) => phase !== 'timers' && time < until);
  }

  #pendingEvents(): readonly ProgramEvent[] {
    for (const event of this.#events) if (!isPending(event)) this.#events.delete(event);
    return [...this.#events];
  }

  #timers(): readonly ProgramEvent[] {
    return this.#pendingEvents().filter(({ phase }) => phase === 'timers');
  }

  addEvent(event: ProgramEvent): void {
    if (!this.isFinished) this.#events.add(event);
  }

  /** Records the timers that fire outside the client, until `settleMs` after the response. */
  onRun(event: ProgramEvent, settleMs: number): void {
    this.#events.delete(event);
    const { duration, program, time } = event;
    const until = Math.min(
      (this.respondedAt ?? time) + settleMs,
      this.#startedAt + MAX_SLEEP_SPAN_MS,
    );
    const isRecorded = program?.machine !== this.client && time <= until;
    if (duration === undefined || !isRecorded) return;
    if (this.firedTimers.length < MAX_SLEEPS) this.firedTimers.push(duration);
    this.hasLateTimer ||= this.respondedAt !== undefined;
  }

  /** Returns the earliest timer that is one of its sleeps. Each sleep is returned once. */
  takeSleep(): ProgramEvent | undefined {
    const [timer] = this.#timers()
      .filter(({ duration = -1 }) => this.#sleeps.includes(duration))
      .sort((a, b) => a.time - b.time);
    if (timer) this.#sleeps.splice(this.#sleeps.indexOf(timer.duration ?? -1), 1);
    return timer;
  }

  suspendTimers(): void {
    for (const timer of this.#timers()) {
      if (this.#suspended.has(timer)) continue;
      this.#suspended.set(timer, timer.time - this.#world.time);
      this.#world.reschedule(timer, Number.POSITIVE_INFINITY);
    }
  }

  /** The timer `sleep` fires at its original time, or now if that has passed. The others keep their remaining time. */
  resumeTimers(sleep?: ProgramEvent): void {
    const { time } = this.#world;
    for (const [timer, remaining] of this.#suspended)
      this.#world.reschedule(timer, timer === sleep ? Math.max(time, timer.due) : time + remaining);
    this.#suspended.clear();
  }
}
