/** # Runs a layered proof of safety, and then the proofs of liveness that cite it */

import { Annotations } from './layered/annotations.ts';
import { locationOf, type Part } from './layered/checks.ts';
import { findCounterexample } from './layered/counterexample.ts';
import { Discharger, type Unproved } from './layered/discharge.ts';
import { firstFailure, type Tentative, undecided, undecidedBy } from './layered/failure.ts';
import { Hosts } from './layered/hosts.ts';
import { InferredTypes } from './layered/inferredTypes.ts';
import { majorityAxiom } from './layered/majorities.ts';
import { Obligations } from './layered/obligations.ts';
import type { LayeredOutcome, LayeredPartial, LayeredProved, Property } from './layered/outcome.ts';
import { requirePlainTables } from './layered/plainTables.ts';
import { requireDeclarativeProofs } from './layered/proofModules.ts';
import { isSelected } from './layered/selection.ts';
import { withHooks } from './layered/session.ts';
import type { LayeredSubject } from './layered/subject.ts';
import { SymbolicSystem } from './layered/symbolicSystem.ts';
import { inferTypes } from './layered/typeInference.ts';
import { liveMajorityAxiom } from './liveness/liveHosts.ts';
import { proveLiveness } from './liveness/proveLiveness.ts';
import { isSentence } from './liveness/selection.ts';
import { formatSearchError } from './proof/searchError.ts';
import type { Solver } from './smt/solver.ts';
import { and } from './smt/terms.ts';
import { counting } from './symbolic/approximation.ts';
import { reject } from './symbolic/context.ts';
import { NO_VALUE } from './symbolic/values.ts';

export interface LayeredOptions {
  readonly solver: Solver;
  /** Multiplies the solver's limits. */
  readonly effort?: number | undefined;
  /** The names of the parts to check. Then the verdict is at best `partial`. */
  readonly only?: readonly string[] | undefined;
  /** Default: both. Liveness presupposes safety, so alone it is at best `partial`. */
  readonly property?: Property | undefined;
  /** Receives the finished fraction of the obligations. */
  readonly onProgress?: ((done: number, note: string) => void) | undefined;
}

function unproved(
  subject: LayeredSubject,
  system: SymbolicSystem,
  part: Part,
  { goal, failure }: Unproved,
): Tentative {
  const obligation = {
    part: part.name,
    partLocation: part.locate(),
    condition: goal.name,
    conditionLocation: goal.locate(),
  };
  const message = `There is neither a proof nor a small counterexample for "${goal.name}" and ${part.name}.`;
  const hint =
    failure?.kind === 'unsupported'
      ? failure.hint
      : 'If it is true, add what the host must know for it, give a new loop an invariant, or raise --effort.';
  const types = { state: system.variablesOf('state'), history: system.variablesOf('history') };
  const steps = (part.steps?.() ?? []).map(({ locate, ...step }) => ({
    ...types,
    ...step,
    condition: goal.name,
    location: locate(),
  }));
  return {
    ...undecided('unproved', message, hint, obligation.conditionLocation),
    obligation,
    search: (solver, effort) =>
      findCounterexample(subject, { steps, call: part.call }, solver, effort),
  };
}

const MAX_ROUNDS = 10;

/**
 * Builds all parts, or at least those that `only` selects.
 * Conditions may call functions with arguments that widen the types, and then all is built again.
 */
export async function buildParts(
  subject: LayeredSubject,
  types: InferredTypes,
  annotations: Annotations,
  discharger: Discharger,
  only?: readonly string[],
) {
  requireDeclarativeProofs();
  requirePlainTables([subject.proof, subject.liveness]);
  const hosts = new Hosts();
  types.optionalFields = subject.optionalFields ?? [];
  types.unlimitedFields = subject.unlimitedFields ?? [];
  counting.axiomOf = (collection, size) =>
    and(
      majorityAxiom(hosts, collection, size),
      subject.liveness === undefined || liveMajorityAxiom(hosts, collection, size),
    );
  const system = new SymbolicSystem(subject, hosts, types, annotations);
  const selected = system.protocol.actions.filter(({ name }) => only?.includes(name) ?? true);
  const isOnlyActions = only?.every((each) => selected.some(({ name }) => name === each));
  const refutes = discharger.isObviouslyFalse.bind(discharger);
  for (let round = 0; round < MAX_ROUNDS; round++) {
    const situation = await inferTypes(system, types, annotations, refutes, selected);
    const { version } = types;
    const obligations = new Obligations(subject.proof, system, situation);
    const parts = [...(isOnlyActions ? obligations.actionParts : obligations.parts)];
    const callersOf = (name: string) =>
      situation.steps
        .filter(({ result }) => result.calls.includes(name) && result.next !== NO_VALUE)
        .map(({ result: { action, message, locate } }) => ({
          action: action.name,
          message: message?.type,
          locate,
        }));
    parts.splice(1 + situation.steps.length, 0, ...annotations.contracts.parts(callersOf));
    annotations.contracts.areChecked = version === types.version;
    if (version === types.version)
      return {
        system,
        situation,
        parts,
        unused: [...annotations.unused, ...obligations.unmatched],
      };
  }
  return reject(
    'conditions whose types keep growing',
    'Pass `foldPrefix` a function of a module or of the history.',
  );
}

/** An action that can never be taken, or a part with contradictory premises, would be proved whatever it does. */
async function findVacuous(
  names: readonly string[],
  parts: readonly Part[],
  discharger: Discharger,
) {
  for (const name of names) {
    const own = parts.filter((part) => part.name === name);
    let isPossible = false;
    for (const part of own) isPossible ||= !(await discharger.isVacuous(part));
    if (isPossible) continue;
    const message = `The premises of ${name} contradict each other.`;
    const hint =
      'If it is an action that can never be taken, remove it. If it receives a new message, add that to the wire format.';
    return undecided('contradiction', message, hint, own[0]?.locate());
  }
  return undefined;
}

type Built = Awaited<ReturnType<typeof buildParts>>;

const actionsOf = ({ protocol }: SymbolicSystem): readonly string[] => [
  ...new Set(protocol.actions.map(({ name }) => name)),
];

/** Returns the first failure in these parts of the safety proof. */
async function checkSafety(
  subject: LayeredSubject,
  built: Built,
  discharger: Discharger,
  { solver, only, onProgress = () => {} }: LayeredOptions,
): Promise<Tentative | undefined> {
  const { system, parts } = built;
  // The parts that were not built may use an annotation.
  const [unused] = only ? [] : built.unused;
  let done = 0;
  const failed = await firstFailure(parts, solver.jobs + 1, async (part) => {
    const result = await discharger.firstUnproved(part);
    onProgress(++done / parts.length, part.name);
    return result && unproved(subject, system, part, result);
  });
  if (unused !== undefined)
    return {
      ...failed,
      ...undecided(
        'annotation',
        `${unused.message}.`,
        'If the function has a new name, use it in the proof. Otherwise remove the entry.',
        locationOf(unused.near ?? subject.proof.record),
      ),
    };
  if (failed) return failed;
  const names = new Set([
    ...actionsOf(system).filter((name) => only?.includes(name) ?? true),
    ...parts
      .filter(({ goals }) => goals.some(({ holds }) => holds !== true))
      .map(({ name }) => name),
  ]);
  return findVacuous([...names], parts, discharger);
}

/** The rough ratio of their times. */
const WEIGHTS: Readonly<Record<Property, number>> = { safety: 2, liveness: 1 };

async function prove(
  subject: LayeredSubject,
  types: InferredTypes,
  annotations: Annotations,
  options: LayeredOptions,
): Promise<LayeredProved | LayeredPartial | Tentative> {
  const { solver, effort = 1, only, property, onProgress = () => {} } = options;
  const liveness = property === 'safety' ? undefined : subject.liveness;
  const hasSafety = property !== 'liveness';
  const safetyShare = hasSafety
    ? WEIGHTS.safety / (WEIGHTS.safety + (liveness ? WEIGHTS.liveness : 0))
    : 0;
  const discharger = new Discharger(solver, effort);
  onProgress(0, 'reading the code');
  const needsAll = only?.some((name) => isSentence(liveness, name));
  const built = await buildParts(
    subject,
    types,
    annotations,
    discharger,
    needsAll ? undefined : only,
  );
  const parts = built.parts.filter((part) => hasSafety && (!only || isSelected(part, only)));
  const unsafe =
    hasSafety
    && (await checkSafety(subject, { ...built, parts }, discharger, {
      ...options,
      onProgress: (done, note) => onProgress(safetyShare * done, note),
    }));
  if (unsafe) return unsafe;
  const task = { ...built, subject, types, discharger, only, jobs: solver.jobs + 1 };
  const live =
    liveness
    && (await proveLiveness({
      ...task,
      liveness,
      onProgress: (done, note) => onProgress(safetyShare + (1 - safetyShare) * done, note),
    }));
  if (live && 'verdict' in live) return { ...live, property: 'liveness' };
  const { obligations, queries } = discharger;
  const totals = {
    types: built.system.formattedTypes,
    obligations,
    queries,
    checksLiveness: live !== undefined,
  };
  const actions = actionsOf(built.system);
  if (only === undefined && hasSafety) return { verdict: 'proved', actions, ...totals };
  const checked = [...new Set([...parts.map(({ name }) => name), ...(live?.checked ?? [])])];
  const others = hasSafety ? built.parts.map(({ name }) => name) : [];
  const known = [...actions, ...others, ...Object.keys(liveness?.proofs ?? {}), ...checked];
  return { verdict: 'partial', checked, known, ...totals };
}

export async function proveLayered(
  subject: LayeredSubject,
  options: LayeredOptions,
): Promise<LayeredOutcome> {
  const types = new InferredTypes(subject.maxLengths);
  const annotations = new Annotations(subject, types, false);
  try {
    const outcome = await withHooks(annotations, () => prove(subject, types, annotations, options));
    if (outcome.verdict !== 'undecided') return outcome;
    const { search, ...withoutProof } = outcome;
    if (search === undefined) return withoutProof;
    options.onProgress?.(0, 'searching for a counterexample');
    return await search(options.solver, options.effort ?? 1).then(
      (found) => (found ? { ...found, property: outcome.property } : withoutProof),
      (error) => ({
        ...withoutProof,
        searchErrors: [formatSearchError('a counterexample', error)],
      }),
    );
  } catch (error) {
    return undecidedBy(error);
  }
}
