/**
 * # Load generator
 *
 * Sends requests through clients and measures latency. In a closed loop, each client keeps a fixed number of requests
 * in flight. In an open loop, it sends at a fixed rate regardless of replies. Latency then counts from when a request
 * was due, so that a stalled service does not look better for receiving fewer requests (coordinated omission).
 */
import { createHistogram } from 'node:perf_hooks';
import { RequestError } from '../../impl/client/errors.ts';
import type { Timers } from '../../impl/framework/timers.ts';
import type { Random } from '../simulator/random.ts';

/** A request, with the check of its reply. */
export interface LoadCall {
  readonly request: Uint8Array;
  /** A line to print before the request is sent. */
  readonly announcement?: string;
  /** Returns the lines to print for the reply. */
  describe(reply: Uint8Array): readonly string[];
  /** Returns why the reply is wrong, or `undefined` if it is correct. */
  judge(reply: Uint8Array): string | undefined;
  /** True if the reply reports that the store is full. */
  isRejected?(reply: Uint8Array): boolean;
}

export interface Workload {
  /** Generates the next call of the client with index `thread`. */
  next(random: Random, thread: number): LoadCall;
}

/** Submits a request. A wrapper of this type records the history. */
export type Submit = (request: Uint8Array) => Promise<Uint8Array>;

/** A client through which the generator sends requests. */
export interface DrivenClient {
  /** The client's index, from 0. */
  readonly thread: number;
  readonly client: { submit(request: Uint8Array): Promise<Uint8Array> };
  readonly random: Random;
  /** Overrides `client.submit`. */
  readonly submit?: Submit | undefined;
}

/** Callbacks for every request, for printing or further measurements. */
export interface LoadObserver {
  began?(thread: number, call: LoadCall): void;
  /** `count` is how many of the thread's requests have been answered, this one included. */
  answered?(
    thread: number,
    count: number,
    latencyMs: number,
    call: LoadCall,
    reply: Uint8Array,
  ): void;
}

export interface LoadGeneratorSettings {
  readonly workload: Workload;
  readonly timers: Timers;
  /** Closed loop: the number of requests that each client keeps in flight. */
  readonly inFlight: number;
  /** Open loop: requests per second and client. Overrides `inFlight`. */
  readonly ratePerClient?: number | undefined;
  readonly observer?: LoadObserver;
  /** Called on any error other than a failed request, such as a failure to write the history. The load then stops. */
  readonly onFailure: (error: unknown) => void;
}

/** Latencies are recorded in microseconds, from one up to an hour. */
const MAX_LATENCY_US = 3_600_000_000;

/** Further wrong answers are only counted. */
const MAX_RECORDED_WRONG_ANSWERS = 10;

/** The pause after a request that could not be sent. */
const PAUSE_MS = 10;

/** An interval in which no client received a reply. `from` is in milliseconds since the load started. */
export interface ReplyGap {
  readonly from: number;
  readonly lengthMs: number;
}

export class LoadGenerator {
  /** The latencies of answered requests, in microseconds. */
  readonly latencies = createHistogram({ highest: MAX_LATENCY_US });
  /** Element n counts the requests that took at least 2ⁿ⁻¹ and less than 2ⁿ microseconds. */
  readonly latencyBuckets: number[] = [];
  /** Counts failed requests by error name and, if a host rejected them, by reason. */
  readonly errors = new Map<string, number>();
  /** Descriptions of the first wrong answers. */
  readonly wrongAnswerReasons: string[] = [];
  answered = 0;
  /** The number of answered requests that were rejected because the store was full. */
  rejected = 0;
  wrongAnswers = 0;
  readonly #settings: LoadGeneratorSettings;
  /** When the first client started. */
  #startedAt: number | undefined;
  #stoppedAt: number | undefined;
  #lastReplyAt = 0;
  #longestGap: ReplyGap = { from: 0, lengthMs: 0 };
  #stopped = false;
  readonly #pending = new Set<Promise<void>>();

  constructor(settings: LoadGeneratorSettings) {
    this.#settings = settings;
  }

  /** Keeps a client busy until the load is stopped. */
  drive(driven: DrivenClient): void {
    const { timers, inFlight, ratePerClient } = this.#settings;
    this.#startedAt ??= this.#lastReplyAt = timers.now();
    const thread = new Thread(driven);
    if (ratePerClient !== undefined) {
      this.#runOpenLoop(thread, 1000 / ratePerClient);
      return;
    }
    for (let slot = 0; slot < inFlight; slot++) this.#track(this.#runClosedLoop(thread));
  }

  /** Stops sending, and waits up to `timeoutMs` for the requests in flight. */
  async stop(timeoutMs: number): Promise<void> {
    if (this.#stopped) return;
    this.#stopped = true;
    const { timers } = this.#settings;
    this.#recordGap(timers.now());
    this.#stoppedAt = timers.now();
    await new Promise<void>((resolve) => {
      const cancel = timers.after(timeoutMs, resolve);
      void Promise.all(this.#pending).then(() => {
        cancel();
        resolve();
      });
    });
  }

  get isStopped(): boolean {
    return this.#stopped;
  }

  get elapsedMs(): number {
    const { timers } = this.#settings;
    return this.#startedAt === undefined ? 0 : (this.#stoppedAt ?? timers.now()) - this.#startedAt;
  }

  get longestGap(): ReplyGap {
    return this.#longestGap;
  }

  get failed(): number {
    return [...this.errors.values()].reduce((sum, count) => sum + count, 0);
  }

  #track(work: Promise<unknown>): void {
    const settled = work
      .catch((error: unknown) => {
        this.#stopped = true;
        this.#settings.onFailure(error);
      })
      .then(() => {
        this.#pending.delete(settled);
      });
    this.#pending.add(settled);
  }

  async #runClosedLoop(thread: Thread): Promise<void> {
    const { timers } = this.#settings;
    while (!this.#stopped) {
      const wasSent = await this.#sendRequest(thread, timers.now());
      if (!wasSent) await new Promise<void>((resolve) => timers.after(PAUSE_MS, resolve));
    }
  }

  /** Sends one request per interval. */
  #runOpenLoop(thread: Thread, intervalMs: number): void {
    const { timers } = this.#settings;
    let due = timers.now() + intervalMs * thread.driven.random.fraction();
    const sendDue = (): void => {
      for (const now = timers.now(); due <= now && !this.#stopped; due += intervalMs) {
        this.#track(this.#sendRequest(thread, due));
      }
      if (!this.#stopped) timers.after(due - timers.now(), sendDue);
    };
    sendDue();
  }

  /** Submits a request that was due at `due`. Returns false if it was never sent. */
  async #sendRequest(thread: Thread, due: number): Promise<boolean> {
    const { workload, observer, timers } = this.#settings;
    const { driven } = thread;
    const call = workload.next(driven.random, driven.thread);
    observer?.began?.(driven.thread, call);
    try {
      const reply = await thread.submit(call.request);
      const now = timers.now();
      this.#checkReply(call, reply);
      if (this.#stopped) return true;
      this.#recordReply(now, now - due);
      if (call.isRejected?.(reply)) this.rejected++;
      observer?.answered?.(driven.thread, ++thread.count, now - due, call, reply);
      return true;
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
      // Errors after the load has stopped do not count as failures.
      if (!this.#stopped) this.#recordError(error);
      return error.fate !== 'never sent';
    }
  }

  #recordError(error: RequestError): void {
    const kind = 'reason' in error ? `${error.name} (${error.reason})` : error.name;
    this.errors.set(kind, (this.errors.get(kind) ?? 0) + 1);
  }

  #recordReply(now: number, latencyMs: number): void {
    this.answered++;
    const latencyUs = Math.min(Math.max(Math.round(latencyMs * 1000), 1), MAX_LATENCY_US);
    this.latencies.record(latencyUs);
    const power = 32 - Math.clz32(latencyUs);
    this.latencyBuckets[power] = (this.latencyBuckets[power] ?? 0) + 1;
    this.#recordGap(now);
    this.#lastReplyAt = now;
  }

  #checkReply(call: LoadCall, reply: Uint8Array): void {
    const reason = call.judge(reply);
    if (reason === undefined) return;
    this.wrongAnswers++;
    if (this.wrongAnswerReasons.length < MAX_RECORDED_WRONG_ANSWERS)
      this.wrongAnswerReasons.push(reason);
  }

  /** Updates the longest gap with the time since the last reply. */
  #recordGap(now: number): void {
    const lengthMs = now - this.#lastReplyAt;
    if (lengthMs <= this.#longestGap.lengthMs) return;
    this.#longestGap = { from: this.#lastReplyAt - (this.#startedAt ?? 0), lengthMs };
  }
}

class Thread {
  readonly driven: DrivenClient;
  readonly submit: Submit;
  /** How many of its requests have been answered. */
  count = 0;

  constructor(driven: DrivenClient) {
    this.driven = driven;
    this.submit = driven.submit ?? ((request) => driven.client.submit(request));
  }
}
