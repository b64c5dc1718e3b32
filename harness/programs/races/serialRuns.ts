/**
 * # Runs requests one after the other
 *
 * Each run is a function of its seed and scenario, so caching changes no result. The threads of a campaign share their
 * runs, because each starts all programs.
 */
import {
  BroadcastChannel,
  getEnvironmentData,
  type MessagePort,
  receiveMessageOnPort,
  threadId,
} from 'node:worker_threads';
import { shareWithThreads } from '../../campaign/threads/sharedData.ts';
import { runIsolated } from '../behaviour.ts';
import type { ProgramSystem } from '../programSystem.ts';
import type { DeploymentScenario, ScenarioCall } from '../scenario.ts';
import type { CancelSignal, Coroutine } from '../worldThread.ts';
import type { Outcome } from './outcomes.ts';
import { RequestChecker } from './requestChecker.ts';
import { scenarioOf, settleOf } from './requestPlan.ts';
import type { RequestsDescription } from './requests.ts';

export interface SerialTiming
  extends Pick<DeploymentScenario, 'latency' | 'clockOffset' | 'advancesSequences' | 'drainMs'> {
  readonly seed: number;
  readonly pauseMs: number;
  /** Added to the pauses between requests, so that timers fire during them. */
  readonly gapMs: number;
}

export type SerialOrder = readonly ScenarioCall['request'][];

/** The limit on the cache, in characters of JSON. */
const MAX_CACHED_SIZE = 100_000_000;
/** The size that a run is assumed to have apart from its data. */
const BASE_SIZE = 50_000;

const sizeOf = ({ effects, setup, replies }: Outcome): number =>
  [
    ...(effects?.tables ?? []).map(({ rows }) => rows.length),
    ...setup.map(({ text }) => text.length),
    ...replies.map(({ reply }) => reply?.size ?? 0),
  ].reduce((sum, size) => sum + size, BASE_SIZE);

/** The channel of the threads that descend from the thread `owner`. */
interface Sharing {
  readonly owner: number;
  readonly channel: string;
}

type CacheEntry = readonly [key: string, outcome: Outcome];

export class SerialRuns {
  readonly #requests: RequestsDescription;
  readonly #programs: ProgramSystem<DeploymentScenario>;
  /** A Map keeps insertion order, so its first key has been unused the longest. */
  readonly #cache = new Map<string, Outcome>();
  readonly #sharingKey: string;
  #cachedSize = 0;
  #channel: BroadcastChannel | undefined;

  /** `module` is the file of the description. */
  constructor(
    requests: RequestsDescription,
    programs: ProgramSystem<DeploymentScenario>,
    module: string,
  ) {
    this.#requests = requests;
    this.#programs = programs;
    this.#sharingKey = `ironfleet shares the serial runs of ${JSON.stringify([module, programs.name])}`;
    // Only `share` writes the key. In its own thread, the name may belong to another description.
    const sharing = getEnvironmentData(this.#sharingKey) as Sharing | undefined;
    if (sharing && sharing.owner !== threadId) this.#join(sharing.channel);
  }

  /** Shares the runs with the threads that start afterwards. */
  share(): void {
    const sharing: Sharing = { owner: threadId, channel: crypto.randomUUID() };
    shareWithThreads(this.#sharingKey, sharing);
    this.#join(sharing.channel);
  }

  #join(name: string): void {
    this.#channel?.close();
    this.#channel = new BroadcastChannel(name);
    this.#channel.onmessage = (event) => this.#store(...(Object(event).data as CacheEntry));
    this.#channel.unref();
  }

  /** A thread receives no events while it runs a batch. */
  #receive(): void {
    // Node accepts a BroadcastChannel here, although its types do not.
    const port = this.#channel as unknown as MessagePort | undefined;
    const next = () => port && receiveMessageOnPort(port);
    for (let entry = next(); entry; entry = next()) this.#store(...(entry.message as CacheEntry));
  }

  *run(
    programs: Pick<DeploymentScenario, 'counts' | 'leftOut'>,
    order: SerialOrder,
    { seed, pauseMs, gapMs, ...timing }: SerialTiming,
    signal: CancelSignal,
  ): Coroutine<Outcome> {
    const firstWait = Math.max(pauseMs, settleOf(this.#requests));
    const calls = order.map((request, round) => ({
      request,
      round,
      wait: round === 0 ? firstWait : pauseMs + gapMs,
    }));
    const scenario = {
      ...scenarioOf(this.#requests, programs, calls),
      ...timing,
      isSerial: true,
      // The gate keeps a request from racing with the work that it starts.
      ...(pauseMs > 0 && { order: { switches: [] } }),
    };
    const key = JSON.stringify([seed, scenario]);
    this.#receive();
    const cached = this.#cache.get(key);
    const outcome = cached ?? (yield* this.#simulate(scenario, seed, signal));
    if (cached === undefined) this.#channel?.postMessage([key, outcome] satisfies CacheEntry);
    this.#store(key, outcome);
    return outcome;
  }

  #store(key: string, outcome: Outcome): void {
    const cached = this.#cache.get(key);
    if (!this.#cache.delete(key)) this.#cachedSize += sizeOf(outcome);
    this.#cache.set(key, cached ?? outcome);
    for (const [oldest, each] of this.#cache) {
      if (this.#cachedSize <= MAX_CACHED_SIZE) break;
      this.#cache.delete(oldest);
      this.#cachedSize -= sizeOf(each);
    }
  }

  *#simulate(scenario: DeploymentScenario, seed: number, signal: CancelSignal): Coroutine<Outcome> {
    const { checker, violation, gate } = yield* runIsolated(this.#programs, scenario, seed, signal);
    if (!(checker instanceof RequestChecker)) throw new TypeError('expected a checker of requests');
    const completed = checker.exchanges('concurrent', 'after');
    const length = scenario.calls.length + (this.#requests.after?.length ?? 0);
    const replies = Array.from({ length }, (_, index) => ({
      name: completed[index]?.name ?? '',
      planned: completed[index]?.planned,
      reply: completed[index]?.reply,
    }));
    return {
      ...checker.outcomeWith(replies),
      hasLateWork: checker.hasLateWork(gate),
      requestWork: checker.requestWork,
      violatedClause: violation?.clause,
    };
  }
}
