/** # The parts of a verdict about the numbers of hosts that it covers, and about inferred invariants */

import { relative } from 'node:path';
import { fixedHostCount, flexibleRole } from '../../models/compile/roles.ts';
import type { InferredInvariant, Proved } from '../proof/outcome.ts';
import { type Claim, OTHER_NUMBERS } from './claim.ts';
import type { ClaimResult } from './proveClaim.ts';

const proofsOf = ({ results }: ClaimResult): readonly Proved[] =>
  results.flatMap(({ outcome }) => (outcome.verdict === 'proved' ? outcome : []));

/** The number of hosts from which every configuration is proved for all larger ones. */
export function leastHostsOf(result: ClaimResult): number | undefined {
  const bounds = proofsOf(result).flatMap(({ leastHosts }) => leastHosts ?? []);
  return bounds.length === result.claim.configurations.length ? Math.max(...bounds) : undefined;
}

const coversAll = ({ compiled }: Claim, least: number): boolean =>
  least === fixedHostCount(compiled) + 1;

export const formatAnyNumber = (claim: Claim, least: number): string =>
  `any number of hosts${coversAll(claim, least) ? '' : ` from ${least}`}`;

/** With roles, a proof for any number of hosts lets only one of them grow. */
export function scopeOfRoles({ compiled: { counts } }: Claim): readonly string[] {
  if (counts === undefined) return [];
  const flexible = flexibleRole(counts);
  const others = Object.keys(counts).flatMap((role) =>
    role === flexible ? [] : `${role} has ${counts[role]}`,
  );
  return [
    `The role ${flexible} has any number of hosts${others.map((each) => `; ${each}`).join('')}.`,
  ];
}

export const scopeOfStarts = ({ compiled: { initially } }: Claim): readonly string[] =>
  initially ? ['That `initially` allows some state is checked only for a few hosts.'] : [];

export function notProvedOf(result: ClaimResult): readonly string[] {
  const { claim } = result;
  const least = leastHostsOf(result);
  if (least === undefined) return claim.notProved;
  const smaller = coversAll(claim, least) ? [] : [`fewer than ${least} hosts`];
  return claim.notProved.flatMap((each) => (each === OTHER_NUMBERS ? smaller : each));
}

/** Why a proof has fallen back to fixed numbers of hosts. */
export function fallbackOf(result: ClaimResult): string | undefined {
  const { anyNumberFailure: failure } = result;
  if (failure === undefined || leastHostsOf(result) !== undefined) return undefined;
  const { location, message } = failure;
  return location === undefined ? message : `${relative('.', location)}: ${message}`;
}

export function formatFallback(result: ClaimResult): readonly string[] {
  const reason = fallbackOf(result);
  if (reason === undefined) return [];
  const { cause, hint } = result.anyNumberFailure ?? {};
  const mayGoOn =
    cause === 'solver' && result.unproved === undefined && inferredOf(result).length === 0;
  const advice = mayGoOn ? '`--hosts any` tries harder, and infers further invariants.' : hint;
  return ['There is no proof for any number of hosts:', `  ${reason}`, `  ${advice}`];
}

/** The invariants that any configuration has needed. */
export const inferredOf = (result: ClaimResult): readonly InferredInvariant[] => [
  ...new Map(
    proofsOf(result).flatMap(({ inferred = [] }) => inferred.map((each) => [each.source, each])),
  ).values(),
];

/** Pasted with its key, a table would replace the existing one, and with it the guarantees. */
export function formatSuggestion(invariants: readonly InferredInvariant[]): readonly string[] {
  const names = new Map<string, number>();
  const entryOf = ({ name, source }: InferredInvariant): string => {
    const count = (names.get(name) ?? 0) + 1;
    names.set(name, count);
    const key = `'${name.replaceAll(/['\\]/g, '')}${count > 1 ? ` (${count})` : ''}'`;
    return `  ${key}: ${source.replace(' => ', ' =>\n      ')},`;
  };
  return [...Map.groupBy(invariants, ({ table }) => table)].flatMap(([table, entries]) => [
    `Add to \`${table}\`:`,
    ...entries.map(entryOf),
  ]);
}
