/**
 * # The program as its own specification
 *
 * The responses to overlapping requests must equal those of some serial order of the same requests that respects real
 * time. From Line-Up (Burckhardt, Dern, Musuvathi and Tan, PLDI 2010), with these departures:
 *
 * - Serial orders are run when they are needed. Each run is a function of its seed and scenario, so the cache changes no result.
 * - Work may continue after a response, so a serial run pauses between requests. A rate limit does not survive such
 *   pauses, so a run without them is accepted too, and the campaign reports that.
 * - Only the closest orders are run with other seeds, to distinguish a race from varying ids and timestamps.
 */

import { isDeepStrictEqual } from 'node:util';
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import { HistoryViolation } from '../../../refinement/framework/linearizability.ts';
import { runIsolated } from '../behaviour.ts';
import type { ProgramSystem } from '../programSystem.ts';
import type { DeploymentScenario } from '../scenario.ts';
import type { CancelSignal, Coroutine } from '../worldThread.ts';
import {
  formatInstability,
  formatRace,
  type SerialComparison,
  type SerialRun,
} from './explanation.ts';
import { serialOrders } from './orders.ts';
import { RequestChecker } from './requestChecker.ts';
import { type HttpExchange, settleOf } from './requestPlan.ts';
import type { RequestsDescription } from './requests.ts';

/** How one serial order is run. */
interface Timing {
  readonly seed: number;
  readonly latency: number;
  readonly pauseMs: number;
  /**
   * Keeps the original client names. Otherwise clients are numbered by position, so that more behaviours share a cached
   * run.
   */
  readonly keepsClients?: true;
}

const CLAUSE = 'the responses are those of some serial order of the requests';
const MAX_CACHED = 2_000;
/** How many of the closest orders are run with other seeds. */
const MAX_PROBED_ORDERS = 2;

const findMismatches = (a: SerialRun['replies'], b: SerialRun['replies']): readonly number[] =>
  [...a.keys()].filter((index) => !isDeepStrictEqual(a[index]?.compared, b[index]?.compared));

export class SerialCheck {
  readonly #requests: RequestsDescription;
  readonly #programs: ProgramSystem<DeploymentScenario>;
  readonly #cache = new Map<string, SerialRun>();

  constructor(requests: RequestsDescription, programs: ProgramSystem<DeploymentScenario>) {
    this.#requests = requests;
    this.#programs = programs;
  }

  /** Returns a violation if no serial order explains the recorded responses. */
  *check(
    checker: RequestChecker,
    scenario: DeploymentScenario,
    seed: number,
    signal: CancelSignal,
  ): Coroutine<HistoryViolation | undefined> {
    if (!checker.isComplete) return undefined;
    const { retryable = [] } = this.#requests;
    const concurrent = checker
      .exchanges('concurrent')
      .filter(({ reply }) => !retryable.includes(reply?.status ?? 0));
    const after = checker.exchanges('after');
    const run = (order: readonly HttpExchange[], timing: Timing) =>
      this.#cached(this.#scenarioOf(scenario, order, timing), timing.seed, signal);
    /** Returns `undefined` as soon as an order matches; otherwise all comparisons, closest first. */
    function* compareAll(timing: Timing): Coroutine<SerialComparison[] | undefined> {
      const all: SerialComparison[] = [];
      for (const order of serialOrders(concurrent)) {
        const observed = [...order, ...after];
        const serial = yield* run(order, timing);
        const mismatches = findMismatches(
          observed.map(({ reply }) => reply),
          serial.replies,
        );
        if (mismatches.length === 0) return undefined;
        all.push({ order, observed, serial, mismatches });
      }
      return all.sort((a, b) => a.mismatches.length - b.mismatches.length);
    }
    const pauseMs = settleOf(this.#requests);
    const { latency } = scenario;
    const paused = yield* compareAll({ seed: 1, latency: 1, pauseMs });
    if (paused === undefined) return undefined;
    checker.dependsOnPauses = (yield* compareAll({ seed: 1, latency, pauseMs: 0 })) === undefined;
    if (checker.dependsOnPauses) return undefined;
    // Orders that only swap equal requests share one cached run.
    const closest = paused.filter(
      ({ serial }, index) => paused.findIndex((each) => each.serial === serial) === index,
    );
    const slower: Timing = { seed: 2, latency: 3, pauseMs: 2 * pauseMs + 137 };
    const original: Timing = { seed, latency, pauseMs, keepsClients: true };
    for (const [rank, { order, observed, serial }] of closest
      .slice(0, MAX_PROBED_ORDERS)
      .entries()) {
      for (const timing of rank === 0 ? [slower, original] : [slower]) {
        const other = yield* run(order, timing);
        const [index] = findMismatches(serial.replies, other.replies);
        if (index !== undefined)
          throw new UsageError(formatInstability(observed, index, [serial, other]));
      }
    }
    return violationOf(checker, closest);
  }

  #scenarioOf(
    scenario: DeploymentScenario,
    order: readonly HttpExchange[],
    timing: Timing,
  ): DeploymentScenario {
    const { latency, pauseMs, keepsClients } = timing;
    const calls = order.map(({ planned: { client, call } }, round) => ({
      id: round + 1,
      seed: 0,
      round,
      request: call?.request,
      client: keepsClients ? client : `client${round + 1}`,
      wait: round === 0 ? Math.max(pauseMs, settleOf(this.#requests)) : pauseMs,
    }));
    const { counts, leftOut } = scenario;
    return { counts, leftOut, latency, healsAt: 0, endsAt: 0, faults: [], calls };
  }

  *#cached(scenario: DeploymentScenario, seed: number, signal: CancelSignal): Coroutine<SerialRun> {
    const key = JSON.stringify([seed, scenario]);
    const run = this.#cache.get(key) ?? (yield* this.#run(scenario, seed, signal));
    // LRU eviction: a Map keeps insertion order, so its first key has been unused the longest.
    this.#cache.delete(key);
    this.#cache.set(key, run);
    const [oldest = ''] = this.#cache.keys();
    if (this.#cache.size > MAX_CACHED) this.#cache.delete(oldest);
    return run;
  }

  *#run(scenario: DeploymentScenario, seed: number, signal: CancelSignal): Coroutine<SerialRun> {
    const { checker, violation } = yield* runIsolated(this.#programs, scenario, seed, signal);
    const completed =
      checker instanceof RequestChecker ? checker.exchanges('concurrent', 'after') : [];
    const length = scenario.calls.length + (this.#requests.after?.length ?? 0);
    const replies = Array.from({ length }, (_, index) => completed[index]?.reply);
    return { replies, violatedClause: violation?.clause };
  }
}

/** The violating step is that of the last response that the message mentions. */
function violationOf(
  checker: RequestChecker,
  closest: readonly SerialComparison[],
): HistoryViolation {
  const concurrent = checker.exchanges('concurrent');
  const mismatches = closest.flatMap(({ observed, mismatches }) =>
    mismatches.flatMap((index) => observed[index] ?? []),
  );
  const shown = [...concurrent, ...mismatches];
  const step = Math.max(...shown.map(({ lastStep }) => lastStep));
  const { program: host = '', action = '' } = checker.steps[step] ?? {};
  checker.causes = shown.flatMap(({ startStep, lastStep }) => [startStep, lastStep]);
  const details = formatRace(concurrent, closest).map((line) => `    ${line}`);
  return new HistoryViolation({ host, step, action }, { failed: CLAUSE }, details);
}
