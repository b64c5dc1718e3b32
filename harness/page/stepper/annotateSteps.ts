/** # Annotations for steps that ignore a message or break the protocol */
import { RESTART } from '../../../refinement/framework/systemRefinement.ts';
import { equal } from '../../../spec/framework/equal.ts';
import type { Source } from '../../campaign/counterexamples/sourceLocation.ts';
import { type TakenStep, takenStepAt } from '../../record/explainStep.ts';
import { isStepOf } from '../../record/plantedMistake.ts';
import type { BehaviourRecord } from '../../record/record.ts';
import type {
  PageBehaviour,
  PageStep,
  SourceNote,
  SourceNotes,
} from '../../reports/report/pageData.ts';
import { noteAt } from '../../reports/report/sourceNotes.ts';
import type { AnyProtocol } from '../../simulator/mutation/protocolChanges.ts';
import type { SteppedInstance } from './steppedSystem.ts';

const IGNORED_PREFIX = 'ignores ';

/** True if the step is annotated as ignoring its message. Its `note` holds the reason, if known. */
export const isMarkedIgnored = ({ action = '' }: PageStep): boolean =>
  action.startsWith(IGNORED_PREFIX);

/** Whether a host received a packet, and did nothing. */
export const isIgnored = ({
  packet,
  sends,
  before,
  after,
}: Pick<TakenStep, 'packet' | 'sends' | 'before' | 'after'>): boolean =>
  packet !== undefined && sends.length === 0 && equal(before, after);

/** Marks the steps that ignore a message, with the reason, and those that the correct protocol does not allow. */
export function annotateSteps(
  page: PageBehaviour,
  record: BehaviourRecord,
  correctProtocol: AnyProtocol,
  sources: readonly Source[],
  { formatHost }: SteppedInstance,
): PageBehaviour {
  const actions: Record<string, SourceNotes['actions'][string]> = {
    ...page.notes.actions,
    [RESTART]: sources.flatMap(restartNotes),
  };
  const steps = page.steps.map(({ note: _, mistake: __, ...step }, index): PageStep => {
    const taken = takenStepAt(record, index);
    if (taken === undefined) return step;
    if (!isStepOf(correctProtocol, taken)) return { ...step, note: 'against the rule' };
    if (!isIgnored(taken)) return step;
    const { type = taken.action } = page.packets[step.received ?? -1] ?? {};
    const action = `${IGNORED_PREFIX}${type}`;
    actions[action] = actions[taken.action] ?? [];
    const fieldsRead = new Set(step.dependsOn?.map(({ field }) => field));
    const reasons = formatHost(taken.before).filter(({ field }) => fieldsRead.has(field));
    const texts = reasons.map(({ text, value }) => (value ? `has ${text} = ${value}` : text));
    const note = `it ${texts.join(' and ')}`;
    return { ...step, action, ...(reasons.length > 0 && { note }) };
  });
  return { ...page, mistake: undefined, steps, notes: { ...page.notes, actions } };
}

/** Finds the code that defines what survives a restart: a protocol's `restart` or a description's `durable` list. */
function restartNotes(source: Source): readonly SourceNote[] {
  const line = source.lines.findIndex((text) => /^export const restart\b|^\s+durable:/.test(text));
  return line < 0 ? [] : [noteAt({ source, line })];
}
