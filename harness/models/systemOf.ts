/** # A compiled description as a `System`, which campaigns, the explorer and the command line use */
import { RESTART } from '../../refinement/framework/systemRefinement.ts';
import {
  type CampaignOptions,
  type CampaignSettings,
  withoutSetting,
} from '../campaign/generation/settings.ts';
import { withDeepSearch } from '../explorer/deep/campaignSearch.ts';
import { DescribedModel } from '../explorer/described/describedModel.ts';
import { temporalCheck } from '../explorer/described/temporalCheck.ts';
import type { SystemExploration } from '../explorer/exploration.ts';
import { explorationOf } from '../explorer/smallSystem.ts';
import type { Level } from '../simulator/simulatedLevel.ts';
import type { CompiledSystem } from './compile/compiledSystem.ts';
import { assumesMinority, restrictedByFaults } from './compile/failureModel.ts';
import { PurityCheck } from './compile/purityCheck.ts';
import { hostNames } from './compile/roles.ts';
import { resolveSettings, settingOptionsOf, variedSettings } from './compile/settings.ts';
import { smallSystemOf } from './explore/smallSystem.ts';
import { FROM_SETTING, Scenarios } from './scenarios/scenarios.ts';
import { callModelOf, serverDefinitionOf, serviceTypeOf, traceOf } from './serve/serving.ts';
import { storesOf } from './serve/stores.ts';
import { campaignOf } from './simulate/campaign.ts';
import { SystemInstance } from './simulate/instance.ts';
import type { System } from './system.ts';

/** `file` is the module that has the description. */
export function systemOf(
  compiled: CompiledSystem,
  file = '',
): {
  readonly system: System & Required<Pick<System, 'exploration' | 'scenarios'>>;
  readonly exploration: SystemExploration;
} {
  const { name, about, implementation, durable, clients } = compiled;
  const scenarios = new Scenarios(compiled, file);
  const campaignAt = (level: Level, triesMinority: boolean) =>
    scenarios.withOption(campaignOf(compiled, level, triesMinority));
  const levels: readonly Level[] = implementation ? ['impl', 'protocol'] : ['protocol'];
  const campaigns = levels.map((level) => ({
    ...campaignAt(level, false),
    withMinorityDown: (options: CampaignOptions) =>
      assumesMinority(compiled, options) ? campaignAt(level, true) : undefined,
  }));
  const exploration = explorationOf({
    name,
    hosts: compiled.sizes,
    settings: { ...settingOptionsOf(compiled), ...(scenarios.hasOption && FROM_SETTING) },
    fixed: (settings) => scenarios.fixed(settings),
    values: variedSettings(compiled),
    namesOf: (hosts) => hostNames(compiled, hosts),
    small: (...args) => exploredSystemOf(compiled, scenarios, ...args),
    modelOf: (refinement, options) => new DescribedModel(refinement, options),
    livenessOf: ({ temporal }) => temporal && ((model) => temporalCheck(model, temporal)),
  });
  const type = serviceTypeOf(name);
  const system = {
    name,
    about,
    compiled,
    scenarios,
    campaigns: withDeepSearch(campaigns, exploration, variedSettings(compiled)),
    exploration: async () => exploration,
    induction: async () => (await import('./induction.ts')).inductionOf(compiled),
    ...(implementation && {
      serving: serverDefinitionOf(compiled),
      traces: { [type]: traceOf(compiled) },
      ...(durable && { stores: { [type]: storesOf(compiled) } }),
    }),
    ...(clients && { histories: { [type]: () => callModelOf(compiled, clients) } }),
  };
  return { system, exploration };
}

/** The system for the explorer. `options` has the description's settings, and may have `from` and `faults`. */
function exploredSystemOf(
  system: CompiledSystem,
  scenarios: Scenarios,
  hosts: readonly string[],
  options: CampaignSettings,
  isSampled: boolean,
) {
  const [restricted, others, withoutFaults] = restrictedByFaults(system, options, isSampled);
  const { settings = {} } = scenarios.hasOption
    ? withoutSetting({ settings: others }, 'from')
    : { settings: others };
  const leadIn = scenarios.leadIn(hosts.length, options);
  const instance = new SystemInstance(restricted, hosts, resolveSettings(system, settings), {
    ...(!isSampled && { purity: new PurityCheck(system.name, 'explorer') }),
    initial: leadIn?.initial,
    progress: leadIn?.clients,
  });
  const small = { ...smallSystemOf(instance, isSampled), withoutFaults };
  if (leadIn === undefined || small.named === undefined) return small;
  return {
    ...small,
    ...leadIn.options,
    named: {
      ...small.named,
      scenario: leadIn.sentence,
      hasRestarted: leadIn.taken.some(({ action }) => action === RESTART),
    },
  };
}
