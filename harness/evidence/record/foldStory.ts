/**
 * # A long story without what repeats itself
 *
 * Where progress does not come, hosts mostly do the same again and again. The story then has three parts: the faults
 * before the network healed, the steps that came to an end after it, and those that repeat.
 */
import { type StoryStep, tellDeed } from './story.ts';

/** Steps that are left out. */
export interface LeftOut {
  readonly leftOut: number;
}

/** A step that stands for this number of similar ones, a line between steps, or steps that are left out. */
export type ToldStep =
  | (StoryStep & { readonly times?: number })
  | { readonly heading: string }
  | LeftOut;

/** A story whose network heals before the step `healed`. Each part has at most about `most` lines. */
export function foldStory(
  story: readonly StoryStep[],
  healed: number,
  most: number,
): readonly ToldStep[] {
  const [before, after] = [story.slice(0, healed), story.slice(healed, -1)];
  return [
    ...(before.length <= most ? before : faultsIn(before, most / 2)),
    ...(healed > 0 ? [{ heading: 'The network works from here on.' }] : []),
    ...(after.length <= most ? after : byKind(after, most)),
    ...story.slice(-1),
  ];
}

/** Steps are of one kind if they take the same action with the same types of messages, at whatever host. */
const kindOf = ({ changed: _, ...step }: StoryStep): string =>
  [step.action, ...new Set(tellDeed(step).match(/\w+(?=\()/g))].join();

/** The last step of each kind. */
function lastOfEach(steps: readonly StoryStep[]): readonly StoryStep[] {
  const last = new Set(new Map(steps.map((step) => [kindOf(step), step])).values());
  return steps.filter((step) => last.has(step));
}

/** The latest restarts, the latest steps whose packets were lost, and the last that changed the specification. */
function faultsIn(steps: readonly StoryStep[], most: number): readonly ToldStep[] {
  const told = new Set([
    ...steps.filter(({ action }) => action === 'restart').slice(-most / 2),
    ...lastOfEach(steps.filter(({ lostFor }) => lostFor !== undefined)).slice(-most),
    steps.findLast(({ spec }, at) => spec !== steps[at - 1]?.spec),
  ]);
  const heading = `Of the first ${steps.length} steps, the latest faults and the last progress:`;
  return [{ heading }, ...steps.filter((step) => told.has(step))];
}

/** After the last new kind of step has come up, the story only repeats itself. */
function byKind(steps: readonly StoryStep[], most: number): readonly ToldStep[] {
  const kinds = steps.map(kindOf);
  const lastNew = kinds.indexOf([...new Set(kinds)].at(-1) ?? '');
  const from = steps.length - lastNew > most / 2 ? lastNew + 1 : steps.length;
  const rest = steps.slice(from);
  const repeating = lastOfEach(rest).map((step) => {
    const kind = kindOf(step);
    const hosts = rest.filter((_, at) => kinds[from + at] === kind).map(({ host }) => host);
    return { ...step, host: [...new Set(hosts)].sort().join(' '), times: hosts.length };
  });
  const ended = lastOfEach(steps).slice(0, -repeating.length || undefined);
  const part = (heading: string, told: readonly ToldStep[]): readonly ToldStep[] => [
    ...(told.length > 0 ? [{ heading }] : []),
    ...(told.length > most ? [{ leftOut: told.length - most }] : []),
    ...told.slice(-most),
  ];
  return [
    ...part('These kinds of steps come to an end; the last of each:', ended),
    ...part(`The last ${rest.length} steps only repeat these kinds; the last of each:`, repeating),
  ];
}
