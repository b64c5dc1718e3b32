/** # One-line summaries of recorded steps, for exported files */
import { terminalLine } from '../../../impl/support/terminalText.ts';
import type { Violation } from '../../../spec/framework/verdict.ts';
import type { BehaviourRecord } from '../../record/record.ts';
import { nameOf } from '../../record/transcript.ts';

/** Formats a step with its packets and its outcome. */
export function formatStep(record: BehaviourRecord, index: number): string {
  const { packets, steps } = record;
  const { action = '', received = -1, sent = [] } = steps[index] ?? {};
  const packet = packets[received];
  const parts = [
    action,
    packet && `receives ${packet.text} from ${nameOf(record, packet.from)}`,
    ...sent
      .flatMap((each) => packets[each] ?? [])
      .map((each) => `sends ${each.text} to ${nameOf(record, each.to)}`),
    formatOutcome(record, index),
  ];
  return terminalLine(parts.filter(Boolean).join(', '));
}

/** Returns the violated clause, or the new state of the specification, or '' if there is neither. */
export function formatOutcome(
  { steps, initial, violation }: BehaviourRecord,
  index: number,
): string {
  if (violation?.step === index) return `✗ violation: ${innermostClause(violation.reason)}`;
  const before = index === 0 ? initial : steps[index - 1]?.spec;
  const after = steps[index]?.spec;
  return after === undefined || after.text === before?.text ? '' : `→ ${after.text}`;
}

const innermostClause = ({ failed, because: [first] = [] }: Violation): string =>
  first === undefined ? failed : innermostClause(first);
