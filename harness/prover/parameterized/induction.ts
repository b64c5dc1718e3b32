/**
 * # The proof by induction of a description, for any number of hosts
 *
 * 1. Guess types from random behaviours of a few hosts, and widen them until every step keeps them.
 * 2. Optionally, infer further invariants. That search is not trusted.
 * 3. Prove each goal, by bounded instantiation and with provenance.
 * 4. Show that no number overflows, and that no check is vacuous.
 * 5. Compare the formulas with the real code.
 *
 * A failure is never a counterexample: those come from the proof for a fixed number, in `../proof`. The number of hosts
 * may be fixed here too, for the sake of provenance and inference.
 */
import type { AnyNode } from 'acorn';
import { plural } from '../../../impl/support/counts.ts';
import type { CompiledSystem } from '../../models/compile/compiledSystem.ts';
import { InitialStates } from '../../models/compile/initialStates.ts';
import { configurationOf, fixedHostCount } from '../../models/compile/roles.ts';
import { outsideSubset } from '../proof/counterexample.ts';
import type { ProofOptions } from '../proof/induction.ts';
import type { Goal } from '../proof/obligations.ts';
import type { Proved, Undecided } from '../proof/outcome.ts';
import { Queries } from '../proof/queries.ts';
import { proveRanges } from '../proof/ranges.ts';
import { findMisspelling } from '../proof/vacuity.ts';
import { withTerms } from '../proof/withTerms.ts';
import { and, not } from '../smt/terms.ts';
import { CapturedData, functionsIn, rejectDuplicateKeys } from '../symbolic/captures.ts';
import { type FieldRead, fieldReads } from '../symbolic/fieldReads.ts';
import { MAX_MULTIPLIED_HOSTS, productsIn } from '../symbolic/multiples.ts';
import type { Type } from '../symbolic/types.ts';
import { RecordValue } from '../symbolic/values.ts';
import {
  CORRESPONDS,
  FORGE,
  NO_EXCEPTION,
  REFINES,
  STABLE_VIEW,
  type Subject,
} from '../systems/subject.ts';
import { runUnproved } from '../systems/symbolicProgram.ts';
import { discharge } from './discharge.ts';
import { type Extent, Hosts, type Settings } from './hosts.ts';
import { inferInvariants } from './inference/search.ts';
import { formulasOf } from './invariants.ts';
import { Hypothesis, type Obligation } from './obligations.ts';
import { Prover } from './prover.ts';
import { findReachedUnsupported } from './realInputs.ts';
import { type Run, runOf } from './samples.ts';
import { ParameterizedSystem } from './system.ts';
import { establishTypes } from './typeProof.ts';
import { guessTypes, showType } from './types.ts';
import { validate } from './validation.ts';

export interface ParameterizedOptions extends Pick<ProofOptions, 'solver' | 'effort' | 'captured'> {
  /** Default: any number. */
  readonly hosts?: number | undefined;
  /** If true, it gives up early, and uses no provenance. */
  readonly isBrief?: boolean | undefined;
  /** Whether to infer invariants, and whether to search for a smaller set of them afterwards. */
  readonly inference?: 'first' | 'small' | undefined;
  onProgress?(note: string): void;
}

export type ParameterizedOutcome = (Proved & Pick<Subject, 'scope'>) | Undecided;

/** The flexible role is sampled with up to this many hosts. */
const SAMPLED_HOSTS = 3;
const BEHAVIOURS = 6;
const CHECKED_STEPS = 150;
/** Initial states are sought for this many sizes above those of the description. */
const LARGER_STARTS = 4;

const unproved = (message: string, hint: string): Undecided => ({
  verdict: 'undecided',
  cause: 'solver',
  message,
  hint,
});

/** Sizes below those of the description are left out if they, or larger ones, go wrong. */
function sample(system: CompiledSystem, settings: Settings, hosts: number | undefined) {
  const fixed = fixedHostCount(system);
  const listed = hosts ?? Math.min(...system.sizes);
  const small = Array.from(
    { length: hosts === undefined ? SAMPLED_HOSTS : 0 },
    (_, index) => fixed + index + 1,
  );
  const runs: Run[] = [];
  for (const size of [...new Set([listed, ...small])].sort((a, b) => b - a)) {
    const run = runOf(system, settings, size)?.extend(BEHAVIOURS);
    const violated = run?.findViolation(size === listed ? 0 : CHECKED_STEPS);
    if (run && violated === undefined) runs.unshift(run);
    else if (size < listed) break;
    else if (violated !== undefined || size === listed)
      return unproved(
        violated === undefined
          ? `The initial states of ${plural(size, 'host')} cannot be listed.`
          : `A random behaviour of ${plural(size, 'host')} violates "${violated}".`,
        `Run prove with --hosts ${size}.`,
      );
  }
  return runs;
}

/** Without an initial state, every condition holds. A few values that must differ for all hosts have that effect. */
function findSizeWithoutStart(
  system: CompiledSystem,
  settings: Settings,
  least: number,
): Undecided | undefined {
  if (system.initially === undefined) return undefined;
  const length = Math.max(...system.sizes) + LARGER_STARTS - least;
  const size = Array.from({ length }, (_, index) => least + index + 1).find((each) =>
    new InitialStates(system, configurationOf(system, each, settings)).areRuledOut(),
  );
  if (size === undefined) return undefined;
  return {
    verdict: 'undecided',
    cause: 'vacuous',
    message: `\`initially\` allows no state of ${plural(size, 'host')}.`,
    hint: 'Let the options in `initial` grow with `hosts`.',
  };
}

/** Code outside of the subset is reported as the cause, unless it is shown to be unreachable. */
async function explain(
  prover: Prover,
  obligation: Obligation,
  goal: Goal,
  note = '',
): Promise<Undecided> {
  const { facts, label } = obligation;
  for (const { condition, what, hint, locate } of goal.failures.filter(
    ({ kind }) => kind === 'unsupported',
  )) {
    // If it needs an input, such as `undefined` in place of a number, an invariant may be missing instead.
    const isCertain = await prover.refutes(
      label,
      facts,
      and(goal.premise, not(condition)),
      1,
      'validation',
    );
    if (
      isCertain
      || (goal.name === NO_EXCEPTION
        && !(await prover.refutes(label, facts, condition, 1, 'validation')))
    )
      return { ...outsideSubset(what, hint, locate()), ...(!isCertain && { cause: 'solver' }) };
  }
  return unproved(
    `There is no proof of "${goal.name}" for ${label}.${note}`,
    'If the condition holds, state why as a further invariant, or raise --effort.',
  );
}

/** Returns the conditions that hold in every state and step of the inferred types, whatever the invariants say. */
async function findTautologies(
  prover: Prover,
  names: readonly string[],
): Promise<readonly string[]> {
  const { hypothesis } = prover;
  const { system, spec, state, invariants, obligations } = hypothesis;
  const tautologies: string[] = [];
  for (const name of names) {
    const isNamed = (each: { readonly name: string }): boolean => each.name === name;
    const ofState = [
      ...spec.invariants(state).filter(isNamed).map(formulasOf),
      ...invariants.filter(isNamed).map((each) => hypothesis.before(each)),
    ].map(({ conclusion }) => not(conclusion));
    const ofSteps = obligations.flatMap(({ goals, step }) =>
      goals
        .filter(isNamed)
        .map(({ premise, conclusion }) => and(step.premise, premise, not(conclusion))),
    );
    let isTautology = true;
    for (const negation of ofState.length > 0 ? ofState : ofSteps)
      isTautology &&= await prover.refutes(name, system.typeFacts, negation, 1, 'validation');
    if (isTautology) tautologies.push(name);
  }
  return tautologies;
}

function formatTypes({ types, hosts: { roles } }: ParameterizedSystem): readonly string[] {
  const show = (label: string, type: Type) =>
    type.kind === 'constant' ? [] : `${label}: ${showType(type, roles)}`;
  return [
    ...roles.flatMap(({ name = 'host', index }) => show(name, types.hosts[index] as Type)),
    ...[show('ghost', types.ghost), show('view', types.view)].flat(),
    ...[...types.packets.values()].flatMap((type) => show('packet', type)),
  ];
}

/** The checks that do not depend on whether the goals hold. */
function findVacuity(
  { system, spec, state }: Hypothesis,
  subject: Subject,
  reads: Iterable<FieldRead>,
): Undecided | undefined {
  const empty = spec.findEmptyCheck(state);
  if (empty) return { verdict: 'undecided', cause: 'vacuous', ...empty };
  return findMisspelling(reads, { subject, types: system.types });
}

function requireConstantCaptures(
  { system, spec, state }: Hypothesis,
  captured: CapturedData,
): void {
  const snapshot = system.snapshot(state);
  const live = new RecordValue({ ...snapshot.fields, live: snapshot.fields['hosts'] });
  captured.requireUnchanged(() =>
    runUnproved(system.compiled, snapshot, live, spec.executeView(state).result),
  );
}

/** The system's own conditions come first, by name, and then the general ones. */
function conditionsOf({ obligations }: Hypothesis): readonly string[] {
  const names = new Set(obligations.flatMap(({ goals }) => goals.map(({ name }) => name)));
  const general = [REFINES, CORRESPONDS, STABLE_VIEW, NO_EXCEPTION];
  return [...names].sort((a, b) => general.indexOf(a) - general.indexOf(b) || (a < b ? -1 : 1));
}

function scopeOfProducts({ obligations }: Hypothesis): readonly string[] {
  const failures = obligations.flatMap(({ goals }) => goals.flatMap((goal) => goal.failures));
  const hasProducts = failures.some(({ condition }) => productsIn(condition).length > 0);
  const note = `The code multiplies by a number of hosts, so it is checked for overflow up to ${MAX_MULTIPLIED_HOSTS} hosts.`;
  return hasProducts ? [note] : [];
}

async function prove(
  compiled: CompiledSystem,
  settings: Settings,
  options: ParameterizedOptions,
): Promise<ParameterizedOutcome> {
  const { solver, effort, onProgress } = options;
  const runs = sample(compiled, settings, options.hosts);
  if (!Array.isArray(runs)) return runs;
  const [{ subject, size }] = runs as [Run];
  const { captured = new CapturedData(subject.code) } = options;
  const { closures, notChecked } = functionsIn(subject.code);
  rejectDuplicateKeys(closures);
  const extent: Extent = options.hosts === undefined ? { least: size } : { exactly: size };
  const startless = 'least' in extent && findSizeWithoutStart(compiled, settings, size);
  if (startless) return startless;
  const queries = new Queries(solver, effort);
  const reads = new Map<AnyNode, FieldRead>();
  fieldReads.current = reads;
  const hosts = new Hosts(compiled, settings, extent).activate();
  const prover = await establishTypes(guessTypes(runs), (types) => {
    const system = new ParameterizedSystem(compiled, hosts, types, subject);
    return new Prover(new Hypothesis(system), queries, effort);
  });
  const { hypothesis } = prover;
  const conditions = conditionsOf(hypothesis);
  fieldReads.current = undefined;
  const reached = findReachedUnsupported(hypothesis, runs);
  if (reached) return outsideSubset(reached.what, reached.hint, reached.locate());
  const lemmas = options.inference
    ? await inferInvariants(prover, runs, settings, {
        ...options,
        isSmall: options.inference === 'small',
      })
    : [];
  if ('goal' in lemmas) return explain(prover, lemmas.obligation, lemmas.goal, ` ${lemmas.reason}`);
  onProgress?.('proving');
  const failure = await discharge(prover, lemmas, options.isBrief ? 'brief' : 'deep');
  if (failure) return explain(prover, failure.obligation, failure.goal);
  requireConstantCaptures(hypothesis, captured);
  const vacuity = findVacuity(hypothesis, subject, reads.values());
  if (vacuity) return vacuity;
  const withLemmas = hypothesis.obligations.map((each) =>
    each.assuming(prover.factsOf(each, lemmas)),
  );
  const counterBits = await proveRanges(withLemmas, prover);
  if (typeof counterBits !== 'number') return counterBits;
  const validation = await validate(prover, runs, lemmas, conditions);
  if ('verdict' in validation) return validation;
  const taken = new Set([
    FORGE,
    ...runs.flatMap(({ samples }) => samples.map(({ transition }) => transition.action)),
  ]);
  return {
    verdict: 'proved',
    conditions,
    types: formatTypes(hypothesis.system),
    neverTaken: [...new Set(subject.transitions.map(({ action }) => action)).difference(taken)],
    notChecked,
    validation,
    tautologies: await findTautologies(prover, validation.neverFalse),
    counterBits,
    isParameterized: true,
    ...('least' in extent && { leastHosts: extent.least }),
    inferred: lemmas.map(({ table, name, source }) => ({ table, name, source })),
    scope: [...(runs.at(-1) as Run).subject.scope, ...scopeOfProducts(hypothesis)],
  };
}

export const proveParameterized = (
  ...args: Parameters<typeof prove>
): Promise<ParameterizedOutcome> => withTerms(() => prove(...args));
