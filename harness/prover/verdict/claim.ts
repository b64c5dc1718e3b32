/** # The claim to prove: a system in each of its configurations */
import { plural, showCount } from '../../../impl/commandLine/counts.ts';
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import type { SettingValue } from '../../../protocol/framework/described/handlers.ts';
import type { CampaignOptions } from '../../search/campaign/generation/settings.ts';
import { combinations, countCombinations, nameWith } from '../../search/explorer/combinations.ts';
import { defineSystem, resolveSettings, variedSettings } from '../../system/defineSystem.ts';
import { type AnyDescription, settingValuesOf } from '../../system/description.ts';
import { sizesOf } from '../../system/roles.ts';
import { campaignAt, type System } from '../../system/system.ts';
import { checkNumbers, validateDescription } from '../../system/validateDescription.ts';
import { describedSubject } from '../systems/described.ts';
import type { Subject } from '../systems/subject.ts';

/** Selects the configurations to prove. */
export interface ProofSelection {
  /** The numbers of hosts, counting all roles. Default: every number that the description lists. */
  readonly hosts?: number | readonly number[] | undefined;
  /** Fixes these settings. The others take all their values, or only the first if they are `onlyIfAsked`. */
  readonly settings?: Readonly<Record<string, number | string | boolean | undefined>> | undefined;
}

export interface Configuration {
  /** Such as `3 hosts, durable true`. */
  readonly name: string;
  readonly hosts: number;
  readonly settings: Readonly<Record<string, SettingValue>>;
  /** Restricts a campaign to this configuration. */
  readonly campaignOptions: CampaignOptions;
  subject(): Subject;
}

export interface Claim {
  readonly system: System;
  /** Fewest hosts first, so that counterexamples are small. */
  readonly configurations: readonly Configuration[];
  readonly notProved: readonly string[];
  /** The actions that wait for a time in campaigns. */
  readonly timedActions: readonly string[];
  /** The system in which to search for a reachable violation. */
  searchedSystem(): System;
}

const MAX_CONFIGURATIONS = 1_000;
const LOCK_HOSTS = 3;
const LOCK_MODES = [
  { durable: false, compatible: false },
  { durable: true, compatible: false },
  { durable: false, compatible: true },
];
const OTHER_SIZES = 'other numbers of hosts';

/** Throws a UsageError if the prover cannot read this kind of system, or if the selection is invalid. */
export async function claimOf(system: System, selection: ProofSelection): Promise<Claim> {
  const { name, campaigns, description, exploration, hasOriginal } = Object(system);
  if (!Array.isArray(campaigns))
    throw new UsageError('prove needs a system: pass it what defineSystem returns');
  if (description !== undefined && exploration !== undefined)
    return describedClaim(system, description, selection);
  if (hasOriginal && system === (await import('../../services/lock/system.ts')).system)
    return lockClaim(system, selection);
  const commands = exploration
    ? '`ironfleet campaign` and `ironfleet explore`'
    : '`ironfleet campaign`';
  throw new UsageError(
    `${name} cannot be proved: the prover reads only the built-in lock and descriptions made with defineSystem; test it with ${commands}`,
  );
}

function describedClaim(
  system: System,
  original: AnyDescription,
  selection: ProofSelection,
): Claim {
  const description = validateDescription(original);
  const values = settingValuesOf(description);
  const fixed = fixedSettings(system, selection, Object.keys(values));
  const sizes = selectedSizes(system, selection.hosts ?? sizesOf(description));
  const varied = Object.entries(variedSettings(description)).filter(
    ([name]) => !Object.hasOwn(fixed, name),
  );
  const count = sizes.length * countCombinations(varied);
  if (count > MAX_CONFIGURATIONS) {
    throw new UsageError(
      `${system.name} has ${showCount(count)} configurations, and one run proves at most ${showCount(MAX_CONFIGURATIONS)}; fix some settings`,
    );
  }
  const narrowed = Object.entries(values).filter(
    ([name, { length }]) => length > 1 && !varied.some(([other]) => other === name),
  );
  const { actions = {}, timers = {} } = description;
  // A liveness violation would end the search, and says nothing about the claim.
  const { eventually, within, ...withoutLiveness } = original;
  return {
    system,
    configurations: sizes.flatMap((hosts) =>
      combinations(varied, count).map((chosen) => {
        const settings = resolveSettings(description, { ...fixed, ...chosen });
        return {
          name: nameWith(plural(hosts, 'host'), settings),
          hosts,
          settings,
          campaignOptions: { hosts, settings },
          subject: () => describedSubject(original, hosts, settings),
        };
      }),
    ),
    notProved: [
      ...(['eventually', 'sometimes', 'implementation'] as const).flatMap((part) =>
        description[part] === undefined ? [] : `\`${part}\``,
      ),
      OTHER_SIZES,
      ...narrowed.map(([name]) => `other values of ${name}`),
    ],
    timedActions: [
      ...Object.keys(timers),
      ...Object.keys(actions).filter((name) => typeof actions[name] === 'object'),
    ],
    searchedSystem: () => defineSystem(withoutLiveness as never),
  };
}

async function lockClaim(system: System, selection: ProofSelection): Promise<Claim> {
  const { lockSubject } = await import('../systems/lock.ts');
  const { COMPATIBLE_NOT_DURABLE } = await import('../../services/lock/campaign.ts');
  const fixed = fixedSettings(system, selection, ['durable', 'compatible']);
  const modes = LOCK_MODES.filter((mode) =>
    Object.entries(mode).every(([name, value]) => (fixed[name] ?? value) === value),
  );
  if (modes.length === 0) throw new UsageError(COMPATIBLE_NOT_DURABLE);
  return {
    system,
    configurations: selectedSizes(system, selection.hosts ?? LOCK_HOSTS).flatMap((hosts) =>
      modes.map((mode) => ({
        name: nameWith(plural(hosts, 'host'), mode),
        hosts,
        settings: mode,
        campaignOptions: {
          hosts,
          compatible: mode.compatible,
          settings: { durable: mode.durable },
        },
        subject: () => lockSubject(hosts, mode),
      })),
    ),
    notProved: [
      ...['progress', 'the implementation', OTHER_SIZES],
      ...(modes.length < LOCK_MODES.length ? ['other modes'] : []),
    ],
    timedActions: [],
    searchedSystem: () => system,
  };
}

function selectedSizes(system: System, hosts: number | readonly number[]): readonly number[] {
  const sizes = [...new Set([hosts].flat())].sort((a, b) => a - b);
  if (sizes.length === 0) throw new UsageError('hosts must list at least one number');
  const campaign = campaignAt(system, 'protocol');
  const [problem] = sizes.flatMap(
    (size) => checkNumbers({ hosts: size }) ?? campaign.objections({ hosts: size }),
  );
  if (problem !== undefined) throw new UsageError(problem);
  return sizes;
}

function fixedSettings(
  system: System,
  { settings = {} }: ProofSelection,
  names: readonly string[],
): Readonly<Record<string, SettingValue>> {
  const fixed: Record<string, SettingValue> = {};
  for (const [name, value] of Object.entries(settings)) {
    if (!names.includes(name)) {
      const known = names.join(', ') || 'none';
      throw new UsageError(`${system.name} has no setting ${name}; it has ${known}`);
    }
    if (value !== undefined) fixed[name] = value;
  }
  return fixed;
}
