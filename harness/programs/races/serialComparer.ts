/**
 * # Compares one behaviour with serial orders
 *
 * A difference may be only a generated id or time. So while no order matches, an order is run again as a *twin*, with
 * other random numbers, clocks or pauses. What differs between twins is masked, and the comparison is repeated.
 *
 * | Twin     | Varies                           | Lesson for the masks                                       |
 * | -------- | -------------------------------- | ---------------------------------------------------------- |
 * | ordinary | seed, latency, clock             | `all`: every difference is generated                       |
 * | slow     | seed, latency, pauses, sequences | `ids`: numbers from database sequences are generated       |
 * | clock    | clock                            | `clock`: which generated values are computed from the time |
 */
import type { Difference } from '../../../spec/framework/difference.ts';
import type { DeploymentScenario } from '../scenario.ts';
import type { CancelSignal, Coroutine } from '../worldThread.ts';
import { OutcomeMasks } from './outcomeMasks.ts';
import type { Outcome } from './outcomes.ts';
import type { ValueDifference } from './renaming.ts';
import type { RequestChecker } from './requestChecker.ts';
import { type HttpExchange, RETRY_MS, settleOf } from './requestPlan.ts';
import type { RequestsDescription } from './requests.ts';
import type { SerialRuns, SerialTiming } from './serialRuns.ts';
import type { TableDifference } from './tableMasks.ts';

const SEEDS = { serial: 1, twin: 2, slow: 3 };
/** A random choice among few rows is often the same in two runs, and seldom in all of these. */
const FURTHER_SEEDS = [4, 5, 6, 7];
const MAX_TWINNED_ORDERS = 2;
/** Over a second, so that times in seconds differ too. */
const CLOCK_OFFSET_MS = 1_137;
/** Shifts the requests of the slow twin against periodic work. */
const SLOW_SHIFT_MS = 137;

export type Order = readonly HttpExchange[];

/** How much longer than `settle` serial runs wait: before the outcome is read, and between requests. */
export type SerialWaits = Pick<SerialTiming, 'drainMs' | 'gapMs'>;

interface CheckedBehaviour {
  readonly checker: RequestChecker;
  readonly scenario: DeploymentScenario;
  readonly waits: SerialWaits;
  /** The parts that an earlier comparison has covered, and that this one leaves out. */
  readonly skipped?: readonly string[] | undefined;
  readonly seed: number;
  readonly signal: CancelSignal;
}

export interface SerialComparison {
  readonly order: Order;
  /** The exchanges of the concurrent run: `order`, followed by `after`. */
  readonly observed: readonly HttpExchange[];
  readonly serial: Outcome;
  /** The indexes at which the concurrent and the serial replies differ. */
  readonly mismatches: readonly number[];
  readonly tables: readonly TableDifference[];
  readonly values: readonly ValueDifference[];
  /** The fields of concurrent bodies that differ in more than generated values. */
  readonly bodyFields: readonly Difference[];
  readonly masks: OutcomeMasks;
}

/** Either an order explains the outcome, or these are the comparisons with all orders, closest first. */
export type Verdict = 'explained' | readonly SerialComparison[];

/** The reply at `index` differs between the serial run and a rerun of the same order. */
export interface Instability extends SerialComparison {
  readonly rerun: Outcome;
  readonly index: number;
}

const closestFirst = (a: SerialComparison, b: SerialComparison): number =>
  a.mismatches.length - b.mismatches.length
  || a.tables.length - b.tables.length
  || a.values.length - b.values.length
  || a.bodyFields.length - b.bodyFields.length;

/** Each behaviour has its own masks, so that no verdict depends on earlier behaviours. */
export class SerialComparer {
  readonly requests: RequestsDescription;
  readonly masks: OutcomeMasks;
  readonly timing: SerialTiming;
  readonly checker: RequestChecker;
  readonly kind: 'overlap' | 'burst' | 'crash' = 'overlap';
  readonly concurrent: Order;
  /** `concurrent` without the requests that were rejected as `retryable`, which must have no effect. */
  readonly executed: Order;
  /** The request whose response a crash has prevented. */
  readonly interrupted: HttpExchange | undefined;
  /** The serial runs with which the behaviour was compared. */
  readonly compared = new Set<Outcome>();
  readonly #behaviour: CheckedBehaviour;
  readonly #runs: SerialRuns;
  readonly #slowTiming: SerialTiming;
  /** The behaviour's seed, if it is not the serial run's. Other seeds may miss a random choice among few values. */
  readonly #ownTwinSeed: number;

  constructor(requests: RequestsDescription, runs: SerialRuns, behaviour: CheckedBehaviour) {
    const { checker, scenario, waits, skipped = [], seed } = behaviour;
    const { faults, burst } = scenario;
    if (faults.length > 0) this.kind = 'crash';
    else if (burst) this.kind = 'burst';
    this.checker = checker;
    this.requests = requests;
    this.concurrent = checker.exchanges('concurrent');
    // `retryable` does not apply after a crash: a repetition that is still rejected may never succeed.
    const retryable = this.kind === 'crash' ? [] : (requests.retryable ?? []);
    const isRetryable = ({ reply }: HttpExchange): boolean =>
      retryable.some((each) => [reply?.status, reply?.rejection, reply?.member].includes(each));
    this.executed = this.concurrent.filter((each) => !isRetryable(each));
    const [first] = this.concurrent;
    const hasFailed = first?.reply === undefined || first.reply.status >= 500;
    if (this.kind === 'crash' && hasFailed) this.interrupted = first;

    const settle = settleOf(requests);
    // Many pauses would outlast a rate limit's window. So a burst has none, unless it waits for work after responses.
    const defaultPauseMs = burst && waits.drainMs === undefined ? 0 : settle;
    const pauseMs = this.kind === 'crash' ? RETRY_MS : defaultPauseMs;
    this.masks = new OutcomeMasks([...(requests.ignore ?? []), ...skipped]);
    this.timing = { seed: SEEDS.serial, latency: 1, pauseMs, ...waits };
    this.#behaviour = behaviour;
    this.#runs = runs;
    const slowPauseMs = pauseMs + settle + SLOW_SHIFT_MS;
    this.#slowTiming = { seed: SEEDS.slow, latency: 2, pauseMs: slowPauseMs, ...waits };
    this.#ownTwinSeed = seed === SEEDS.serial ? SEEDS.twin : seed;
  }

  get unpausedTiming(): SerialTiming {
    const { latency, drainMs } = this.#behaviour.scenario;
    return { ...this.timing, latency, drainMs, pauseMs: 0, gapMs: 0 };
  }

  /** Returns a comparer of the same behaviour under another description. */
  with(requests: RequestsDescription): SerialComparer {
    return new SerialComparer(requests, this.#runs, this.#behaviour);
  }

  /** Adds what was left out of the comparison to the verdict. */
  reportUncompared(): void {
    if (this.#behaviour.skipped) return;
    const omitted = [...this.compared].flatMap(({ effects }) => effects?.omitted ?? []);
    for (const [name, reason] of this.masks.entries) this.checker.addUncompared(name, reason);
    for (const { name, reason } of omitted) this.checker.addUncompared(name, reason);
  }

  run(order: Order, timing = this.timing): Coroutine<Outcome> {
    const { scenario, signal } = this.#behaviour;
    const requests = order.map(({ planned }) => planned.call?.request);
    return this.#runs.run(scenario, requests, timing, signal);
  }

  /** Runs twins until an order matches, or until they have nothing more to teach. */
  *compare(orders: readonly Order[]): Coroutine<Verdict> {
    const [likeliest = []] = orders;
    if ((yield* this.compareAll([likeliest])) === 'explained') return 'explained';
    // Twins of long orders are costly. A request usually generates the same fields alone as it does among others.
    if (likeliest.length <= 2) yield* this.learnFromTwin(likeliest);
    else yield* this.#learnFromSingles(likeliest);
    let verdict = yield* this.compareAll(orders);
    if (verdict === 'explained') return verdict;
    for (const { order } of verdict.slice(0, MAX_TWINNED_ORDERS)) {
      const lessons = [
        this.learnFromTwin(order),
        this.#learnFromSlowTwin(order),
        this.learnFromTwin(order, this.#ownTwinSeed),
      ];
      verdict = yield* this.#compareAfterEach(lessons, orders);
      if (verdict === 'explained') return verdict;
    }
    const [closest] = verdict;
    if (closest === undefined || closest.mismatches.length > 0) return verdict;
    if (closest.tables.length > 0 && this.kind !== 'burst') return verdict;
    // What is left may be due to chance or the clock.
    const further = [
      this.#learnFromClock(closest.order),
      ...FURTHER_SEEDS.map((seed) => this.learnFromTwin(closest.order, seed)),
    ];
    return yield* this.#compareAfterEach(further, orders);
  }

  /** The lessons are generators, so each runs only if no order has matched before it. */
  *#compareAfterEach(
    lessons: readonly Coroutine<unknown>[],
    orders: readonly Order[],
  ): Coroutine<Verdict> {
    let verdict: Verdict = [];
    for (const lesson of lessons) {
      yield* lesson;
      verdict = yield* this.compareAll(orders);
      if (verdict === 'explained') break;
    }
    return verdict;
  }

  *compareAll(orders: readonly Order[], timing = this.timing): Coroutine<Verdict> {
    const all: SerialComparison[] = [];
    for (const order of orders) {
      const comparison = this.#compareWith(order, yield* this.run(order, timing));
      const { mismatches, tables, values, bodyFields } = comparison;
      if ([mismatches, tables, values, bodyFields].every(({ length }) => length === 0))
        return 'explained';
      all.push(comparison);
    }
    // Orders that only swap equal requests share one cached run.
    return all
      .sort(closestFirst)
      .filter(({ serial }, index) => all.findIndex((each) => each.serial === serial) === index);
  }

  #compareWith(order: Order, serial: Outcome): SerialComparison {
    const { masks, checker } = this;
    this.compared.add(serial);
    const observed = [...order, ...checker.exchanges('after')];
    const outcome = checker.outcomeWith(observed);
    const mismatches = masks.replies
      .mismatches(observed, serial.replies)
      .filter((index) => observed[index] !== this.interrupted);
    return {
      order,
      observed,
      serial,
      mismatches,
      tables: masks.tables.differences(outcome, serial),
      values: masks.valueDifferences(outcome, serial),
      bodyFields: masks.replies.bodyDifferences(outcome, serial),
      masks,
    };
  }

  *findInstability(comparison: SerialComparison): Coroutine<Instability | undefined> {
    const rerun = yield* this.learnFromTwin(comparison.order);
    const [index] = this.masks.replies.mismatches(comparison.serial.replies, rerun.replies);
    return index === undefined ? undefined : { ...comparison, rerun, index };
  }

  *#learnFromSingles(order: Order): Coroutine<void> {
    const distinct = new Map(
      order.map((each) => [JSON.stringify(each.planned.call?.request), each]),
    );
    for (const single of distinct.values()) yield* this.learnFromTwins([single]);
  }

  *learnFromTwins(order: Order): Coroutine<void> {
    yield* this.learnFromTwin(order);
    yield* this.#learnFromSlowTwin(order);
  }

  /** Runs an ordinary twin, and returns it. */
  *learnFromTwin(order: Order, seed?: number, timing = this.timing): Coroutine<Outcome> {
    const { scenario } = this.#behaviour;
    // The default seed is one that behaviours share, so that they reuse cached twins. Behaviours of the systematic
    // search all have the same seed. Random ones do not, and take a constant.
    const isSystematic = scenario.order !== undefined || scenario.burst !== undefined;
    const twin = yield* this.run(order, {
      ...timing,
      seed: seed ?? (isSystematic ? this.#ownTwinSeed : SEEDS.twin),
      latency: 3,
      clockOffset: CLOCK_OFFSET_MS,
    });
    this.masks.learn(yield* this.run(order, timing), twin, 'all');
    return twin;
  }

  *#learnFromClock(order: Order): Coroutine<void> {
    const twin = yield* this.run(order, { ...this.timing, clockOffset: CLOCK_OFFSET_MS });
    this.masks.learn(yield* this.run(order), twin, 'clock');
  }

  /** This twin has longer pauses, and advanced sequences. */
  *#learnFromSlowTwin(order: Order): Coroutine<void> {
    const serial = yield* this.run(order);
    const advances = serial.effects?.hasSequences && { advancesSequences: true };
    const twin = yield* this.run(order, { ...this.#slowTiming, ...advances });
    this.masks.learn(serial, twin, 'ids');
  }
}
