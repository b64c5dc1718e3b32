/** # Explains what one serial run did differently: `the second gets 409` */
import { plural } from '../../../impl/support/counts.ts';
import { showBoth } from '../../../spec/framework/difference.ts';
import { type ShownDifference, showEffects, showField } from './effectsExplanation.ts';
import type { Outcome } from './outcomes.ts';
import { responseNameOf } from './replyMasks.ts';
import type { NamedReply } from './requests.ts';
import type { Instability, SerialComparison } from './serialComparer.ts';

export const ORDINALS = ['the first', 'the second', 'the third', 'the fourth'];
const MAX_TALLIED = 4;

/** `start` names the run, such as `One after the other`. */
export function formatSerial(start: string, comparison: SerialComparison): readonly string[] {
  const sentence = `${start}, ${formatReplies(comparison)}.`;
  const effects = showContents(comparison).map(({ text }) => `  ${text}`);
  return effects.length === 0 ? [sentence] : [`${sentence} Compared with that:`, ...effects];
}

const showContents = (comparison: SerialComparison): readonly ShownDifference[] => [
  ...comparison.bodyFields.map(showField),
  ...showEffects(comparison),
];

/** All that `formatSerial` reports, with the entries of `ignore` that accept it. */
export function showDifferences(comparison: SerialComparison): readonly ShownDifference[] {
  const { observed, serial, mismatches, masks } = comparison;
  const replies = observed.flatMap((each, index) => {
    if (!mismatches.includes(index)) return [];
    const field = masks.replies.ignorableField(each, serial.replies[index]);
    if (field) return showField(field);
    const text = `${each.name} got ${each.reply?.text ?? 'no response'} instead of ${serialText(serial, index)}.`;
    return { text, names: [responseNameOf(each)] };
  });
  const distinct = new Map(replies.map((each) => [String(each.names), each]));
  return [...distinct.values(), ...showContents(comparison)];
}

function formatReplies(comparison: SerialComparison): string {
  const { order, serial, mismatches, bodyFields, values } = comparison;
  if (mismatches.length === 0)
    return `the ${bodyFields.length + values.length > 0 ? 'statuses' : 'responses'} are the same`;
  const format = (index: number): string => formatReply(comparison, index);
  const inAfter = mismatches.filter((index) => index >= order.length);
  const needsTally = order.length > ORDINALS.length && inAfter.length < mismatches.length;
  if (!needsTally) return list(mismatches.map(format));
  const tally = formatTally(order.map((_, index) => serialText(serial, index)));
  return list([`they get ${tally}`, ...inAfter.map(format)]);
}

function formatReply(comparison: SerialComparison, index: number): string {
  const { order, observed, serial } = comparison;
  const name = observed[index]?.name ?? '';
  const isRepeated = order.filter((each) => each.name === name).length > 1;
  const subject = isRepeated && index < order.length ? ORDINALS[index] : name;
  const detail = formatDetail(comparison, observed[index], serial.replies[index]);
  return `${subject} gets ${serialText(serial, index)}${detail}`;
}

export function formatInstability(instability: Instability): readonly string[] {
  const { observed, serial, rerun, index } = instability;
  const detail = formatDetail(instability, serial.replies[index], rerun.replies[index]);
  return [
    `The response to ${observed[index]?.name} varies even if no requests overlap: another run of that order got ${serialText(rerun, index)}${detail}.`,
    'If work continues for long after a response, raise `requests.settle`. Leave ids and times out of the result of `compare`.',
  ];
}

/** Such as ` (GET /cart.body.total is 2, not 1)`. Empty unless the truncated texts of the replies may hide that. */
function formatDetail({ masks }: SerialComparison, a?: NamedReply, b?: NamedReply): string {
  const mayHide = a?.reply?.text === b?.reply?.text || a?.reply?.text.endsWith('…');
  const found = mayHide && b && masks.replies.difference(b, a);
  if (!found) return '';
  const [first, second] = showBoth(found.expected, found.actual);
  return ` (${found.path || 'it'} is ${second}, not ${first})`;
}

const serialText = ({ replies, violatedClause }: Outcome, index: number): string =>
  replies[index]?.reply?.text
  ?? `no response${violatedClause ? ` (it is false that ${violatedClause})` : ''}`;

/** Such as `201 (5 times) and 403 (27 times)`. */
export function formatTally(texts: readonly string[]): string {
  const counts = Array.from(Map.groupBy(texts, String), ([text, { length }]) =>
    length === 1 ? text : `${text} (${length} times)`,
  );
  const rest = counts.splice(MAX_TALLIED).length;
  return list([...counts, ...(rest > 0 ? [plural(rest, 'other')] : [])]);
}

export const list = (items: readonly string[]): string => new Intl.ListFormat('en').format(items);
