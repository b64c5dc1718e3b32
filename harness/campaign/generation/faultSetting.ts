/** # The option `--faults`, which restricts the fault phase of each behaviour */
import { RESTART } from '../../../refinement/framework/systemRefinement.ts';
import {
  type FaultCounts,
  type FaultPlan,
  LINK_FAULTS,
  NO_FAULTS,
  RESTART_FAULTS,
} from '../../simulator/faults/faults.ts';
import type { AnyCampaignService } from '../services.ts';
import { type CampaignOptions, type SettingDefinition, withoutSetting } from './settings.ts';

interface FaultKind {
  /** The fields of a plan that cause it. */
  readonly fields: readonly (keyof FaultPlan)[];
  /** The counters that it may raise. */
  readonly counters: readonly (keyof FaultCounts)[];
}

/** A kind that programs also have has the same name here. */
export const HOST_FAULTS: Readonly<Record<string, FaultKind>> = {
  loss: { fields: ['loss'], counters: ['a packet was lost'] },
  duplication: { fields: ['duplication'], counters: ['a packet was repeated'] },
  delay: {
    fields: ['latency', 'straggling'],
    counters: ['a packet was late', 'a packet overtook another'],
  },
  partition: { fields: ['partition'], counters: [...LINK_FAULTS, 'a host was cut off'] },
  pause: { fields: ['pause'], counters: ['a host paused', 'a packet overtook another'] },
  crash: { fields: ['restart', 'restartAfterSending'], counters: RESTART_FAULTS },
  drift: { fields: ['drift', 'skew'], counters: [] },
  jump: {
    fields: ['jump', 'jumpBy'],
    counters: ['a clock was set forward', 'a clock was set back'],
  },
  stranger: {
    fields: ['stranger'],
    counters: [
      'a stranger sent malformed bytes',
      'a stranger repeated a host',
      'a stranger sent something huge',
      'a stranger lied',
    ],
  },
};

/** The fields of a configuration that inject faults whatever the plan's rates are, with the kinds that they inject. */
const CONFIG_FAULTS: Readonly<Record<string, readonly string[]>> = {
  followUpRate: ['partition'],
  overloadedHost: ['loss', 'delay'],
  quietPhases: ['pause'],
};

export const faultSetting = (kinds: readonly string[]): SettingDefinition => ({
  takes: 'name',
  about: `only these faults, separated by commas, or none: ${kinds.join(', ')}`,
  values: () => kinds,
});

/** The kinds that `--faults` names, or `undefined` without that option. */
export const chosenFaults = ({ settings }: CampaignOptions): readonly string[] | undefined =>
  settings?.['faults']
    ?.toString()
    .split(',')
    .filter((kind) => kind !== 'none');

const LIVENESS_REMARK =
  '--faults does not restrict the liveness check, which drops the packets in flight and may silence hosts.';

/** Adds the option `--faults` to a campaign of hosts. */
export function withFaultSetting(service: AnyCampaignService): AnyCampaignService {
  const kinds = Object.keys(HOST_FAULTS);
  const setting = faultSetting(kinds);
  const about = `${setting.about}; \`--faults list\` lists those of a level`;
  return {
    ...service,
    settings: { ...service.settings, faults: { ...setting, about } },
    optionErrors: (options) => [
      ...service.optionErrors(withoutSetting(options, 'faults')),
      ...(chosenFaults(options) ?? [])
        .filter((kind) => !kinds.includes(kind))
        .map(
          (kind) => `unknown fault "${kind}"; the level ${service.level} has: ${kinds.join(', ')}`,
        ),
    ],
    remarks: (options) => [
      ...service.remarks(options),
      ...(chosenFaults(options) === undefined ? [] : [LIVENESS_REMARK]),
    ],
    never(options) {
      const possible = countersOf(chosenFaults(options) ?? kinds);
      const impossible = countersOf(kinds).filter((counter) => !possible.includes(counter));
      const actions = chosenFaults(options)?.includes('crash') === false ? [RESTART] : [];
      return [...(service.never?.(options) ?? []), ...impossible, ...actions];
    },
    shapes(options) {
      const chosen = chosenFaults(options);
      const testCases = service.shapes(withoutSetting(options, 'faults'));
      if (chosen === undefined) return testCases;
      return testCases.map(({ config, plan }) => ({
        config: restrictConfig(config, chosen),
        plan: { ...plan, faults: restrict(plan.faults, chosen) },
      }));
    },
  };
}

const countersOf = (kinds: readonly string[]): readonly string[] =>
  kinds.flatMap((kind) => HOST_FAULTS[kind]?.counters ?? []);

function restrict(faults: FaultPlan, kinds: readonly string[]): FaultPlan {
  const fields = new Set<string>(kinds.flatMap((kind) => HOST_FAULTS[kind]?.fields ?? []));
  const chosen = Object.entries(faults).filter(([field]) => fields.has(field));
  return { ...NO_FAULTS, ...Object.fromEntries(chosen) };
}

function restrictConfig(config: unknown, kinds: readonly string[]): unknown {
  const isAllowed = (field: string): boolean =>
    CONFIG_FAULTS[field]?.every((kind) => kinds.includes(kind)) ?? true;
  return Object.fromEntries(Object.entries(Object(config)).filter(([field]) => isAllowed(field)));
}
