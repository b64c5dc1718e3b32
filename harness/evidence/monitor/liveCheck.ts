/**
 * # Checking servers while they run
 *
 * Reads the traces of all servers of a service as they grow, and checks each step as soon as all steps that it
 * depends on are there. This is `check-trace` on files that have not ended.
 */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import type { TraceHeader } from '../../../impl/trace/traceFormat.ts';
import {
  type CheckedSource,
  type FoundRefusal,
  serviceOf,
  TraceCheck,
  type TracedServices,
  type TraceReport,
} from '../trace/checkTraces.ts';
import type { RecordedStep, TraceReader } from '../trace/reader.ts';
import { headerOfAll, tracesTogether } from '../trace/together.ts';
import { FollowedTrace } from './followedTrace.ts';

/** What is known of a server at some moment. */
export interface ServerProgress {
  readonly name: string;
  /** Nothing before the server has recorded anything. */
  readonly path: string | undefined;
  readonly steps: number;
  /** How much of its trace has not been read, if that is known. */
  readonly behindBytes: number | undefined;
  /** How old the latest step that was read is at most. */
  readonly behindMs: number;
  /** The server whose trace has to come first, and does not. */
  readonly waitsFor: string | undefined;
  /** Why it is not followed, or no more. */
  readonly trouble: string | undefined;
  readonly ended: boolean;
}

/** Something that happened to a server or its trace, which is told by its path until the server is known. */
export type Tell = (server: string, what: string) => void;

/** How often new traces are looked for, in milliseconds. */
const LOOK_EVERY_MS = 500;

export class LiveCheck {
  readonly #services: TracedServices;
  /** Traces, and folders whose traces are followed. */
  readonly #paths: readonly string[];
  readonly #isRecorded: boolean;
  readonly #tell: Tell;
  #traces: FollowedTrace[] = [];
  #servers: readonly Server[] = [];
  #header: TraceHeader | undefined;
  #check: TraceCheck | undefined;
  #lookedAt = Number.NEGATIVE_INFINITY;
  /** Whether all traces were read to their ends, in search of what a server has received. */
  #hasEnded = false;
  /** How many traces have begun. */
  #begun = 0;

  /** Throws a {@link UsageError} if a path is none of a trace. */
  constructor(
    services: TracedServices,
    paths: readonly string[],
    { isRecorded = false, tell = () => {} }: { isRecorded?: boolean; tell?: Tell } = {},
  ) {
    if (paths.length === 0) throw new UsageError('No trace is given; give one of each host');
    this.#services = services;
    this.#paths = paths;
    this.#isRecorded = isRecorded;
    this.#tell = tell;
  }

  /** How many steps were checked. */
  get steps(): number {
    return this.#check?.steps ?? 0;
  }

  get refusal(): FoundRefusal | undefined {
    return this.#check?.refusal;
  }

  /**
   * Checks steps for so long, in milliseconds; says whether there are more now. Throws a
   * {@link UsageError} if the traces do not belong together.
   */
  advance(time: number): boolean {
    const now = performance.now();
    if (now - this.#lookedAt >= LOOK_EVERY_MS) {
      this.#lookedAt = now;
      this.#look();
    }
    const check = this.#check;
    if (check === undefined) return false;
    while (check.step()) if (performance.now() - now >= time) return true;
    if (this.#servers.some((server, host) => this.#isStuck(server, host))) {
      check.end();
      this.#hasEnded = true;
    }
    return false;
  }

  /** Whether a server has received what no server sent, or waits for one that has. */
  #isStuck(server: Server, host: number): boolean {
    const last = this.#check?.waitsFor(host);
    if (last === host) return false;
    const now = performance.now();
    if (server.steps !== server.waiting?.steps)
      server.waiting = { steps: server.steps, since: now };
    // Those that wait for each other will not get anything.
    if (last === undefined) return true;
    return this.#servers[last]?.trace?.isCompleteUpTo(server.waiting.since) ?? false;
  }

  /** Whether nothing more can be checked: a step is refused, or all servers have ended or cannot be followed. */
  get isOver(): boolean {
    if (this.#check === undefined) return false;
    if (this.refusal !== undefined || this.#hasEnded) return true;
    return this.#servers.every((server, host) => {
      const last = this.#check?.waitsFor(host) ?? host;
      return (last === host ? server : this.#servers[last])?.isOver;
    });
  }

  /** What came of it. Nothing more is checked after that. */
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
      const last = this.#servers[this.#check?.waitsFor(host) ?? host];
      return {
        name,
        path: trace?.path,
        steps,
        ended,
        behindBytes: trace?.lag.bytes,
        behindMs: trace?.lag.at(now) ?? 0,
        waitsFor: last?.name !== name && last?.isBehind ? last.name : undefined,
        trouble: trace === undefined ? 'has recorded nothing yet' : (trace.early ?? trace.failure),
      };
    });
  }

  /** Looks for traces that have begun. */
  #look(): void {
    for (const path of this.#files()) {
      if (!this.#traces.some((trace) => trace.path === path)) this.#traces.push(this.#follow(path));
    }
    const readers = this.#traces.flatMap((trace) => trace.tryOpen() ?? []);
    for (const trace of this.#traces) trace.measure();
    const [first] = readers;
    if (first !== undefined && readers.length > this.#begun) this.#join(first, readers);
    this.#begun = readers.length;
  }

  #files(): readonly string[] {
    return this.#paths.flatMap((path) =>
      isFolder(path)
        ? readdirSync(path)
            .filter((name) => name.endsWith('.trace'))
            .map((name) => join(path, name))
        : [path],
    );
  }

  #follow(path: string): FollowedTrace {
    return new FollowedTrace(path, (what) => {
      const server = this.#servers.find(({ trace }) => trace?.path === path);
      this.#tell(server?.name ?? path, what);
    });
  }

  /** Traces have begun: checks them with the others. */
  #join(first: TraceReader, readers: readonly TraceReader[]): void {
    const isWhole = readers.length === this.#traces.length && !this.#paths.some(isFolder);
    const { header } = isWhole
      ? tracesTogether(first, readers)
      : { header: headerOfAll(first, readers) };
    if (header.hosts.length !== this.#servers.length) {
      if (this.steps > 0) {
        this.#beginAgain(header);
        return;
      }
      this.#servers = header.hosts.map((_, place) => new Server(shortName(header, place)));
      const service = serviceOf(this.#services, first);
      this.#check = new TraceCheck(service, header, this.#servers, this.#isRecorded);
    }
    this.#header = header;
    for (const trace of this.#traces) {
      const me = trace.recordedBy;
      const place = header.hosts.findIndex(({ endPoint }) => endPoint === me?.endPoint);
      const server = this.#servers[place];
      if (server !== undefined) server.trace = trace;
    }
  }

  /** The checkers know all members from the beginning, so a server that joins is checked from there. */
  #beginAgain(header: TraceHeader): void {
    const name = shortName(header, header.hosts.length - 1);
    if (this.#traces.some(({ isPipe }) => isPipe)) {
      throw new UsageError(
        `${name} has joined the service; start the monitor again with its trace`,
      );
    }
    this.#tell(name, 'has joined the service, so all steps are checked again from the first one');
    this.close();
    [this.#traces, this.#servers, this.#check, this.#begun] = [[], [], undefined, 0];
    this.#look();
  }
}

/** Without the name of the service. */
const shortName = ({ service, serviceType, hosts }: TraceHeader, place: number): string =>
  hosts[place]?.name.replace(`${service}.${serviceType}.`, '') ?? '';

const isFolder = (path: string): boolean =>
  statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? false;

/** The steps of a server, which may not have recorded any yet. */
class Server implements CheckedSource {
  readonly name: string;
  trace: FollowedTrace | undefined;
  /** The latest step, by its number, and since when it waits for others. */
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

  /** Whether it has ended, or cannot be followed any more. */
  get isOver(): boolean {
    return this.ended || (this.early ?? this.trace?.failure) !== undefined;
  }

  next(): RecordedStep | undefined {
    return this.trace?.next();
  }
}
