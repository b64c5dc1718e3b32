/** # The verdict on a built-in service: what is proved, what is assumed, and what is only tested */

import { posix, relative } from 'node:path';
import { plural } from '../../../impl/support/counts.ts';
import { RESTART } from '../../../refinement/framework/systemRefinement.ts';
import { MODELLED } from '../layered/modelled.ts';
import type { LayeredProved, LayeredUndecided } from '../layered/outcome.ts';
import { LOSSY_SCOPE, STRANGER_SCOPE } from '../systems/subject.ts';
import { counterexampleJson } from './counterexample.ts';
import {
  formatLiveness,
  GENERAL_ASSUMPTIONS,
  includesLiveness,
  livenessTheoremsOf,
} from './livenessTheorems.ts';
import { hasPassed, type VerdictName } from './proveInTurn.ts';
import { failsLiveness, type ServiceResult, type VariantResult } from './proveService.ts';
import { CAUSES, formatPartialVerdict, mergeItems, section, trustInProver } from './report.ts';
import { type ServiceClaim, triedVariants, type Variant } from './serviceClaim.ts';
import { formatObligation } from './serviceCounterexample.ts';
import {
  formatProvedInvariants,
  formatTested,
  formatTheorem,
  INVARIANTS_HEADING,
  invariantsOf,
  sentencesOf,
  THEOREM_HEADING,
  trustedIn,
} from './serviceTheorem.ts';

const ANY_SIZE =
  "Any number of hosts, any clocks, and any settings with natural numbers that the protocol's constructor accepts.";
const HOSTS_NOTE =
  'The numbers of hosts that you gave do not limit this claim. Only the search after a failed proof uses them.';

export const SHARED_ASSUMPTIONS: readonly string[] = [
  'the hosts compute with integers below 2^53 in magnitude, whatever clocks and strangers supply, and these never supply -0',
  'no code changes the values that the functions capture',
  'the formulas that stand for helpers of the proof, such as `identical`, are right',
  'a packet that names a host as its sender was sent by that host',
  'each step of a host is atomic, and makes a choice that its action lists or that B1 infers',
  "the protocol's loops end",
  'memory and the call stack suffice',
  'all hosts run the same protocol with the same list of hosts: none runs another release, or the original IronFleet',
  'only durable hosts restart, with the state that `restart` returns, and a restart changes only tunable settings',
  'a step with `persists` is on disk before its packets are sent',
  'the constants of modules have the same values in every process',
  'an optional setting that is absent has the same effect as `undefined`',
  'the operands of any `>>` are below 2^31',
  'the axioms of counting hold, such as that two majorities intersect',
];

const assumedIn = (result: ServiceResult): readonly string[] => [
  trustInProver(result.solver),
  ...SHARED_ASSUMPTIONS,
  ...(includesLiveness(result.claim)
    ? ['the rules of proofs of liveness are valid, and so are the axioms on a live majority']
    : []),
  ...result.claim.assumed,
];

function unreadIn({ variants }: ServiceClaim) {
  const entries = [...variants.flatMap(({ subject }) => subject.unread), ...MODELLED].map(
    ({ name, file, assumption }) => ({ name, file, assumption }),
  );
  return [...new Map(entries.map((entry) => [JSON.stringify(entry), entry])).values()];
}

export const UNREAD_HEADING = 'Code that the prover does not read, and what it assumes:';

export const formatUnread = (claim: ServiceClaim): readonly string[] =>
  unreadIn(claim).map(({ name, file, assumption }) => `${name} (${file}): ${assumption}`);

/** The theorem, and the consequences that the proof states in its own terms. */
function conditionsOf(variant: Variant): readonly string[] {
  const { theorems, steps } = variant.subject.proof;
  return [...new Set([...Object.keys({ ...theorems, ...steps }), ...sentencesOf(variant.subject)])];
}

function formatActions({ subject }: Variant, { actions }: LayeredProved): string {
  const count = actions.filter((name) => name !== RESTART).length;
  const restarts = actions.includes(RESTART) ? 'restarts at any time' : 'no restarts';
  return `With ${subject.name}: all ${plural(count, 'action')}, and ${restarts}.`;
}

/** The word PROVED appears only if every variant is proved. */
export function formatServiceVerdict(
  result: ServiceResult,
  showsTypes: boolean,
  isBrief = false,
): string {
  const { claim, results, unproved } = result;
  if (verdictOf(result) === 'proved') return formatProved(result, showsTypes, isBrief).join('\n');
  if (isLiveIfSafe(result)) return formatLiveIfSafe(result, showsTypes, isBrief).join('\n');
  if (unproved === undefined) return formatPartial(result, showsTypes).join('\n');
  const { variant, outcome, counterexample } = unproved;
  const untried = triedVariants(claim)
    .slice(results.length)
    .map(({ subject }) => subject.name);
  return [
    ...formatPassed(result),
    ...(counterexample === undefined && outcome.verdict === 'undecided'
      ? formatUndecided(claim.system.name, variant, outcome)
      : [counterexample?.text]),
    ...(untried.length > 0 ? [`Not tried: ${untried.join(', ')}.`] : []),
  ].join('\n');
}

const nameOf = ({ variant }: VariantResult): string => variant.subject.name;

/** Whether all variants are proved to be safe, even if they are not proved to be live. */
const isSafe = ({ claim, results }: ServiceResult): boolean =>
  claim.only === undefined
  && claim.property !== 'liveness'
  && results.length === claim.variants.length
  && results.every((each) => hasPassed(each.outcome) || failsLiveness(each));

/** True if only liveness was checked, and passed. Its proof assumes that of safety. */
const isLiveIfSafe = ({ claim, unproved }: ServiceResult): boolean =>
  unproved === undefined && claim.only === undefined && claim.property === 'liveness';

/** The part of a failed proof that holds. */
function formatPassed(result: ServiceResult): readonly string[] {
  const { claim, results, unproved } = result;
  if (isSafe(result))
    return [
      `Safety holds with ${results.map(nameOf).join(', ')}. The proof of liveness fails.`,
      '',
    ];
  const conditions = claim.only ? 'selected conditions' : 'conditions';
  // A variant that fails only liveness has passed safety, and the variants after it are checked only for safety.
  const property = claim.property ?? (results.some(failsLiveness) ? 'safety' : undefined);
  const passed = results.filter(
    (each) => each !== unproved || (property === 'safety' && failsLiveness(each)),
  );
  const extent = property ? ` of ${property}` : '';
  return passed.map((each) => `The ${conditions}${extent} hold with ${nameOf(each)}.`);
}

function formatLiveIfSafe(
  result: ServiceResult,
  showsTypes: boolean,
  isBrief: boolean,
): readonly string[] {
  const { claim, results } = result;
  const types = mergeItems(
    results,
    ({ outcome }) => (hasPassed(outcome) ? outcome.types : []),
    nameOf,
  );
  return [
    ...formatLiveness(claim, isBrief),
    ...section('The inferred types:', showsTypes ? types : []),
    ...section('Scope:', [ANY_SIZE, `With ${results.map(nameOf).join(', ')}.`]),
    ...formatAssumptions(result, isBrief),
    ...formatTrusted(claim, isBrief),
    ...section('Only tested, not proved:', formatTested(claim)),
    '',
    `PARTIAL: ${claim.system.name}: liveness follows from the safety proof, which was not checked. For both, leave out --property.`,
  ];
}

function formatPartial({ claim, results }: ServiceResult, showsTypes: boolean): readonly string[] {
  const merge = (list: 'checked' | 'types') =>
    mergeItems(
      results,
      ({ outcome }) => (outcome.verdict === 'partial' ? outcome[list] : []),
      nameOf,
    );
  return [
    ...section('The obligations of these parts hold:', merge('checked')),
    ...section('The inferred types:', showsTypes ? merge('types') : []),
    '',
    formatPartialVerdict(claim.system.name),
  ];
}

/** Joins the files of a folder as a shell does: `a/{b,c}.ts`. */
const byFolder = (paths: readonly string[]): readonly string[] =>
  [...new Set(paths.map(posix.dirname))].flatMap((folder) => {
    const own = paths.filter((path) => posix.dirname(path) === folder);
    if (own.length === 1 || !own.every((path) => path.endsWith('.ts'))) return own;
    return `${folder}/{${own.map((path) => posix.basename(path, '.ts')).join(',')}}.ts`;
  });

function formatTrusted(claim: ServiceClaim, isBrief: boolean): readonly string[] {
  const files = trustedIn(claim);
  return section('Trusted files:', isBrief ? [byFolder(files).join(' ')] : files);
}

function formatProved(
  result: ServiceResult,
  showsTypes: boolean,
  isBrief: boolean,
): readonly string[] {
  const { claim, results } = result;
  const proofs = results.flatMap(({ variant, outcome }) =>
    outcome.verdict === 'proved' ? { variant, outcome } : [],
  );
  const types = showsTypes ? mergeItems(proofs, ({ outcome }) => outcome.types, nameOf) : [];
  const total = (count: 'obligations' | 'queries'): number =>
    proofs.reduce((sum, { outcome }) => sum + outcome[count], 0);
  const extent = proofs.length > 1 ? '' : `, ${proofs[0]?.variant.subject.name}`;
  const property = claim.property === 'safety' ? ', safety only' : '';
  return [
    ...section(THEOREM_HEADING, formatTheorem(claim)),
    ...formatLiveness(claim, isBrief),
    ...section('States and messages have the inferred types:', types),
    ...section('Scope:', [
      ANY_SIZE,
      ...(claim.hasSelectedSizes ? [HOSTS_NOTE] : []),
      ...proofs.map(({ variant, outcome }) => formatActions(variant, outcome)),
      ...(claim.omitsModes ? ['The other modes are left out.'] : []),
      LOSSY_SCOPE,
      STRANGER_SCOPE,
    ]),
    ...formatAssumptions(result, isBrief),
    ...formatTrusted(claim, isBrief),
    ...section(INVARIANTS_HEADING, formatProvedInvariants(claim)),
    ...section('Only tested, not proved:', formatTested(claim)),
    `The proof has ${plural(total('obligations'), 'obligation')}, and took ${plural(total('queries'), 'solver call')}.`,
    '',
    `PROVED: ${claim.system.name}${extent}${property}, any number of hosts.`,
  ];
}

function formatAssumptions(result: ServiceResult, isBrief: boolean): readonly string[] {
  const assumed = assumedIn(result);
  const unread = formatUnread(result.claim);
  const names = unreadIn(result.claim).map(({ name }) => name);
  if (isBrief)
    return [
      `Code that the prover does not read: ${names.join(', ')}.`,
      `Assumptions: ${assumed.length}, and ${unread.length} about that code; --verbose lists them.`,
    ];
  return [...section('Assumptions:', assumed), ...section(UNREAD_HEADING, unread)];
}

const SERVICE_CAUSES: Readonly<Record<LayeredUndecided['cause'], string>> = {
  ...CAUSES,
  unproved: 'a condition has neither a proof nor a counterexample',
  annotation: 'the proof refers to code that the protocol does not have',
  contradiction: 'the premises of the proof contradict each other',
  malformed: 'the proof of liveness is malformed',
};

const NOT_REACHED =
  'A short search reached no violation. The condition may still be false, with more hosts or larger collections.';

function formatUndecided(
  system: string,
  { subject }: Variant,
  outcome: LayeredUndecided,
): readonly string[] {
  const { cause, message, hint, location, obligation, searchErrors, property } = outcome;
  const title = `${system}, ${subject.name}${property ? `, ${property}` : ''}`;
  const located = location === undefined ? message : `${relative('.', location)}: ${message}`;
  return section(`UNDECIDED: ${title}: ${SERVICE_CAUSES[cause]}.`, [
    // The message of an unproved obligation would repeat the next lines.
    ...(cause === 'unproved' && obligation ? [] : [located]),
    ...(obligation ? formatObligation(system, obligation) : []),
    // `property` is set only if liveness failed, and no search follows that.
    ...(searchErrors ?? (cause === 'unproved' && !property ? [NOT_REACHED] : [])),
    hint,
  ]);
}

function verdictOf({ results, unproved }: ServiceResult): VerdictName {
  if (unproved) return unproved.counterexample ? 'counterexample' : unproved.outcome.verdict;
  return results.every(({ outcome }) => outcome.verdict === 'proved') ? 'proved' : 'partial';
}

/**
 * Has the fields of a description's verdict. So it has a configuration for each searched number of hosts, although
 * `anyHosts` says that a proof covers all. A counterexample has its own number.
 */
export const serviceVerdictJson = (result: ServiceResult) => ({
  system: result.claim.system.name,
  verdict: verdictOf(result),
  solver: result.solver,
  anyHosts: true,
  configurations: result.claim.variants.flatMap(({ subject: { name }, settings }) => {
    const own = result.results.find((each) => nameOf(each) === name);
    const sizes = own?.counterexample ? [own.counterexample.hosts] : result.claim.sizes;
    return sizes.map((hosts) => ({ name, hosts, settings, ...variantJson(own) }));
  }),
  isSafetyProved: isSafe(result),
  ...(verdictOf(result) === 'proved' && {
    theorem: formatTheorem(result.claim),
    invariants: invariantsOf(result.claim),
  }),
  ...livenessJson(result),
  trusted: trustedIn(result.claim),
  assumptions: [...assumedIn(result), ...formatUnread(result.claim)],
  unread: unreadIn(result.claim),
  notProved: [...formatTested(result.claim), ...(result.claim.omitsModes ? ['other modes'] : [])],
});

function livenessJson(result: ServiceResult) {
  const holds = verdictOf(result) === 'proved' || isLiveIfSafe(result);
  if (!holds || !includesLiveness(result.claim)) return {};
  return {
    liveness: { theorems: livenessTheoremsOf(result.claim), assumptions: GENERAL_ASSUMPTIONS },
  };
}

/** Such a proof takes no random steps, so it has nothing to report about them. */
const NO_SAMPLES = { neverTaken: [], notChecked: [], validation: { steps: 0, neverFalse: [] } };

function variantJson(result: VariantResult | undefined): object {
  if (result === undefined) return { verdict: 'not tried' };
  const { variant, outcome, counterexample } = result;
  const scope = [ANY_SIZE, LOSSY_SCOPE, STRANGER_SCOPE];
  if (outcome.verdict === 'proved') {
    return {
      ...outcome,
      conditions: conditionsOf(variant),
      scope: [...scope, formatActions(variant, outcome)],
      ...NO_SAMPLES,
    };
  }
  // `known`, the list of all parts that --only accepts, is not a result.
  if (outcome.verdict === 'partial') return { ...outcome, known: undefined, scope };
  if (counterexample === undefined) return { ...outcome, scope };
  const failed = outcome.verdict === 'counterexample' ? outcome : outcome.obligation;
  return {
    ...counterexampleJson(counterexample, failed?.condition),
    property: outcome.property,
    obligation: failed && {
      within: failed.within,
      guards: failed.guards,
      part: failed.part,
      partLocation: failed.partLocation,
      condition: failed.condition,
      conditionLocation: failed.conditionLocation,
    },
    scope,
  };
}
