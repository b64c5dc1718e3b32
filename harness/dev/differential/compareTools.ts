/**
 * # All tools on one description
 *
 * Campaigns at each level, the explorer and the deep search find behaviours. Each must replay as a scenario, and in the
 * stepper, with the same verdict. The traces of the description's servers must be legal. No tool may find a violation
 * that the description is known not to have: by construction, by a complete exploration, or by a proof.
 */
import type * as fc from 'fast-check';
import { TICK } from '../../../protocol/framework/described/discreteTime.ts';
import type { Boundary } from '../../../refinement/framework/violation.ts';
import { explain } from '../../../spec/framework/verdict.ts';
import { violationKey } from '../../campaign/behaviour/failure.ts';
import { samplesOf } from '../../campaign/generation/runs.ts';
import type { CampaignSettings } from '../../campaign/generation/settings.ts';
import type { AnyCampaignService } from '../../campaign/services.ts';
import type { ExploredInstance, SystemExploration } from '../../explorer/exploration.ts';
import { exploreInstance } from '../../explorer/exploreInstance.ts';
import { type PathStep, pathOf, protocolDriver } from '../../explorer/simulatedPath.ts';
import type { DescribedSystem } from '../../models/defineSystem.ts';
import { campaignAt } from '../../models/system.ts';
import { Random } from '../../simulator/random.ts';

import {
  type ComparedBehaviour,
  comparedBehaviour,
  isOfPacketInvariant,
  OBSERVED,
} from './comparedBehaviour.ts';
import { Disagreement } from './disagreement.ts';
import type { Untyped } from './naiveHost.ts';
import { checkRecordedServers } from './recordedServers.ts';
import { replayAsScenario } from './replayAsScenario.ts';
import { replayExploredPath, replayInStepper } from './replayInStepper.ts';

/** A system in one choice of its settings, with what is known about it. */
export interface Subject {
  readonly system: DescribedSystem<Untyped>;
  /** The settings that are fixed. Campaigns choose the others. */
  readonly settings: CampaignSettings;
  /** Whether the protocol has no violation of safety. */
  readonly isSafe: boolean;
  /** Whether the implementation may leave the protocol. */
  readonly hasHostBug: boolean;
}

export interface Effort {
  /** At each level. */
  readonly behaviours: number;
  readonly steps: number;
  readonly states: number;
  readonly searchesDeep: boolean;
}

/** The boundaries between an implementation and its protocol. */
const HOST_BOUNDARIES: readonly string[] = ['B0', 'B1', 'B2', 'B5'] satisfies Boundary[];

const EVENTS_PER_STEP = 5;

/** Adds to `outcomes`, and throws a Disagreement. */
export async function compareTools(
  subject: Subject,
  seed: number,
  effort: Effort,
  outcomes: string[],
): Promise<void> {
  const tools = new Tools(subject, await subject.system.exploration(), seed, effort, outcomes);
  tools.explore();
  for (const campaign of subject.system.campaigns) tools.runCampaign(campaign);
  if (effort.searchesDeep) tools.searchDeep();
  tools.checkTraces();
}

class Tools {
  readonly #subject: Subject;
  readonly #exploration: SystemExploration;
  readonly #seed: number;
  readonly #effort: Effort;
  readonly #outcomes: string[];
  /** The configuration that the explorer has searched in full, without a violation. */
  #verified: string | undefined;

  constructor(
    subject: Subject,
    exploration: SystemExploration,
    seed: number,
    effort: Effort,
    outcomes: string[],
  ) {
    this.#exploration = exploration;
    this.#subject = subject;
    this.#seed = seed;
    this.#effort = effort;
    this.#outcomes = outcomes;
  }

  explore(): void {
    const { system, settings } = this.#subject;
    const instances = this.#exploration.instances(settings);
    const instance = new Random(this.#seed).pick(instances) as ExploredInstance;
    const options = { maxStates: this.#effort.states, liveness: false };
    const { model, found, notChecked = [] } = exploreInstance(instance, options);
    const { simulated } = instance;
    this.#outcomes.push(replayExploredPath(system, instance, this.#effort.states / 4));
    if (found.counterexample === undefined) {
      const isWhole =
        found.complete && notChecked.every((gap) => /`(?:implementation|within)`/.test(gap));
      if (isWhole) this.#verified = keyOf(simulated?.config);
      this.#outcomes.push(`the explorer finds no violation in ${isWhole ? 'all' : 'some'} states`);
      return;
    }
    const { behaviour, violation } = found.counterexample;
    const config = simulated?.configAt?.([...model.initial()].indexOf(behaviour.initial));
    const text = explain(violation);
    this.#requirePossible('the explorer', config, { boundary: 'B3', message: text });
    const path = pathOf(model, behaviour, simulated?.timesOf);
    const driver = protocolDriver(path);
    const outcome = campaignAt(system, 'protocol').behaviours(config).drive?.(driver, OBSERVED);
    if (outcome?.violation !== undefined) {
      this.#outcomes.push('the simulator repeats a violation of the explorer');
      this.#replay(comparedBehaviour(config, 'protocol', outcome));
    } else if (isOfPacketInvariant(system.compiled, violation)) {
      this.#outcomes.push('only the explorer checks packets in every state');
    } else if (stopsAtTimer(system.compiled, path, outcome?.record?.steps.length)) {
      this.#outcomes.push('only the explorer fires a timer at the start of its range');
    } else throw new Disagreement(`the simulator misses a violation of the explorer: ${text}`);
  }

  runCampaign(campaign: AnyCampaignService): void {
    for (const { config, plan } of this.#testCases(campaign, this.#effort.behaviours)) {
      const outcome = campaign.behaviours(config).run(plan, OBSERVED);
      this.#requirePossible(`a campaign of the ${campaign.level}`, config, outcome.violation);
      this.#replay(comparedBehaviour(config, campaign.level, outcome));
    }
  }

  searchDeep(): void {
    const { system, settings } = this.#subject;
    const request = { index: this.#seed, seed: this.#seed, options: { settings }, randomSteps: 0 };
    const { tally, failure } = campaignAt(system).searchDeep?.(request) ?? {};
    const [gap] = Object.keys(tally?.gaps ?? {});
    if (gap !== undefined) throw new Disagreement(`the deep search has a gap: ${gap}`);
    this.#outcomes.push(`the deep search finds ${failure ? 'a' : 'no'} violation`);
    if (failure?.schedule === undefined) return;
    const { config, level, schedule, refusal } = failure;
    this.#requirePossible('the deep search', config, refusal);
    const outcome = campaignAt(system, level).behaviours(config).replay(schedule, OBSERVED);
    if (violationKey(outcome.violation) !== violationKey(refusal))
      throw new Disagreement(`a failure of the deep search does not replay: ${refusal.message}`);
    this.#replay(comparedBehaviour(config, level, outcome));
  }

  checkTraces(): void {
    const { system } = this.#subject;
    if (system.serving === undefined) return;
    const [{ config }] = this.#testCases(campaignAt(system), 1) as [Untyped];
    const events = EVENTS_PER_STEP * this.#effort.steps;
    const { violation, unchecked, undecided, checked } = checkRecordedServers(
      system,
      config,
      new Random(this.#seed),
      events,
    );
    if (undecided !== undefined)
      throw new Disagreement(`B1 gives up: in a trace, at ${undecided.action}`);
    if (unchecked !== undefined) throw new Disagreement(`a trace is not decided: ${unchecked}`);
    const { boundary = 'B0', message }: Untyped = violation?.cause ?? {};
    this.#requirePossible('a trace', config, violation && { boundary, message });
    this.#outcomes.push(
      violation
        ? `a trace violates ${boundary}`
        : `a trace is legal${checked.B5 > 0 ? ', with restarts' : ''}`,
    );
  }

  #testCases(campaign: AnyCampaignService, numRuns: number): readonly Untyped[] {
    const shapes = campaign.shapes({ steps: this.#effort.steps, settings: this.#subject.settings });
    return [...samplesOf(shapes as fc.Arbitrary<Untyped>, { seed: this.#seed, numRuns })];
  }

  /** A generated system need not make progress, so a violation of liveness is always possible. */
  #requirePossible(
    tool: string,
    config: unknown,
    violation: { boundary: string; message: string } | undefined,
  ): void {
    if (violation === undefined || violation.boundary === 'liveness') return;
    const { isSafe, hasHostBug } = this.#subject;
    const isImpossible = HOST_BOUNDARIES.includes(violation.boundary)
      ? !hasHostBug
      : isSafe || this.#verified === keyOf(config);
    if (isImpossible)
      throw new Disagreement(`${tool} finds a false violation: ${violation.message}`);
  }

  #replay(behaviour: ComparedBehaviour): void {
    const { system } = this.#subject;
    this.#outcomes.push(replayAsScenario(system, behaviour));
    if (behaviour.level !== 'protocol') return;
    const { hosts, settings } = behaviour.config;
    const [instance] = this.#exploration.instances({ ...settings, hosts });
    this.#outcomes.push(replayInStepper(system, instance as ExploredInstance, behaviour));
  }
}

const keyOf = ({ hosts, settings }: Untyped): string =>
  JSON.stringify([hosts, Object.entries(settings).sort()]);

/** With `clocks`, the simulator samples a timer's duration from its range, and the explorer takes the shortest. */
function stopsAtTimer({ clocks, timers }: Untyped, path: readonly PathStep[], taken = 0): boolean {
  const { action = '' } = path.filter((step) => step.action !== TICK)[taken] ?? {};
  return clocks !== undefined && Object.hasOwn(timers, action);
}
