/**
 * # Checking what really happened
 *
 * Puts the traces of all servers of a service together to one behaviour and checks that behaviour
 * at every boundary, as a campaign does with simulated ones. The states are those that the servers
 * recorded.
 */
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import type {
  TracedIo,
  TracedMembers,
  TracedParty,
  TraceHeader,
} from '../../../impl/trace/traceFormat.ts';
import type { ObservedIo } from '../../../refinement/framework/hostStep.ts';
import type { MonitorStats } from '../../../refinement/framework/monitor.ts';
import { BoundaryViolation } from '../../../refinement/framework/violation.ts';
import { isOfClass } from '../../simulation/isOfClass.ts';
import type { BehaviourRecord, RecordedSpec } from '../record/record.ts';
import { CausalOrder, NOT_REFUSED, PayloadBytes, type StepSource } from './merge.ts';
import { type RecordedStep, TraceReader, TraceRefusal } from './reader.ts';
import type { ReceivedBytes } from './restart.ts';
import { ShapeError, type TraceChecker, type TracedService } from './service.ts';
import { tracesTogether } from './together.ts';

/** What came of a check. */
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
  /** How often each action was taken. */
  readonly actions: Readonly<Record<string, number>>;
  /** How the members of the service may change, if they may. */
  readonly members?: TracedMembers | undefined;
  /** Why the behaviour is not legal, if it is not. */
  readonly refusal: FoundRefusal | undefined;
  /** What happened, if it was asked for. */
  readonly record?: BehaviourRecord | undefined;
}

/** What was compared at each boundary; traces have payloads, but not the frames around them. */
export interface CheckedBoundaries {
  /** Byte strings that were read as messages. */
  readonly B0: number;
  /** Steps of hosts. */
  readonly B1: number;
  readonly B2: number;
  /** Steps of the system. */
  readonly B3: number;
  /** Different packets. */
  readonly B4: number;
  /** Starts of a server after its first. */
  readonly B5: number;
}

export interface CheckedTrace {
  readonly path: string;
  readonly host: string;
  readonly steps: number;
  /** Whether its server said that nothing follows; it does when it is stopped in good order. */
  readonly ended: boolean;
  /** Why its server went on without recording, if it did. */
  readonly early?: string | undefined;
}

/** A refusal and the line of a trace that gives rise to it. */
export interface FoundRefusal {
  readonly path: string;
  readonly line: number;
  readonly cause: BoundaryViolation | TraceRefusal;
}

/** Services whose traces can be checked, by the types that service files have. */
export type TracedServices = Readonly<Record<string, TracedService>>;

/**
 * Checks traces of one of these services, one of each host. Throws a {@link UsageError} if they are not, or
 * cannot be read. `allowTorn` says that a torn last line may be left out; `progress` is told every
 * now and then, every `progressBytes`, how far the work is. If `isRecorded`, a record is made for views.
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
    const { header, readers: traces } = tracesTogether(first, readers);
    const check = new TraceCheck(service, header, traces, isRecorded);
    const tell = tellEvery(progressBytes, readers, progress);
    do tell(check.steps);
    while (check.step());
    check.end();
    return check.report();
  } catch (error) {
    if (!(error instanceof TraceRefusal)) throw error;
    // Not even the first lines can be read.
    const { path, line } = error;
    return { ...NOTHING, refusal: { path, line, cause: error } };
  } finally {
    for (const reader of readers) reader.close();
  }
}

/** Told how many bytes have been read of how many in all, and how many steps were checked. */
export type TraceProgress = (bytes: number, totalBytes: number, steps: number) => void;

/** How many bytes are read from one report of progress to the next. */
const PROGRESS_BYTES = 1024 * 1024;

/** Asked at every step, tells of progress every so many bytes. */
function tellEvery(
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
  const own = steps - restarts;
  return { B0: messages, B1: own, B2: own, B3: steps, B4: packets, B5: restarts };
}

const NOTHING: Omit<TraceReport, 'refusal'> = {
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
  /** Nothing if its server has not started yet. */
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
  readonly #bytes = new PayloadBytes();
  readonly #order: CausalOrder;
  #checker: TraceChecker | undefined;
  /** Hosts whose first state has not been checked. */
  readonly #notStarted: Set<number>;
  #steps = 0;
  #restarts = 0;
  #received = 0;
  #sent = 0;
  #refusal: FoundRefusal | undefined;
  /** The line that is being checked. */
  #at: { readonly path: string; readonly line: number };

  /** There is a trace of each host in the header, in their order. */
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
    this.#at = { path: traces[0]?.path ?? '', line: 1 };
  }

  /** How many steps were checked, restarts among them. */
  get steps(): number {
    return this.#checker?.seen.steps ?? 0;
  }

  /** Why the behaviour is not legal, if it is not. Then nothing more is checked. */
  get refusal(): FoundRefusal | undefined {
    return this.#refusal;
  }

  /** See {@link CausalOrder.waitsFor}. */
  waitsFor(host: number): number | undefined {
    return this.#order.waitsFor(host);
  }

  /** Checks the next step; says whether there was one, and it is allowed. */
  step(): boolean {
    return this.#attempt((checker) => {
      if (this.#notStarted.size > 0) this.#start(checker);
      const step = this.#order.next();
      if (step !== undefined) this.#checkStep(checker, step);
      return step !== undefined;
    });
  }

  /** Refuses a step that received what nobody sent, if there is one now that nothing follows in any trace. */
  end(): void {
    this.#attempt((checker) => {
      const orphan = this.#order.orphan();
      if (orphan === undefined) return true;
      this.#checkStep(checker, orphan);
      throw new Error(NOT_REFUSED);
    });
    this.checkAll();
  }

  /** Checks what is not checked at every step. */
  checkAll(): void {
    this.#attempt((checker) => {
      checker.end();
      return true;
    });
  }

  report(): TraceReport {
    const refusal = this.#refusal;
    const { service, serviceType, hosts, members } = this.#header;
    const { specSteps = 0, actions = {} } = this.#checker?.seen ?? {};
    const [steps, restarts] = [this.#steps, this.#restarts];
    const traces = this.#traces.map((trace, host) => ({
      path: trace.path,
      host: hosts[host]?.name ?? '',
      steps: trace.steps,
      ended: trace.ended,
      ...(trace.early !== undefined && { early: trace.early }),
    }));
    const [received, sent] = [this.#received, this.#sent];
    const checked = boundariesIn(this.#checker?.seen, restarts);
    const figures = { steps, specSteps, received, sent, checked, actions };
    const record = this.#record(refusal);
    return {
      service,
      serviceType,
      ...(members && { members }),
      traces,
      ...figures,
      refusal,
      ...(record && { record }),
    };
  }

  #record(refusal: FoundRefusal | undefined): BehaviourRecord | undefined {
    const cause = refusal?.cause;
    const found = isOfClass(cause, BoundaryViolation) ? cause : undefined;
    const record = this.#checker?.record?.(found);
    if (record === undefined) return undefined;
    const { message = '' } = cause ?? {};
    // Of a line that is none, no checker knows.
    const unread = cause !== found && { refusal: { refusal: { failed: message }, message } };
    return withNames({ ...record, ...unread }, this.#header);
  }

  /** Does this unless something has been refused, and remembers what it refuses. */
  #attempt(action: (checker: TraceChecker) => boolean): boolean {
    if (this.#refusal !== undefined) return false;
    try {
      this.#checker ??= this.#newChecker();
      return action(this.#checker);
    } catch (error) {
      const { path, line } = this.#at;
      if (isOfClass(error, BoundaryViolation)) this.#refusal = { path, line, cause: error };
      else if (error instanceof TraceRefusal)
        this.#refusal = { path: error.path, line: error.line, cause: error };
      else if (isOfClass(error, ShapeError)) {
        this.#refusal = { path, line, cause: new TraceRefusal(path, line, error.message) };
      } else throw error;
      return false;
    }
  }

  #newChecker(): TraceChecker {
    const { hosts, parameters, members } = this.#header;
    const names = hosts.map((host) => host[this.#service.calledBy]);
    return this.#service.checker(names, parameters, this.#isRecorded, members);
  }

  /** Checks the first states of hosts that have begun. */
  #start(checker: TraceChecker): void {
    for (const host of this.#notStarted) {
      const { path, header } = this.#traces[host] ?? {};
      if (path === undefined || header === undefined) continue;
      this.#notStarted.delete(host);
      this.#at = { path, line: 1 };
      checker.start(host, header.start);
    }
  }

  #checkStep(checker: TraceChecker, recorded: RecordedStep): void {
    const { host, action, io, state } = recorded;
    this.#at = { path: this.#traces[host]?.path ?? '', line: recorded.line };
    const received: ReceivedBytes[] = [];
    for (const operation of io) {
      if (operation.op === 'S') this.#sent++;
      if (operation.op !== 'R') continue;
      this.#received++;
      // Strangers leave no traces: what they sent is known only from its arrival.
      const { src, bytes } = operation;
      const packet = { src: this.#name(src), bytes: this.#bytes.of(bytes) };
      if (typeof src === 'string') checker.stranger(src, this.#name(host), packet.bytes);
      received.push(packet);
    }
    if (recorded.isRestart) {
      this.#restarts++;
      checker.restart(host, received, state);
      return;
    }
    this.#steps++;
    const observed = io.map((operation) => this.#observed(operation));
    checker.step({ host, action, io: observed }, state);
  }

  #observed(operation: TracedIo): ObservedIo {
    switch (operation.op) {
      case 'R':
        return {
          type: 'receive',
          src: this.#name(operation.src),
          bytes: this.#bytes.of(operation.bytes),
        };
      case 'T':
        return { type: 'timeout' };
      case 'C':
        return { type: 'clock', now: operation.now };
      case 'S':
        return {
          type: 'send',
          dst: this.#name(operation.dst),
          bytes: this.#bytes.of(operation.bytes),
        };
    }
  }

  /** What refusals call somebody: a host as its service wants it, anybody else by end point. */
  #name(party: TracedParty): string {
    if (typeof party === 'string') return party;
    return this.#header.hosts[party]?.[this.#service.calledBy] ?? `host ${party}`;
  }
}

/** Throws a {@link UsageError} if there is none that can check this trace. */
export function serviceOf(services: TracedServices, { path, header }: TraceReader): TracedService {
  const type = header.serviceType;
  const service = Object.hasOwn(services, type) ? services[type] : undefined;
  if (service !== undefined) return service;
  const known = Object.keys(services).join(', ');
  throw new UsageError(
    `${path} is of a service of type ${type}; this can check: ${known || 'nothing'}; `
      + 'for a system of your own, give its module before the traces',
  );
}

const END_POINT = /\b[0-9a-f]{64}\b/g;

/**
 * Short names. Servers have names such as `My.IronLock.server1`, of which the beginning is that of their service. In
 * some services they go by their end points, and clients always do, which are 64 digits. For a reader servers have
 * their own part of the name, and clients are numbered.
 */
export function withNames(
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
  const named = (text: string): string =>
    text.replace(END_POINT, nameOf).replaceAll(`${service}.${serviceType}.`, '');
  const specs = new Map<RecordedSpec, RecordedSpec>();
  const specOf = (spec: RecordedSpec): RecordedSpec => {
    const known = specs.get(spec) ?? { state: spec.state, text: named(spec.text) };
    specs.set(spec, known);
    return known;
  };
  const { participants, steps, packets, refusal, initial } = record;
  return {
    ...record,
    initial: specOf(initial),
    participants: participants.map((each) => ({ ...each, name: named(each.name) })),
    steps: steps.map((step) => ({
      ...step,
      ...(step.io && { io: step.io.map(named) }),
      ...(step.spec && { spec: specOf(step.spec) }),
    })),
    packets: packets.map((packet) => ({
      ...packet,
      text: named(packet.text),
      to: typeof packet.to === 'string' ? named(packet.to) : packet.to,
    })),
    ...(refusal && {
      refusal: {
        ...refusal,
        message: named(refusal.message),
        ...(refusal.about !== undefined && { about: named(refusal.about) }),
        ...(refusal.place && { place: { ...refusal.place, host: named(refusal.place.host) } }),
      },
    }),
  };
}
