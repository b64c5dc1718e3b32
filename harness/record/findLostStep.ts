/**
 * # Finding the step that a restart lost
 *
 * A restarted host must recover the changes of its earlier steps. If a field is recovered wrongly, the lost step is the
 * latest one that changed it.
 */
import { SAVES } from '../../refinement/framework/monitor.ts';
import { RESTART } from '../../refinement/framework/systemRefinement.ts';
import { type Difference, show } from '../../spec/framework/difference.ts';
import { type CellChange, changesOf } from './cells.ts';

/** The fields of a step that this module needs. */
interface HostStep {
  readonly participant: unknown;
  readonly action?: string | undefined;
  readonly note?: string | undefined;
  readonly before?: unknown;
  readonly after?: unknown;
}

/** The note on a step in which a host starts a snapshot. */
export const SNAPSHOT_STARTED = 'starts to save a snapshot';

/**
 * Returns the field in which a restarted host or its snapshot is wrong, and the latest step that changed it. Returns
 * `undefined` for other violations.
 */
export function findLostStep<Step extends HostStep>(
  steps: readonly Step[],
  violatingStep: Step,
  { path }: Pick<Difference, 'path'>,
): { readonly step: Step; readonly field: string } | undefined {
  if (violatingStep.action !== RESTART && violatingStep.action !== SAVES) return undefined;
  const hostSteps = steps
    .slice(0, steps.indexOf(violatingStep))
    .filter(({ participant }) => participant === violatingStep.participant);
  const snapshotIndex = hostSteps.findLastIndex(({ note }) => note === SNAPSHOT_STARTED);
  const earlier =
    violatingStep.action === SAVES ? hostSteps.slice(0, snapshotIndex + 1) : hostSteps;
  for (const step of earlier.reverse()) {
    const { before, after } = step;
    if (before === undefined || after === undefined) continue;
    const change = changesOf(before, after).find((each) => isAt(each, path));
    if (change !== undefined) return { step, field: change.field };
  }
  return undefined;
}

/** True if the change affects a path such as `.acceptor.votes.get(3).ballot`. */
function isAt({ path, field }: CellChange, accessPath: string): boolean {
  if (!`${accessPath}.`.startsWith(`.${field}`)) return false;
  const [, key] = /^\.(?:get|has)\((.*?)\)/.exec(accessPath.slice(field.length + 1)) ?? [];
  const isEntry = path.length > field.split('.').length;
  return key === undefined || !isEntry || [String(path.at(-1)), show(path.at(-1))].includes(key);
}
