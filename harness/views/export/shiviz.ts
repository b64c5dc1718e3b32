/**
 * # ShiViz logs
 *
 * Writes a behaviour as a log for ShiViz, which draws it as a space-time diagram. The log orders the
 * events by vector clocks, which are computed here from the packets.
 */
import type { BehaviourRecord, RecordedStep } from '../../evidence/record/record.ts';
import { nameOf } from '../../evidence/record/transcript.ts';
import { tellStep } from './tellStep.ts';

/** How ShiViz is to read the log: its own default, and the first line of the file. */
const PATTERN = '(?<event>.*)\\n(?<host>\\S*) (?<clock>{.*})';

type Clock = ReadonlyMap<string, number>;

export function* toShiviz(record: BehaviourRecord): Iterable<string> {
  yield PATTERN;
  yield ''; // There is one behaviour, so nothing separates several.
  const clocks: Clock[] = [];
  const latest = new Map<string, Clock>();
  for (const [place, step] of record.steps.entries()) {
    const host = nameOf(record, step.participant).replace(/\s+/g, '_');
    const clock = new Map(latest.get(host));
    for (const [name, time] of senderOf(record, step, clocks) ?? []) {
      clock.set(name, Math.max(time, clock.get(name) ?? 0));
    }
    clock.set(host, (latest.get(host)?.get(host) ?? 0) + 1);
    clocks.push(clock);
    latest.set(host, clock);
    yield tellStep(record, place);
    yield `${host} ${JSON.stringify(Object.fromEntries(clock))}`;
  }
}

/** The clock of the step that sent what this one received. */
function senderOf(
  { packets }: BehaviourRecord,
  { received }: RecordedStep,
  clocks: readonly Clock[],
): Clock | undefined {
  const sentBy = received === undefined ? undefined : packets[received]?.sentBy;
  return sentBy === undefined ? undefined : clocks[sentBy];
}
