/**
 * # The program as its own specification
 *
 * What clients see when their requests overlap must be what they see in some serial order of the same requests that
 * respects real time. From Line-Up (Burckhardt, Dern, Musuvathi and Tan, PLDI 2010), with these departures:
 *
 * - Serial orders are run when they are needed. Each run is a function of its seed and scenario, so the cache changes no result.
 * - Work may continue after a response, so a serial run pauses between requests. A rate limit does not survive such
 *   pauses, so a run without them is accepted too, and the campaign reports that.
 * - Only the closest orders are run with other seeds, to tell a race from ids and timestamps.
 */
import { isDeepStrictEqual } from 'node:util';
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import { HistoryViolation } from '../../../refinement/framework/violation.ts';
import { runIsolated } from '../behaviour.ts';
import type { ProgramSystem } from '../programs.ts';
import type { DeploymentScenario } from '../scenario.ts';
import type { CancelSignal, Coroutine } from '../worldThread.ts';
import { type Comparison, formatInstability, formatRace, type SerialRun } from './explanation.ts';
import { serialOrders } from './orders.ts';
import { type Exchange, RequestJudge } from './requestJudge.ts';
import { settleOf } from './requestPlan.ts';
import type { Requests } from './requests.ts';

/** How one serial order is run. */
interface Timing {
  readonly seed: number;
  readonly latency: number;
  readonly pauseMs: number;
  /** Otherwise clients are numbered by position, so that more behaviours share the run. */
  readonly keepsClients?: true;
}

const CLAUSE = 'the responses are those of some serial order of the requests';
const MAX_CACHED = 2_000;
/** How many of the closest orders are run with other seeds. */
const PROBED = 2;

const mismatches = (a: SerialRun['replies'], b: SerialRun['replies']): readonly number[] =>
  [...a.keys()].filter((index) => !isDeepStrictEqual(a[index]?.compared, b[index]?.compared));

export class SerialCheck {
  readonly #requests: Requests;
  readonly #programs: ProgramSystem<DeploymentScenario>;
  readonly #cache = new Map<string, SerialRun>();

  constructor(requests: Requests, programs: ProgramSystem<DeploymentScenario>) {
    this.#requests = requests;
    this.#programs = programs;
  }

  /** Returns the refusal, if no serial order explains what the judge has recorded. */
  *check(
    judge: RequestJudge,
    scenario: DeploymentScenario,
    seed: number,
    signal: CancelSignal,
  ): Coroutine<HistoryViolation | undefined> {
    if (!judge.isComplete) return undefined;
    const { retryable = [] } = this.#requests;
    const concurrent = judge
      .exchanges('concurrent')
      .filter(({ reply }) => !retryable.includes(reply?.status ?? 0));
    const after = judge.exchanges('after');
    const run = (order: readonly Exchange[], timing: Timing) =>
      this.#cached(this.#scenarioOf(scenario, order, timing), timing.seed, signal);
    /** Returns nothing at the first order that matches. */
    function* compareAll(timing: Timing): Coroutine<Comparison[] | undefined> {
      const all: Comparison[] = [];
      for (const order of serialOrders(concurrent)) {
        const [seen, serial] = [[...order, ...after], yield* run(order, timing)];
        const wrong = mismatches(
          seen.map(({ reply }) => reply),
          serial.replies,
        );
        if (wrong.length === 0) return undefined;
        all.push({ order, seen, serial, wrong });
      }
      return all.sort((a, b) => a.wrong.length - b.wrong.length);
    }
    const [pauseMs, { latency }] = [settleOf(this.#requests), scenario];
    const paused = yield* compareAll({ seed: 1, latency: 1, pauseMs });
    if (paused === undefined) return undefined;
    judge.dependsOnPauses = (yield* compareAll({ seed: 1, latency, pauseMs: 0 })) === undefined;
    if (judge.dependsOnPauses) return undefined;
    // Orders that only swap equal requests are one run.
    const closest = paused.filter(
      ({ serial }, index) => paused.findIndex((each) => each.serial === serial) === index,
    );
    const slower: Timing = { seed: 2, latency: 3, pauseMs: 2 * pauseMs + 137 };
    const own: Timing = { seed, latency, pauseMs, keepsClients: true };
    for (const [rank, { order, seen, serial }] of closest.slice(0, PROBED).entries()) {
      for (const timing of rank === 0 ? [slower, own] : [slower]) {
        const other = yield* run(order, timing);
        const [index] = mismatches(serial.replies, other.replies);
        if (index !== undefined)
          throw new UsageError(formatInstability(seen, index, [serial, other]));
      }
    }
    return refusalOf(judge, closest);
  }

  #scenarioOf(
    scenario: DeploymentScenario,
    order: readonly Exchange[],
    timing: Timing,
  ): DeploymentScenario {
    const { latency, pauseMs, keepsClients } = timing;
    const calls = order.map(({ planned: { client, call } }, round) => ({
      ...{ id: round + 1, seed: 0, round, request: call?.request },
      client: keepsClients ? client : `client${round + 1}`,
      wait: round === 0 ? Math.max(pauseMs, settleOf(this.#requests)) : pauseMs,
    }));
    const { counts, leftOut } = scenario;
    return { counts, leftOut, latency, healsAt: 0, endsAt: 0, faults: [], calls };
  }

  *#cached(scenario: DeploymentScenario, seed: number, signal: CancelSignal): Coroutine<SerialRun> {
    const key = JSON.stringify([seed, scenario]);
    const run = this.#cache.get(key) ?? (yield* this.#run(scenario, seed, signal));
    // A Map keeps the order of insertion, so its first key is the least recently used.
    this.#cache.delete(key);
    this.#cache.set(key, run);
    const [oldest = ''] = this.#cache.keys();
    if (this.#cache.size > MAX_CACHED) this.#cache.delete(oldest);
    return run;
  }

  *#run(scenario: DeploymentScenario, seed: number, signal: CancelSignal): Coroutine<SerialRun> {
    const { judge, refusal } = yield* runIsolated(this.#programs, scenario, seed, signal);
    const ended = judge instanceof RequestJudge ? judge.exchanges('concurrent', 'after') : [];
    const length = scenario.calls.length + (this.#requests.after?.length ?? 0);
    const replies = Array.from({ length }, (_, index) => ended[index]?.reply);
    return { replies, violated: refusal?.clause };
  }
}

/** The refused step is the last response that the message names. */
function refusalOf(judge: RequestJudge, closest: readonly Comparison[]): HistoryViolation {
  const concurrent = judge.exchanges('concurrent');
  const wrong = closest.flatMap(({ seen, wrong }) => wrong.flatMap((index) => seen[index] ?? []));
  const shown = [...concurrent, ...wrong];
  const step = Math.max(...shown.map(({ lastStep }) => lastStep));
  const { program: host = '', action = '' } = judge.steps[step] ?? {};
  judge.causes = shown.flatMap(({ began, lastStep }) => [began, lastStep]);
  const story = formatRace(concurrent, closest).map((line) => `    ${line}`);
  return new HistoryViolation({ host, step, action }, { failed: CLAUSE }, story);
}
