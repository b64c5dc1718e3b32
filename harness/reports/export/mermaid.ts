/**
 * # Mermaid diagrams
 *
 * Writes a behaviour as a sequence diagram, which GitHub and many editors render in Markdown. Only a few steps fit, so
 * a long behaviour is reduced to the causes of its last step.
 */
import { plural } from '../../../impl/support/counts.ts';
import { causalSlice, nearestSteps } from '../../record/causalSlice.ts';
import { outputOf, withConnectionLanes } from '../../record/connections.ts';
import type { BehaviourRecord, RecordedPacket } from '../../record/record.ts';
import { nameOf } from '../../record/transcript.ts';
import { formatOutcome } from './formatStep.ts';

/** The character budget for the steps. Mermaid accepts 50,000 in total. */
const MAX_CHARACTERS = 45_000;
const MAX_STEPS = 40;
const MAX_PACKETS_PER_STEP = 8;
const MAX_TEXT_LENGTH = 100;

export const toMermaid = (record: BehaviourRecord): Iterable<string> =>
  stepsToMermaid(record, stepsToShow(record));

/** Draws the steps with these indices, and only counts the others. Each database connection is a participant. */
export function* stepsToMermaid(
  original: BehaviourRecord,
  shown: readonly number[],
): Iterable<string> {
  const record = withConnectionLanes(original);
  const ids = new Map<string, string>();
  const idOf = (participant: number | string): string => {
    const name = nameOf(record, participant);
    const id = ids.get(name) ?? `p${ids.size}`;
    ids.set(name, id);
    return id;
  };
  for (const [index, { kind }] of record.participants.entries()) if (kind === 'host') idOf(index);
  const allHosts = ids.size > 1 ? `p0,p${ids.size - 1}` : 'p0';
  const otherSteps = (count: number): string =>
    `Note over ${allHosts}: … ${plural(count, 'other step')} …`;
  const body: string[] = [];
  let remaining = MAX_CHARACTERS;
  // Draw backwards, so that the budget cuts off the earliest steps. `first` is the earliest step drawn so far.
  let first = record.steps.length;
  for (const index of shown.toReversed()) {
    const lines = [...stepLines(record, index, idOf)];
    remaining -= lines.join('\n').length;
    if (remaining < 0) break;
    if (index + 1 < first) lines.push(otherSteps(first - index - 1));
    body.unshift(...lines);
    first = index;
  }
  if (first + record.omitted > 0) body.unshift(otherSteps(first + record.omitted));
  yield 'sequenceDiagram';
  for (const [name, id] of ids) yield `  participant ${id} as ${escapeText(name)}`;
  for (const line of body) yield `  ${line}`;
}

/**
 * Returns all steps of a short behaviour. Otherwise returns the causes of the last step or, if unknown, the last steps.
 */
function stepsToShow(record: BehaviourRecord): readonly number[] {
  const all = [...record.steps.keys()];
  if (all.length <= MAX_STEPS) return all;
  const causes = nearestSteps(causalSlice(record));
  const end = record.violation?.step ?? all.length - 1;
  const areCausesKnown = causes.length > 1;
  return (areCausesKnown ? [...causes.filter((step) => step < end), end] : all).slice(-MAX_STEPS);
}

/**
 * Yields an arrow for the received packet, a note for the action, and arrows for sent packets that no later step draws.
 */
function* stepLines(
  record: BehaviourRecord,
  index: number,
  idOf: (participant: number | string) => string,
): Iterable<string> {
  const { steps, packets } = record;
  const step = steps[index];
  if (step === undefined) return;
  const me = idOf(step.participant);
  const received = step.received === undefined ? undefined : packets[step.received];
  const isStatementResult = steps[received?.sentBy ?? -1]?.connection !== undefined;
  if (received !== undefined && !isStatementResult) {
    const suffix = received.receivedBy[0] === index ? '' : ' (again)';
    yield `${idOf(received.from)}->>${me}: ${escapeText(received.text + suffix)}`;
  }
  const lockWait = step.waitsFor && outputOf(record, step)?.[0];
  const outcome = [lockWait ?? step.action, formatOutcome(record, index)].filter(Boolean).join(' ');
  if (outcome !== '') yield `Note over ${me}: ${escapeText(outcome)}`;
  const sent = step.sent.flatMap((each) => packets[each] ?? []);
  // A packet is normally drawn at the step that receives it. The result of a database statement is drawn where it is
  // sent, since the receiving step may be omitted.
  const drawnHere = sent.filter(
    ({ receivedBy }) => receivedBy.length === 0 || step.connection !== undefined,
  );
  for (const packet of drawnHere.slice(0, MAX_PACKETS_PER_STEP)) {
    const { arrow, remark } = arrowStyleOf(record, packet);
    yield `${me}${arrow}${idOf(packet.to)}: ${escapeText(packet.text + remark)}`;
  }
  if (drawnHere.length > MAX_PACKETS_PER_STEP)
    yield `Note over ${me}: … ${drawnHere.length - MAX_PACKETS_PER_STEP} more packets …`;
}

/** How a packet is drawn at the step that sends it. */
function arrowStyleOf({ participants }: BehaviourRecord, { fate, to, receivedBy }: RecordedPacket) {
  if (receivedBy.length > 0) return { arrow: '-->>', remark: '' };
  if (fate !== undefined) return { arrow: '-x', remark: ` (${fate})` };
  const isHost = typeof to === 'number' && participants[to]?.kind === 'host';
  return isHost ? { arrow: '--)', remark: ' (not received yet)' } : { arrow: '->>', remark: '' };
}

/** Truncates text to one line, and replaces Mermaid's special characters with entity codes. */
const escapeText = (text: string): string =>
  (text.length > MAX_TEXT_LENGTH ? `${text.slice(0, MAX_TEXT_LENGTH)}…` : text)
    .replace(/\s+/g, ' ')
    .replace(/[#;<>&%$]|\p{C}/gu, (character) => `#${character.codePointAt(0)};`);
