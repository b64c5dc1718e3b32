/** # A recorded step in a few words, for exported files */
import { terminalLine } from '../../../impl/commandLine/terminalText.ts';
import type { Violation } from '../../../spec/framework/verdict.ts';
import type { BehaviourRecord } from '../../evidence/record/record.ts';
import { nameOf } from '../../evidence/record/transcript.ts';

/** A step with its packets on one line. */
export function tellStep(record: BehaviourRecord, place: number): string {
  const { packets, steps } = record;
  const { action = '', received = -1, sent = [] } = steps[place] ?? {};
  const packet = packets[received];
  const parts = [
    action,
    packet && `receives ${packet.text} from ${nameOf(record, packet.from)}`,
    ...sent
      .flatMap((each) => packets[each] ?? [])
      .map((each) => `sends ${each.text} to ${nameOf(record, each.to)}`),
    tellOutcome(record, place),
  ];
  return terminalLine(parts.filter(Boolean).join(', '));
}

/** What a step changed for the specification, or why it was refused; empty if neither. */
export function tellOutcome({ steps, initial, refusal }: BehaviourRecord, place: number): string {
  if (refusal?.step === place) return `✗ refused: ${innermost(refusal.refusal)}`;
  const before = place === 0 ? initial : steps[place - 1]?.spec;
  const after = steps[place]?.spec;
  return after === undefined || after.text === before?.text ? '' : `→ ${after.text}`;
}

const innermost = ({ failed, because: [first] = [] }: Violation): string =>
  first === undefined ? failed : innermost(first);
