/** # Explains how concurrent responses differ from serial ones */

import { match } from 'ts-pattern';
import { plural } from '../../../impl/commandLine/counts.ts';
import { terminalLine } from '../../../impl/commandLine/terminalText.ts';
import { showBoth } from '../../../spec/framework/difference.ts';
import { groupBy } from '../statements.ts';
import type { ProgramStep } from '../worldMessages.ts';
import type { ForeignValue } from './bodies.ts';
import {
  formatAdvice,
  formatEffects,
  formatIgnoreHint,
  hasExtraCall,
} from './effectsExplanation.ts';
import type { Outcome, OutcomeMasks } from './outcomes.ts';
import { type HttpExchange, RETRY_MS } from './requestPlan.ts';
import { formatIndex, type NamedReply } from './requests.ts';
import type { SerialComparison } from './serialComparer.ts';

const ORDINALS = ['the first', 'the second', 'the third', 'the fourth'];
const MAX_ORDERS = 3;
const MAX_TALLIED = 4;

const list = (items: readonly string[]): string => new Intl.ListFormat('en').format(items);

const observedText = ({ reply, failure }: HttpExchange): string =>
  reply?.text ?? `no response (${failure})`;

const serialText = ({ replies, violatedClause }: Outcome, index: number): string =>
  replies[index]?.reply?.text
  ?? `no response${violatedClause ? ` (it is false that ${violatedClause})` : ''}`;

const haveSameName = (exchanges: readonly HttpExchange[]): boolean =>
  exchanges.length > 1 && exchanges.every(({ name }) => name === exchanges[0]?.name);

/** Such as `201 (5 times) and 403 (27 times)`. */
function formatTally(texts: readonly string[]): string {
  const counts = Array.from(groupBy(texts, String), ([text, { length }]) =>
    length === 1 ? text : `${text} (${length} times)`,
  );
  const rest = counts.splice(MAX_TALLIED).length;
  return list([...counts, ...(rest > 0 ? [plural(rest, 'other')] : [])]);
}

function formatConcurrent(exchanges: readonly HttpExchange[]): string {
  const { length } = exchanges;
  const name = exchanges[0]?.name;
  const texts = exchanges.toSorted((a, b) => a.lastStep - b.lastStep).map(observedText);
  if (!haveSameName(exchanges))
    return `${list(exchanges.map((each) => `${each.name} got ${observedText(each)}`))}.`;
  if (new Set(texts).size > 1)
    return `${length} × ${name} got ${length > ORDINALS.length ? formatTally(texts) : list(texts)}.`;
  return `${length === 2 ? 'Both' : `All ${length}`} ${name} got ${texts[0]}.`;
}

/** Describes the first difference between two replies, if their truncated texts may hide it. */
function formatDetail(
  masks: OutcomeMasks,
  request: HttpExchange | undefined,
  one: NamedReply | undefined,
  other: NamedReply | undefined,
): string {
  const a = one?.reply;
  const b = other?.reply;
  if (a === undefined || b === undefined || !(a.text === b.text || a.text.endsWith('…'))) return '';
  const found = request && masks.difference(request, b, a);
  if (found === undefined) return '';
  const [first, second] = showBoth(found.expected, found.actual);
  return ` (${found.path || 'it'} is ${second}, not ${first})`;
}

/** `isOnly` is true if the requests have no other order. */
function formatOrder(
  order: readonly HttpExchange[],
  isOnly: boolean,
  hasRejected: boolean,
): string {
  const hasCopies = new Set(order.map(({ planned }) => planned.request.host)).size > 1;
  const names = order.map(({ name, planned }) =>
    hasCopies ? `${name} to ${planned.request.host}` : name,
  );
  return match({ length: order.length, hasRejected, isUniform: isOnly && haveSameName(order) })
    .with({ length: 0 }, () => 'Without them')
    .with({ length: 1, hasRejected: true }, () => 'With only the other request')
    .with({ length: 1 }, () => 'If it ends before the work that it starts')
    .with({ isUniform: true }, () => 'One after the other')
    .with({ isUniform: false }, () => `In the order ${names.join(' → ')}`)
    .exhaustive();
}

function formatSerial(start: string, comparison: SerialComparison): readonly string[] {
  const { order, observed, serial, mismatches, masks } = comparison;
  const listed = mismatches.filter(
    (index) => order.length <= ORDINALS.length || index >= order.length,
  );
  const outcomes = listed.map((index) => {
    const name = observed[index]?.name ?? '';
    const isRepeated = order.filter((each) => each.name === name).length > 1;
    const subject = isRepeated && index < order.length ? ORDINALS[index] : name;
    const detail = formatDetail(masks, observed[index], observed[index], serial.replies[index]);
    return `${subject} gets ${serialText(serial, index)}${detail}`;
  });
  if (listed.length < mismatches.length)
    outcomes.unshift(`they get ${formatTally(order.map((_, index) => serialText(serial, index)))}`);
  const effects = formatEffects(comparison);
  const replies =
    outcomes.length > 0
      ? list(outcomes)
      : `the ${comparison.bodyFields.length + comparison.values.length > 0 ? 'statuses' : 'responses'} are the same`;
  if (effects.length === 0) return [`${start}, ${replies}.`];
  return [`${start}, ${replies}. Compared with that:`, ...effects.map((line) => `  ${line}`)];
}

/** Servers with optimistic or advisory locks send these to the loser of a race, on purpose. */
const CONFLICTS = [409, 412, 423, 429, 503];

function formatHint(comparison: SerialComparison): readonly string[] {
  const { order, mismatches } = comparison;
  if (mismatches.length === 0) return [...formatAdvice(comparison), formatIgnoreHint(comparison)];
  if (hasExtraCall(comparison)) return formatAdvice(comparison);
  const [conflict] = mismatches.flatMap((index) => {
    const { status = 0, rejection } = order[index]?.reply ?? {};
    if (rejection !== undefined) return JSON.stringify(rejection);
    return CONFLICTS.includes(status) ? `${status}` : [];
  });
  if (conflict === undefined) return [];
  return [`If ${conflict} means "nothing was done, try again", add it to \`requests.retryable\`.`];
}

/** The responses to `after` that differ from those of one of the orders. */
function formatAfter(comparisons: readonly SerialComparison[]): readonly string[] {
  const after = comparisons.flatMap(({ order, observed, mismatches }) =>
    observed.filter((_, index) => index >= order.length && mismatches.includes(index)),
  );
  return [...new Set(after)].map((each) => `Then ${each.name} got ${observedText(each)}.`);
}

/** `closest` has a comparison for each serial order, the closest first. */
export function formatRace(
  concurrent: readonly HttpExchange[],
  closest: readonly SerialComparison[],
): readonly string[] {
  const shown = closest.slice(0, MAX_ORDERS);
  const retryableCount = concurrent.length - (closest[0]?.order ?? concurrent).length;
  const omittedCount = closest.length - shown.length;
  return [
    formatConcurrent(concurrent),
    ...formatAfter(shown),
    ...(retryableCount > 0
      ? [`${plural(retryableCount, 'request')} with a \`retryable\` status must have no effect.`]
      : []),
    ...shown.flatMap((each) =>
      formatSerial(formatOrder(each.order, closest.length === 1, retryableCount > 0), each),
    ),
    ...(omittedCount > 0
      ? [`The outcome differs in ${plural(omittedCount, 'more order')} too.`]
      : []),
    ...shown.slice(0, 1).flatMap(formatHint),
  ].map(terminalLine);
}

export function formatForeign(foreign: ForeignValue): readonly string[] {
  const { request, actual, expected, owner } = foreign;
  const [serial, concurrent] = showBoth(expected?.value, actual.value);
  const name = actual.field.replaceAll('[]', '').replace(/^\.|\.length$/g, '');
  return [
    `In the response to ${request.name}, ${actual.field.slice(1)} is ${concurrent}.`,
    `No serial order gives it that value${expected ? `; one gives ${serial}` : ''}.`,
    owner
      ? `The value belongs to ${owner.name} (${owner.planned && formatIndex(owner.planned.request)}). Look for a variable that requests share across an await.`
      : 'Look for a variable that requests share across an await, or for reads and writes outside a transaction.',
    `If that is harmless, add to \`requests\`: ignore: ['${name}']`,
  ].map(terminalLine);
}

/** `concurrent` has the request and its repetition. */
export function formatCrash(
  [first, second]: readonly HttpExchange[],
  closest: readonly SerialComparison[],
  steps: readonly ProgramStep[],
): readonly string[] {
  if (first === undefined || second === undefined) return [];
  const step = steps.findIndex(({ fault }) => fault !== undefined);
  const byLength = closest.toSorted((a, b) => a.order.length - b.order.length);
  return [
    `${steps[step]?.program} was killed at step ${step}, and ${first.name} got ${observedText(first)}.`,
    `Repeated ${RETRY_MS / 1_000} s later, it got ${observedText(second)}.`,
    ...formatAfter(closest),
    ...byLength.flatMap((each) =>
      formatSerial(`Sent ${each.order.length === 1 ? 'once' : 'twice'} without a crash`, each),
    ),
    ...closest
      .slice(0, 1)
      .flatMap((each) => (each.mismatches.length > 0 ? [] : formatIgnoreHint(each))),
  ].map(terminalLine);
}

export function formatInstability(
  observed: readonly HttpExchange[],
  index: number,
  [one, other]: readonly [Outcome, Outcome],
  masks: OutcomeMasks,
): string {
  const { name = '', planned } = observed[index] ?? {};
  const detail = formatDetail(masks, observed[index], one.replies[index], other.replies[index]);
  return [
    `the responses to ${name} (${planned && formatIndex(planned.request)}) differ even if no requests overlap, so they cannot show a race.`,
    `One serial run got ${serialText(one, index)}, and another of the same order got ${serialText(other, index)}${detail}.`,
    'Leave out what varies with `requests.ignore`, or with `compare`: ({ status, body }) => [status, body.balance].',
    'If work continues for long after a response, raise `requests.settle`.',
  ]
    .map(terminalLine)
    .join('\n  ');
}
