/**
 * # Source lines for the steps of a behaviour
 *
 * The lines are collected in a second run, in a world that records stack traces. It also reports *silent* steps, which
 * print and send nothing. The verdict and a step's *number* come from the first run; its *index* counts silent steps
 * too.
 */

import type {
  BehaviourRecord,
  Dependency,
  RecordedStatement,
  RecordedStep,
} from '../record/record.ts';
import { transactionsOf } from '../record/relevantStatements.ts';
import type { ProgramsRun } from './programSystem.ts';
import { type StatementSource, sourcesOf } from './statementSources.ts';
import type { ProgramStep, StepTrace, TraceConfig } from './worldMessages.ts';
import { type CancelSignal, type Coroutine, callWorld } from './worldThread.ts';

export interface StepWithSource
  extends Pick<ProgramStep, 'program' | 'time' | 'action'>,
    StepTrace {
  /** The step's number in the first run. A silent step has the number of the preceding step. */
  readonly number: number;
  /** Such as `12`, and `12.1` for the first silent step after that. */
  readonly label: string;
  /** For a step of a database server: the source of each statement received. */
  readonly statements?: readonly StatementSource[] | undefined;
}

/** Number of silent steps directly caused by a fault that a liveness violation shows. */
const MAX_STEPS_AFTER_FAULTS = 2;

/** Silent steps may follow the last step, and the time of a step that hangs is known only roughly. */
const AFTER_LAST_MS = 250;

/** The line of a statement may be known only when its result arrives, which can be this many steps after the last. */
const STEPS_FOR_RESULTS = 40;

/** Reruns a behaviour, and calls `onStep` for each step until it returns false. */
export function* retrace(
  { worldConfig: untraced, checker: { steps } }: ProgramsRun,
  trace: TraceConfig,
  signal: CancelSignal,
  onStep: (step: ProgramStep) => boolean,
): Coroutine<void> {
  const worldConfig = { ...untraced, trace };
  const until = (steps.at(-1)?.time ?? 0) + AFTER_LAST_MS;
  if (!(yield* callWorld({ begin: worldConfig }, worldConfig, signal)).steps.every(onStep)) return;
  for (let events = -1; ;) {
    const response = yield* callWorld({ until }, worldConfig, signal);
    if (!response.steps.every(onStep) || response.events <= events) return;
    ({ events } = response);
  }
}

/**
 * Number of steps to rerun. Excludes a last step that would hang or abort again. Unlimited for a liveness violation,
 * where trailing silent steps matter too.
 */
export function stepLimitOf({ checker: { steps }, violation }: ProgramsRun): number {
  if (violation?.boundary === 'liveness') return Number.POSITIVE_INFINITY;
  return steps.length - Number(['hang', 'abort'].includes(steps.at(-1)?.action ?? ''));
}

const traces = new WeakMap<ProgramsRun, readonly StepWithSource[]>();

/** The trace ends early if the second run differs from the first. */
export function* traceRun(
  run: ProgramsRun,
  signal: CancelSignal,
): Coroutine<readonly StepWithSource[]> {
  const cached = traces.get(run);
  if (cached !== undefined) return cached;
  const { steps } = run.checker;
  const limit = stepLimitOf(run);
  const traced: StepWithSource[] = [];
  const numbered: ProgramStep[] = [];
  let silent = 0;
  const onStep = (step: ProgramStep): boolean => {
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
  const hasDatabase = run.worldConfig.machines.some(({ database }) => database !== undefined);
  const extraSteps = hasDatabase && limit === steps.length ? STEPS_FOR_RESULTS : 0;
  yield* retrace(run, { steps: limit + extraSteps }, signal, onStep);
  const sources = sourcesOf(numbered);
  const result = traced.map((step) =>
    sources.has(step.number) && !step.isSilent
      ? { ...step, statements: sources.get(step.number) }
      : step,
  );
  traces.set(run, result);
  return result;
}

/** Adds source lines and clients to the statements, and converts their step numbers to trace indexes. */
function tracedStatements(
  { statements = [], participants }: BehaviourRecord,
  traced: readonly StepWithSource[],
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
      client: client < 0 ? statement.client : client,
      step: indexOf(step),
      sentBy: sentBy === undefined ? undefined : indexOf(sentBy),
      waits: waits.map((wait) => ({ ...wait, step: indexOf(wait.step) })),
      result: result && { ...result, step: indexOf(result.step) },
    };
  });
}

/** A transaction serves one request, so a statement with an unknown client gets that of its transaction. */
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

/** Returns the record with source lines added and silent steps inserted. */
export function withTrace(
  record: BehaviourRecord,
  traced: readonly StepWithSource[],
): BehaviourRecord {
  const indexes = traced.flatMap(({ isSilent }, index) => (isSilent ? [] : index));
  const indexOf = (number: number): number =>
    indexes[number] ?? number + traced.length - indexes.length;
  const optionalIndexOf = (number: number | undefined) =>
    number === undefined ? number : indexOf(number);
  const reindex = (all: readonly Dependency[] = []): readonly Dependency[] =>
    all.map((each) => ({ ...each, steps: each.steps.map(indexOf) }));
  const names = record.participants.map(({ name }) => name);
  const steps = traced.map((step): RecordedStep => {
    const { program, time, action, number, label, isSilent, causes, source } = step;
    const recorded = record.steps[number];
    const earlier = traced[causes[0] ?? -1];
    // Lets the reader distinguish concurrent handlers.
    const continues =
      earlier?.program === program && earlier.source && (isSilent || earlier.isSilent);
    const traceFields = {
      ...(continues && { note: `continues step ${earlier.label}` }),
      source: source?.text,
      dependsOn: causes.length > 0 ? [{ steps: causes }] : [],
    };
    if (recorded !== undefined && !isSilent) return { ...recorded, ...traceFields };
    const spec = recorded?.spec ?? record.steps[number - 1]?.spec ?? record.initial;
    const participant = names.indexOf(program);
    const clock = Math.floor(time);
    return {
      participant,
      label,
      action,
      clock,
      sent: [],
      output: [],
      io: [],
      spec,
      ...traceFields,
    };
  });
  const rest = record.steps.slice(indexes.length);
  const { violation } = record;
  return {
    ...record,
    steps: [...steps, ...rest.map((step) => ({ ...step, dependsOn: reindex(step.dependsOn) }))],
    packets: record.packets.map((packet) => ({
      ...packet,
      sentBy: optionalIndexOf(packet.sentBy),
      receivedBy: packet.receivedBy.map(indexOf),
    })),
    faults: record.faults.map((fault) => ({
      ...fault,
      before: indexOf(fault.before),
      until: optionalIndexOf(fault.until),
    })),
    ...(record.statements && {
      statements: withClientsOfTransactions(tracedStatements(record, traced, indexOf)),
    }),
    healed: optionalIndexOf(record.healed),
    violation: violation && {
      ...violation,
      step: optionalIndexOf(violation.step),
      dependsOn: [...reindex(violation.dependsOn), ...silentCauses(record, traced)],
    },
  };
}

/** Work is often dropped by a handler that prints and sends nothing, right after one of the steps that are shown. */
function silentCauses(
  { violation }: BehaviourRecord,
  traced: readonly StepWithSource[],
): readonly Dependency[] {
  if (violation?.boundary !== 'liveness') return [];
  const shown = new Set(violation.dependsOn?.flatMap(({ steps }) => steps));
  const isFault = (index: number): boolean => {
    const { isSilent, number = -1, source, causes } = traced[index] ?? {};
    return !isSilent && shown.has(number) && source === undefined && causes?.length === 0;
  };
  const steps = traced.flatMap(({ isSilent, causes }, index) =>
    isSilent && causes.some(isFault) ? index : [],
  );
  return [{ steps: steps.slice(0, MAX_STEPS_AFTER_FAULTS) }];
}
