/**
 * # Checking traces while their servers still write them
 *
 * `ironfleet monitor` calls `advance` repeatedly, and then `end`. A step that receives another server's packet can be
 * checked only after the send, so one trace may wait for another. The server at the end of such a chain of waits is the
 * *blocker*. A server that does not wait is its own blocker.
 */
import { UsageError } from '../../../impl/support/usageError.ts';
import type { TraceHeader } from '../../../impl/trace/traceFormat.ts';
import {
  type CheckedSource,
  type LocatedViolation,
  serviceOf,
  TraceCheck,
  type TracedServices,
  type TraceReport,
} from '../checkTraces.ts';
import { isFolder, pathsIn } from '../folders.ts';
import type { TraceReader, TraceStep } from '../reader.ts';
import { assembleTraceSet, mergeHeaders } from '../traceSet.ts';
import { FollowedTrace } from './followedTrace.ts';

/** The current status of one server's trace. */
export interface ServerProgress {
  readonly name: string;
  /** `undefined` until the server has recorded something. */
  readonly path: string | undefined;
  readonly steps: number;
  /** The number of unread bytes in its trace, if known. */
  readonly behindBytes: number | undefined;
  /** An upper bound on the age of the latest step read. */
  readonly behindMs: number;
  /** The server whose lagging trace blocks this one. */
  readonly waitsFor: string | undefined;
  /** The reason why its trace is not being followed, if any. */
  readonly problem: string | undefined;
  readonly ended: boolean;
}

/** Receives events about a server or its trace. `server` is the trace's path until the server's name is known. */
export type ServerEventListener = (server: string, event: string) => void;

/** How often to scan for new traces. */
const SCAN_INTERVAL_MS = 500;

export class LiveCheck {
  readonly #services: TracedServices;
  /** Traces, and folders whose traces are followed. */
  readonly #paths: readonly string[];
  readonly #isRecorded: boolean;
  readonly #onEvent: ServerEventListener;
  #traces: FollowedTrace[] = [];
  #servers: readonly MonitoredServer[] = [];
  #header: TraceHeader | undefined;
  #check: TraceCheck | undefined;
  #scannedAt = Number.NEGATIVE_INFINITY;
  /** True once all traces have been read to the end in search of a missing send. */
  #hasEnded = false;
  /** The number of traces whose header has been read. */
  #openedCount = 0;

  /** Throws a {@link UsageError} if `paths` is empty. */
  constructor(
    services: TracedServices,
    paths: readonly string[],
    {
      isRecorded = false,
      tell: onEvent = () => {},
    }: { isRecorded?: boolean; tell?: ServerEventListener } = {},
  ) {
    if (paths.length === 0) throw new UsageError('No trace is given; give one of each host');
    this.#services = services;
    this.#paths = paths;
    this.#isRecorded = isRecorded;
    this.#onEvent = onEvent;
  }

  /** The number of steps checked. */
  get steps(): number {
    return this.#check?.steps ?? 0;
  }

  get violation(): LocatedViolation | undefined {
    return this.#check?.violation;
  }

  /**
   * Checks steps for up to `budgetMs`. Returns true if more may be available. Throws a {@link UsageError} if the traces
   * do not belong together.
   */
  advance(budgetMs: number): boolean {
    const now = performance.now();
    if (now - this.#scannedAt >= SCAN_INTERVAL_MS) {
      this.#scannedAt = now;
      this.#scanForTraces();
    }
    const check = this.#check;
    if (check === undefined) return false;
    while (check.step()) if (performance.now() - now >= budgetMs) return true;
    if (this.#servers.some((server, host) => this.#isStuck(server, host))) {
      check.end();
      this.#hasEnded = true;
    }
    return false;
  }

  /** True if the server has received a packet that no server sent, or is blocked by a server that has. */
  #isStuck(server: MonitoredServer, host: number): boolean {
    const blocker = this.#check?.waitsFor(host);
    if (blocker === host) return false;
    const now = performance.now();
    if (server.steps !== server.waiting?.steps)
      server.waiting = { steps: server.steps, since: now };
    // Traces that wait for each other in a cycle can never proceed.
    if (blocker === undefined) return true;
    return this.#servers[blocker]?.trace?.isCompleteUpTo(server.waiting.since) ?? false;
  }

  /** True after a violation, or when every server has stopped or can no longer be followed. */
  get isOver(): boolean {
    if (this.#check === undefined) return false;
    if (this.violation !== undefined || this.#hasEnded) return true;
    return this.#servers.every((server, host) => {
      const blocker = this.#check?.waitsFor(host) ?? host;
      return (blocker === host ? server : this.#servers[blocker])?.isOver;
    });
  }

  /** Finishes the check and returns its report. */
  end(): TraceReport | undefined {
    const allEnded = this.#servers.every(({ ended }) => ended);
    for (const trace of allEnded ? this.#traces : []) trace.markFinal();
    if (allEnded) this.#check?.end();
    else this.#check?.checkAll();
    return this.#check?.report();
  }

  close(): void {
    for (const trace of this.#traces) trace.close();
  }

  get service(): string | undefined {
    return this.#header?.service;
  }

  progress(): readonly ServerProgress[] {
    const now = performance.now();
    return this.#servers.map(({ name, trace, steps, ended }, host) => {
      const blocker = this.#servers[this.#check?.waitsFor(host) ?? host];
      return {
        name,
        path: trace?.path,
        steps,
        ended,
        behindBytes: trace?.lag.bytes,
        behindMs: trace?.lag.at(now) ?? 0,
        waitsFor: blocker?.name !== name && blocker?.isBehind ? blocker.name : undefined,
        problem: trace === undefined ? 'has recorded nothing yet' : (trace.early ?? trace.failure),
      };
    });
  }

  #scanForTraces(): void {
    for (const path of this.#tracePaths()) {
      if (!this.#traces.some((trace) => trace.path === path)) this.#traces.push(this.#follow(path));
    }
    const readers = this.#traces.flatMap((trace) => trace.tryOpen() ?? []);
    for (const trace of this.#traces) trace.measure();
    const [first] = readers;
    if (first !== undefined && readers.length > this.#openedCount) this.#addTraces(first, readers);
    this.#openedCount = readers.length;
  }

  #tracePaths(): readonly string[] {
    return this.#paths.flatMap((path) => (isFolder(path) ? pathsIn(path, '.trace') : [path]));
  }

  #follow(path: string): FollowedTrace {
    return new FollowedTrace(path, (event) => {
      const server = this.#servers.find(({ trace }) => trace?.path === path);
      this.#onEvent(server?.name ?? path, event);
    });
  }

  /** Adds newly opened traces to the check. */
  #addTraces(first: TraceReader, readers: readonly TraceReader[]): void {
    const hasAllTraces = readers.length === this.#traces.length && !this.#paths.some(isFolder);
    const { header } = hasAllTraces
      ? assembleTraceSet(first, readers)
      : { header: mergeHeaders(first, readers) };
    if (header.hosts.length !== this.#servers.length) {
      if (this.steps > 0) {
        this.#restartCheck(header);
        return;
      }
      this.#servers = header.hosts.map((_, index) => new MonitoredServer(shortName(header, index)));
      const service = serviceOf(this.#services, first);
      this.#check = new TraceCheck(service, header, this.#servers, this.#isRecorded);
    }
    this.#header = header;
    for (const trace of this.#traces) {
      const recordedBy = trace.recordedBy;
      const index = header.hosts.findIndex(({ endPoint }) => endPoint === recordedBy?.endPoint);
      const server = this.#servers[index];
      if (server !== undefined) server.trace = trace;
    }
  }

  /** The checkers need all members up front, so the check starts over when a server joins. */
  #restartCheck(header: TraceHeader): void {
    const name = shortName(header, header.hosts.length - 1);
    if (this.#traces.some(({ isPipe }) => isPipe)) {
      throw new UsageError(
        `${name} has joined the service; start the monitor again with its trace`,
      );
    }
    this.#onEvent(
      name,
      'has joined the service, so all steps are checked again from the first one',
    );
    this.close();
    this.#traces = [];
    this.#servers = [];
    this.#check = undefined;
    this.#openedCount = 0;
    this.#scanForTraces();
  }
}

/** Returns a server's name without the service prefix. */
const shortName = ({ service, serviceType, hosts }: TraceHeader, index: number): string =>
  hosts[index]?.name.replace(`${service}.${serviceType}.`, '') ?? '';

/** The source of a server's steps. Its trace may not exist yet. */
class MonitoredServer implements CheckedSource {
  readonly name: string;
  trace: FollowedTrace | undefined;
  /** The number of its latest step, and the time since when that step has been blocked. */
  waiting: { readonly steps: number; readonly since: number } | undefined;

  constructor(name: string) {
    this.name = name;
  }

  get path(): string {
    return this.trace?.path ?? '';
  }

  get header(): TraceHeader | undefined {
    return this.trace?.header;
  }

  get steps(): number {
    return this.trace?.steps ?? 0;
  }

  get ended(): boolean {
    return this.trace?.ended ?? false;
  }

  get early(): string | undefined {
    return this.trace?.early;
  }

  get isBehind(): boolean {
    return this.trace?.isBehind ?? true;
  }

  /** True if it has stopped or can no longer be followed. */
  get isOver(): boolean {
    return this.ended || (this.early ?? this.trace?.failure) !== undefined;
  }

  next(): TraceStep | undefined {
    return this.trace?.next();
  }
}
