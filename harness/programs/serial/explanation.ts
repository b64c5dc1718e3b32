/** # Sentences that compare concurrent responses with serial ones */
import { plural } from '../../../impl/commandLine/counts.ts';
import { terminalLine } from '../../../impl/commandLine/terminalText.ts';
import { difference, showBoth } from '../../../spec/framework/difference.ts';
import type { Exchange } from './requestJudge.ts';
import { formatIndex } from './requests.ts';
import type { Reply } from './send.ts';

export interface SerialRun {
  /** For the requests of the order, and then for `after`. */
  readonly replies: readonly (Reply | undefined)[];
  /** The clause that a program violated, if that ended the run early. */
  readonly violated?: string | undefined;
}

export interface Comparison {
  readonly order: readonly Exchange[];
  /** The order, and then `after`. */
  readonly seen: readonly Exchange[];
  readonly serial: SerialRun;
  /** The indexes at which the two differ. */
  readonly wrong: readonly number[];
}

const ORDINALS = ['the first', 'the second', 'the third', 'the fourth'];
const MAX_ORDERS = 3;

const list = (items: readonly string[]): string => new Intl.ListFormat('en').format(items);

const seenText = ({ reply, failure }: Exchange): string =>
  reply?.text ?? `no response (${failure})`;

const serialText = ({ replies, violated }: SerialRun, index: number): string =>
  replies[index]?.text ?? `no response${violated ? ` (it is false that ${violated})` : ''}`;

const haveOneName = (exchanges: readonly Exchange[]): boolean =>
  exchanges.length > 1 && exchanges.every(({ name }) => name === exchanges[0]?.name);

function formatConcurrent(exchanges: readonly Exchange[]): string {
  const [{ length }, name] = [exchanges, exchanges[0]?.name];
  const texts = exchanges.toSorted((a, b) => a.lastStep - b.lastStep).map(seenText);
  if (!haveOneName(exchanges))
    return `${list(exchanges.map((each) => `${each.name} got ${seenText(each)}`))}.`;
  if (new Set(texts).size > 1) return `${length} × ${name} got ${list(texts)}.`;
  return `${length === 2 ? 'Both' : `All ${length}`} ${name} got ${texts[0]}.`;
}

/** Where two replies first differ, if their texts are cut before that. */
function formatDetail(a: Reply | undefined, b: Reply | undefined): string {
  if (a === undefined || b === undefined || !(a.text === b.text || a.text.endsWith('…'))) return '';
  try {
    const found = difference(a.compared, b.compared);
    if (found === undefined) return '';
    const [first, second] = showBoth(found.expected, found.actual);
    return ` (${found.path || 'it'} is ${second}, not ${first})`;
  } catch {
    // `compare` may return what `difference` does not support, such as a Date.
    return '';
  }
}

function formatSerial({ order, seen, serial, wrong }: Comparison, isOnly: boolean): string {
  const outcomes = wrong.map((index) => {
    const name = seen[index]?.name;
    const isRepeated = order.filter((each) => each.name === name).length > 1;
    const subject = isRepeated && index < order.length ? ORDINALS[index] : name;
    const detail = formatDetail(seen[index]?.reply, serial.replies[index]);
    return `${subject} gets ${serialText(serial, index)}${detail}`;
  });
  const start =
    order.length === 0
      ? 'Without them'
      : isOnly && haveOneName(order)
        ? 'One after the other'
        : `In the order ${order.map(({ name }) => name).join(' → ')}`;
  return `${start}, ${list(outcomes)}.`;
}

/** Servers with optimistic or advisory locks send these to the loser of a race, on purpose. */
const CONFLICTS = [409, 412, 423, 429, 503];

function formatHint({ order, wrong }: Comparison): readonly string[] {
  const status = wrong
    .map((index) => order[index]?.reply?.status ?? 0)
    .find((each) => CONFLICTS.includes(each));
  if (status === undefined) return [];
  return [`If ${status} means "nothing was done, try again", add it to \`requests.retryable\`.`];
}

/** `closest` has a comparison for each serial order, the closest first. */
export function formatRace(
  concurrent: readonly Exchange[],
  closest: readonly Comparison[],
): readonly string[] {
  const shown = closest.slice(0, MAX_ORDERS);
  const after = new Set(
    shown.flatMap(({ order, seen, wrong }) =>
      seen.filter((_, index) => index >= order.length && wrong.includes(index)),
    ),
  );
  const left = concurrent.length - (closest[0]?.order.length ?? 0);
  const more = closest.length - shown.length;
  return [
    formatConcurrent(concurrent),
    ...[...after].map((each) => `Then ${each.name} got ${seenText(each)}.`),
    ...(left > 0
      ? [`${plural(left, 'request')} with a \`retryable\` status must have no effect.`]
      : []),
    ...shown.map((each) => formatSerial(each, closest.length === 1)),
    ...(more > 0 ? [`The responses differ in ${plural(more, 'more order')} too.`] : []),
    ...shown.slice(0, 1).flatMap(formatHint),
  ].map(terminalLine);
}

export function formatInstability(
  seen: readonly Exchange[],
  index: number,
  [one, other]: readonly [SerialRun, SerialRun],
): string {
  const { name, planned } = seen[index] ?? {};
  const detail = formatDetail(one.replies[index], other.replies[index]);
  return [
    `the responses to ${name} (${planned && formatIndex(planned.request)}) differ even if no requests overlap, so they cannot show a race.`,
    `One serial run got ${serialText(one, index)}, and another of the same order got ${serialText(other, index)}${detail}.`,
    'Leave out ids, times and tokens with `compare`: ({ status, body }) => [status, body.balance].',
    'If work continues for long after a response, raise `requests.settle`.',
  ]
    .map(terminalLine)
    .join('\n  ');
}
