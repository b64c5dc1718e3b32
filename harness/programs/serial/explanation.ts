/**
 * # Reports an outcome that no serial order explains
 *
 *     Both POST /pay got 200.                               formatConcurrent
 *     Then GET /balance got 200 90.                         formatAfter
 *     One after the other, GET /balance gets 200 80.        nameOfOrder, formatSerial
 */
import { plural } from '../../../impl/commandLine/counts.ts';
import { terminalLine } from '../../../impl/commandLine/terminalText.ts';
import { HistoryViolation } from '../../../refinement/framework/linearizability.ts';
import { showBoth } from '../../../spec/framework/difference.ts';
import type { ForeignValue } from './bodies.ts';
import {
  differingTables,
  formatAdvice,
  formatIgnoreHint,
  hasExtraCall,
} from './effectsExplanation.ts';
import { formatSerial, formatTally, list, ORDINALS } from './orderExplanation.ts';
import { type HttpExchange, RETRY_MS } from './requestPlan.ts';
import { formatIndex } from './requests.ts';
import type { Order, SerialComparer, SerialComparison } from './serialComparer.ts';

const CLAUSES = {
  responses: 'the responses are those of some serial order of the requests',
  effects: 'the stored data and the calls are those of some serial order of the requests',
  crash: 'a request that is repeated after a crash has the outcome of one or two serial requests',
};

const MAX_ORDERS = 3;

/** One for each serial order, the closest first. There are none if the evidence is a foreign value. */
type Comparisons = readonly SerialComparison[];

export function violationOf(
  comparer: SerialComparer,
  all: Comparisons,
  foreign?: ForeignValue,
): HistoryViolation {
  const { checker, concurrent, kind } = comparer;
  const [closest] = all;
  const differing = closest?.mismatches.length === 0 ? 'effects' : 'responses';
  const hasValueInReply = closest?.values.some(({ part }) => part.kind === 'replies');
  const mismatched = all.flatMap(({ observed, mismatches }) =>
    mismatches.flatMap((index) => observed[index] ?? []),
  );
  const shown = [...concurrent, ...(hasValueInReply ? checker.exchanges('after') : mismatched)];
  checker.causes = shown.flatMap(({ startStep, lastStep }) => [startStep, lastStep]);
  checker.differing = closest ? differingTables(closest) : [];

  // The violating step is the last one that the message mentions: a response, or the reading of the databases.
  const responseSteps = shown.map(({ lastStep }) => lastStep);
  const step = Math.max(...responseSteps, differing === 'effects' ? checker.contentsStep : 0);
  const { program: host = '', action = '' } = checker.steps[step] ?? {};
  const failed = CLAUSES[kind === 'crash' ? 'crash' : differing];
  const lines = [...(kind === 'crash' ? formatCrash(comparer, all) : formatRace(concurrent, all))];
  if (foreign) lines.push(...formatForeign(foreign));
  const indented = lines.map((line) => `    ${terminalLine(line)}`);
  return new HistoryViolation({ host, step, action }, { failed }, indented);
}

function* formatRace(concurrent: Order, all: Comparisons): Generator<string> {
  yield formatConcurrent(concurrent);
  const [closest] = all;
  if (closest === undefined) return;
  const shown = all.slice(0, MAX_ORDERS);
  yield* formatAfter(shown);
  const retryableCount = concurrent.length - closest.order.length;
  if (retryableCount > 0)
    yield `${plural(retryableCount, 'request')} with a \`retryable\` status must have no effect.`;
  for (const each of shown)
    yield* formatSerial(nameOfOrder(each.order, all.length, retryableCount), each);
  if (all.length > MAX_ORDERS)
    yield `The outcome differs in ${plural(all.length - MAX_ORDERS, 'more order')} too.`;
  yield* formatHint(closest);
}

function* formatCrash(comparer: SerialComparer, all: Comparisons): Generator<string> {
  const [request, repetition] = comparer.concurrent;
  if (request === undefined || repetition === undefined) return;
  const { steps } = comparer.checker;
  const step = steps.findIndex(({ fault }) => fault !== undefined);
  yield `${steps[step]?.program} was killed at step ${step}, and ${request.name} got ${observedText(request)}.`;
  yield `Repeated ${RETRY_MS / 1_000} s later, it got ${observedText(repetition)}.`;
  yield* formatAfter(all);
  for (const each of all.toSorted((a, b) => a.order.length - b.order.length))
    yield* formatSerial(`Sent ${each.order.length === 1 ? 'once' : 'twice'} without a crash`, each);
  if (all[0]?.mismatches.length === 0) yield formatIgnoreHint(all[0]);
}

function formatForeign({ request, actual, expected, owner }: ForeignValue): readonly string[] {
  const [serial, concurrent] = showBoth(expected?.value, actual.value);
  const name = actual.field.replaceAll('[]', '').replace(/^\.|\.length$/g, '');
  return [
    `In the response to ${request.name}, ${actual.field.slice(1)} is ${concurrent}.`,
    `No serial order gives it that value${expected ? `; one gives ${serial}` : ''}.`,
    owner
      ? `The value belongs to ${owner.name} (${owner.planned && formatIndex(owner.planned.request)}). Look for a variable that requests share across an await.`
      : 'Look for a variable that requests share across an await, or for reads and writes outside a transaction.',
    `If that is harmless, add to \`requests\`: ignore: ['${name}']`,
  ];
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

/** The responses to `after` that differ from those of one of the orders. */
function formatAfter(comparisons: Comparisons): readonly string[] {
  const after = comparisons.flatMap(({ order, observed, mismatches }) =>
    observed.filter((_, index) => index >= order.length && mismatches.includes(index)),
  );
  return [...new Set(after)].map((each) => `Then ${each.name} got ${observedText(each)}.`);
}

function nameOfOrder(order: Order, orderCount: number, retryableCount: number): string {
  if (order.length === 0) return 'Without them';
  if (order.length === 1 && retryableCount > 0) return 'With only the other request';
  if (order.length === 1) return 'If it ends before the work that it starts';
  if (orderCount === 1 && haveSameName(order)) return 'One after the other';
  const hasCopies = new Set(order.map(({ planned }) => planned.request.host)).size > 1;
  const names = order.map(({ name, planned }) =>
    hasCopies ? `${name} to ${planned.request.host}` : name,
  );
  return `In the order ${names.join(' → ')}`;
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

const observedText = ({ reply, failure }: HttpExchange): string =>
  reply?.text ?? `no response (${failure})`;

const haveSameName = (exchanges: readonly HttpExchange[]): boolean =>
  exchanges.length > 1 && exchanges.every(({ name }) => name === exchanges[0]?.name);
