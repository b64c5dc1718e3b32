/**
 * # One deep search of a campaign
 *
 * Chooses an instance and the limits, searches, and has the simulator confirm a violation. Each search has a new model,
 * so that its memory is bounded, and its result does not depend on what its thread has run before.
 *
 * A stall needs a rare state too, but is no violation until the network heals. So the simulator then follows the paths to
 * some rare situations, and ends each with the campaign's liveness check.
 */

import type { SettingValue } from '../../../protocol/framework/described/handlers.ts';
import { formatUndecided } from '../../../refinement/framework/violation.ts';
import type { Violation } from '../../../spec/framework/verdict.ts';
import { type CampaignFailure, violationKey } from '../../campaign/behaviour/failure.ts';
import type { BehaviourOutcome } from '../../campaign/behaviour/outcome.ts';
import type { CampaignSettings } from '../../campaign/generation/settings.ts';
import {
  type DeepSearchRequest,
  type DeepSearchResult,
  emptyDeepTally,
} from '../../campaign/phases/deepSearch.ts';
import { HANG_TIMEOUT_MS } from '../../campaign/phases/exploration.ts';
import type { AnyCampaignService } from '../../campaign/services.ts';
import { Random } from '../../simulator/random.ts';
import { NonTerminationError, withHeartbeat } from '../../simulator/supervision/stepTimeout.ts';
import { DescribedModel, type DescribedState } from '../described/describedModel.ts';
import type { DescribedMove } from '../described/describedMoves.ts';
import { type Behaviour, withLeadIn } from '../engine/model.ts';
import { type SimulatedInstance, type SystemExploration, settingsBySize } from '../exploration.ts';
import { failureOf, pathOf, protocolDriver, simulatePath } from '../simulatedPath.ts';
import { DeepSearch } from './deepSearch.ts';
import { implementationDriver } from './implementationPath.ts';

interface SearchedSystem {
  readonly exploration: SystemExploration;
  /** The values of the settings that a campaign varies. */
  readonly varied: Readonly<Record<string, readonly SettingValue[]>>;
  readonly protocol: AnyCampaignService;
  /** Present if the campaign checks an implementation. */
  readonly implementation?: AnyCampaignService | undefined;
}

/** Limits for `maxWork`. A search then takes about as long as one or two batches of random behaviours. */
const WORK_PER_RANDOM_STEP = 1.7;
const MIN_WORK = 25_000;
const MAX_WORK = 75_000;

/** A default `check()` has only the first searches. The later ones go on to a higher limit in a large model. */
const SHORT_SEARCHES = 2;
const LONG_SEARCH_WORK = 115_000;

/** The steps for liveness checks, for each random step and each unit of the search's work. */
const HEALING_SHARE = 0.035;
/** To start a behaviour takes about as long as this many steps. */
const SETUP_STEPS = 30;

const HUNG =
  'the deep search hung, because a function of the description does not return in some state';

/** Adds the deep search to the campaigns of a description, of which one is at the level of the protocol. */
export function withDeepSearch(
  campaigns: readonly AnyCampaignService[],
  exploration: SystemExploration,
  varied: SearchedSystem['varied'],
): readonly AnyCampaignService[] {
  const protocol = campaigns.find(({ level }) => level === 'protocol') as AnyCampaignService;
  return campaigns.map((campaign) => {
    const implementation = campaign === protocol ? undefined : campaign;
    const system = { exploration, varied, protocol, implementation };
    return { ...campaign, searchDeep: (request) => new CampaignSearch(system, request).run() };
  });
}

type DeepBehaviour = Behaviour<DescribedState, DescribedMove>;

/** The end of a search, before the simulator has seen its behaviours. */
interface Finished {
  readonly model: DescribedModel;
  readonly simulated: SimulatedInstance<unknown>;
  readonly violation: Violation | undefined;
  /** The behaviour that leads to the violation. Without one, the behaviours that the implementation is to follow. */
  readonly behaviours: readonly DeepBehaviour[];
  readonly search: DeepSearch;
}

class CampaignSearch {
  readonly #system: SearchedSystem;
  readonly #request: DeepSearchRequest;
  readonly #tally = emptyDeepTally();

  constructor(system: SearchedSystem, request: DeepSearchRequest) {
    this.#system = system;
    this.#request = request;
  }

  run(): DeepSearchResult {
    const { signal, stepTimeoutMs } = this.#request;
    const tally = this.#tally;
    let finished: Finished | undefined;
    try {
      finished =
        stepTimeoutMs === undefined
          ? this.#search(signal)
          : withHeartbeat(
              Math.min(HANG_TIMEOUT_MS, 2 * stepTimeoutMs),
              (heartbeat) => this.#search(heartbeat),
              signal,
            );
    } catch (error) {
      const [message] = String(Object(error).message ?? error).split('\n');
      const isHung = error instanceof NonTerminationError;
      tally.gaps[isHung ? HUNG : `the deep search failed (${message})`] = 1;
    }
    if (finished === undefined) return { tally };
    const { violation } = finished;
    const failure = violation
      ? this.#confirm(finished, violation)
      : (this.#runImplementation(finished) ?? this.#findStall(finished));
    return { tally, failure };
  }

  #search(signal: DeepSearchRequest['signal']): Finished | undefined {
    const { exploration, implementation } = this.#system;
    const { index, seed, randomSteps } = this.#request;
    const [instance] = exploration.instances(this.#settings(), { isSampled: true });
    const model = instance?.model();
    const simulated = instance?.simulated;
    if (!(model instanceof DescribedModel) || simulated === undefined) return undefined;
    const { timesOf } = simulated;
    const work = Math.min(MAX_WORK, Math.max(MIN_WORK, WORK_PER_RANDOM_STEP * randomSteps));
    const search = new DeepSearch(model, {
      seed,
      maxWork: work,
      maxWorkIfLarge: index < SHORT_SEARCHES ? work : LONG_SEARCH_WORK,
      clockOf: timesOf && (({ value }) => timesOf(value).clock),
      signal,
    });
    const violation = search.run();
    const forImplementation = () => (implementation ? search.recentBehaviours() : []);
    const behaviours = violation ? [search.latestBehaviour()] : forImplementation();
    this.#tally.steps = search.steps;
    this.#tally.situations = search.situations;
    this.#tally.sizes[model.hosts.protocol.hosts.length] = 1;
    return { model, simulated, violation, behaviours, search };
  }

  /** Every second search has the first size, and the other sizes take turns. Settings that are not fixed are random. */
  #settings(): CampaignSettings {
    const { exploration, varied } = this.#system;
    const { index, seed, options } = this.#request;
    const { hosts, settings } = options;
    const sizes = settingsBySize(exploration, {
      ...settings,
      ...(hosts !== undefined && { hosts }),
    });
    const round = Math.floor(index / 2);
    const others = Math.max(1, sizes.length - 1);
    const size = index % 2 === 0 ? 0 : 1 + (round % others);
    const fixed = sizes[size] ?? sizes[0];
    const random = new Random(~seed);
    const chosen = Object.entries(varied).map(([name, values]) => [
      name,
      fixed?.[name] ?? random.pick(values),
    ]);
    return { ...fixed, ...Object.fromEntries(chosen) };
  }

  /** Replays the path in the simulator. If no violation occurs there, records a gap, which is NOT GREEN. */
  #confirm(finished: Finished, { failed }: Violation): CampaignFailure | undefined {
    const { protocol } = this.#system;
    for (const { config, path } of pathsOf(finished)) {
      const outcome = simulatePath(protocol.behaviours(config), path);
      if (outcome?.violation !== undefined) return this.#failureOf(protocol, config, outcome);
    }
    this.#tally.gaps[
      `the deep search violated "${failed}", which the simulator did not reproduce`
    ] = 1;
    return undefined;
  }

  #runImplementation(finished: Finished): CampaignFailure | undefined {
    const { implementation } = this.#system;
    const { signal, stepTimeoutMs } = this.#request;
    for (const { config, path } of pathsOf(finished)) {
      if (implementation === undefined || signal?.aborted) break;
      const driver = implementationDriver(path, finished.simulated.encode, finished.model);
      const outcome = implementation
        .behaviours(config)
        .drive?.(driver, { schedule: true, stepTimeoutMs });
      this.#tally.implementationPaths++;
      if (outcome?.undecidedAction !== undefined)
        this.#tally.gaps[`in the deep search, ${formatUndecided(outcome.undecidedAction)}`] = 1;
      if (outcome?.violation !== undefined) return this.#failureOf(implementation, config, outcome);
    }
    return undefined;
  }

  /** Checks liveness from rare situations, at the campaign's level. */
  #findStall(finished: Finished): CampaignFailure | undefined {
    const { model, simulated, search } = finished;
    const { protocol, implementation } = this.#system;
    const { seed, randomSteps, signal, stepTimeoutMs } = this.#request;
    if (!simulated.hasLiveness) return undefined;
    const service = implementation ?? protocol;
    const random = new Random(seed);
    let steps = HEALING_SHARE * (randomSteps + Math.min(search.work, MAX_WORK));
    for (const { config, path, times } of pathsOf(finished, search.rareBehaviours())) {
      if (steps <= 0 || signal?.aborted) break;
      const healing = { seed: random.below(2 ** 31), times };
      const driver = implementation
        ? implementationDriver(path, simulated.encode, model, healing)
        : protocolDriver(path, healing);
      const outcome = service.behaviours(config).drive?.(driver, { schedule: true, stepTimeoutMs });
      if (outcome === undefined) break;
      if (outcome.violation !== undefined) return this.#failureOf(service, config, outcome);
      if (outcome.liveness === 'kept') this.#tally.livenessChecks++;
      steps -= SETUP_STEPS + outcome.seen.steps;
    }
    return undefined;
  }

  /** Returns `undefined` if there is no violation, or if the campaign has its counterexample already. */
  #failureOf(
    service: AnyCampaignService,
    config: unknown,
    outcome: BehaviourOutcome,
  ): CampaignFailure | undefined {
    const { known, signal, shrinkSignal = signal, stepTimeoutMs, onShrink } = this.#request;
    if (outcome.violation === undefined || known?.has(violationKey(outcome.violation)))
      return undefined;
    const limits = { signal: shrinkSignal, stepTimeoutMs };
    const failure = failureOf(service, config, outcome, limits, onShrink);
    onShrink?.(0);
    return failure;
  }
}

function* pathsOf(finished: Finished, behaviours: Iterable<DeepBehaviour> = finished.behaviours) {
  const { model, simulated } = finished;
  const { timesOf } = simulated;
  const initials = [...model.initial()];
  for (const behaviour of behaviours) {
    const { initial, steps } = behaviour;
    const { hosts } = steps.at(-1)?.state ?? initial;
    yield {
      config: simulated.configAt?.(initials.indexOf(initial)) ?? simulated.config,
      path: pathOf(model, withLeadIn(model, behaviour), timesOf),
      times: timesOf && hosts.map(({ value }) => timesOf(value)),
    };
  }
}
