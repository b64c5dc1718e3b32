/**
 * # The determinism check
 *
 * The same seed must produce the same behaviour. A system that reads the real clock, uses its own randomness or keeps
 * state between behaviours cannot be replayed. That violation takes precedence over any other.
 */

import type { TranscriptStep } from '../../record/transcript.ts';
import type { Plan } from '../../simulator/faults/plan.ts';
import type { Behaviours } from './behaviour.ts';
import type { CampaignFailure } from './failure.ts';

/** A nondeterministic system may produce the same result a few times, so a behaviour is repeated often. */
const MAX_REPEATS = 10;
/** The approximate total of steps over all repetitions. Long behaviours are repeated less often. */
const STEP_BUDGET = 20_000;

/** Reports where two runs of a plan diverge. Returns `undefined` if all runs are identical. */
export function findNondeterminism(
  behaviours: Behaviours,
  plan: Plan,
  signal?: Pick<AbortSignal, 'aborted'>,
): CampaignFailure['refusal'] | undefined {
  if (behaviours.difference) return behaviours.difference(plan, signal);
  const { digest, seen } = behaviours.run(plan, { digest: true, signal });
  const repeats = Math.max(1, Math.min(MAX_REPEATS, Math.floor(STEP_BUDGET / (seen.steps + 1))));
  const differs = (): boolean => behaviours.run(plan, { digest: true, signal }).digest !== digest;
  if (!Array.from({ length: repeats }).some(differs)) return undefined;
  const first = runAndFormat(behaviours, plan, signal);
  for (let run = 0; run < repeats; run++) {
    const other = runAndFormat(behaviours, plan, signal);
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

const runAndFormat = (
  behaviours: Behaviours,
  plan: Plan,
  signal: Pick<AbortSignal, 'aborted'> | undefined,
): readonly string[] =>
  behaviours.run(plan, { transcript: true, signal }).transcript.map(formatStep);

const formatStep = ({ host, action, clock, received, sent, spec }: TranscriptStep): string =>
  [
    `${host} ${action}`.trimEnd(),
    ...(clock === undefined ? [] : [`at ${clock}`]),
    ...(received === undefined ? [] : [`receives ${received}`]),
    ...sent.map((packet) => `sends ${packet}`),
    ...(spec === undefined ? [] : [`then ${spec}`]),
  ].join(', ');
