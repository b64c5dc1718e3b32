/**
 * # Running a scenario
 *
 * The simulator takes the scenario's steps. For a *waypoint*, a line `reach CONDITIONS`, the explorer follows the steps
 * so far and searches breadth first from there; the simulator then takes the steps that it has found.
 */

import { showCount } from '../../../impl/support/counts.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import { TICK } from '../../../protocol/framework/described/discreteTime.ts';
import type { SettingValue } from '../../../protocol/framework/described/handlers.ts';
import { formatUndecided } from '../../../refinement/framework/violation.ts';
import { explain } from '../../../spec/framework/verdict.ts';
import type { Driver } from '../../campaign/behaviour/behaviourRun.ts';
import type { BehaviourOutcome } from '../../campaign/behaviour/outcome.ts';
import { DescribedModel, type DescribedState } from '../../explorer/described/describedModel.ts';
import type { DescribedMove } from '../../explorer/described/describedMoves.ts';
import { startingAfter, type TakenStep } from '../../explorer/described/leadIn.ts';
import { explore } from '../../explorer/engine/breadthFirst.ts';
import type { Model } from '../../explorer/engine/model.ts';
import { NO_FAULTS } from '../../simulator/faults/faults.ts';
import type { Level } from '../../simulator/simulatedLevel.ts';
import { Simulation } from '../../simulator/simulation.ts';
import type { SimWorld } from '../../simulator/world.ts';
import type { SimPacket } from '../../simulator/worldEvent.ts';
import type { ClientsProgress } from '../compile/clients.ts';
import type { CompiledSystem } from '../compile/compiledSystem.ts';
import type { InitialChoices } from '../compile/initialStates.ts';
import { smallSystemOf } from '../explore/smallSystem.ts';
import { SystemInstance } from '../simulate/instance.ts';
import { holds, requireAll, requireKnownNames } from './conditions.ts';
import { BlockedError, ScenarioFollower } from './follower.ts';
import { type Command, type Condition, hostStep, patternOf, type Scenario } from './syntax.ts';

export interface ScenarioConfig {
  readonly hosts: number;
  readonly settings: Readonly<Record<string, SettingValue>>;
  readonly initial?: InitialChoices | undefined;
}

export interface ScenarioRun {
  readonly outcome: BehaviourOutcome;
  /** The line that could not be followed, or that violates a check, and why. */
  readonly problem: string | undefined;
  /** True if the simulator, or the explorer on its way to a waypoint, has found a violation. */
  readonly isViolated: boolean;
  readonly taken: readonly TakenStep[];
  readonly time: number;
  readonly clocks: readonly number[];
  readonly clients: ClientsProgress;
}

const MAX_WAYPOINT_STATES = 500_000;

/** Marks a state that meets the waypoint. It is posed as a violated invariant, so that the explorer stops there. */
const REACHED = { failed: 'the waypoint is not reached' };

class ExploredViolation extends BlockedError {}

export const instanceOf = (
  system: CompiledSystem,
  { hosts, settings, initial = {} }: ScenarioConfig,
  progress?: ClientsProgress,
): SystemInstance => new SystemInstance(system, hosts, settings, { initial, progress });

/** Throws a UsageError if the scenario has an unknown name. */
export function runScenario(
  system: CompiledSystem,
  { lines }: Pick<Scenario, 'lines'>,
  config: ScenarioConfig,
  level: Level,
): ScenarioRun {
  const instance = instanceOf(system, config);
  let location = 'The initial state:';
  let problem: string | undefined;
  let isViolated = false;
  let end = (): Omit<ScenarioRun, 'outcome' | 'problem' | 'isViolated'> => ({
    taken: [],
    time: 0,
    clocks: [],
    clients: {},
  });
  const driver: Driver = (world) => {
    const follower = new ScenarioFollower(world, instance);
    const interpreter = new Interpreter(world, follower, system, config);
    end = () => {
      const { taken, clocks, clients } = follower;
      return { taken, clocks, clients, time: world.time };
    };
    const forEachLine = (run: (command: Command) => void): void => {
      for (const line of lines) {
        location = line.location;
        run(line.command);
      }
    };
    try {
      const { snapshot } = follower.ghost;
      forEachLine((command) =>
        requireKnownNames(system, command, snapshot, instance.allClients, level),
      );
      forEachLine((command) => interpreter.run(command));
      world.checkAll();
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      problem = `${location}\n  ${error.message}`;
      isViolated = error instanceof ExploredViolation;
      if (!(error instanceof BlockedError)) throw new UsageError(problem);
    }
  };
  const outcome = instance.behaviours(level).drive?.(driver, { schedule: true, record: true });
  if (outcome === undefined) throw new TypeError(`${system.name} cannot be driven`);
  if (outcome.undecidedAction !== undefined)
    throw new UsageError(`${location}\n  ${formatUndecided(outcome.undecidedAction)}`);
  if (outcome.violation) problem = `${location}\n${outcome.violation.message}`;
  return { outcome, problem, isViolated: isViolated || outcome.violation !== undefined, ...end() };
}

class Interpreter<Payload, P extends SimPacket<Payload>> {
  readonly #world: SimWorld<Payload, P>;
  readonly #follower: ScenarioFollower<Payload, P>;
  readonly #system: CompiledSystem;
  readonly #config: ScenarioConfig;

  constructor(
    world: SimWorld<Payload, P>,
    follower: ScenarioFollower<Payload, P>,
    system: CompiledSystem,
    config: ScenarioConfig,
  ) {
    this.#world = world;
    this.#follower = follower;
    this.#system = system;
    this.#config = config;
  }

  run(command: Command): void {
    const follower = this.#follower;
    switch (command.kind) {
      case 'step':
        follower.take(command.step);
        break;
      case 'impossible':
        if (follower.isPossible(command.step))
          throw new BlockedError('This step is possible here.');
        break;
      case 'deliver':
        follower.deliver(command.hosts.length > 0 ? command.hosts : this.#world.names);
        break;
      case 'wait':
        follower.wait(command.ms);
        break;
      case 'reach':
        this.#reach(command.conditions);
        this.#expect(command.conditions);
        break;
      case 'expect':
        this.#expect(command.conditions);
        break;
      case 'heal':
        for (const [host, clock] of command.clocks.entries()) follower.setClock(host, clock);
        this.#heal(command.seed, command.without);
    }
  }

  #expect(conditions: readonly Condition[]): void {
    const { ghost, packets } = this.#follower;
    requireAll(this.#system, conditions, { snapshot: ghost.snapshot, packets });
  }

  #heal(seed: number, without: readonly string[]): void {
    const liveness = this.#world.expect();
    if (liveness === undefined)
      throw new UsageError(
        '`heal` checks liveness properties and `clients`, and the description has neither',
      );
    const lastClient = instanceOf(this.#system, this.#config, {}).clients.at(-1) ?? '';
    if (lastClient in this.#follower.clients)
      throw new UsageError(
        `\`heal\` needs ${lastClient} as a new client, so use the others before it`,
      );
    const { names } = this.#world;
    const silent = without.map((name) => names.indexOf(name));
    // Whether a condition holds is known only when the hosts die, which may be later.
    const isConditional = typeof this.#system.faults?.staysDown === 'function';
    if (!isConditional && liveness.mayDie?.(silent) === false)
      throw new BlockedError(`\`faults.staysDown\` does not let ${without.join(', ')} stay down.`);
    const simulation = new Simulation(this.#world, { seed: 0, steps: 0, faults: NO_FAULTS });
    simulation.heal({ seed, clocks: this.#follower.clocks, silent });
    if (simulation.livenessResult === 'undecided')
      throw new BlockedError('The liveness check stayed undecided.');
  }

  /** Takes a shortest path to a state in which the conditions hold, or to a violation if that is nearer. */
  #reach(conditions: readonly Condition[]): void {
    const follower = this.#follower;
    const small = smallSystemOf(instanceOf(this.#system, this.#config, follower.clients));
    const { constraint: _, ...options } = small;
    const model = new DescribedModel(small.refinement, {
      ...options,
      collects: [],
      checksOrder: false,
      ...startingAfter(follower.taken),
    });
    const earlier = follower.packets;
    const isReached = (s: DescribedState): boolean => {
      const packets = [...earlier, ...s.inFlight.all.map(({ value }) => value)];
      const observed = { snapshot: model.wholeOf(s).ghost.snapshot, packets };
      return conditions.every((condition) => holds(this.#system, condition, observed));
    };
    const search: Model<DescribedState, DescribedMove> = {
      name: model.name,
      initial: () => model.initial(),
      successors: (s, visit) => model.successors(s, visit),
      actionOf: ({ action }) => action,
      fingerprint: (s) => s,
      isSame: () => true,
      checkStep: () => model.checkStep(),
      checkState: (s) => model.checkState(s) ?? (isReached(s) ? REACHED : undefined),
    };
    const { counterexample, complete, depth } = explore(search, { maxStates: MAX_WAYPOINT_STATES });
    if (complete) throw new BlockedError('The explorer cannot reach this from here.');
    if (counterexample === undefined)
      throw new BlockedError(
        `None of the nearest ${showCount(MAX_WAYPOINT_STATES)} states, ${depth} steps deep, has this. Add a step or a nearer waypoint before it.`,
      );
    for (const { label, state } of counterexample.behaviour.steps) {
      const step = model.hosts.stepOf(label);
      const times =
        step && step.host >= 0 ? small.simulated?.timesOf?.(label.before.value) : undefined;
      if (step?.action === TICK)
        follower.wait(model.wholeOf(state).ghost.world.time - this.#world.time);
      else if (step) follower.take(patternOf({ ...hostStep(step), clock: times?.clock }));
    }
    // Only the explorer checks the packets in flight in every state.
    if (counterexample.violation !== REACHED)
      throw new ExploredViolation(
        `The explorer found a violation on the way:\n${explain(counterexample.violation, '  ')}`,
      );
  }
}
