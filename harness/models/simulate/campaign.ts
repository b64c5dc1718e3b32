/** # The campaign of a described system: its configurations, plans and coverage goals */
import * as fc from 'fast-check';
import { z } from '../../../impl/zod.ts';
import {
  type ClockBounds,
  clockBounds,
  type SettingValue,
} from '../../../protocol/framework/described/handlers.ts';
import { QUORUM_ORDER } from '../../../protocol/framework/described/quorum.ts';
import { MAX_PENDING_PACKETS } from '../../../refinement/framework/pendingPackets.ts';
import { startingWith } from '../../campaign/behaviour/behaviour.ts';
import { type BehaviourStart, startSchema } from '../../campaign/behaviour/schedule.ts';
import { withFaultSetting } from '../../campaign/generation/faultSetting.ts';
import { DEFAULT_STEPS, plans } from '../../campaign/generation/plans.ts';
import type { CampaignOptions } from '../../campaign/generation/settings.ts';
import {
  type AnyCampaignService,
  anyService,
  type CampaignService,
} from '../../campaign/services.ts';
import type { Plan } from '../../simulator/faults/plan.ts';
import { Random } from '../../simulator/random.ts';
import type { Level } from '../../simulator/simulatedLevel.ts';
import { type ClientsProgress, clientsProgress } from '../compile/clients.ts';
import { type CompiledSystem, hasChecks } from '../compile/compiledSystem.ts';
import { DEFAULT_DRIFT } from '../compile/describedProtocol.ts';
import { formatFailureModel, formatTolerance } from '../compile/failureModel.ts';
import { type InitialChoices, InitialStates } from '../compile/initialStates.ts';
import { PurityCheck } from '../compile/purityCheck.ts';
import { configurationOf } from '../compile/roles.ts';
import { optionErrorsOf, resolveSettings, settingOptionsOf } from '../compile/settings.ts';
import { mapValues } from '../compile/tables.ts';
import { MAX_CLIENTS, MAX_HOSTS } from '../validate/numbers.ts';
import { SystemInstance, specifiesOnlyPackets } from './instance.ts';
import { configGoalsOf, emptyHandlersOf, namedGoalsOf } from './namedGoals.ts';
import { withPurityCheck } from './pureBehaviours.ts';

/** A default campaign tries this many behaviours for a rare coverage goal, or a rare bug of an implementation. */
const DEFAULT_RUNS = 2_000;
/** The deep search finds rarer bugs of a protocol at less cost. */
const ENOUGH_RUNS = 600;

/** A configuration of a described system. */
interface Config {
  readonly hosts: number;
  readonly settings: Readonly<Record<string, SettingValue>>;
  /** The choices that hosts make in `initial`, if any. */
  readonly initial?: InitialChoices | undefined;
  /** Replaces `clients.count`. */
  readonly crowd?: number | undefined;
  /** The scenario with which a random behaviour starts, if any. */
  readonly start?: (BehaviourStart & { readonly clients: ClientsProgress }) | undefined;
}

const RECENT_PAIRS = `Random behaviours check \`pairInvariants\` for the latest ${MAX_PENDING_PACKETS} packets that may still arrive.`;

/** Random behaviours check pending packets only in some states. For a size that is not listed, that must do. */
function explorerChecksOf(system: CompiledSystem, { hosts }: CampaignOptions): readonly string[] {
  const isListed = hosts === undefined || system.sizes.includes(hosts);
  return [
    ...(hasChecks(system.pairInvariants) ? ['pairInvariants'] : []),
    ...(hasChecks(system.packetInvariants) && isListed ? ['packetInvariants'] : []),
  ];
}

const settingValue = z.union([z.number(), z.string(), z.boolean()]);

export function campaignOf(
  system: CompiledSystem,
  level: Level,
  triesMinority: boolean,
): AnyCampaignService {
  const purity = new PurityCheck(system.name, 'campaign');
  const { clients } = system;
  const campaign: CampaignService<Config> = {
    name: system.name,
    level,
    runs: DEFAULT_RUNS,
    ...(level === 'protocol' && { enoughRuns: ENOUGH_RUNS }),
    specifiesOnlyPackets: specifiesOnlyPackets(system),
    settings: settingOptionsOf(system),
    optionErrors: (options) => optionErrorsOf(system, options),
    namedGoals: (options) => namedGoalsOf(system, options),
    assumptions: () => [formatFailureModel(system) ?? [], formatTolerance(system) ?? []].flat(),
    explorerChecks: (options) => explorerChecksOf(system, options),
    configGoals: (config: Config, options) => configGoalsOf(system, config, options),
    remarks: () => [
      ...(hasChecks(system.pairInvariants) ? [RECENT_PAIRS] : []),
      ...(system.collects.length > 0 ? [QUORUM_ORDER] : []),
    ],
    config: z.strictObject({
      hosts: z.int().min(1).max(MAX_HOSTS),
      settings: z.record(z.string(), settingValue),
      initial: z.record(z.string(), z.array(settingValue)).optional(),
      crowd: z.int().min(1).max(MAX_CLIENTS).optional(),
      start: startSchema.extend({ clients: clientsProgress }).optional(),
    }),
    usual: { hosts: Math.min(...system.sizes), settings: resolveSettings(system, {}) },
    shapes: (options) => testCasesOf(system, options),
    ...(clients && {
      crowds: {
        defaultClients: clients.count,
        descriptionAlone: (config) =>
          campaignOf(system, 'protocol', triesMinority).behaviours(config),
      },
    }),
    behaviours({ hosts, settings, start, crowd, initial = system.initially && {} }) {
      const sized =
        clients && crowd ? { ...system, clients: { ...clients, count: crowd } } : system;
      const instance = new SystemInstance(sized, hosts, settings, {
        initial,
        purity,
        progress: start?.clients,
      });
      instance.triesMinority = triesMinority;
      const behaviours = instance.behaviours(level);
      return withPurityCheck(start ? startingWith(behaviours, start) : behaviours, purity);
    },
  };
  const service = { ...anyService(campaign), never: () => emptyHandlersOf(system) };
  // A setting of the description takes precedence over an option of the same name.
  return 'faults' in system.settings ? service : withFaultSetting(service);
}

const testCasesOf = (
  system: CompiledSystem,
  { hosts, settings: fixed = {}, steps = DEFAULT_STEPS }: CampaignOptions,
) =>
  fc
    .record({
      config: fc.record({
        hosts:
          hosts === undefined ? fc.constantFrom(...weightSizes(system.sizes)) : fc.constant(hosts),
        settings: fc.record(
          mapValues(system.settings, (values, name) =>
            fixed[name] === undefined
              ? fc.constantFrom(...(system.onlyIfAsked.includes(name) ? [values[0]] : values))
              : fc.constant(fixed[name]),
          ),
        ),
      }),
      plan: plans(steps).map((plan) =>
        system.strangers ? plan : { ...plan, faults: { ...plan.faults, stranger: 0 } },
      ),
    })
    .map(({ config, plan }): { config: Config; plan: Plan } => {
      const configuration = configurationOf(system, config.hosts, config.settings);
      const initial = new InitialStates(system, configuration).sample(new Random(~plan.seed));
      return {
        config: initial ? { ...config, initial } : config,
        plan: withClocks(plan, clockBounds(system, configuration)),
      };
    });

/** Makes the first size twice as likely as all others together, because the author considers it the most revealing. */
const weightSizes = ([first, ...others]: readonly [number, ...number[]]): readonly number[] =>
  others.length === 0 ? [first] : others.flatMap((other) => [first, first, other]);

/** Limits the clock faults of a plan to the bounds in the description. */
function withClocks(plan: Plan, bounds: ClockBounds | undefined): Plan {
  if (bounds === undefined) return plan;
  const { faults } = plan;
  const { drift = faults.drift, skew = faults.skew, jump = 0 } = bounds;
  return {
    ...plan,
    faults: {
      ...faults,
      // Plans have a drift of at most DEFAULT_DRIFT, so it is scaled up for a larger bound.
      drift:
        drift > DEFAULT_DRIFT
          ? (faults.drift * drift) / DEFAULT_DRIFT
          : Math.min(faults.drift, drift),
      skew: Math.min(faults.skew, skew),
      jump: jump === 0 ? 0 : faults.jump,
      jumpBy: jump,
    },
  };
}
