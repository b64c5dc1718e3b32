/**
 * # The program as its own specification
 *
 * The outcome of overlapping requests must equal that of some serial order of the same requests that respects real
 * time. From Line-Up (Burckhardt, Dern, Musuvathi and Tan, PLDI 2010), with these departures:
 *
 * - The outcome includes the contents of the databases and the calls to other programs.
 * - Generated values are compared up to renaming: see `mask.ts`.
 * - The body of a concurrent response may mix several states: see `bodies.ts`.
 * - Work may continue after a response, so a serial run pauses between requests. A rate limit does not survive such
 *   pauses, so a run without them is accepted too, unless it may have damaged data by a race of its own.
 * - A request that a crash has interrupted was executed once or not at all.
 * - A server under load may reject a part of a burst: see `burstOrder.ts`.
 *
 * A *burst* is many equal requests at once. *Late work* continues after a response. A *twin* repeats a serial run with
 * other random numbers or clocks, to reveal generated values. `Deployment.review` calls `check`.
 */

import { match } from 'ts-pattern';
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import { HistoryViolation } from '../../../refinement/framework/linearizability.ts';
import type { Coroutine } from '../worldThread.ts';
import { type ForeignValue, findForeignValue } from './bodies.ts';
import { orderBurst } from './burstOrder.ts';
import { differingTables } from './effectsExplanation.ts';
import { formatCrash, formatForeign, formatInstability, formatRace } from './explanation.ts';
import { hasHigherCount, namesOtherCopy } from './harmlessRows.ts';
import { permutations, serialOrders } from './orders.ts';
import { type Outcome, routeOf, type TableDifference } from './outcomes.ts';
import type { ValueDifference } from './renaming.ts';
import type { RequestChecker } from './requestChecker.ts';
import type { RequestsDescription } from './requests.ts';
import {
  bodyFieldsOf,
  type CheckedBehaviour,
  type Comparisons,
  hasSameShape,
  MAX_TWINNED_ORDERS,
  type Order,
  SerialComparer,
  type SerialComparison,
} from './serialComparer.ts';
import type { SerialRuns } from './serialRuns.ts';

const CLAUSES = {
  responses: 'the responses are those of some serial order of the requests',
  effects: 'the stored data and the calls are those of some serial order of the requests',
  crash: 'a request that is repeated after a crash has the outcome of one or two serial requests',
};

const PAUSES_WARNING =
  'some responses match only a serial order without pauses, so a race in work that continues after a response may be hidden';
const IGNORE_ADVICE = '(if that is harmless, add it to `requests.ignore`)';

/** The statuses of a lockout and of a rate limit. */
const THROTTLED: readonly (number | undefined)[] = [423, 429];

/** The number of requests that were turned away, as by a rate limit. */
const rejectionsIn = (replies: Outcome['replies']): number =>
  replies.filter(
    ({ reply }) => reply && (reply.rejection || (reply.status >= 400 && reply.status !== 500)),
  ).length;

/** True for the state of a rate limit or a cache, and for calls that may have been batched. */
const mayDependOnPauses = ({ kind, extra, missing, isShortLived }: TableDifference): boolean =>
  isShortLived || (kind === 'calls' && extra.length < missing.length);

/** True if the lasting data and the responses to `after` are those of the serial run. */
const hasSameData = ({ order, mismatches, tables, values }: SerialComparison): boolean =>
  mismatches.every((index) => index < order.length)
  && values.every(({ part }) => part.kind === 'expiring keys')
  && tables.every(mayDependOnPauses);

const hasRows = ({ effects }: Outcome): boolean =>
  effects?.tables.some(({ kind }) => kind === 'rows') === true;

const showsData = ({ order, observed, serial }: SerialComparison): boolean =>
  observed.length > order.length || hasRows(serial);

/** True if the databases were read in full and are equal, although a response differs. */
const differsOnlyInReplies = ({ serial, mismatches, tables, values }: SerialComparison): boolean =>
  hasRows(serial)
  && !serial.effects?.hasUnreadState
  && tables.length === 0
  && mismatches.length + values.length > 0
  && values.every(({ part }) => part.kind === 'replies');

/** Checks one behaviour. Its methods return the differences that remain, or `undefined` once all are explained. */
export class SerialCheck {
  readonly #checker: RequestChecker;
  readonly #comparer: SerialComparer;
  readonly #hasCrash: boolean;
  readonly #isBurst: boolean;
  readonly #concurrent: Order;
  /** Without the requests that were rejected as `retryable`, which must have no effect. */
  readonly #counted: Order;
  /** The tables that differ between serial runs with and without pauses. */
  readonly #dependsOnPauses = new Set<string>();

  constructor(requests: RequestsDescription, runs: SerialRuns, behaviour: CheckedBehaviour) {
    const { checker, scenario } = behaviour;
    this.#checker = checker;
    this.#comparer = new SerialComparer(requests, runs, behaviour);
    this.#hasCrash = scenario.faults.length > 0;
    this.#isBurst = scenario.burst !== undefined;
    this.#concurrent = checker.exchanges('concurrent');
    // A request that stays rejected after a crash can never succeed.
    const retryable = this.#hasCrash ? [] : (requests.retryable ?? []);
    this.#counted = this.#concurrent.filter(
      ({ reply }) =>
        !retryable.some((each) => [reply?.status, reply?.rejection, reply?.member].includes(each)),
    );
  }

  /** Returns a violation if no serial order explains the outcome. */
  *check(): Coroutine<HistoryViolation | undefined> {
    const counted = this.#counted;
    const { interrupted } = this.#comparer;
    const closest = yield* this.#isBurst
      ? this.#checkBurst()
      : this.#checkOrders(interrupted ? [counted.slice(1), counted] : serialOrders(counted));
    this.#reportUncompared();
    return closest && (yield* this.#violation(closest));
  }

  #reportUncompared(): void {
    const checker = this.#checker;
    const { masks, compared } = this.#comparer;
    const serial = [...compared].flatMap(({ effects }) => effects ?? []);
    for (const [name, reason] of masks.entries) checker.addUncompared(name, reason);
    for (const { name, reason } of serial.flatMap(({ omitted }) => omitted))
      checker.addUncompared(name, reason);
    for (const [name, kind] of masks.varyingCounts)
      checker.warnings.add(
        `the number of ${kind} of ${name} differs between serial runs, so background work may be repeated or lost (claim each job in one atomic step, or raise \`requests.settle\`)`,
      );
    // A burst fills every pool, and each connection has a handshake.
    if (this.#isBurst) return;
    for (const [name, count] of checker.effects?.messageCounts ?? []) {
      const hasMore = serial.every(({ messageCounts }) => count > (messageCounts?.get(name) ?? 0));
      if (hasMore && !masks.isIgnored(name))
        checker.warnings.add(`${name} got more messages than in a serial order ${IGNORE_ADVICE}`);
    }
  }

  *#checkBurst(): Coroutine<Comparisons> {
    const { spanMs } = this.#checker.outcomeWith([]);
    const { order, matched, excess } = yield* orderBurst(this.#comparer, this.#counted, spanMs);
    if (matched.length === order.length) return yield* this.#checkOrders([order]);
    if (excess === 'possible') return this.#warnOfBurst('depends on timing');
    const all = yield* this.#compare([excess ? order : matched]);
    const [closest] = all ?? [];
    if (closest === undefined) return undefined;
    if (excess === undefined) {
      // A request that was shed may have been counted or logged, or have done a part of its work.
      const [table] = differingTables(closest);
      const subject = table?.table ?? 'a response';
      return this.#warnOfBurst(`was shed in part, and ${subject} differs from a run of the rest`);
    }
    // A server that answers first cannot know yet that a request is a duplicate.
    if (closest.serial.hasLateWork && hasSameData(closest)) {
      const [unpaused] = (yield* this.#compareUnpaused([order])) ?? [];
      const isCloser = (unpaused?.mismatches.length ?? 0) < closest.mismatches.length;
      if (isCloser) return this.#warnOfBurst('depends on timing');
    }
    return all;
  }

  #warnOfBurst(predicate: string): undefined {
    const route = routeOf(this.#concurrent[0]?.name ?? '');
    this.#checker.warnings.add(`a burst of ${route} ${predicate}, so it was not fully compared`);
  }

  /** Tries each innocent explanation in turn: generated values, pauses, tolerated differences, and unstable responses. */
  *#checkOrders(orders: readonly Order[]): Coroutine<Comparisons> {
    let all = yield* this.#compare(orders);
    if (all === undefined || (yield* this.#matchesWithoutPauses(orders, all))) return undefined;
    if (this.#isBurst) all = yield* this.#comparer.compareWithFurtherTwins(orders[0] ?? [], orders);
    if (all === undefined || (yield* this.#tolerates(all))) return undefined;
    // Which rows are on the first page of a list depends on their times and ids.
    if (this.#isBurst && all.some(differsOnlyInReplies))
      return this.#warnOfBurst('stores the same rows as a serial run, but `after` differs');
    for (const comparison of all.slice(0, MAX_TWINNED_ORDERS)) {
      const instability = yield* this.#findInstability(comparison);
      if (instability === undefined) continue;
      if (this.#isBurst) return this.#warnOfBurst('depends on timing');
      throw new UsageError(instability);
    }
    return all.map((each) => ({
      ...each,
      tables: each.tables.filter((table) => !this.#warningForTable(table)),
      values: each.values.filter((value) => !this.#warningForValue(value)),
    }));
  }

  /** Compares with the default serial runs. Returns `undefined` also if the differences are only warnings. */
  *#compare(orders: readonly Order[]): Coroutine<Comparisons> {
    // Mixed bodies are common in correct programs, and further twins would not remove them.
    const isMixed = (closest: SerialComparison): boolean =>
      hasSameShape(closest) && closest.values.length === 0 && closest.bodyFields.length > 0;
    let all = yield* this.#comparer.compare(orders, (closest) =>
      this.#tolerates([closest].filter(isMixed)),
    );
    const [closest] = all ?? [];
    const differsInValues =
      closest?.mismatches.length === 0
      && closest.tables.every((table) => this.#warningForTable(table))
      && closest.values.length + bodyFieldsOf(closest).length > 0;
    if (differsInValues) all = yield* this.#comparer.compareWithFurtherTwins(closest.order, orders);
    return all && (yield* this.#tolerates(all)) ? undefined : all;
  }

  #compareUnpaused(orders: readonly Order[]): Coroutine<Comparisons> {
    return this.#comparer.compareAll(orders, this.#comparer.unpausedTiming);
  }

  /**
   * True if a serial run without pauses matches. With late work, such a run can itself race. It then counts only if a
   * paused run has the same data, or if more requests were rejected than in each paused run, as by a rate limit.
   */
  *#matchesWithoutPauses(
    orders: readonly Order[],
    paused: readonly SerialComparison[],
  ): Coroutine<boolean> {
    if (this.#counted.length < 2 || this.#hasCrash) return false;
    const hasLateWork = paused.some(({ serial }) => serial.hasLateWork);
    const isRateLimited = paused.every(
      ({ observed, serial }) => rejectionsIn(observed) > rejectionsIn(serial.replies),
    );
    if (hasLateWork && !isRateLimited && !paused.some(hasSameData)) return false;
    const unpaused = yield* this.#compareUnpaused(orders);
    for (const { order, serial, masks } of unpaused ?? []) {
      for (const table of masks.differences(serial, yield* this.#comparer.run(order)))
        if (mayDependOnPauses(table)) this.#dependsOnPauses.add(table.name);
    }
    if (unpaused && !(yield* this.#tolerates(unpaused))) return false;
    if (hasLateWork || !isRateLimited) this.#checker.warnings.add(PAUSES_WARNING);
    return true;
  }

  /** True if one order differs only in ways that are warnings. Adds those. */
  *#tolerates(comparisons: readonly SerialComparison[]): Coroutine<boolean> {
    const warningsOf = ({ tables, values }: SerialComparison) => [
      ...tables.map((table) => this.#warningForTable(table)),
      ...values.map((value) => this.#warningForValue(value)),
    ];
    const tolerated = comparisons.find(
      (each) => each.mismatches.length === 0 && !warningsOf(each).includes(undefined),
    );
    if (tolerated === undefined) return false;
    const [field] = bodyFieldsOf(tolerated);
    if (field !== undefined && (yield* this.#findForeignValue(tolerated))) return false;
    const mixture =
      field && `a concurrent body matches no single serial order in ${field} ${IGNORE_ADVICE}`;
    for (const warning of [...warningsOf(tolerated), mixture])
      if (warning !== undefined) this.#checker.warnings.add(warning);
    return true;
  }

  /** Returns a warning for a difference that a correct program may have. */
  #warningForTable(table: TableDifference): string | undefined {
    const { name, kind, onlyRepeats, isShortLived, isAbsentFromSecond } = table;
    if (this.#dependsOnPauses.has(name) && mayDependOnPauses(table))
      return `${name} depends on the time between requests, so it was not fully compared ${IGNORE_ADVICE}`;
    if (kind === 'calls')
      return this.#hasCrash && onlyRepeats
        ? `${name} was called again after a crash, without an idempotency key`
        : undefined;
    if (isShortLived && (isAbsentFromSecond || this.#hasCrash))
      return `${name} has a short-lived key that no serial order leaves, such as a stale entry or a lock ${IGNORE_ADVICE}`;
    if (namesOtherCopy(table, this.#checker.groups))
      return `${name} names another copy of a program than in a serial order, so it was not fully compared (if any copy may do the work, add that column to \`requests.ignore\`)`;
    const throttled = this.#concurrent.filter(({ reply }) => THROTTLED.includes(reply?.status));
    if (this.#isBurst && hasHigherCount(table, throttled.length))
      return `${name} has a higher count than in a serial order, as if rejected attempts were counted too`;
    return this.#warningForRejected(name);
  }

  #warningForValue({ part: { kind, mask } }: ValueDifference): string | undefined {
    return kind === 'calls' || kind === 'replies' ? undefined : this.#warningForRejected(mask.path);
  }

  #warningForRejected(table: string): string | undefined {
    if (this.#counted.length === this.#concurrent.length) return undefined;
    return `a request that was rejected as \`retryable\` changed ${table} ${IGNORE_ADVICE}`;
  }

  /** A body may lag behind work that continues after a response, so these orders need not respect real time. */
  *#findForeignValue(comparison: SerialComparison): Coroutine<ForeignValue | undefined> {
    const { order, observed, serial, masks } = comparison;
    const comparer = this.#comparer;
    const outcomes = new Set(masks.twins);
    const bodies = masks.bodiesOf(this.#checker.outcomeWith(observed));
    const own = bodies.filter(({ request }) => request !== comparer.interrupted);
    const onlyReads = this.#concurrent.every(({ name }) => name.startsWith('GET '));
    let commutes = showsData(comparison) && !this.#hasCrash;
    let foreign: ForeignValue | undefined;
    for (const timing of [comparer.timing, comparer.unpausedTiming]) {
      for (const each of this.#isBurst ? [order] : permutations(order)) {
        const outcome = yield* comparer.run(each, timing);
        commutes &&= outcomes.has(outcome) || masks.haveSameData(serial, outcome);
        outcomes.add(outcome);
      }
      const all = [...outcomes];
      const hasLateWork = all.some((outcome) => outcome.hasLateWork);
      const serialBodies = all.flatMap((outcome) => masks.bodiesOf(outcome));
      foreign = findForeignValue(own, { bodies: serialBodies, commutes, hasLateWork }, onlyReads);
      if (foreign === undefined) break;
    }
    return foreign;
  }

  /** Returns a message if the responses to an order depend on its timing. */
  *#findInstability(comparison: SerialComparison): Coroutine<string | undefined> {
    const { order, observed, serial, masks } = comparison;
    const comparer = this.#comparer;
    for (const other of [yield* comparer.learnFromTwin(order), yield* comparer.slowRun(order)]) {
      const [index] = masks.mismatches(serial.replies, other.replies);
      if (index !== undefined) return formatInstability(observed, index, [serial, other], masks);
    }
    return undefined;
  }

  /** The violating step is the last one that the message mentions: a response, or the reading of the contents. */
  *#violation(all: readonly SerialComparison[]): Coroutine<HistoryViolation> {
    const checker = this.#checker;
    const concurrent = this.#concurrent;
    const onlyBodies = all.find((each) => hasSameShape(each) && each.values.length === 0);
    const foreign = onlyBodies && (yield* this.#findForeignValue(onlyBodies));
    const closest = foreign ? [] : all;
    const isInResponses = closest[0]?.mismatches.length !== 0;
    const mismatched = closest.flatMap(({ observed, mismatches }) =>
      mismatches.flatMap((index) => observed[index] ?? []),
    );
    const hasValueInReply = closest[0]?.values.some(({ part }) => part.kind === 'replies');
    const shown = [...concurrent, ...(hasValueInReply ? checker.exchanges('after') : mismatched)];
    const step = Math.max(
      ...shown.map(({ lastStep }) => lastStep),
      isInResponses ? 0 : checker.contentsStep,
    );
    checker.causes = shown.flatMap(({ startStep, lastStep }) => [startStep, lastStep]);
    checker.differing = closest.slice(0, 1).flatMap(differingTables);
    const lines = this.#hasCrash
      ? formatCrash(concurrent, closest, checker.steps)
      : formatRace(concurrent, closest);
    const failed = match({ hasCrash: this.#hasCrash, isInResponses })
      .with({ hasCrash: true }, () => CLAUSES.crash)
      .with({ isInResponses: true }, () => CLAUSES.responses)
      .with({ isInResponses: false }, () => CLAUSES.effects)
      .exhaustive();
    const { program: host = '', action = '' } = checker.steps[step] ?? {};
    return new HistoryViolation(
      { host, step, action },
      { failed },
      [...lines, ...(foreign ? formatForeign(foreign) : [])].map((line) => `    ${line}`),
    );
  }
}
