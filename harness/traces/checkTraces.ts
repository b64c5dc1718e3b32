/**
 * # Checking the traces of real servers
 *
 * Merges the traces of all servers of a service into one behaviour and checks it at every boundary, as a campaign does
 * with simulated behaviours. The states are those that the servers recorded.
 */
import { UsageError } from '../../impl/support/usageError.ts';
import type {
  TracedIo,
  TracedMembers,
  TracedParty,
  TraceHeader,
} from '../../impl/trace/traceFormat.ts';
import type { ObservedIo } from '../../refinement/framework/hostStep.ts';
import type { MonitorStats } from '../../refinement/framework/monitor.ts';
import { BoundaryViolation, type StepLocation } from '../../refinement/framework/violation.ts';
import { withRenaming } from '../record/displayNames.ts';
import type { BehaviourRecord } from '../record/record.ts';
import { isOfClass } from '../simulator/isOfClass.ts';
import { CausalOrder, PayloadCache, type StepSource } from './causalOrder.ts';
import type { ReceivedBytes } from './followRestart.ts';
import { TraceReader, type TraceStep, TraceViolation } from './reader.ts';
import type { TraceLine } from './replies/tracedCall.ts';
import { ShapeError, type TraceChecker, type TracedService } from './tracedService.ts';
import { assembleTraceSet } from './traceSet.ts';

/** The result of checking traces. */
export interface TraceReport {
  readonly service: string;
  readonly serviceType: string;
  readonly traces: readonly CheckedTrace[];
  /** Steps that were checked, and how many of them were steps of the specification. */
  readonly steps: number;
  readonly specSteps: number;
  readonly received: number;
  readonly sent: number;
  /** How much was checked at each boundary. */
  readonly checked: CheckedBoundaries;
  /** What the checks have given up on, if anything. */
  readonly unchecked?: string;
  readonly notChecked?: TracedService['notChecked'];
  /** The step at which the check ended, because B1 could neither explain nor refuse it. */
  readonly undecided?: StepLocation;
  /** How often each action was taken. */
  readonly actions: Readonly<Record<string, number>>;
  /** The membership configuration, if membership can change. */
  readonly members?: TracedMembers | undefined;
  /** The violation, if any. */
  readonly violation: LocatedViolation | undefined;
  /** The behaviour record, if requested. */
  readonly record?: BehaviourRecord | undefined;
}

/** The number of items checked at each boundary. Traces contain payloads, but not their frames. */
export interface CheckedBoundaries {
  /** Byte strings that were read as messages. */
  readonly B0: number;
  /** Steps of hosts. */
  readonly B1: number;
  readonly B2: number;
  /** Steps of the system. */
  readonly B3: number;
  /** Distinct packets. */
  readonly B4: number;
  /** Server restarts. */
  readonly B5: number;
}

export interface CheckedTrace {
  readonly path: string;
  readonly host: string;
  readonly steps: number;
  /** True if the trace has an end marker, which a server writes on a clean shutdown. */
  readonly ended: boolean;
  /** The reason why the server stopped recording but kept running, if it did. */
  readonly early?: string | undefined;
}

/** A violation and the trace line that caused it. */
export interface LocatedViolation extends TraceLine {
  readonly cause: BoundaryViolation | TraceViolation;
}

/** The services whose traces can be checked, keyed by the type in their service files. */
export type TracedServices = Readonly<Record<string, TracedService>>;

/**
 * Checks one trace per host of one of these services. Throws a {@link UsageError} if the traces are unreadable or do
 * not belong together. `allowTorn` ignores a torn last line. `progress` is called every `progressBytes`. `isRecorded`
 * also builds a record for the views.
 */
export function checkTracesOf(
  services: TracedServices,
  paths: readonly string[],
  allowTorn = false,
  progress: TraceProgress = () => {},
  progressBytes = PROGRESS_BYTES,
  isRecorded = false,
): TraceReport {
  const readers: TraceReader[] = [];
  try {
    for (const path of paths) readers.push(TraceReader.open(path, allowTorn));
    const [first] = readers;
    if (first === undefined) throw new UsageError('No trace is given; give one of each host');
    const service = serviceOf(services, first);
    const { header, readers: traces } = assembleTraceSet(first, readers);
    const check = new TraceCheck(service, header, traces, isRecorded);
    const reportProgress = throttleProgress(progressBytes, readers, progress);
    do reportProgress(check.steps);
    while (check.step());
    check.end();
    return check.report();
  } catch (error) {
    if (!(error instanceof TraceViolation)) throw error;
    // A header is invalid, so nothing was checked.
    const { path, line } = error;
    return { ...EMPTY_REPORT, violation: { path, line, cause: error } };
  } finally {
    for (const reader of readers) reader.close();
  }
}

/** Receives the bytes read, the total bytes, and the number of steps checked. */
export type TraceProgress = (bytes: number, totalBytes: number, steps: number) => void;

/** The number of bytes read between progress reports. */
const PROGRESS_BYTES = 1024 * 1024;

/** Returns a function to call after every step. It calls `progress` once per `interval` bytes. */
function throttleProgress(
  interval: number,
  readers: readonly TraceReader[],
  progress: TraceProgress,
): (steps: number) => void {
  const total = readers.reduce((sum, { size }) => sum + size, 0);
  let next = interval;
  return (steps) => {
    let bytes = 0;
    for (const reader of readers) bytes += reader.bytesRead;
    if (bytes < next) return;
    progress(bytes, total, steps);
    next = bytes + interval;
  };
}

function boundariesIn(seen: MonitorStats | undefined, restarts = 0): CheckedBoundaries {
  const { messages = 0, steps = 0, packets = 0 } = seen ?? {};
  const hostSteps = steps - restarts;
  return { B0: messages, B1: hostSteps, B2: hostSteps, B3: steps, B4: packets, B5: restarts };
}

const EMPTY_REPORT: Omit<TraceReport, 'violation'> = {
  service: '',
  serviceType: '',
  traces: [],
  steps: 0,
  specSteps: 0,
  received: 0,
  sent: 0,
  checked: boundariesIn(undefined),
  actions: {},
};

/** A trace to be checked, as far as it has been read. */
export interface CheckedSource extends StepSource {
  readonly path: string;
  /** `undefined` until its server has started. */
  readonly header: TraceHeader | undefined;
  readonly steps: number;
  readonly ended: boolean;
}

/** Checks traces step by step. They may still grow. */
export class TraceCheck {
  readonly #traces: readonly CheckedSource[];
  readonly #header: TraceHeader;
  readonly #service: TracedService;
  readonly #isRecorded: boolean;
  readonly #bytes = new PayloadCache();
  readonly #order: CausalOrder;
  #checker: TraceChecker | undefined;
  /** Hosts whose initial state has not been checked. */
  readonly #notStarted: Set<number>;
  #steps = 0;
  #restarts = 0;
  #received = 0;
  #sent = 0;
  #violation: LocatedViolation | undefined;
  /** The line that is being checked. */
  #location: TraceLine;

  /** `traces` has one entry per host, in the header's order. */
  constructor(
    service: TracedService,
    header: TraceHeader,
    traces: readonly CheckedSource[],
    isRecorded: boolean,
  ) {
    this.#traces = traces;
    this.#header = header;
    this.#service = service;
    this.#order = new CausalOrder(traces, this.#bytes);
    this.#notStarted = new Set(traces.keys());
    this.#isRecorded = isRecorded;
    this.#location = { path: traces[0]?.path ?? '', line: 1 };
  }

  /** The number of steps checked, including restarts. */
  get steps(): number {
    return this.#checker?.seen.steps ?? 0;
  }

  /** The violation, if any. Checking stops at the first. */
  get violation(): LocatedViolation | undefined {
    return this.#violation;
  }

  /** See {@link CausalOrder.waitsFor}. */
  waitsFor(host: number): number | undefined {
    return this.#order.waitsFor(host);
  }

  /** Checks the next step. Returns true if there was one and it is legal. */
  step(): boolean {
    return this.#attempt((checker) => {
      if (this.#notStarted.size > 0) this.#checkInitialStates(checker);
      const step = this.#order.next(checker.replies && this.#isEarly);
      if (step !== undefined) this.#checkStep(checker, step);
      return step !== undefined;
    });
  }

  readonly #isEarly = ({ io }: TraceStep): boolean =>
    io.some(
      (each) =>
        each.op === 'R'
        && typeof each.src === 'string'
        && this.#checker?.replies?.isEarly(each.src, this.#bytes.of(each.bytes)),
    );

  /** Call when all traces are complete. Reports a violation if a step received a packet that was never sent. */
  end(): void {
    this.#attempt((checker) => {
      const orphan = this.#order.orphan();
      if (orphan === undefined) return true;
      this.#checkStep(checker, orphan);
      throw new Error('the receipt of an unsent packet was not reported as a violation');
    });
    this.checkAll();
  }

  /** Runs the checks that are skipped at ordinary steps. */
  checkAll(): void {
    this.#attempt((checker) => {
      checker.end();
      return true;
    });
  }

  report(): TraceReport {
    const violation = this.#violation;
    const { service, serviceType, hosts, members } = this.#header;
    const { specSteps = 0, actions = {} } = this.#checker?.seen ?? {};
    const steps = this.#steps;
    const restarts = this.#restarts;
    const traces = this.#traces.map((trace, host) => ({
      path: trace.path,
      host: hosts[host]?.name ?? '',
      steps: trace.steps,
      ended: trace.ended,
      ...(trace.early !== undefined && { early: trace.early }),
    }));
    const received = this.#received;
    const sent = this.#sent;
    const checked = boundariesIn(this.#checker?.seen, restarts);
    const counts = { steps, specSteps, received, sent, checked, actions };
    const unchecked = this.#checker?.replies?.unchecked;
    const record = this.#record(violation);
    return {
      service,
      serviceType,
      ...(members && { members }),
      traces,
      ...counts,
      ...(unchecked !== undefined && { unchecked }),
      notChecked: this.#service.notChecked,
      ...(this.#checker?.undecided && { undecided: this.#checker.undecided }),
      violation,
      ...(record && { record }),
    };
  }

  #record(violation: LocatedViolation | undefined): BehaviourRecord | undefined {
    const cause = violation?.cause;
    const boundaryViolation = isOfClass(cause, BoundaryViolation) ? cause : undefined;
    const record = this.#checker?.record?.(boundaryViolation);
    if (record === undefined) return undefined;
    const { message = '' } = cause ?? {};
    // An invalid line never reaches the checker, so its violation is added here.
    const unreadableLine = cause !== boundaryViolation && {
      violation: { reason: { failed: message }, message },
    };
    return withShortNames({ ...record, ...unreadableLine }, this.#header);
  }

  /** Runs `action` unless there is a violation already, and stores any violation that it throws. */
  #attempt(action: (checker: TraceChecker) => boolean): boolean {
    if (this.#violation !== undefined) return false;
    try {
      this.#checker ??= this.#newChecker();
      return action(this.#checker);
    } catch (thrown) {
      const error = this.#service.blame?.(thrown, this.steps) ?? thrown;
      const { path, line } = this.#checker?.replies?.refusedAt ?? this.#location;
      if (isOfClass(error, BoundaryViolation)) this.#violation = { path, line, cause: error };
      else if (error instanceof TraceViolation)
        this.#violation = { path: error.path, line: error.line, cause: error };
      else if (isOfClass(error, ShapeError)) {
        this.#violation = { path, line, cause: new TraceViolation(path, line, error.message) };
      } else throw error;
      return false;
    }
  }

  #newChecker(): TraceChecker {
    const { hosts, parameters, members } = this.#header;
    const names = hosts.map((host) => host[this.#service.calledBy]);
    return this.#service.checker(names, parameters, this.#isRecorded, members);
  }

  /** Checks the initial state of each host whose header has become available. */
  #checkInitialStates(checker: TraceChecker): void {
    for (const host of this.#notStarted) {
      const { path, header } = this.#traces[host] ?? {};
      if (path === undefined || header === undefined) continue;
      this.#notStarted.delete(host);
      this.#location = { path, line: 1 };
      checker.start(host, header.start);
    }
  }

  #checkStep(checker: TraceChecker, recorded: TraceStep): void {
    if (checker.undecided !== undefined) return;
    const { host, action, io, state, took } = recorded;
    this.#location = { path: this.#traces[host]?.path ?? '', line: recorded.line };
    if (checker.replies) checker.replies.line = this.#location;
    const received: ReceivedBytes[] = [];
    for (const operation of io) {
      if (operation.op === 'S') this.#sent++;
      if (operation.op !== 'R') continue;
      this.#received++;
      // Strangers have no traces, so their sends are inferred from the receives.
      const { src, bytes } = operation;
      const packet = { src: this.#nameOf(src), bytes: this.#bytes.of(bytes) };
      if (typeof src === 'string') checker.stranger(src, this.#nameOf(host), packet.bytes);
      received.push(packet);
    }
    if (recorded.isRestart) {
      this.#restarts++;
      checker.restart(host, received, state);
      return;
    }
    this.#steps++;
    const observed = io.map((operation) => this.#toObservedIo(operation));
    checker.step({ host, action, io: observed, took }, state);
  }

  #toObservedIo(operation: TracedIo): ObservedIo {
    switch (operation.op) {
      case 'R':
        return {
          type: 'receive',
          src: this.#nameOf(operation.src),
          bytes: this.#bytes.of(operation.bytes),
        };
      case 'T':
        return { type: 'timeout' };
      case 'C':
        return { type: 'clock', now: operation.now };
      case 'S':
        return {
          type: 'send',
          dst: this.#nameOf(operation.dst),
          bytes: this.#bytes.of(operation.bytes),
        };
    }
  }

  /** Returns the name used in violations: a host's is chosen by `calledBy`, and any other party's is its end point. */
  #nameOf(party: TracedParty): string {
    if (typeof party === 'string') return party;
    return this.#header.hosts[party]?.[this.#service.calledBy] ?? `host ${party}`;
  }
}

/** Returns the service of a trace. Throws a {@link UsageError} if its type is unknown. */
export function serviceOf(services: TracedServices, { path, header }: TraceReader): TracedService {
  const type = header.serviceType;
  const service = Object.hasOwn(services, type) ? services[type] : undefined;
  if (service !== undefined) return service;
  const supported = Object.keys(services).join(', ');
  throw new UsageError(
    `${path} is for a service of type ${type}; this can check: ${supported || 'nothing'}; `
      + 'for a system of your own, give its module before the traces',
  );
}

const END_POINT = /\b[0-9a-f]{64}\b/g;

/**
 * Shortens names for display. Server names such as `My.IronLock.server1` lose their service prefix. End points, the 64
 * hex digits that identify clients and some services' servers, become the server's name or a client number.
 */
export function withShortNames(
  record: BehaviourRecord,
  { hosts, service, serviceType }: TraceHeader,
): BehaviourRecord {
  const names = new Map(hosts.map(({ name, endPoint }) => [endPoint, name]));
  let clients = 0;
  const nameOf = (endPoint: string): string => {
    const name = names.get(endPoint) ?? `client ${++clients}`;
    names.set(endPoint, name);
    return name;
  };
  const shorten = (text: string): string =>
    text.replace(END_POINT, nameOf).replaceAll(`${service}.${serviceType}.`, '');
  return withRenaming(record, shorten);
}
