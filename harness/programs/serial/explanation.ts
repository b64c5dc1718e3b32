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
import type { Coroutine } from '../worldThread.ts';
import type { ForeignValue } from './bodies.ts';
import { differingTables, formatAdvice, formatIgnoreHint } from './effectsExplanation.ts';
import { formatSerial, formatTally, list, ORDINALS, showData } from './orderExplanation.ts';
import { serialOrders } from './orders.ts';
import { routeOf } from './outcomes.ts';
import { type HttpExchange, RETRY_MS } from './requestPlan.ts';
import { formatIndex } from './requests.ts';
import {
  agreesExceptInBodies,
  type Order,
  type SerialComparer,
  type SerialComparison,
} from './serialComparer.ts';

const CLAUSES = {
  responses: 'the responses are those of some serial order of the requests',
  effects: 'the stored data and the calls are those of some serial order of the requests',
  strict: 'the outcome is exactly that of some serial order of the requests',
  crash: 'a request that is repeated after a crash has the outcome of one or two serial requests',
};

const MAX_ORDERS = 3;

/** One for each serial order, the closest first. There are none if the evidence is a foreign value or a warning. */
type Comparisons = readonly SerialComparison[];

export function* violationOf(
  comparer: SerialComparer,
  all: Comparisons,
  foreign?: ForeignValue,
): Coroutine<HistoryViolation> {
  const { checker, concurrent, kind } = comparer;
  const [closest] = all;
  const isInReplies = foreign !== undefined || Boolean(closest?.mismatches.length);
  const hasValueInReply = closest?.values.some(({ part }) => part.kind === 'replies');
  const mismatched = all.flatMap(({ observed, mismatches }) =>
    mismatches.flatMap((index) => observed[index] ?? []),
  );
  const shown = [...concurrent, ...(hasValueInReply ? checker.exchanges('after') : mismatched)];
  checker.causes = shown.flatMap(({ startStep, lastStep }) => [startStep, lastStep]);
  checker.differing = closest ? differingTables(closest) : [];
  checker.differsOnlyInResponses =
    (closest ?? foreign) !== undefined && checker.differing.length === 0;

  // The violating step is the last one that the message mentions: a response, or the reading of the databases.
  const responseSteps = shown.map(({ lastStep }) => lastStep);
  const step = Math.max(...responseSteps, isInReplies ? 0 : checker.contentsStep);
  const { program: host = '', action = '' } = checker.steps[step] ?? {};
  const differing = isInReplies ? 'responses' : closest ? 'effects' : 'strict';
  const failed = CLAUSES[kind === 'crash' ? 'crash' : differing];
  const lines = [...(kind === 'crash' ? formatCrash(comparer, all) : formatRace(concurrent, all))];
  if (foreign) lines.push(...formatForeign(foreign));
  else lines.push(...(closest ? yield* formatHint(comparer, closest) : comparer.strictFailures));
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

function formatForeign({ request, actual, expected, owner }: ForeignValue): readonly string[] {
  const [serial, concurrent] = showBoth(expected?.value, actual.value);
  const name = routeOf(request.name) + actual.field.replace(/\[\]|\.length$/g, '');
  return [
    `In the response to ${request.name}, ${actual.field.slice(1)} is ${concurrent}.`,
    `No serial order gives it that value${expected ? `; one gives ${serial}` : ''}.`,
    owner
      ? `The value belongs to ${owner.name} (${owner.planned && formatIndex(owner.planned.request)}). Look for a variable that requests share across an await.`
      : 'Look for a variable that requests share across an await, or for reads and writes outside a transaction.',
    ...formatIgnoreHint([{ names: [name] }]),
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

/** Offers `retryable` only if the rejected requests have had no effect. Otherwise it shows the effect. */
function* formatHint(comparer: SerialComparer, closest: SerialComparison): Coroutine<string[]> {
  const { order, mismatches } = closest;
  const isBurst = comparer.kind === 'burst';
  if (comparer.kind === 'crash') return formatDataHint(closest);
  const [conflict] = mismatches.flatMap((index) => {
    const { status = 0, rejection } = order[index]?.reply ?? {};
    return rejection ?? (CONFLICTS.includes(status) || (isBurst && status >= 400) ? status : []);
  });
  const advice = order.length < comparer.concurrent.length ? [] : formatAdvice(closest);
  if (conflict === undefined) return [...advice, ...formatDataHint(closest)];
  const rest = order.filter(({ reply }) => ![reply?.status, reply?.rejection].includes(conflict));
  const verdict = yield* comparer.compare(isBurst ? [rest] : serialOrders(rest));
  const [effect] = verdict === 'explained' ? [] : verdict;
  const text = JSON.stringify(conflict);
  if (effect === undefined || agreesExceptInBodies(effect))
    return [
      `If ${text} means "nothing was done, try again", add to \`requests\`: retryable: [${text}]`,
    ];
  const start = `Without the requests that got ${text}`;
  const after = formatAfter([effect]).filter((line) => !formatAfter([closest]).includes(line));
  return [...after, ...formatSerial(start, effect), ...formatDataHint(effect)];
}

const formatDataHint = (comparison: SerialComparison): string[] =>
  comparison.mismatches.some((index) => index < comparison.order.length)
    ? []
    : formatIgnoreHint(showData(comparison));

const observedText = ({ reply, failure }: HttpExchange): string =>
  reply?.text ?? `no response (${failure})`;

const haveSameName = (exchanges: readonly HttpExchange[]): boolean =>
  exchanges.length > 1 && exchanges.every(({ name }) => name === exchanges[0]?.name);
