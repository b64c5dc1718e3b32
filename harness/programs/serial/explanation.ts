/** # Explains how concurrent responses differ from serial ones */

import { plural } from '../../../impl/commandLine/counts.ts';
import { terminalLine } from '../../../impl/commandLine/terminalText.ts';
import { difference, showBoth } from '../../../spec/framework/difference.ts';
import type { HttpExchange } from './requestPlan.ts';
import { formatIndex, type HttpReply } from './requests.ts';

export interface SerialRun {
  /** The replies to the requests in serial order, followed by those to `after`. */
  readonly replies: readonly (HttpReply | undefined)[];
  /** The clause that a program violated, if that ended the run early. */
  readonly violatedClause?: string | undefined;
}

export interface SerialComparison {
  readonly order: readonly HttpExchange[];
  /** The exchanges of the concurrent run: `order`, followed by `after`. */
  readonly observed: readonly HttpExchange[];
  readonly serial: SerialRun;
  /** The indexes at which the concurrent and the serial replies differ. */
  readonly mismatches: readonly number[];
}

const ORDINALS = ['the first', 'the second', 'the third', 'the fourth'];
const MAX_ORDERS = 3;

const list = (items: readonly string[]): string => new Intl.ListFormat('en').format(items);

const observedText = ({ reply, failure }: HttpExchange): string =>
  reply?.text ?? `no response (${failure})`;

const serialText = ({ replies, violatedClause }: SerialRun, index: number): string =>
  replies[index]?.text
  ?? `no response${violatedClause ? ` (it is false that ${violatedClause})` : ''}`;

const haveSameName = (exchanges: readonly HttpExchange[]): boolean =>
  exchanges.length > 1 && exchanges.every(({ name }) => name === exchanges[0]?.name);

function formatConcurrent(exchanges: readonly HttpExchange[]): string {
  const { length } = exchanges;
  const name = exchanges[0]?.name;
  const texts = exchanges.toSorted((a, b) => a.lastStep - b.lastStep).map(observedText);
  if (!haveSameName(exchanges))
    return `${list(exchanges.map((each) => `${each.name} got ${observedText(each)}`))}.`;
  if (new Set(texts).size > 1) return `${length} × ${name} got ${list(texts)}.`;
  return `${length === 2 ? 'Both' : `All ${length}`} ${name} got ${texts[0]}.`;
}

/** Describes the first difference between two replies, if their truncated texts may hide it. */
function formatDetail(a: HttpReply | undefined, b: HttpReply | undefined): string {
  if (a === undefined || b === undefined || !(a.text === b.text || a.text.endsWith('…'))) return '';
  try {
    const diff = difference(a.compared, b.compared);
    if (diff === undefined) return '';
    const [first, second] = showBoth(diff.expected, diff.actual);
    return ` (${diff.path || 'it'} is ${second}, not ${first})`;
  } catch {
    // `compare` may return what `difference` does not support, such as a Date.
    return '';
  }
}

function formatSerial(
  { order, observed, serial, mismatches }: SerialComparison,
  isOnly: boolean,
): string {
  const outcomes = mismatches.map((index) => {
    const name = observed[index]?.name;
    const isRepeated = order.filter((each) => each.name === name).length > 1;
    const subject = isRepeated && index < order.length ? ORDINALS[index] : name;
    const detail = formatDetail(observed[index]?.reply, serial.replies[index]);
    return `${subject} gets ${serialText(serial, index)}${detail}`;
  });
  const start =
    order.length === 0
      ? 'Without them'
      : isOnly && haveSameName(order)
        ? 'One after the other'
        : `In the order ${order.map(({ name }) => name).join(' → ')}`;
  return `${start}, ${list(outcomes)}.`;
}

/** Servers with optimistic or advisory locks send these to the loser of a race, on purpose. */
const CONFLICTS = [409, 412, 423, 429, 503];

function formatHint({ order, mismatches }: SerialComparison): readonly string[] {
  const status = mismatches
    .map((index) => order[index]?.reply?.status ?? 0)
    .find((each) => CONFLICTS.includes(each));
  if (status === undefined) return [];
  return [`If ${status} means "nothing was done, try again", add it to \`requests.retryable\`.`];
}

/** `closest` has a comparison for each serial order, the closest first. */
export function formatRace(
  concurrent: readonly HttpExchange[],
  closest: readonly SerialComparison[],
): readonly string[] {
  const shown = closest.slice(0, MAX_ORDERS);
  const after = new Set(
    shown.flatMap(({ order, observed, mismatches }) =>
      observed.filter((_, index) => index >= order.length && mismatches.includes(index)),
    ),
  );
  const retryableCount = concurrent.length - (closest[0]?.order.length ?? 0);
  const omittedCount = closest.length - shown.length;
  return [
    formatConcurrent(concurrent),
    ...[...after].map((each) => `Then ${each.name} got ${observedText(each)}.`),
    ...(retryableCount > 0
      ? [`${plural(retryableCount, 'request')} with a \`retryable\` status must have no effect.`]
      : []),
    ...shown.map((each) => formatSerial(each, closest.length === 1)),
    ...(omittedCount > 0
      ? [`The responses differ in ${plural(omittedCount, 'more order')} too.`]
      : []),
    ...shown.slice(0, 1).flatMap(formatHint),
  ].map(terminalLine);
}

export function formatInstability(
  observed: readonly HttpExchange[],
  index: number,
  [one, other]: readonly [SerialRun, SerialRun],
): string {
  const { name, planned } = observed[index] ?? {};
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
