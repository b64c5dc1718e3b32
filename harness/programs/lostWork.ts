/**
 * # The steps in which work was lost
 *
 * In a liveness violation the last steps are heartbeats, which explain nothing. Work is typically lost near a fault, or
 * in a kind of step that is rare in the behaviour.
 */
import type { ProgramStep, StepOutput } from './worldMessages.ts';

/** The limit on the steps shown besides faults. */
const MAX_STEPS = 11;
/** How many of them may be chosen for being rare. */
const MAX_RARE = 5;

function textOf(output: StepOutput): string {
  if (output.type === 'wire') return output.event.text;
  return 'name' in output ? output.name : 'text' in output ? output.text : '';
}

/** Steps are of one kind if they differ only in numbers and identifiers. */
function kindsOf(steps: readonly ProgramStep[]): readonly string[] {
  const packets = steps.flatMap(({ sent }) => sent);
  return steps.map(({ program, action, received = -1, sent, output }) =>
    [
      ...[program, action, packets[received]?.text],
      ...sent.map(({ to, text }) => `${to} ${text}`),
      ...output.map(textOf),
    ]
      .join()
      .replace(/[\w-]*\d[\w-]*/g, '#'),
  );
}

/** Returns the first step of each kind, rarest kind first. One without output counts as 1.5 occurrences more. */
function rarest(
  steps: readonly ProgramStep[],
  kinds: readonly string[],
  candidates: readonly number[],
): readonly number[] {
  const counts = new Map<string | undefined, number>();
  for (const kind of kinds) counts.set(kind, (counts.get(kind) ?? 0) + 1);
  const firsts = new Map(candidates.toReversed().map((index) => [kinds[index], index]));
  const rank = (index: number): number =>
    (counts.get(kinds[index]) ?? 0) + (steps[index]?.output.length ? 0 : 1.5);
  return [...firsts.values()].sort((a, b) => rank(a) - rank(b) || a - b);
}

/** Returns the step that a fault interrupted and the first steps that it caused, in order of relevance. */
function aroundFault(
  steps: readonly ProgramStep[],
  index: number,
  isWork: (index: number) => boolean,
): readonly number[] {
  const { program = '', peer, at = 0, for: duration = 0 } = steps[index]?.fault ?? {};
  const descendants = new Set([index]);
  for (const [later, { cause = -1 }] of steps.entries())
    if (descendants.has(cause)) descendants.add(later);
  const [first, second] = [...descendants].slice(1).filter(isWork);
  const interrupted = steps.findLastIndex(
    (step, earlier) => earlier < index && step.program === program && isWork(earlier),
  );
  // A pause or a link cut causes no step of its own, so use the programs' steps during and after it.
  const firstWorkFrom = (time: number): number =>
    steps.findIndex(
      (step, later) =>
        later > index
        && step.time >= time
        && [program, peer].includes(step.program)
        && isWork(later),
    );
  return [first ?? firstWorkFrom(at), interrupted, second ?? firstWorkFrom(at + duration)];
}

/**
 * Returns the indexes of the steps to show, most relevant first. `lastObserved` is the step of the last observation. A
 * step counts as *work* unless it is a fault, or its kind is periodic: it still occurs after the time `quietAt`.
 */
export function lostWork(
  steps: readonly ProgramStep[],
  quietAt: number,
  lastObserved: number,
): readonly number[] {
  const kinds = kindsOf(steps);
  const periodic = new Set(kinds.filter((_, index) => (steps[index]?.time ?? 0) >= quietAt));
  const isWork = (index: number): boolean =>
    steps[index]?.fault === undefined && !periodic.has(kinds[index] ?? '');
  const faults = steps.flatMap(({ fault }, index) => (fault ? index : []));
  const work = [...steps.keys()].filter(isWork);
  const suspects = work.filter(
    (index) => index > (faults[0] ?? -1) && !steps[index]?.action.endsWith('start'),
  );
  const rare = rarest(steps, kinds, suspects).slice(0, MAX_RARE);
  const around = faults.slice(-MAX_STEPS).map((index) => aroundFault(steps, index, isWork));
  const received = new Set(steps.map((step) => step.received));
  let packets = 0;
  const unanswered = steps.flatMap(({ sent }, index) => {
    const lost = sent.filter(({ text }) => !received.has(packets++) && !/^(?:FIN|RST)$/.test(text));
    return lost.length > 0 && isWork(index) ? index : [];
  });
  const lastWork = new Map(work.map((index) => [steps[index]?.program, index]));
  const chosen = [
    ...[lastObserved, ...rare.slice(0, 2), ...around.flatMap((each) => each.slice(0, 2))],
    ...[...unanswered.slice(0, 1), ...rare, ...around.flat(), ...lastWork.values()],
  ];
  return [...new Set(chosen)].filter((index) => index >= 0).slice(0, MAX_STEPS);
}
