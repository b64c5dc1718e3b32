/** # The verdict of a proof: its exact claim, its assumptions, and what it leaves out */

import { relative } from 'node:path';
import { plural } from '../../../impl/support/counts.ts';
import { firstItems } from '../../campaign/firstItems.ts';
import { nameWith } from '../../explorer/combinations.ts';
import type { CompiledSystem } from '../../models/compile/compiledSystem.ts';
import { formatFailureModel } from '../../models/compile/failureModel.ts';
import type { Checks } from '../proof/checks.ts';
import type { Proved, Undecided } from '../proof/outcome.ts';
import { STRANGER_SCOPE } from '../systems/subject.ts';
import { formatChecks } from './checkReport.ts';
import { counterexampleJson } from './counterexample.ts';
import {
  fallbackOf,
  formatAnyNumber,
  formatFallback,
  formatSuggestion,
  inferredOf,
  leastHostsOf,
  notProvedOf,
  scopeOfRoles,
  scopeOfStarts,
} from './extentReport.ts';
import type { ClaimResult, ConfigurationResult } from './proveClaim.ts';

export const trustInProver = (solver: string): string =>
  `${solver} and the prover's interpreter are correct`;

function assumptionsOf({ claim, solver, results }: ClaimResult): readonly string[] {
  const { clients, strangers } = claim.compiled;
  const bits = results.flatMap(({ outcome }) =>
    outcome.verdict === 'proved' ? outcome.counterBits : [],
  );
  const counters = `counters, which change by at most a constant in a step, change by less than 2^${Math.min(...bits)} in all`;
  return [
    ...(bits.length > 0 ? [counters] : []),
    ...(results.some(({ scope }) => scope.includes(STRANGER_SCOPE))
      ? ['strangers never send -0']
      : []),
    ...(clients && !strangers
      ? [
          'the numbers that clients send are safe integers, and not -0',
          'a destination that is no host is a client',
        ]
      : []),
    ...(results.some(({ outcome }) => 'isParameterized' in outcome)
      ? [
          'no name of a host is empty; none that is a key of a record is an integer or inherited, as `constructor` is',
        ]
      : []),
    trustInProver(solver),
  ];
}

export const section = (heading: string, items: readonly string[]): readonly string[] =>
  items.length === 0 ? [] : [heading, ...items.map((item) => `  ${item}`)];

const MAX_BRIEF_ITEMS = 6;

const briefSection: typeof section = (heading, items) =>
  section(heading, firstItems(items, MAX_BRIEF_ITEMS));

/** Lists the items of several proofs. An item that some lack gets the labels of those that have it. */
export const mergeItems = <Proof>(
  proofs: readonly Proof[],
  itemsOf: (proof: Proof) => readonly string[],
  labelOf: (proof: Proof) => string | number,
): readonly string[] =>
  [...new Set(proofs.flatMap(itemsOf))].map((item) => {
    const having = proofs.filter((proof) => itemsOf(proof).includes(item));
    return having.length === proofs.length ? item : `${item} [${having.map(labelOf).join(', ')}]`;
  });

/** The word PROVED appears only if every configuration is proved. */
export function formatVerdict(result: ClaimResult, showsTypes = false, isBrief = false): string {
  const { claim, results, unproved } = result;
  if (unproved === undefined)
    return (
      claim.only
        ? formatPartial(result, claim.only, showsTypes)
        : formatProved(result, showsTypes, isBrief)
    ).join('\n');
  const { configuration, outcome, counterexample } = unproved;
  const untried = claim.configurations.length - results.length;
  const isAboutAny = outcome === result.anyNumberFailure;
  const name = isAboutAny
    ? nameWith('any number of hosts', configuration.settings)
    : configuration.name;
  const hasInferred = claim.inference && !claim.only && counterexample?.isReachable === false;
  const passed = claim.only ? 'The selected checks' : 'The conditions';
  const checks = 'checks' in outcome ? outcome.checks : undefined;
  return [
    ...results.slice(0, -1).map((each) => `${passed} hold with ${each.configuration.name}.`),
    ...(claim.extent === 'any' && !isAboutAny && !counterexample?.isReachable
      ? formatFallback(result)
      : []),
    outcome.verdict === 'undecided'
      ? formatUndecided(`${claim.system.name}, ${name}`, outcome)
      : counterexample?.text,
    ...[formatFailureModel(claim.compiled) ?? []].flat(),
    ...(hasInferred ? ['No inferred invariants complete the proof.'] : []),
    ...(checks ? formatChecks(checks, isBrief) : []),
    ...(untried > 0 ? [`Not tried: ${plural(untried, 'more configuration')}.`] : []),
  ].join('\n');
}

function formatPartial(
  { claim, results }: ClaimResult,
  { actions, conditions }: Checks,
  showsTypes: boolean,
): readonly string[] {
  const types = mergeItems(
    results,
    ({ outcome }) => (showsTypes && outcome.verdict === 'partial' ? outcome.types : []),
    ({ configuration }) => configuration.name,
  );
  return [
    ...section(
      'Configurations:',
      results.map(({ configuration }) => configuration.name),
    ),
    ...section('These actions:', actions),
    ...section('keep these conditions, from any state that satisfies all invariants:', conditions),
    ...section('The inferred types:', types),
    '',
    formatPartialVerdict(claim.system.name),
  ];
}

export const formatPartialVerdict = (system: string): string =>
  `PARTIAL: ${system}: the other parts were not checked. For a proof, leave out --only.`;

function distinctProofs({ claim, results }: ClaimResult) {
  const all = results.flatMap(({ configuration, scope, outcome }) => {
    if (outcome.verdict !== 'proved') return [];
    if (outcome.leastHosts === undefined) return { name: configuration.name, scope, ...outcome };
    const name = nameWith(formatAnyNumber(claim, outcome.leastHosts), configuration.settings);
    return { name, scope: [...scopeOfRoles(claim), ...scopeOfStarts(claim), ...scope], ...outcome };
  });
  // One proof for any number of hosts covers several configurations.
  return [...new Map(all.map((proof) => [proof.name, proof])).values()];
}

function formatProved(
  result: ClaimResult,
  showsTypes: boolean,
  isBrief: boolean,
): readonly string[] {
  const { claim } = result;
  const proofs = distinctProofs(result);
  const least = leastHostsOf(result);
  const notProved = notProvedOf(result);
  const merge = (
    itemsOf: (proof: Proved & Pick<ConfigurationResult, 'scope'>) => readonly string[],
  ) => mergeItems(proofs, itemsOf, (proof) => proofs.indexOf(proof) + 1);
  const steps = proofs.reduce((sum, { validation }) => sum + validation.steps, 0);
  const several = [
    ...(least ? [formatAnyNumber(claim, least)] : []),
    plural(proofs.length, 'configuration'),
  ];
  const extent = proofs.length > 1 ? several.join(', ') : proofs[0]?.name;
  const longSection = isBrief ? briefSection : section;
  return [
    ...longSection(
      'Configurations:',
      proofs.length > 1 ? proofs.map(({ name }, index) => `[${index + 1}] ${name}`) : [],
    ),
    ...longSection(
      'These conditions hold in every behaviour, of any length:',
      merge(({ conditions }) => conditions),
    ),
    ...formatInferred(result, longSection),
    ...section('So do the inferred types:', showsTypes ? merge(({ types }) => types) : []),
    ...section(
      'Scope:',
      merge(({ scope }) => scope),
    ),
    ...section('Assumptions:', assumptionsOf(result)),
    `The formulas agreed with the real code in ${plural(steps, 'step')}.`,
    ...section(
      'Never false in these steps, so compared less well:',
      merge(({ validation, tautologies }) =>
        validation.neverFalse.filter((name) => !tautologies.includes(name)),
      ),
    ),
    ...section(
      'No state of the inferred types can make these false; check that they say what you mean:',
      merge(({ tautologies }) => tautologies),
    ),
    ...section(
      'No random behaviour took these actions; check that they can happen:',
      merge(({ neverTaken }) => neverTaken),
    ),
    ...section(
      'Not checked:',
      merge(({ notChecked }) => notChecked),
    ),
    ...formatFallback(result),
    ...(notProved.length > 0 ? [`Not proved: ${notProved.join(', ')}.`] : []),
    ...formatLeftToCampaigns(claim.compiled),
    '',
    `PROVED: ${claim.system.name}, ${extent}.`,
  ];
}

function formatInferred(result: ClaimResult, longSection: typeof section): readonly string[] {
  const inferred = inferredOf(result);
  if (result.claim.inference === 'small')
    return section(
      'So do these inferred invariants. With them, the proof needs no search:',
      formatSuggestion(inferred),
    );
  const names = inferred.map(({ name }) => name);
  return longSection('So do these inferred invariants, which --suggest prints as code:', names);
}

function formatLeftToCampaigns({ clients, implementation }: CompiledSystem): readonly string[] {
  const parts = [
    ...(clients ? ["that the clients' history is linearizable"] : []),
    ...(implementation ? ['that the implementation refines this protocol'] : []),
  ];
  return parts.length > 0 ? [`\`ironfleet campaign\` checks ${parts.join(', and ')}.`] : [];
}

export const CAUSES: Readonly<Record<Undecided['cause'], string>> = {
  unsupported: 'the prover does not support this code',
  solver: 'the solver gave no result',
  mismatch: 'the formulas disagree with the real code',
  overflow: 'a number may overflow',
  vacuous: 'the proof would say nothing',
};

const formatUndecided = (title: string, outcome: Undecided): string =>
  section(
    `UNDECIDED: ${title}: ${CAUSES[outcome.cause]}.`,
    [outcome, ...(outcome.others ?? [])]
      .flatMap(({ message, hint, location }) => [
        location === undefined ? message : `${relative('.', location)}: ${message}`,
        hint,
      ])
      .concat(outcome.searchErrors ?? []),
  ).join('\n');

export const verdictJson = (result: ClaimResult) => ({
  system: result.claim.system.name,
  verdict: result.unproved?.outcome.verdict ?? (result.claim.only ? 'partial' : 'proved'),
  solver: result.solver,
  configurations: result.claim.configurations.map(({ hosts, settings }, index) => ({
    hosts,
    settings,
    ...configurationJson(result.results[index]),
  })),
  assumptions: assumptionsOf(result),
  notProved: notProvedOf(result),
  leastHosts: leastHostsOf(result),
  whyNotAnyNumber: fallbackOf(result),
});

function configurationJson(result: ConfigurationResult | undefined): object {
  if (result === undefined) return { verdict: 'not tried' };
  const { outcome, scope, counterexample } = result;
  return counterexample && outcome.verdict === 'counterexample'
    ? { ...counterexampleJson(counterexample, outcome.condition), checks: outcome.checks, scope }
    : { ...outcome, scope };
}
