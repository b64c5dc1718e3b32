/**
 * # The coverage goals that a description names
 *
 * Every campaign must meet these, whatever its length and options. Other goals, such as a late packet, are the simulator's own.
 */

import { plural } from '../../../impl/support/counts.ts';
import type { SettingValue } from '../../../protocol/framework/described/handlers.ts';
import { actionOfHandler } from '../../../protocol/framework/described/names.ts';
import { VIEW_CHANGES } from '../../../refinement/framework/viewRefinement.ts';
import { RESTARTED, takenKey } from '../../campaign/coverage/coverage.ts';
import type { CampaignOptions } from '../../campaign/generation/settings.ts';
import type { FaultCounts } from '../../simulator/faults/faults.ts';
import { wrongStepGoal } from '../../simulator/mutation/wrongSteps.ts';
import { type CompiledSystem, handlersOf } from '../compile/compiledSystem.ts';
import { programsOf } from '../compile/roles.ts';
import { variedSettings } from '../compile/settings.ts';
import { handlesGoal, sendsGoal } from './hostComparison.ts';
import { STAYS_DOWN } from './progress.ts';

interface Config {
  readonly hosts: number;
  readonly settings: Readonly<Record<string, SettingValue>>;
}

/** These faults are possible only with `durable` and `strangers`, respectively. */
const NAMED_FAULTS: readonly (keyof FaultCounts)[] = [RESTARTED, 'a stranger lied'];

/** One goal for each listed size and each value of a setting, unless an option fixes it. */
export function configGoalsOf(
  system: CompiledSystem,
  config: Config | undefined,
  { hosts, settings = {} }: CampaignOptions,
): Readonly<Record<string, boolean>> {
  const goals: Record<string, boolean> = {};
  const { sizes } = system;
  if (hosts === undefined && sizes.length > 1) {
    for (const size of sizes)
      goals[`a behaviour has ${plural(size, 'host')}`] = size === config?.hosts;
  }
  for (const [name, values] of Object.entries(variedSettings(system))) {
    if (settings[name] !== undefined) continue;
    for (const value of values)
      goals[`the setting ${name} is ${value}`] = value === config?.settings[name];
  }
  return goals;
}

export function namedGoalsOf(system: CompiledSystem, options: CampaignOptions): readonly string[] {
  const invariants = {
    ...system.invariants,
    ...system.spec?.invariants,
    ...system.packetInvariants,
  };
  return [
    ...Object.keys(system.sometimes),
    ...Object.keys(invariants).map(wrongStepGoal),
    VIEW_CHANGES,
    STAYS_DOWN,
    ...Object.keys(configGoalsOf(system, undefined, options)),
    ...NAMED_FAULTS,
    ...Object.keys(system.messages).flatMap((type) => [sendsGoal(type), handlesGoal(type)]),
    ...[...handlersOf(system), ...system.collects].map(actionOfHandler).map(takenKey),
  ];
}

const EMPTY_FUNCTION = /^[\w$'"\s]*\([^()]*\)\s*(?:=>\s*)?\{(?:\s|\/\/.*\n|\/\*[^*]*\*\/)*\}$/;

/**
 * The actions of handlers with an empty body, which drop their messages on purpose. A handler without an effect does
 * not count as taken.
 */
export function emptyHandlersOf(system: CompiledSystem): readonly string[] {
  const handlers = programsOf(system).flatMap(({ on }) => Object.entries(on));
  const isEmpty = (type: string): boolean =>
    handlers.every(([name, handler]) => name !== type || EMPTY_FUNCTION.test(String(handler)));
  return handlers.flatMap(([type]) => (isEmpty(type) ? actionOfHandler(type) : []));
}
