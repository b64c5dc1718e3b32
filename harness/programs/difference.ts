/** # Where two runs of the same seed diverge */
import { show } from '../../spec/framework/difference.ts';
import { determinismViolationWith } from '../campaign/behaviour/determinism.ts';
import type { CampaignFailure } from '../campaign/behaviour/failure.ts';
import type { WireEvent } from './databases/wire/wire.ts';
import { formatOutput } from './record.ts';
import type { ProgramStep, StepOutput } from './worldMessages.ts';

export const CAUSES = [
  '  Common causes: a native module with its own clock, files or random numbers; WeakRef,',
  '  FinalizationRegistry or memory statistics, which depend on the garbage collector; state',
  '  that outlives a behaviour; a file of the project that is being changed; `args`, `env` or `clients.request` that vary.',
];

const MAX_COMPARED_LENGTH = 10_000;

/** Some native packages get the salt of a bcrypt or Argon2 hash from the operating system. */
const PASSWORD_HASH = /(\$(?:2[abxy]|argon2(?:id|i|d))\$)[\w$=,.+/]+/g;

/** `isVolatile` means that the reply contains values that the seed does not determine, such as memory statistics. */
function formatEffect(output: StepOutput, isVolatile: boolean): readonly string[] {
  switch (output.type) {
    case 'observed':
      if (output.isVolatile) return [`observes ${output.name}`];
      return [`observes ${output.name} ${show(output.value, MAX_COMPARED_LENGTH)}`];
    case 'wire':
      return [formatEvent(output.event, isVolatile).slice(0, MAX_COMPARED_LENGTH)];
    case 'lockWait':
      return [`waits for a lock of ${output.holders.map((number) => `#${number}`).join(' ')}`];
    case 'committed':
      return [`${output.of} has committed ${show(output.results, MAX_COMPARED_LENGTH)}`];
    default:
      return formatOutput(output, MAX_COMPARED_LENGTH);
  }
}

function formatEvent(event: WireEvent, isVolatile: boolean): string {
  if (event.type === 'statement') return ['statement', event.text, ...event.parameters].join(' ');
  return isVolatile ? event.type : `${event.type} ${event.text}`;
}

/** Formats all parts of a step that the seed determines. */
export function formatStep(step: ProgramStep): string {
  const { time, program, action, connection, sent, output, isVolatile = false } = step;
  return [
    `at ${time.toFixed(1)} ms ${program} ${action}`,
    ...(connection ? [`connection #${connection.number} of ${connection.peer}`] : []),
    ...sent.map(({ to, text, hash }) =>
      hash === undefined ? `sends to ${to}` : `sends ${text} to ${to} (hash ${hash.toString(16)})`,
    ),
    ...output
      .flatMap((each) => formatEffect(each, isVolatile))
      .map((text) => text.replace(PASSWORD_HASH, '$1…')),
  ].join(', ');
}

/** The index of the first item in which two sequences differ, or at which one of them ends. */
function firstDifference<Item>(a: ArrayLike<Item>, b: ArrayLike<Item>): number | undefined {
  for (let index = 0; index < Math.max(a.length, b.length); index++)
    if (a[index] !== b[index]) return index;
  return undefined;
}

/** Truncates both lines so that their first differing character is visible. */
function excerpts(a = 'nothing', b = 'nothing'): readonly string[] {
  const index = firstDifference(a, b) ?? 0;
  return [a, b].map((line) =>
    index < 150 ? line.slice(0, 200) : `${line.slice(0, 40)}…${line.slice(index - 40, index + 80)}`,
  );
}

const formatExactly = (step: ProgramStep | undefined): string | undefined =>
  step && formatStep(step).replace(/^at \S+/, `at ${step.time}`);

/**
 * Returns undefined if the numbered steps of two runs are the same. Where both lists have the silent steps too, an
 * earlier difference among those is reported first.
 */
export function differenceOf(
  ...runs: readonly [readonly ProgramStep[], readonly ProgramStep[]]
): CampaignFailure['refusal'] | undefined {
  const [one = [], other = []] = runs.map((steps) => steps.filter(({ isSilent }) => !isSilent));
  const linesOfOne = one.map(formatStep);
  const linesOfOther = other.map(formatStep);
  const index = firstDifference(linesOfOne, linesOfOther);
  if (index === undefined) return undefined;
  const visible = excerpts(linesOfOne[index], linesOfOther[index]);
  const [first, second] = runs;
  const start = firstDifference(first.map(formatExactly), second.map(formatExactly)) ?? 0;
  const before = first.slice(0, start).filter(({ isSilent }) => !isSilent).length;
  const a = first[start];
  const b = second[start];
  if (before === index && !a?.isSilent && !b?.isSilent)
    return determinismViolationWith(CAUSES, `two runs diverge at step ${index}:`, ...visible);
  return determinismViolationWith(
    CAUSES,
    `two runs diverge before step ${before}, in a step that may print and send nothing:`,
    ...excerpts(formatExactly(a), formatExactly(b)),
    `The last identical step: ${formatExactly(first[start - 1])?.slice(0, 200) ?? 'none'}`,
    `The difference first shows at step ${index}:`,
    ...visible,
  );
}
