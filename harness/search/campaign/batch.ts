/**
 * # A batch of behaviours
 *
 * The unit of work of a campaign: a number of behaviours drawn from one seed, run one after the
 * other on one core. fast-check draws the shape of each behaviour. One that fails is written down as
 * a schedule and cut to the events that matter, in the simplest configuration.
 */

import type { BoundaryViolation } from '../../../refinement/framework/violation.ts';
import { isEndless, PATIENCE_AGAIN_MS } from '../../simulation/endless.ts';
import type { Behaviours, Outcome } from './behaviour.ts';
import { addCounts, type Coverage, cover, noCoverage } from './coverage.ts';
import { differenceIn, refuse } from './determinism.ts';
import { describeRefusal, type Failure, nameOfRefusal } from './failure.ts';
import { addExercised, type Exercised } from './gaps.ts';
import type { Reached } from './guide.ts';
import { type SearchRequest, search, unlessStopped } from './search.ts';
import type { AnyCampaignService, TestCase } from './services.ts';
import { behavioursIn, shrinkAll, simplify, timeLimit } from './shrink.ts';

type Stop = Pick<AbortSignal, 'aborted'>;

export interface BatchRequest extends SearchRequest {
  /**
   * Refusals that were found before, by {@link nameOfRefusal}. With it, the batch goes on after a
   * refusal, and writes down one behaviour for each that is not known yet.
   */
  readonly known?: readonly string[] | undefined;
  /**
   * Ends the batch at once. It still gives what it saw; a behaviour that was not over is left out.
   * A refused behaviour is then given as it is, without more shrinking, unless `shrinkSignal` is
   * given: then that one ends the shrinking.
   */
  readonly signal?: Stop;
  readonly shrinkSignal?: Stop;
  /** Told after each behaviour what the batch has seen so far. */
  readonly onBehaviour?: (tally: Tally) => void;
  /**
   * Told when a behaviour was refused, and then while it is shrunk, how many events it still has; 0
   * when that is over.
   */
  readonly onShrink?: (events: number) => void;
  /** Called before and after a refused behaviour is shrunk, with the result in case the batch is killed. */
  readonly onInterim?: (result: BatchResult) => void;
}

/**
 * What a batch saw. Plain data: it crosses from thread to thread, and sums up with others of its
 * kind.
 */
export interface Tally extends Coverage {
  /** Different behaviours: one that was run twice counts once, and so does what happened in it. */
  behaviours: number;
  steps: number;
  /** How much was checked at each boundary that has to be checked. */
  readonly checked: Record<string, number>;
  /** Single steps from arbitrary states. */
  anyStateSteps: number;
  specSteps: number;
  messages: number;
  packets: number;
  /** Behaviours that were run twice to see whether they come out the same. */
  repeated: number;
  /** Requests that were compared by what the hosts run. */
  requests: number;
  /** Calls of clients whose answers were compared, of how many behaviours. */
  calls: number;
  histories: number;
  /** Behaviours in which the clients' history was checked without a verdict. */
  unclear: number;
  /** Behaviours in which progress was promised and came in time, or was given up on. */
  kept: number;
  undecided: number;
  /** Only for described programs. */
  exercised?: Exercised;
}

export interface BatchResult {
  readonly tally: Tally;
  readonly failure: Failure | undefined;
  /** Behaviours that were refused for other reasons, if the batch went on. */
  readonly others?: readonly Failure[] | undefined;
  readonly reached?: readonly Reached[] | undefined;
}

/** How long a refused behaviour is shrunk at most, in seconds. Only on a very busy machine does it take so long. */
const SHRINKING_SECONDS = 300;

/** The fields of a tally that are numbers. */
const ZEROS = {
  behaviours: 0,
  steps: 0,
  anyStateSteps: 0,
  specSteps: 0,
  messages: 0,
  packets: 0,
  repeated: 0,
  requests: 0,
  calls: 0,
  histories: 0,
  unclear: 0,
  kept: 0,
  undecided: 0,
};

export const emptyTally = (): Tally => ({ ...ZEROS, checked: {}, ...noCoverage() });

export function runBatch(service: AnyCampaignService, request: BatchRequest): BatchResult {
  const { onShrink } = request;
  const tally = emptyTally();
  const known = request.known && new Set(request.known);
  const failures: Failure[] = [];
  const reached: Reached[] = [];
  const resultWith = ([failure, ...others]: readonly Failure[]): BatchResult => ({
    tally,
    failure,
    others,
    ...(request.again && { reached }),
  });
  for (const { shape, outcome, repeated, failed, never, reached: cells } of search(
    service,
    request,
  )) {
    tally.behaviours++;
    if (repeated) tally.repeated++;
    count(tally, outcome, never);
    request.onBehaviour?.(tally);
    if (!failed) {
      if (cells !== undefined && cells.length > 0) reached.push({ shape, cells });
      continue;
    }
    const name = nameOfRefusal(outcome.refusal);
    if (known?.has(name)) continue;
    request.onInterim?.(resultWith([...failures, unshrunk(service, shape, outcome, true)]));
    onShrink?.(outcome.seen.steps);
    const failure = writeFailure(service, shape, request, outcome.refusal);
    onShrink?.(0);
    if (failure !== undefined) failures.push(failure);
    request.onInterim?.(resultWith(failures));
    if (failure === undefined) continue;
    if (known === undefined) break;
    known.add(name);
  }
  return resultWith(failures);
}

/** A failure as it was found: its plan leads to it. */
const unshrunk = (
  { name, level, programs }: AnyCampaignService,
  { config, plan }: TestCase<unknown>,
  { refusal, seen }: Outcome,
  endedEarly: boolean,
): Failure => ({
  ...{ version: 1, service: name, level, config, plan },
  ...(programs && { world: programs.world }),
  refusal: refusal ? describeRefusal(refusal) : refuse('two runs were not the same'),
  length: seen.steps,
  ...(endedEarly && { endedEarly }),
});

/**
 * Writes down why a shape fails, as briefly as can be. Gives nothing where a step only seemed not to
 * end, on a machine that had no time for it.
 */
function writeFailure(
  service: AnyCampaignService,
  shape: TestCase<unknown>,
  { onShrink, patience: first, ...request }: BatchRequest,
  refused: BoundaryViolation | undefined,
): Failure | undefined {
  const { config, plan } = shape;
  const behaviours = service.behaviours(config);
  const signal = request.shrinkSignal ?? request.signal;
  const patience = first && Math.min(first, PATIENCE_AGAIN_MS);
  const wasEndless = isEndless(refused?.clause);
  const lasting = lastingBeside(signal);
  const { name, level, programs } = service;
  const common = { version: 1, service: name, level, config, plan } as const;
  if (programs !== undefined) {
    const limit = timeLimit(SHRINKING_SECONDS, signal);
    const shrunk = programs.shrink(shape, { signal: limit, lasting, onShrink });
    return { ...common, world: programs.world, ...shrunk };
  }
  const found = behaviours.run(plan, { schedule: true, signal: lasting, patience });
  const { refusal, schedule, seen, anyState } = found;
  if (wasEndless && refusal === undefined) return undefined;
  const difference = wasEndless ? undefined : differenceIn(behaviours, plan, lasting);
  if (difference !== undefined || refusal === undefined || schedule === undefined) {
    const again = difference ?? refuse('two runs were not the same, but more runs were');
    return { ...common, refusal: again, length: seen.steps };
  }
  if (anyState) {
    return { ...common, foundIn: config, ...simplestStep(service, shape, refusal), length: 1 };
  }
  // A replay that was stopped has shown nothing.
  const stopped = { ...found, refusal: undefined };
  const stoppable = {
    ...service,
    behaviours: (simpler: unknown): Behaviours => {
      const behaviours = service.behaviours(simpler);
      return {
        ...behaviours,
        run: (plan, keep) =>
          unlessStopped(() => behaviours.run(plan, { ...keep, signal, patience })) ?? stopped,
        replay: (shorter, keep) =>
          unlessStopped(() => behaviours.replay(shorter, { ...keep, signal, patience })) ?? stopped,
      };
    },
  };
  const limit = timeLimit(SHRINKING_SECONDS, signal);
  const short = shrinkAll(stoppable, shape, schedule, refusal, limit, onShrink);
  const final = short.outcome.refusal;
  // A schedule cannot always go on to the refusal that the plan led to; then the plan alone must
  // do.
  if (final === undefined) {
    return unshrunk(service, shape, found, signal?.aborted === true);
  }
  return {
    ...common,
    config: short.config,
    foundIn: config,
    schedule: short.schedule,
    refusal: describeRefusal(final),
    length: short.schedule.events.length,
    ...(short.endedEarly && { endedEarly: true }),
  };
}

/** For work that has to be done in any case. A look at the signal shows that the batch goes on. */
const lastingBeside = (signal: Stop | undefined): Stop => ({
  get aborted() {
    signal?.aborted;
    return false;
  },
});

/** The simplest configuration in which the same single step from an arbitrary state is refused. */
function simplestStep(
  service: AnyCampaignService,
  { config, plan }: TestCase<unknown>,
  wanted: BoundaryViolation,
): Pick<Failure, 'config' | 'plan' | 'refusal'> {
  // What would come after the step does not matter.
  const onlyStep = { ...plan, steps: 0 };
  let refusal = wanted;
  const simple = simplify(config, service.usual ?? config, (simpler) => {
    const found = behavioursIn(service, simpler)?.run(onlyStep);
    if (!found?.anyState || found.refusal?.clause !== wanted.clause) return false;
    refusal = found.refusal;
    return true;
  });
  return { config: simple, plan: onlyStep, refusal: describeRefusal(refusal) };
}

/** What cannot happen in a configuration is not counted as not having happened. */
function count(tally: Tally, outcome: Outcome, never: readonly string[]): void {
  const { seen, promise, testimony } = outcome;
  addCounts(tally.checked, outcome.checked ?? {});
  if (outcome.exercised) tally.exercised = addExercised(tally.exercised ?? {}, outcome.exercised);
  tally.anyStateSteps += outcome.anyStateSteps;
  tally.requests += outcome.requests;
  for (const key of ['steps', 'specSteps', 'messages', 'packets'] as const) tally[key] += seen[key];
  if (promise !== undefined) tally[promise]++;
  if (testimony !== undefined) {
    tally.histories++;
    tally.calls += testimony.calls;
    if (testimony.undecided > 0) tally.unclear++;
  }
  const { faults, refused, clauses } = outcome;
  const sometimes = Object.fromEntries(
    Object.entries(outcome.sometimes).map(([name, happened]) => [name, happened ? 1 : 0]),
  );
  cover(tally, { actions: seen.actions, refused, clauses, faults, sometimes }, never);
}

/** Adds what another batch saw. */
export function addTally(into: Tally, from: Tally): void {
  for (const key of Object.keys(ZEROS) as (keyof typeof ZEROS)[]) into[key] += from[key];
  addCounts(into.checked, from.checked);
  if (from.exercised) into.exercised = addExercised(into.exercised ?? {}, from.exercised);
  cover(into, from);
}
