/**
 * # The same seed, the same behaviour
 *
 * A system that reads a clock, uses chance of its own or keeps anything from one behaviour to the
 * next cannot be replayed. It is refused for that, whatever else is wrong with it.
 */
import type { Plan } from '../../simulation/plan.ts';
import type { Behaviours, StoryStep } from './behaviour.ts';
import type { Failure } from './failure.ts';

/** What depends on chance may come out the same a few times, so a behaviour is repeated often. */
const REPEATS = 10;
/** A long one is repeated less often: about how many steps all repetitions have together. */
const STEPS = 20_000;

/** Says where two runs of a plan part; nothing where all runs are the same. */
export function differenceIn(
  behaviours: Behaviours,
  plan: Plan,
  signal?: Pick<AbortSignal, 'aborted'>,
): Failure['refusal'] | undefined {
  if (behaviours.difference) return behaviours.difference(plan, signal);
  const { digest, seen } = behaviours.run(plan, { digest: true, signal });
  const repeats = Math.max(1, Math.min(REPEATS, Math.floor(STEPS / (seen.steps + 1))));
  const differs = (): boolean => behaviours.run(plan, { digest: true, signal }).digest !== digest;
  if (!Array.from({ length: repeats }).some(differs)) return undefined;
  const first = storyOf(behaviours, plan, signal);
  for (let run = 0; run < repeats; run++) {
    const other = storyOf(behaviours, plan, signal);
    const at = first.findIndex((line, index) => line !== other[index]);
    if (at >= 0) return refuse(`two runs part at step ${at}:`, first[at], other[at] ?? 'nothing');
  }
  return refuse('two runs were not the same');
}

const ADVICE = [
  '  Hosts must not use Date.now, Math.random or anything else from outside, nor change what',
  '  outlives a behaviour. Use `after` for time and `choose` for chance.',
];

export const refuse = (...detail: readonly (string | undefined)[]): Failure['refusal'] =>
  refuseWith(ADVICE, ...detail);

export function refuseWith(
  advice: readonly string[],
  ...detail: readonly (string | undefined)[]
): Failure['refusal'] {
  const clause = 'the same seed leads to the same behaviour';
  const message = [
    'determinism refuses this system',
    `  ✗ ${clause}`,
    ...detail.map((line, index) => (index === 0 ? `    ${line}` : `      ${line}`)),
    ...advice,
  ].join('\n');
  return { boundary: 'determinism', clause, message };
}

const storyOf = (
  behaviours: Behaviours,
  plan: Plan,
  signal: Pick<AbortSignal, 'aborted'> | undefined,
): readonly string[] => behaviours.run(plan, { story: true, signal }).story.map(lineOf);

const lineOf = ({ host, action, clock, received, sent, spec }: StoryStep): string =>
  [
    `${host} ${action}`.trimEnd(),
    ...(clock === undefined ? [] : [`at ${clock}`]),
    ...(received === undefined ? [] : [`receives ${received}`]),
    ...sent.map((packet) => `sends ${packet}`),
    ...(spec === undefined ? [] : [`then ${spec}`]),
  ].join(', ');
