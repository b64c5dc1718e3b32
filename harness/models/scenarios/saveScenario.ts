/** # A counterexample as a scenario */

import { UsageError } from '../../../impl/support/usageError.ts';
import { IDLE } from '../../../protocol/framework/action.ts';
import type { Driver } from '../../campaign/behaviour/behaviourRun.ts';
import type { BehaviourOutcome } from '../../campaign/behaviour/outcome.ts';
import { replaySchedule, type Schedule } from '../../campaign/behaviour/schedule.ts';
import type { HealPlan } from '../../simulator/faults/plan.ts';
import type { Level } from '../../simulator/simulatedLevel.ts';
import type { CompiledSystem } from '../compile/compiledSystem.ts';
import { InitialStates } from '../compile/initialStates.ts';
import { configurationOf } from '../compile/roles.ts';
import { decodePacket } from './follower.ts';
import { showAll } from './literals.ts';
import { instanceOf, runScenario, type ScenarioConfig } from './runScenario.ts';
import {
  formatFields,
  formatName,
  formatStep,
  hostStep,
  packetStep,
  parseScenario,
} from './syntax.ts';

/** The behaviour that is saved. `module` is the description's path, relative to the scenario. */
export interface SavedBehaviour {
  readonly config: unknown;
  readonly level: Level;
  readonly schedule: Schedule;
  readonly module: string;
}

/**
 * Returns the text of a scenario that ends as the schedule does. It has clock readings only if it needs them. Throws a
 * UsageError if no scenario repeats the behaviour.
 */
export function scenarioText(system: CompiledSystem, saved: SavedBehaviour): string {
  const config = saved.config as ScenarioConfig;
  let reason = '';
  for (const hasClocks of [false, true]) {
    const { steps, violation } = stepsOf(system, saved, hasClocks);
    const comment = violation ? [`# Violates: ${violation.clause.split('\n')[0]}`] : [];
    const text = [...comment, ...headerOf(system, saved), '', ...steps, ''].join('\n');
    const { outcome, problem } = runScenario(
      system,
      parseScenario('line', text),
      config,
      saved.level,
    );
    if (violation ? outcome.violation?.clause === violation.clause : problem === undefined)
      return text;
    reason = problem ?? 'Its steps have no violation.';
  }
  throw new UsageError(`no scenario repeats this behaviour, so keep its failure file. ${reason}`);
}

function headerOf(system: CompiledSystem, { config, level, module }: SavedBehaviour): string[] {
  const { hosts, settings, initial = {} } = config as ScenarioConfig;
  // A shrunk configuration may still have the choices of hosts that it has lost.
  const states = new InitialStates(system, configurationOf(system, hosts, settings));
  const { chosen } = states.withIndices(states.indicesOf(initial));
  const choices = Object.entries(chosen)
    .filter(([host]) => Object.hasOwn(initial, host))
    .map(([host, values]) => `${formatName(host)}(${values.map(showAll).join(', ')})`);
  return Object.entries({
    system: module.includes('#') ? JSON.stringify(module) : module,
    level: system.implementation && level === 'protocol' ? level : '',
    hosts,
    settings: formatFields(settings),
    initial: choices.join(', '),
  }).flatMap(([key, value]) => (value === '' ? [] : `${key}: ${value}`));
}

function stepsOf(
  system: CompiledSystem,
  { config, level, schedule }: SavedBehaviour,
  hasClocks: boolean,
): { readonly steps: readonly string[]; readonly violation: BehaviourOutcome['violation'] } {
  const instance = instanceOf(system, config as ScenarioConfig);
  const steps: string[] = [];
  let time = 0;
  const waitUntil = (later: number): void => {
    if (later > time) steps.push(`wait ${later - time}`);
    time = Math.max(time, later);
  };
  const driver: Driver = (world) => {
    let clock: number | undefined;
    world.listener = {
      event(event) {
        clock = hasClocks && event.type === 'step' ? event.clock : undefined;
        if (event.type !== 'send') return;
        if (!instance.allClients.includes(event.packet.src))
          throw new UsageError(
            'a scenario cannot have the messages of `strangers`, so keep the failure file',
          );
        steps.push(formatStep(packetStep('sends', decodePacket(world, event.packet))));
      },
      told({ host, action, packet, step: { chose = [] } }) {
        if (action === IDLE && !hasClocks) return;
        waitUntil(world.time);
        const who = world.names[host] as string;
        const step = hostStep({
          who,
          host,
          action,
          packet: packet && decodePacket(world, packet),
          sends: [],
          chose,
        });
        steps.push(formatStep({ ...step, clock }));
      },
      passed() {},
    };
    const onHeal = ({ seed, clocks, silent }: HealPlan): void => {
      world.listener = undefined;
      waitUntil(schedule.healsAt ?? 0);
      // A plan may propose hosts that `faults.staysDown` keeps up. Only a condition is evaluated later.
      const down: number[] = [];
      const mayDie =
        typeof system.faults.staysDown === 'function' ? undefined : world.expect()?.mayDie;
      for (const host of silent) if (mayDie?.([...down, host]) !== false) down.push(host);
      const dead = down.flatMap((host) => world.names[host] ?? []);
      const without = dead.length > 0 ? ` without ${dead.join(', ')}` : '';
      steps.push(`heal ${seed}${hasClocks ? ` at ${clocks.join(', ')}` : ''}${without}`);
    };
    const options = { onHeal, onSent() {}, signal: undefined, asWritten: true };
    replaySchedule(world, schedule, options);
  };
  const { violation } = instance.behaviours(level).drive?.(driver) ?? {};
  return { steps, violation };
}
