/** # The claim to prove: a described system in each of its configurations */

import { plural, showCount } from '../../../impl/support/counts.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import type { SettingValue } from '../../../protocol/framework/described/handlers.ts';
import { actionOfHandler } from '../../../protocol/framework/described/names.ts';
import type { CampaignOptions } from '../../campaign/generation/settings.ts';
import { combinations, countCombinations, nameWith } from '../../explorer/combinations.ts';
import {
  type CompiledSystem,
  hasChecks,
  livenessPartsOf,
} from '../../models/compile/compiledSystem.ts';
import { resolveSettings, variedSettings } from '../../models/compile/settings.ts';
import { campaignAt, type System } from '../../models/system.ts';
import { systemOf } from '../../models/systemOf.ts';
import { checkNumbers } from '../../models/validate/numbers.ts';
import type { ParameterizedOptions } from '../parameterized/induction.ts';
import type { Checks } from '../proof/checks.ts';
import { checksOf, describedSubject } from '../systems/described.ts';
import type { Subject } from '../systems/subject.ts';

export const PROPERTIES = ['safety', 'liveness', 'invariants'] as const;

/** Selects the configurations to prove. */
export interface ProofSelection {
  /**
   * The numbers of hosts, counting all roles. Default: any number if that can be proved, and else each that the
   * description lists. `'any'` accepts no less. The lock, RSL and SHT are proved for any number; these are for the search
   * that follows a failed proof.
   */
  readonly hosts?: number | readonly number[] | 'any' | undefined;
  /** Whether to infer further invariants if those of the description do not suffice. Default: true. */
  readonly infer?: boolean | undefined;
  /** Fixes these settings. The others take all their values, or only the first if they are `onlyIfAsked`. */
  readonly settings?: Readonly<Record<string, number | string | boolean | undefined>> | undefined;
  /**
   * Proves only this. Default: safety and liveness. Only the safety of a description can be proved, so one with
   * `eventually` needs `'safety'`. One with `clients` needs `'invariants'`, which also leaves out the linearizability of
   * their history. Liveness alone presupposes the safety proof, so its verdict is `PARTIAL`.
   */
  readonly property?: (typeof PROPERTIES)[number] | undefined;
  /** If false, an undecided proof, or an unproved `eventually` or `clients`, is only a note. Default: true. */
  readonly strict?: boolean | undefined;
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
  readonly compiled: CompiledSystem;
  /** Fewest hosts first, so that counterexamples are small. */
  readonly configurations: readonly Configuration[];
  readonly notProved: readonly string[];
  /** Whether a proof for any number of hosts is required, preferred, or not tried. */
  readonly extent: 'any' | 'any if possible' | 'fixed';
  readonly inference: ParameterizedOptions['inference'];
  readonly checks: Checks;
  /** The checks that `--only` selects. */
  readonly only?: Checks | undefined;
  /** The actions that wait for a time in campaigns. */
  readonly timedActions: readonly string[];
  /** The system in which to search for a reachable violation. */
  searchedSystem(): System;
}

export const OTHER_NUMBERS = 'other numbers of hosts';

const MAX_CONFIGURATIONS = 1_000;

/** Throws a UsageError if the prover cannot read this kind of system, or if the selection is invalid. */
export function claimOf(system: System, selection: ProofSelection): Claim {
  const { name, campaigns, compiled, exploration } = Object(system);
  if (!Array.isArray(campaigns))
    throw new UsageError('prove needs a system: pass it what defineSystem returns');
  if (compiled !== undefined) return describedClaim(system, compiled, selection);
  const commands = exploration
    ? '`ironfleet campaign` and `ironfleet explore`'
    : '`ironfleet campaign`';
  throw new UsageError(
    `${name} cannot be proved: the prover reads only lock, rsl, sht and descriptions made with defineSystem; test it with ${commands}`,
  );
}

function describedClaim(
  system: System,
  compiled: CompiledSystem,
  selection: ProofSelection,
): Claim {
  const values = compiled.settings;
  const fixed = fixedSettings(system, selection, Object.keys(values));
  const sizes = selectedSizes(system, listedHosts(selection) ?? compiled.sizes);
  const isSingle = sizes.every((size) => size === 1);
  const byDefault = selection.hosts === undefined && !isSingle ? 'any if possible' : 'fixed';
  const varied = Object.entries(variedSettings(compiled)).filter(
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
  const { actions, timers, clients, sometimes, implementation } = compiled;
  // A liveness violation would end the search, and says nothing about the claim.
  const { within: _, ...others } = compiled;
  const withoutLiveness = { ...others, eventually: {}, eventuallyAlways: {}, leadsTo: {} };
  return {
    system,
    compiled,
    configurations: sizes.flatMap((hosts) =>
      combinations(varied, count).map((chosen) => {
        const settings = resolveSettings(compiled, { ...fixed, ...chosen });
        return {
          name: nameWith(plural(hosts, 'host'), settings),
          hosts,
          settings,
          campaignOptions: { hosts, settings },
          subject: () => describedSubject(compiled, hosts, settings),
        };
      }),
    ),
    notProved: [
      ...(clients ? ['linearizability and progress of `clients`'] : []),
      ...livenessPartsOf(compiled).map((part) => `\`${part}\``),
      ...(hasChecks(sometimes) ? ['`sometimes`'] : []),
      ...(implementation ? ['`implementation`'] : []),
      OTHER_NUMBERS,
      ...narrowed.map(([name]) => `other values of ${name}`),
    ],
    extent: selection.hosts === 'any' ? 'any' : byDefault,
    inference: selection.infer === false ? undefined : 'first',
    checks: checksOf(compiled),
    timedActions: [
      ...Object.keys(timers),
      ...Object.keys(actions).filter((name) => typeof actions[name] === 'object'),
    ].map(actionOfHandler),
    searchedSystem: () => systemOf(withoutLiveness).system,
  };
}

export const listedHosts = ({ hosts }: ProofSelection) => (hosts === 'any' ? undefined : hosts);

/** Sorts the numbers of hosts. Throws a UsageError if the system cannot have one of them. */
export function selectedSizes(
  system: System,
  hosts: number | readonly number[],
): readonly number[] {
  const sizes = [...new Set([hosts].flat())].sort((a, b) => a - b);
  if (sizes.length === 0) throw new UsageError('hosts must list at least one number');
  const campaign = campaignAt(system, 'protocol');
  const [problem] = sizes.flatMap(
    (size) => checkNumbers({ hosts: size }) ?? campaign.optionErrors({ hosts: size }),
  );
  if (problem !== undefined) throw new UsageError(problem);
  return sizes;
}

/** The settings that the selection fixes. Throws a UsageError if one is not among the `names`. */
export function fixedSettings(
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
