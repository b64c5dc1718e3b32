/**
 * # Reports an outcome that no serial order explains
 *
 *     Both POST /pay got 200.                               formatConcurrent
 *     Then GET /balance got 200 90.                         formatAfter
 *     One after the other, GET /balance gets 200 80.        nameOfOrder, formatSerial
 */
import { plural } from '../../../impl/support/counts.ts';
import { terminalLine } from '../../../impl/support/terminalText.ts';
import { HistoryViolation } from '../../../refinement/framework/linearizability.ts';
import type { Coroutine } from '../worldThread.ts';
import { formatAcceptance } from './acceptance.ts';
import { differingTables, formatAdvice } from './effectsExplanation.ts';
import {
  formatInstability,
  formatSerial,
  formatTally,
  list,
  ORDINALS,
} from './orderExplanation.ts';
import { type HttpExchange, RETRY_MS } from './requestPlan.ts';
import type { Finding } from './serialCheck.ts';
import type { Order, SerialComparer } from './serialComparer.ts';

const CLAUSES = {
  responses: 'the responses are those of some serial order of the requests',
  effects: 'the stored data and the calls are those of some serial order of the requests',
  crash: 'a request that is repeated after a crash has the outcome of one or two serial requests',
};

const MAX_ORDERS = 3;

type Comparisons = Finding['comparisons'];

export function* explain(comparer: SerialComparer, finding: Finding): Coroutine<string[]> {
  const { comparisons, others } = finding;
  const { concurrent, executed, kind } = comparer;
  const [closest] = comparisons;
  const instability = closest?.mismatches.length && (yield* comparer.findInstability(closest));
  const isRace = closest && kind !== 'crash' && executed.length === concurrent.length;
  return [
    ...(kind === 'crash'
      ? formatCrash(comparer, comparisons)
      : formatRace(concurrent, comparisons)),
    ...others.map(({ text }) => text),
    ...(instability ? formatInstability(instability) : []),
    ...(isRace ? formatAdvice(closest) : []),
    ...(yield* formatAcceptance(comparer, finding)),
  ];
}

export function violationOf(
  { checker, concurrent, kind }: SerialComparer,
  { comparisons: all }: Finding,
  lines: readonly string[],
): HistoryViolation {
  const [closest] = all;
  checker.differing = closest ? differingTables(closest) : [];
  const isInReplies =
    closest !== undefined && (closest.mismatches.length > 0 || checker.differing.length === 0);
  const hasValueInReply = closest?.values.some(({ part }) => part.kind === 'replies');
  const mismatched = all.flatMap(({ observed, mismatches }) =>
    mismatches.flatMap((index) => observed[index] ?? []),
  );
  const shown = [...concurrent, ...(hasValueInReply ? checker.exchanges('after') : mismatched)];
  checker.causes = shown.flatMap(({ startStep, lastStep }) => [startStep, lastStep]);

  // The violating step is the last one that the message mentions: a response, or the reading of the databases.
  const responseSteps = shown.map(({ lastStep }) => lastStep);
  const step = Math.max(...responseSteps, isInReplies ? 0 : checker.contentsStep);
  const { program: host = '', action = '' } = checker.steps[step] ?? {};
  const differing = isInReplies ? 'responses' : 'effects';
  const failed = CLAUSES[kind === 'crash' ? 'crash' : differing];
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

const observedText = ({ reply, failure }: HttpExchange): string =>
  reply?.text ?? `no response (${failure})`;

const haveSameName = (exchanges: readonly HttpExchange[]): boolean =>
  exchanges.length > 1 && exchanges.every(({ name }) => name === exchanges[0]?.name);
