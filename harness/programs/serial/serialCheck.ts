/**
 * # The program as its own specification
 *
 * The outcome of overlapping requests must equal that of some serial order of the same requests that respects real
 * time. From Line-Up (Burckhardt, Dern, Musuvathi and Tan, PLDI 2010), with these departures:
 *
 * - The outcome includes the contents of the databases and the calls to other programs.
 * - Serial orders are run when they are needed, and their twins only if the outcomes differ: see `mask.ts`.
 * - Work may continue after a response, so a serial run pauses between requests. A rate limit does not survive such
 *   pauses, so a run without them is accepted too, and the campaign reports that.
 * - A request that a crash has interrupted was executed once or not at all.
 */

import { UsageError } from '../../../impl/commandLine/usageError.ts';
import { HistoryViolation } from '../../../refinement/framework/linearizability.ts';
import type { DeploymentScenario } from '../scenario.ts';
import type { CancelSignal, Coroutine } from '../worldThread.ts';
import { differingColumns } from './effectsExplanation.ts';
import {
  formatCrash,
  formatInstability,
  formatRace,
  type SerialComparison,
} from './explanation.ts';
import { serialOrders } from './orders.ts';
import { type Outcome, OutcomeMasks, type TableDifference } from './outcomes.ts';
import type { RequestChecker } from './requestChecker.ts';
import { type HttpExchange, RETRY_MS, settleOf } from './requestPlan.ts';
import type { RequestsDescription } from './requests.ts';
import type { SerialRuns, SerialTiming } from './serialRuns.ts';

const CLAUSES = {
  responses: 'the responses are those of some serial order of the requests',
  effects: 'the stored data and the calls are those of some serial order of the requests',
  crash: 'a request that is repeated after a crash has the outcome of one or two serial requests',
};

const PAUSES_WARNING =
  'some responses match only a serial order without pauses, so a race in work that continues after a response may be hidden';

const SEEDS = { serial: 1, twin: 2, slow: 3 };
/** How many of the closest orders get a twin. */
const MAX_TWINNED_ORDERS = 2;
/** Over a second, so that times in seconds differ too. */
const CLOCK_OFFSET_MS = 1_137;

/** The serial orders of the same requests that a check compares with. */
type Order = readonly HttpExchange[];

interface CheckedBehaviour {
  readonly checker: RequestChecker;
  readonly scenario: DeploymentScenario;
  readonly seed: number;
  readonly signal: CancelSignal;
}

/** Checks one behaviour. What it learns from twins is not kept, so that no verdict depends on earlier behaviours. */
export class SerialCheck {
  readonly #requests: RequestsDescription;
  readonly #checker: RequestChecker;
  readonly #scenario: DeploymentScenario;
  /** Only a twin with the behaviour's seed is sure to show a random value that has few possibilities. */
  readonly #ownTwinSeed: number;
  readonly #run: (order: Order, timing: SerialTiming) => Coroutine<Outcome>;
  readonly #masks: OutcomeMasks;
  readonly #timing: SerialTiming;
  readonly #concurrent: readonly HttpExchange[];
  /** The requests that must have no effect, and the one whose response a crash has prevented. */
  readonly #rejected: readonly HttpExchange[];
  readonly #interrupted: HttpExchange | undefined;

  constructor(
    requests: RequestsDescription,
    runs: SerialRuns,
    { checker, scenario, seed, signal }: CheckedBehaviour,
  ) {
    const { retryable = [], ignore } = requests;
    this.#requests = requests;
    this.#checker = checker;
    this.#scenario = scenario;
    this.#ownTwinSeed = seed === SEEDS.serial ? SEEDS.twin : seed;
    this.#run = (order, timing) =>
      runs.run(
        scenario,
        order.map(({ planned }) => planned.call?.request),
        timing,
        signal,
      );
    this.#masks = new OutcomeMasks(ignore);
    this.#timing = {
      seed: SEEDS.serial,
      latency: 1,
      pauseMs: this.#hasCrash ? RETRY_MS : settleOf(requests),
    };
    this.#concurrent = checker.exchanges('concurrent');
    const [first] = this.#concurrent;
    const isInterrupted = this.#hasCrash && (first?.reply?.status ?? 500) >= 500;
    this.#interrupted = isInterrupted ? first : undefined;
    // A request that stays rejected after a crash can never succeed.
    this.#rejected = this.#concurrent.filter(
      ({ reply }) =>
        !this.#hasCrash
        && retryable.some((each) => each === reply?.status || each === reply?.rejection),
    );
  }

  get #hasCrash(): boolean {
    return this.#scenario.faults.length > 0;
  }

  /** Returns a violation if no serial order explains the outcome. */
  *check(): Coroutine<HistoryViolation | undefined> {
    const closest = yield* this.#findDifferences();
    for (const [name, reason] of this.#masks.entries) this.#checker.addUncompared(name, reason);
    return closest && this.#violation(closest);
  }

  /** Returns `undefined` if an order matches; otherwise all comparisons, closest first. */
  *#findDifferences(): Coroutine<readonly SerialComparison[] | undefined> {
    const counted = this.#concurrent.filter((each) => !this.#rejected.includes(each));
    const orders = this.#interrupted ? [counted.slice(1), counted] : serialOrders(counted);
    const closest = yield* this.#compareWithMasks(orders);
    if (closest === undefined || this.#tolerates(closest)) return undefined;
    if (counted.length > 1 && !this.#hasCrash) {
      const unpaused = { seed: SEEDS.serial, latency: this.#scenario.latency, pauseMs: 0 };
      const others = yield* this.#compareAll(orders, unpaused);
      if (others === undefined || this.#tolerates(others)) {
        this.#checker.warnings.add(PAUSES_WARNING);
        return undefined;
      }
    }
    for (const comparison of closest.slice(0, MAX_TWINNED_ORDERS))
      yield* this.#requireStable(comparison);
    return closest.map((each) => ({
      ...each,
      tables: each.tables.filter((table) => !this.#warningFor(table)),
    }));
  }

  /** Runs twins until an order matches, or until they have nothing more to teach. */
  *#compareWithMasks(orders: readonly Order[]): Coroutine<SerialComparison[] | undefined> {
    const [likeliest = []] = orders;
    if (!(yield* this.#compareAll([likeliest]))) return undefined;
    // Three or four requests have many orders, and single requests have the same generated fields.
    for (const order of likeliest.length > 2 ? likeliest.map((each) => [each]) : [likeliest]) {
      yield* this.#learnFromTwin(order);
      if (likeliest.length > 2) yield* this.#learnFromSlowTwin(order);
    }
    let closest = yield* this.#compareAll(orders);
    for (const { order } of closest?.slice(0, MAX_TWINNED_ORDERS) ?? []) {
      const lessons = [
        this.#learnFromTwin(order),
        this.#learnFromSlowTwin(order),
        this.#learnFromTwin(order, this.#ownTwinSeed),
        this.#learnUnstableTables(order),
      ];
      for (const lesson of lessons) {
        yield* lesson;
        closest = yield* this.#compareAll(orders);
        if (closest === undefined) return undefined;
      }
    }
    return closest;
  }

  *#compareAll(
    orders: readonly Order[],
    timing = this.#timing,
  ): Coroutine<SerialComparison[] | undefined> {
    const masks = this.#masks;
    const { effects } = this.#checker;
    const all: SerialComparison[] = [];
    for (const order of orders) {
      const serial = yield* this.#run(order, timing);
      const observed = [...order, ...this.#checker.exchanges('after')];
      const mismatches = masks
        .mismatches(observed, serial.replies)
        .filter((index) => observed[index] !== this.#interrupted);
      const tables = masks.differences({ replies: observed, effects }, serial);
      if (mismatches.length + tables.length === 0) return undefined;
      all.push({ order, observed, serial, mismatches, tables, masks });
    }
    // Orders that only swap equal requests share one cached run.
    return all
      .sort(
        (a, b) => a.mismatches.length - b.mismatches.length || a.tables.length - b.tables.length,
      )
      .filter(({ serial }, index) => all.findIndex((each) => each.serial === serial) === index);
  }

  /** True if one order differs only in ways that are warnings. Adds those. */
  #tolerates(comparisons: readonly SerialComparison[]): boolean {
    const tolerated = comparisons.find(
      ({ mismatches, tables }) =>
        mismatches.length === 0 && tables.every((each) => this.#warningFor(each)),
    );
    for (const table of tolerated?.tables ?? [])
      this.#checker.warnings.add(this.#warningFor(table) ?? '');
    return tolerated !== undefined;
  }

  /** Returns a warning for a difference that a correct program may have. */
  #warningFor({ name, kind, onlyRepeats }: TableDifference): string | undefined {
    if (this.#rejected.length > 0)
      return `a request that was rejected as \`retryable\` changed ${name} (if that is harmless, add it to \`requests.ignore\`)`;
    return this.#hasCrash && kind === 'calls' && onlyRepeats
      ? `${name} was called again after a crash, without an idempotency key`
      : undefined;
  }

  /**
   * The twin has other random numbers, latencies and clocks. Returns it. All orders of a campaign have one seed, so their
   * twins are shared.
   */
  *#learnFromTwin(
    order: Order,
    seed = this.#scenario.order ? this.#ownTwinSeed : SEEDS.twin,
  ): Coroutine<Outcome> {
    const twin = yield* this.#run(order, {
      ...this.#timing,
      seed,
      latency: 3,
      clockOffset: CLOCK_OFFSET_MS,
    });
    this.#masks.learn(yield* this.#run(order, this.#timing), twin, 'all');
    return twin;
  }

  get #slowTiming(): SerialTiming {
    return {
      seed: SEEDS.slow,
      latency: 2,
      pauseMs: this.#timing.pauseMs + settleOf(this.#requests) + 137,
    };
  }

  /** This twin has longer pauses, and advanced sequences. Returns it. */
  *#learnFromSlowTwin(order: Order): Coroutine<Outcome> {
    const serial = yield* this.#run(order, this.#timing);
    const advances = serial.effects?.hasSequences && { advancesSequences: true };
    const twin = yield* this.#run(order, { ...this.#slowTiming, ...advances });
    this.#masks.learn(serial, twin, 'ids');
    return twin;
  }

  /** Returns the slow twin, and runs it again without advanced sequences if they may be why it differs. */
  *#slowRun(order: Order): Coroutine<Outcome> {
    const serial = yield* this.#run(order, this.#timing);
    const twin = yield* this.#learnFromSlowTwin(order);
    const isSame =
      this.#masks.mismatches(serial.replies, twin.replies).length === 0
      && this.#masks.differences(twin, serial).length === 0;
    return isSame ? twin : yield* this.#run(order, this.#slowTiming);
  }

  /** Masks what changes as time passes, such as the history of a scheduler. */
  *#learnUnstableTables(order: Order): Coroutine<Outcome> {
    const masks = this.#masks;
    const serial = yield* this.#run(order, this.#timing);
    const slow = yield* this.#slowRun(order);
    const unstable = [...masks.differences(serial, slow), ...masks.differences(slow, serial)];
    for (const { name } of unstable)
      this.#checker.warnings.add(
        `${name} changes as time passes, so it was not fully compared (raise \`requests.settle\`, or add it to \`requests.ignore\`)`,
      );
    if (unstable.length > 0) masks.learnEffects(serial, slow, 'all');
    return slow;
  }

  /** Throws a UsageError if the responses to an order depend on its timing. */
  *#requireStable({ order, observed, serial }: SerialComparison): Coroutine<void> {
    const masks = this.#masks;
    for (const other of [yield* this.#learnFromTwin(order), yield* this.#slowRun(order)]) {
      const [index] = masks.mismatches(serial.replies, other.replies);
      if (index !== undefined)
        throw new UsageError(formatInstability(observed, index, [serial, other], masks));
    }
  }

  /** The violating step is the last one that the message mentions: a response, or the reading of the contents. */
  #violation(closest: readonly SerialComparison[]): HistoryViolation {
    const checker = this.#checker;
    const { mismatches = [], tables = [] } = closest[0] ?? {};
    const mismatched = closest.flatMap(({ observed, mismatches }) =>
      mismatches.flatMap((index) => observed[index] ?? []),
    );
    const shown = [...this.#concurrent, ...mismatched];
    const step = Math.max(
      ...shown.map(({ lastStep }) => lastStep),
      mismatches.length > 0 ? 0 : checker.contentsStep,
    );
    checker.causes = shown.flatMap(({ startStep, lastStep }) => [startStep, lastStep]);
    checker.differing = tables.map((table) => ({
      table: table.name,
      columns: differingColumns(table),
    }));
    const lines = this.#hasCrash
      ? formatCrash(this.#concurrent, closest, checker.steps)
      : formatRace(this.#concurrent, closest);
    const failed =
      CLAUSES[this.#hasCrash ? 'crash' : mismatches.length > 0 ? 'responses' : 'effects'];
    const { program: host = '', action = '' } = checker.steps[step] ?? {};
    return new HistoryViolation(
      { host, step, action },
      { failed },
      lines.map((line) => `    ${line}`),
    );
  }
}
