/**
 * # The determinism check
 *
 * The same seed must produce the same behaviour. A system that reads the real clock, uses its own randomness or keeps
 * state between behaviours cannot be replayed. That violation takes precedence over any other.
 */

import type { TranscriptStep } from '../../record/transcript.ts';
import type { Plan } from '../../simulator/faults/plan.ts';
import type { Behaviours } from './behaviour.ts';
import type { BehaviourRunOptions } from './behaviourRun.ts';
import type { CampaignFailure } from './failure.ts';
import type { BehaviourOutcome } from './outcome.ts';
import type { Schedule } from './schedule.ts';

/** A nondeterministic system may produce the same result a few times, so a behaviour is repeated often. */
const MAX_REPEATS = 10;
/** The approximate total of steps over all repetitions. Long behaviours are repeated less often. */
const STEP_BUDGET = 20_000;

type Signal = BehaviourRunOptions['signal'];
type Run = (options: BehaviourRunOptions) => BehaviourOutcome;

/** Reports where two runs of a plan diverge. Returns `undefined` if all runs are identical. */
export function findNondeterminism(
  behaviours: Behaviours,
  plan: Plan,
  signal?: Signal,
): CampaignFailure['refusal'] | undefined {
  if (behaviours.difference) return behaviours.difference(plan, signal);
  const difference = compareRuns((options) => behaviours.run(plan, { ...options, signal }));
  return behaviours.impurity?.() ?? difference;
}

/** Like {@link findNondeterminism}, for the replays of a schedule. */
export function findNondeterministicReplay(
  behaviours: Behaviours,
  schedule: Schedule,
  shared: Pick<BehaviourRunOptions, 'signal' | 'presumed'>,
): CampaignFailure['refusal'] | undefined {
  const difference = compareRuns((options) =>
    behaviours.replay(schedule, { ...options, ...shared }),
  );
  return behaviours.impurity?.() ?? difference;
}

/** The digest covers only steps and packets, so a state that differs shows only in the violation. */
export const areSameRuns = (one: BehaviourOutcome, other: BehaviourOutcome): boolean =>
  one.digest === other.digest && one.violation?.clause === other.violation?.clause;

function compareRuns(run: Run): CampaignFailure['refusal'] | undefined {
  const outcome = run({ digest: true });
  const affordable = Math.floor(STEP_BUDGET / (outcome.seen.steps + 1));
  const repeats = Math.max(1, Math.min(MAX_REPEATS, affordable));
  const differs = (): boolean => !areSameRuns(run({ digest: true }), outcome);
  if (!Array.from({ length: repeats }).some(differs)) return undefined;
  const first = runAndFormat(run);
  for (let count = 0; count < repeats; count++) {
    const other = runAndFormat(run);
    const step = first.findIndex((line, index) => line !== other[index]);
    if (step >= 0)
      return determinismViolation(
        `two runs diverge at step ${step}:`,
        first[step],
        other[step] ?? 'nothing',
      );
  }
  return determinismViolation('two runs were not the same');
}

const ADVICE = [
  '  Hosts must not use Date.now, Math.random or other external input, nor change state that',
  '  outlives a behaviour. Use `after` for time and `choose` for randomness.',
];

export const determinismViolation = (
  ...detail: readonly (string | undefined)[]
): CampaignFailure['refusal'] => determinismViolationWith(ADVICE, ...detail);

export function determinismViolationWith(
  advice: readonly string[],
  ...detail: readonly (string | undefined)[]
): CampaignFailure['refusal'] {
  const clause = 'the same seed leads to the same behaviour';
  const message = [
    'determinism: two runs of this system differ',
    `  ✗ ${clause}`,
    ...detail.map((line, index) => (index === 0 ? `    ${line}` : `      ${line}`)),
    ...advice,
  ].join('\n');
  return { boundary: 'determinism', clause, message };
}

const runAndFormat = (run: Run): readonly string[] =>
  run({ transcript: true }).transcript.map(formatStep);

const formatStep = ({ host, action, clock, received, sent, spec }: TranscriptStep): string =>
  [
    `${host} ${action}`.trimEnd(),
    ...(clock === undefined ? [] : [`at ${clock}`]),
    ...(received === undefined ? [] : [`receives ${received}`]),
    ...sent.map((packet) => `sends ${packet}`),
    ...(spec === undefined ? [] : [`then ${spec}`]),
  ].join(', ');
