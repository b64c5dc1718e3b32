/**
 * # Folding the repetition in a long transcript
 *
 * In a liveness violation, hosts tend to repeat the same steps. The folded transcript has three parts: the faults
 * before the network healed, the kinds of steps that eventually stopped, and the kinds that keep repeating.
 */
import { formatStepDetails, type TranscriptStep } from './transcript.ts';

export interface OmittedSteps {
  readonly leftOut: number;
}

/** A step (standing for `times` similar ones), a heading, or a count of omitted steps. */
export type TranscriptLine =
  (TranscriptStep & { readonly times?: number }) | { readonly heading: string } | OmittedSteps;

/** `healed` is the index of the first step after the network healed. Each part has at most about `maxLines` lines. */
export function foldTranscript(
  transcript: readonly TranscriptStep[],
  healed: number,
  maxLines: number,
): readonly TranscriptLine[] {
  const before = transcript.slice(0, healed);
  const after = transcript.slice(healed, -1);
  return [
    ...(before.length <= maxLines ? before : summariseFaults(before, maxLines / 2)),
    ...(healed > 0 ? [{ heading: 'The network works from here on.' }] : []),
    ...(after.length <= maxLines ? after : summariseByKind(after, maxLines)),
    ...transcript.slice(-1),
  ];
}

/** Steps are of the same kind if they have the same action and message types, on any host. */
const kindOf = ({ changed: _, ...step }: TranscriptStep): string =>
  [step.action, ...new Set(formatStepDetails(step).match(/\w+(?=\()/g))].join();

function lastOfEachKind(steps: readonly TranscriptStep[]): readonly TranscriptStep[] {
  const last = new Set(new Map(steps.map((step) => [kindOf(step), step])).values());
  return steps.filter((step) => last.has(step));
}

/** The latest restarts, the latest steps whose packets were lost, and the last that changed the specification. */
function summariseFaults(
  steps: readonly TranscriptStep[],
  maxLines: number,
): readonly TranscriptLine[] {
  const selected = new Set([
    ...steps.filter(({ action }) => action === 'restart').slice(-maxLines / 2),
    ...lastOfEachKind(steps.filter(({ lostFor }) => lostFor !== undefined)).slice(-maxLines),
    steps.findLast(({ spec }, index) => spec !== steps[index - 1]?.spec),
  ]);
  const heading = `Of the first ${steps.length} steps, the latest faults and the last progress:`;
  return [{ heading }, ...steps.filter((step) => selected.has(step))];
}

/** After the last new kind of step has appeared, the rest is treated as repetition. */
function summariseByKind(
  steps: readonly TranscriptStep[],
  maxLines: number,
): readonly TranscriptLine[] {
  const kinds = steps.map(kindOf);
  const lastNew = kinds.indexOf([...new Set(kinds)].at(-1) ?? '');
  const repeatStart = steps.length - lastNew > maxLines / 2 ? lastNew + 1 : steps.length;
  const rest = steps.slice(repeatStart);
  const repeating = lastOfEachKind(rest).map((step) => {
    const kind = kindOf(step);
    const hosts = rest
      .filter((_, index) => kinds[repeatStart + index] === kind)
      .map(({ host }) => host);
    return { ...step, host: [...new Set(hosts)].sort().join(' '), times: hosts.length };
  });
  const transient = lastOfEachKind(steps).slice(0, -repeating.length || undefined);
  const section = (
    heading: string,
    lines: readonly TranscriptLine[],
  ): readonly TranscriptLine[] => [
    ...(lines.length > 0 ? [{ heading }] : []),
    ...(lines.length > maxLines ? [{ leftOut: lines.length - maxLines }] : []),
    ...lines.slice(-maxLines),
  ];
  return [
    ...section('These kinds of steps eventually stop; the last of each:', transient),
    ...section(
      `The last ${rest.length} steps only repeat these kinds; the last of each:`,
      repeating,
    ),
  ];
}
