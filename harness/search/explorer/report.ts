/**
 * # What an exploration has to say
 *
 * The same findings for a reader and, as JSON, for a program.
 */
import { showCount } from '../../../impl/commandLine/counts.ts';
import { show } from '../../../spec/framework/difference.ts';
import { explain, type Violation } from '../../../spec/framework/verdict.ts';
import type { Bound, Exploration } from './breadthFirst.ts';
import type { LivenessResult } from './liveness.ts';
import type { Behaviour, Model, Moment } from './model.ts';

/** Its released name. */
export { showCount as number };

const BOUND: Readonly<Record<Bound['bound'], string>> = {
  maxStates: 'the bound on states',
  maxDepth: 'the bound on depth',
  maxSeconds: 'the bound on time',
  maxMemory: 'the bound on memory',
  signal: 'an interruption',
  constraint: 'the constraint',
  disk: 'a full disk',
};

/**
 * What was found, as lines of text.
 *
 * @public Released for models of a user's own.
 */
export function report<State, Label>(
  model: Model<State, Label>,
  found: Exploration<State, Label>,
): string {
  const { distinctStates, transitions, depth, seconds, coverage } = found;
  const never = Object.keys(coverage).filter((action) => coverage[action] === 0);
  const taken = Object.entries(coverage).filter(([, times]) => times > 0);
  const width = Math.max(0, ...taken.map(([action]) => action.length));
  const steps = Math.max(0, ...taken.map(([, times]) => showCount(times).length));
  return [
    `Explored ${model.name}: ${showCount(distinctStates)} distinct states and ${showCount(transitions)}`
      + ` steps between them, ${showCount(depth)} deep,`
      + ` in ${seconds.toFixed(1)} s (${showCount(found.statesPerSecond)} states/s).`,
    ...taken.map(
      ([action, times]) => `  ${action.padEnd(width)}  ${showCount(times).padStart(steps)}`,
    ),
    ...(never.length > 0 ? [`  never taken: ${never.join(', ')}`] : []),
    ...(model.checks ? [checksReport(model.checks)] : []),
    ...(found.deadlocks > 0
      ? [`States from which no step leads: ${showCount(found.deadlocks)}.`]
      : []),
    extent(found),
    `That two states were taken for one has a chance of ${found.collisionProbability.toExponential(0)}.`,
    ...refusalReport(model, found),
  ].join('\n');
}

/** What is checked: by numbers, or in sentences. */
export const checksReport = (checks: readonly string[]): string =>
  checks.some((check) => check.includes(' '))
    ? ['Checked in every state and step:', ...checks].join('\n  ')
    : `Checked in every state and step: ${checks.join(' ')}.`;

/** What was refused, if anything was, and the story of it. */
export const refusalReport = <State, Label>(
  model: Model<State, Label>,
  { counterexample }: Exploration<State, Label>,
): string[] =>
  counterexample === undefined
    ? []
    : [
        '',
        'REFUSED',
        explain(counterexample.refusal, '  '),
        '',
        ...story(model, counterexample.behaviour),
      ];

/** Whether that is all, and if not why. */
export function extent<State, Label>({
  complete,
  bounds,
  counterexample,
  distinctStates,
}: Exploration<State, Label>): string {
  if (complete) return 'This is all of it: nothing was cut.';
  if (counterexample) return 'The search stopped at the first refusal.';
  const cuts = bounds.map(
    ({ bound, unexpanded }) => `${BOUND[bound]} left ${showCount(unexpanded)} states unexpanded`,
  );
  const [{ bound, unexpanded } = {}, other] = bounds;
  const within =
    bound === 'constraint' && other === undefined
      ? ` The other ${showCount(distinctStates - (unexpanded ?? 0))} are within it; TLC counts only those.`
      : '';
  return `This is not all of it: ${cuts.join(', ')}.${within}`;
}

/** How many instances are named that were not begun. */
const NAMED = 10;

/**
 * What several explorations without a refusal come to: which of them were cut, which others, or how many, were not
 * begun, and what else is missing, each as a sentence without its end.
 */
export function extentOfAll(
  cut: readonly string[],
  notBegun: number | readonly string[],
  others: readonly string[] = [],
): string {
  const names = typeof notBegun === 'number' ? [] : notBegun;
  const count = typeof notBegun === 'number' ? notBegun : names.length;
  const named = names.length > 0 ? `: ${names.slice(0, NAMED).join('; ')}` : '';
  const missing = [
    ...(cut.length > 0 ? [`${cut.join('; ')} ${cut.length > 1 ? 'were' : 'was'} cut`] : []),
    ...others,
    ...(count > 0
      ? [`${count} more were not explored${named}${names.length > NAMED ? '; …' : ''}`]
      : []),
  ];
  return missing.length > 0
    ? `Nothing was refused, but this is not all of it: ${missing.join('; and ')}.`
    : 'Nothing was refused, and nothing was cut: all of it is known.';
}

/** What was found about liveness, as lines of text. */
export function livenessReport<State, Label>(
  model: Model<State, Label>,
  { property, holds, states, bounds, lasso, seconds, starved = [] }: LivenessResult<State, Label>,
): string {
  const size = `${showCount(states)} states, ${seconds.toFixed(1)} s`;
  // What may happen beyond the constraint is not known.
  const inside = bounds.length > 0 ? ' that the constraint does not end' : '';
  if (holds) return `Liveness: ${property}, in every fair behaviour${inside} (${size}).`;
  if (lasso === undefined && starved.length > 0) {
    return `Liveness: not decided (${size}). It fails if the wait for ${starved.join(' and ')} always starts again before it is over. That depends on durations, which campaigns check.`;
  }
  if (lasso === undefined) {
    const cuts = bounds.map(({ bound }) => BOUND[bound]).join(', ');
    return `Liveness: not decided; ${cuts} cut the search (${size}).`;
  }
  const shown = story(model, lasso.stem);
  return [
    `REFUSED: not in every fair behaviour does it hold that ${property} (${size}).`,
    '',
    ...shown,
    ...(lasso.cycle.length === 0
      ? ['  and then nothing happens for ever, which is fair.']
      : [
          '  and then again and again, for ever, which is fair:',
          ...moments(model, lasso.cycle, lasso.stem.steps.length + 1),
        ]),
    ...starved.map(
      (action) =>
        `  ${action} is never due: its wait starts again in each round, before it is over.`,
    ),
  ].join('\n');
}

/** A behaviour as a numbered list of its steps, with the state after each. */
export const story = <State, Label>(
  model: Model<State, Label>,
  { initial, steps }: Behaviour<State, Label>,
): string[] => [
  ...moments(model, [{ action: 'begin', label: undefined, state: initial }], 0),
  ...moments(model, steps, 1),
];

function moments<State, Label>(
  model: Model<State, Label>,
  steps: readonly (Moment<State, Label> | { action: string; label: undefined; state: State })[],
  from: number,
): string[] {
  return steps.flatMap(({ action, label, state }, index) => [
    `  ${String(from + index).padStart(3)}  ${label === undefined ? action : showLabel(model, label)}`,
    `       ${showState(model, state, label)}`,
  ]);
}

export const showLabel = <State, Label>(model: Model<State, Label>, label: Label): string =>
  model.showLabel?.(label) ?? (typeof label === 'string' ? label : show(label));

export const showState = <State, Label>(
  model: Model<State, Label>,
  state: State,
  label?: Label,
): string => model.showState?.(state, label) ?? show(state);

/** What was found, for a program: one object that JSON can hold. */
export function reportJson<State, Label>(
  model: Model<State, Label>,
  found: Exploration<State, Label>,
  liveness?: LivenessResult<State, Label>,
  livenessModel = model,
) {
  const { counterexample, stuck, ...figures } = found;
  const tell = (steps: readonly Moment<State, Label>[], of = model) =>
    steps.map(({ action, label, state }) => ({
      action,
      step: showLabel(of, label),
      state: showState(of, state),
    }));
  return {
    ...figures,
    counterexample: counterexample && {
      refusal: path(counterexample.refusal),
      initial: showState(model, counterexample.behaviour.initial),
      steps: tell(counterexample.behaviour.steps),
    },
    ...(stuck && {
      deadlock: { initial: showState(model, stuck.initial), steps: tell(stuck.steps) },
    }),
    liveness: liveness && {
      ...liveness,
      holds: liveness.holds ?? null,
      lasso: liveness.lasso && {
        initial: showState(livenessModel, liveness.lasso.stem.initial),
        stem: tell(liveness.lasso.stem.steps, livenessModel),
        cycle: tell(liveness.lasso.cycle, livenessModel),
      },
    },
  };
}

/** From the boundary to the innermost clause. */
const path = ({ failed, because = [] }: Violation): string[] => [
  failed,
  ...(because[0] ? path(because[0]) : []),
];
