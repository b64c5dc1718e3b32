/**
 * # Source lines for the steps of a behaviour
 *
 * They come from one more run, in a world that records stacks. The verdict and the numbers of steps are always those
 * of the first run.
 */
import type {
  BehaviourRecord,
  Dependency,
  RecordedStatement,
  RecordedStep,
} from '../evidence/record/record.ts';
import { transactionsOf } from '../evidence/record/relevantStatements.ts';
import type { Run } from './behaviour.ts';
import { type StatementSource, sourcesOf } from './statementSources.ts';
import type { Step, StepTrace, TraceOrder } from './world/messages.ts';
import { ask, type Stop, type Waiting } from './worldThread.ts';

export interface TracedStep extends Pick<Step, 'program' | 'time' | 'action'>, StepTrace {
  /** Its number in the first run. A silent step has that of the step before it. */
  readonly number: number;
  /** Such as `12`, and `12.1` for the first silent step after that. */
  readonly label: string;
  /** For each statement that it receives, if it is a step of a database server. */
  readonly statements?: readonly StatementSource[] | undefined;
}

/** How many silent steps that follow directly from a fault are shown with a failure of liveness. */
const AFTER_FAULTS = 2;

/** Silent steps may follow the last step, and the time of a step that hangs is known only roughly. */
const AFTER_LAST_MS = 250;

/** The line of a statement may be known only when its result arrives, which can be this many steps after the last. */
const STEPS_FOR_RESULTS = 40;

/** Runs a behaviour again, and passes each step on until `take` returns false. */
export function* retrace(
  { order: plain, judge: { steps } }: Run,
  trace: TraceOrder,
  signal: Stop,
  take: (step: Step) => boolean,
): Waiting<void> {
  const order = { ...plain, trace };
  const until = (steps.at(-1)?.time ?? 0) + AFTER_LAST_MS;
  if (!(yield* ask({ begin: order }, order, signal)).steps.every(take)) return;
  for (let events = -1; ; ) {
    const answer = yield* ask({ until }, order, signal);
    if (!answer.steps.every(take) || answer.events <= events) return;
    ({ events } = answer);
  }
}

/** A step that hangs or aborts would do so again. Where progress fails to come, silent steps after the last step matter too. */
export function stepLimitOf({ judge: { steps }, refusal }: Run): number {
  if (refusal?.boundary === 'liveness') return Number.POSITIVE_INFINITY;
  return steps.length - Number(['hang', 'abort'].includes(steps.at(-1)?.action ?? ''));
}

const traces = new WeakMap<Run, readonly TracedStep[]>();

/** The trace ends early if the second run differs from the first. */
export function* tracing(run: Run, signal: Stop): Waiting<readonly TracedStep[]> {
  const known = traces.get(run);
  if (known !== undefined) return known;
  const [{ steps }, limit] = [run.judge, stepLimitOf(run)];
  const [traced, numbered]: [TracedStep[], Step[]] = [[], []];
  let silent = 0;
  const take = (step: Step): boolean => {
    const { program, time, action, trace } = step;
    if (trace === undefined) return false;
    if (trace.isSilent) silent++;
    else {
      const expected = steps[numbered.length] ?? step;
      if (expected.program !== program || expected.action !== action) return false;
      numbered.push(step);
      silent = 0;
    }
    const number = numbered.length - 1;
    const label = trace.isSilent ? `${number}.${silent}` : `${number}`;
    const isBeyond = numbered.length + Number(trace.isSilent) > limit;
    if (!isBeyond && number < steps.length)
      traced.push({ program, time, action, ...trace, number, label });
    return true;
  };
  const hasDatabase = run.order.machines.some(({ database }) => database !== undefined);
  const more = hasDatabase && limit === steps.length ? STEPS_FOR_RESULTS : 0;
  yield* retrace(run, { steps: limit + more }, signal, take);
  const sources = sourcesOf(numbered);
  const result = traced.map((step) =>
    sources.has(step.number) && !step.isSilent
      ? { ...step, statements: sources.get(step.number) }
      : step,
  );
  traces.set(run, result);
  return result;
}

/** The statements with their source lines and clients, and with the indexes that their steps have in the trace. */
function tracedStatements(
  { statements = [], participants }: BehaviourRecord,
  traced: readonly TracedStep[],
  indexOf: (number: number) => number,
): readonly RecordedStatement[] {
  let position = 0;
  return statements.map((statement, index) => {
    const { step, sentBy, waits, result } = statement;
    position = statements[index - 1]?.step === step ? position + 1 : 0;
    const { line, requester } = traced[indexOf(step)]?.statements?.[position] ?? {};
    const client = participants.findIndex(
      ({ name, kind }) => name === requester && kind === 'client',
    );
    return {
      ...statement,
      source: line,
      client: statement.client ?? (client < 0 ? undefined : client),
      step: indexOf(step),
      sentBy: sentBy === undefined ? undefined : indexOf(sentBy),
      waits: waits.map((wait) => ({ ...wait, step: indexOf(wait.step) })),
      result: result && { ...result, step: indexOf(result.step) },
    };
  });
}

/** A transaction serves one request, also where a package has lost track of the caller. */
function withClientsOfTransactions(
  all: readonly RecordedStatement[],
): readonly RecordedStatement[] {
  const clients = new Map(
    transactionsOf(all).flatMap((transaction) => {
      const [only, ...others] = new Set(transaction.flatMap(({ client }) => client ?? []));
      return others.length > 0 ? [] : transaction.map((statement) => [statement, only] as const);
    }),
  );
  return all.map((statement) => ({
    ...statement,
    client: statement.client ?? clients.get(statement),
  }));
}

/** The same record with source lines, and with the silent steps between the others. */
export function withTrace(record: BehaviourRecord, traced: readonly TracedStep[]): BehaviourRecord {
  const indexes = traced.flatMap(({ isSilent }, index) => (isSilent ? [] : index));
  const indexOf = (number: number): number =>
    indexes[number] ?? number + traced.length - indexes.length;
  const optional = (number: number | undefined) =>
    number === undefined ? number : indexOf(number);
  const moved = (all: readonly Dependency[] = []): readonly Dependency[] =>
    all.map((each) => ({ ...each, steps: each.steps.map(indexOf) }));
  const names = record.participants.map(({ name }) => name);
  const steps = traced.map((step): RecordedStep => {
    const { program, time, action, number, label, isSilent, causes, source } = step;
    const recorded = record.steps[number];
    const earlier = traced[causes[0] ?? -1];
    // Without this, a reader could not tell concurrent handlers apart.
    const continues =
      earlier?.program === program && earlier.source && (isSilent || earlier.isSilent);
    const own = {
      ...(continues && { note: `continues step ${earlier.label}` }),
      source: source?.text,
      dependsOn: causes.length > 0 ? [{ steps: causes }] : [],
    };
    if (recorded !== undefined && !isSilent) return { ...recorded, ...own };
    const spec = recorded?.spec ?? record.steps[number - 1]?.spec ?? record.initial;
    const [participant, clock] = [names.indexOf(program), Math.floor(time)];
    return { participant, label, action, clock, sent: [], output: [], io: [], spec, ...own };
  });
  const rest = record.steps.slice(indexes.length);
  const { refusal } = record;
  return {
    ...record,
    steps: [...steps, ...rest.map((step) => ({ ...step, dependsOn: moved(step.dependsOn) }))],
    packets: record.packets.map((packet) => ({
      ...packet,
      sentBy: optional(packet.sentBy),
      receivedBy: packet.receivedBy.map(indexOf),
    })),
    faults: record.faults.map((fault) => ({
      ...fault,
      before: indexOf(fault.before),
      until: optional(fault.until),
    })),
    ...(record.statements && {
      statements: withClientsOfTransactions(tracedStatements(record, traced, indexOf)),
    }),
    healed: optional(record.healed),
    refusal: refusal && {
      ...refusal,
      step: optional(refusal.step),
      dependsOn: [...moved(refusal.dependsOn), ...silentCauses(record, traced)],
    },
  };
}

/** Work is often dropped by a handler that prints and sends nothing, right after one of the steps that are shown. */
function silentCauses(
  { refusal }: BehaviourRecord,
  traced: readonly TracedStep[],
): readonly Dependency[] {
  if (refusal?.boundary !== 'liveness') return [];
  const shown = new Set(refusal.dependsOn?.flatMap(({ steps }) => steps));
  const isFault = (index: number): boolean => {
    const { isSilent, number = -1, source, causes } = traced[index] ?? {};
    return !isSilent && shown.has(number) && source === undefined && causes?.length === 0;
  };
  const steps = traced.flatMap(({ isSilent, causes }, index) =>
    isSilent && causes.some(isFault) ? index : [],
  );
  return [{ steps: steps.slice(0, AFTER_FAULTS) }];
}
