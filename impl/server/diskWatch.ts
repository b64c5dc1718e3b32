/**
 * # Detecting a stalled disk
 *
 * A disk may hang without reporting an error, as a network volume does when it loses its server. The host then commits
 * nothing, although it still exchanges heartbeats. The disk is *stalled* once a flush has been in flight for
 * {@link STALL_SECONDS}, and until one completes in less. An idle server flushes a file of its own to find that out.
 *
 * Time is counted in ticks of a timer. So a flush costs no clock reading, and a suspended process does not blame its
 * disk. Synchronous flushes stop that timer; `blockedDiskWatch.ts` reports them.
 */
import { fdatasync, fdatasyncSync } from 'node:fs';
import type { FlushCalls } from '../storage/nodeDisk.ts';

export const STALL_SECONDS = 3;
export const TICK_MS = 1_000;

/** The disk is probed when no flush has started for this many ticks. The lease changes as often. */
const IDLE_TICKS = 2;

/** Why a server with a stalled disk is not ready. */
export const describeStall = (seconds: number): string =>
  `The disk of data= has stalled: flushes have not kept up for ${seconds} s`;

export class DiskWatch implements FlushCalls {
  readonly #calls: FlushCalls;
  readonly #log: (line: string) => void;
  #tick = 0;
  /** The tick in which each flush in flight started, oldest first. */
  readonly #startTicks: number[] = [];
  #lastStartTick = 0;
  /** The tick in which the first late flush started. Undefined unless the disk is stalled. */
  #stallTick: number | undefined;

  /** `calls` overrides the system's flush calls. */
  constructor(log: (line: string) => void, calls: FlushCalls = { fdatasync, fdatasyncSync }) {
    this.#log = log;
    this.#calls = calls;
  }

  /** How long the disk has been stalled, or 0 if it is not. */
  get stallSeconds(): number {
    return this.#stallTick === undefined ? 0 : this.#secondsSince(this.#stallTick);
  }

  fdatasync(file: number, done: (error: Error | null) => void): void {
    const startTick = this.#begin();
    this.#calls.fdatasync(file, (error) => {
      this.#end(startTick);
      done(error);
    });
  }

  fdatasyncSync(file: number): void {
    this.#calls.fdatasyncSync(file);
  }

  /** Starts the timer. `probe` flushes any file on the disk. Returns a function that stops the timer. */
  start(probe: (done: () => void) => void): () => void {
    const timer = setInterval(() => this.#onTick(probe), TICK_MS).unref();
    return () => clearInterval(timer);
  }

  #onTick(probe: (done: () => void) => void): void {
    this.#tick++;
    const [oldest] = this.#startTicks;
    if (oldest === undefined && this.#tick - this.#lastStartTick >= IDLE_TICKS) {
      const startTick = this.#begin();
      probe(() => this.#end(startTick));
    }
    if (oldest === undefined || !this.#isLate(oldest) || this.#stallTick !== undefined) return;
    this.#stallTick = oldest;
    this.#log(
      `WARNING - ${describeStall(this.stallSeconds)}. This server is not ready until they do: check the disk`,
    );
  }

  #begin(): number {
    this.#startTicks.push(this.#tick);
    this.#lastStartTick = this.#tick;
    return this.#tick;
  }

  #end(startTick: number): void {
    this.#startTicks.splice(this.#startTicks.indexOf(startTick), 1);
    if (this.#stallTick === undefined) return;
    if ([startTick, ...this.#startTicks].some((tick) => this.#isLate(tick))) return;
    this.#log(`The disk of data= works again, after ${this.stallSeconds} s`);
    this.#stallTick = undefined;
  }

  #isLate(startTick: number): boolean {
    return this.#secondsSince(startTick) >= STALL_SECONDS;
  }

  /** Counts only the ticks that have passed completely. */
  #secondsSince(tick: number): number {
    return this.#tick - tick - 1;
  }
}
