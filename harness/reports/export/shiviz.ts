/**
 * # ShiViz logs
 *
 * Writes a behaviour as a log for ShiViz, which draws it as a space-time diagram. The log orders the
 * events by vector clocks, which are computed here from the packets.
 */
import type { BehaviourRecord, RecordedStep } from '../../record/record.ts';
import { nameOf } from '../../record/transcript.ts';
import { formatStep } from './formatStep.ts';

/** ShiViz's default parsing pattern, which is the first line of the file. */
const PATTERN = '(?<event>.*)\\n(?<host>\\S*) (?<clock>{.*})';

type VectorClock = ReadonlyMap<string, number>;

export function* toShiviz(record: BehaviourRecord): Iterable<string> {
  yield PATTERN;
  yield ''; // The delimiter between executions: empty, because there is only one.
  const clocks: VectorClock[] = [];
  const latest = new Map<string, VectorClock>();
  for (const [index, step] of record.steps.entries()) {
    const host = nameOf(record, step.participant).replace(/\s+/g, '_');
    const clock = new Map(latest.get(host));
    for (const [name, time] of senderClock(record, step, clocks) ?? []) {
      clock.set(name, Math.max(time, clock.get(name) ?? 0));
    }
    clock.set(host, (latest.get(host)?.get(host) ?? 0) + 1);
    clocks.push(clock);
    latest.set(host, clock);
    yield formatStep(record, index);
    yield `${host} ${JSON.stringify(Object.fromEntries(clock))}`;
  }
}

/** Returns the vector clock of the step that sent the received packet. */
function senderClock(
  { packets }: BehaviourRecord,
  { received }: RecordedStep,
  clocks: readonly VectorClock[],
): VectorClock | undefined {
  const sentBy = received === undefined ? undefined : packets[received]?.sentBy;
  return sentBy === undefined ? undefined : clocks[sentBy];
}
