/**
 * # Metamorphic tests of the checkers
 *
 * A reference implementation may share a checker's mistake. These tests need none: they change a description in a way
 * whose effect on the verdict is known.
 *
 * - Other names change no verdict.
 * - One more option of a choice removes no violation.
 * - A Map in place of a record changes no verdict.
 */

import { runBatch } from '../../campaign/batch.ts';
import type { ExploredInstance } from '../../explorer/exploration.ts';
import { exploreInstance } from '../../explorer/exploreInstance.ts';
import { LIVENESS_PARTS } from '../../models/compile/compiledSystem.ts';
import { defineSystem } from '../../models/defineSystem.ts';
import { campaignAt } from '../../models/system.ts';
import type { Solver } from '../../prover/smt/solver.ts';
import { Random } from '../../simulator/random.ts';
import { proveDescription } from '../testing/prover/counter.ts';
import { UNPROVABLE } from './compareProver.ts';
import { compile } from './compile.ts';
import type { CheckerComparison } from './disagreement.ts';
import { type Feature, generate } from './generate.ts';
import { renamed, withFewerOptions, withMapForRecord } from './variants.ts';

const MAX_STATES = 800;
const STEPS = 60;
/** If a description has a violation in each of `FEW_BEHAVIOURS`, an equivalent one must in one of `MANY_BEHAVIOURS`. */
const FEW_BEHAVIOURS = 4;
const MANY_BEHAVIOURS = 64;

interface Relation {
  readonly name: string;
  /** The features that the generated description must have for this change to matter. */
  readonly needs: readonly Feature[];
  /** Returns the changed source. Each violation of this variant is also one of the original. */
  variantOf(source: string, random: Random): string;
  /** True if the converse holds, too. */
  readonly isEquivalence: boolean;
}

const RELATIONS: readonly Relation[] = [
  { name: 'other names', needs: ['eventually'], variantOf: renamed, isEquivalence: true },
  {
    name: 'fewer options',
    needs: ['choose', 'request'],
    variantOf: withFewerOptions,
    isEquivalence: false,
  },
  {
    name: 'a Map for a record',
    needs: ['record', 'readsOrder'],
    variantOf: withMapForRecord,
    isEquivalence: true,
  },
];

/**
 * An impure description has no verdict to compare. `initialChoice` is excluded only from 'fewer options', after which
 * `initially` may allow no state.
 */
const EXCLUDED: readonly Feature[] = ['moduleState', 'initialChoice'];

const systemOf = (source: string) => defineSystem(compile(source));

/** The pair of descriptions that a seed stands for. */
export function variantsOf(seed: number, isForProver = false) {
  const relation = RELATIONS[seed % RELATIONS.length] as Relation;
  const excluded = relation.isEquivalence ? EXCLUDED.slice(0, 1) : EXCLUDED;
  const { source } = generate(
    seed,
    [...excluded, ...(isForProver ? UNPROVABLE : [])],
    relation.needs,
  );
  return { relation, original: source, variant: relation.variantOf(source, new Random(seed + 1)) };
}

/** Returns `undefined` if the search is too large. */
async function explored(source: string): Promise<{ verdict: string; states?: number } | undefined> {
  const [instance] = (await systemOf(source).exploration()).instances({});
  const { found, liveness } = exploreInstance(instance as ExploredInstance, {
    maxStates: MAX_STATES,
    keepOrder: true,
  });
  if (found.counterexample !== undefined) return { verdict: 'violated' };
  const bounds = [...found.bounds, ...(liveness?.bounds ?? [])];
  if (bounds.some(({ bound }) => bound !== 'constraint')) return undefined;
  const states = found.distinctStates;
  if (liveness === undefined || liveness.holds) return { verdict: 'holds', states };
  return {
    verdict: liveness.holds === false ? 'liveness violated' : 'liveness not decided',
    states,
  };
}

/** Whether a campaign finds a violation of safety. */
function campaignFinds(source: string, seed: number, runs: number): boolean {
  const description = compile(source);
  for (const part of LIVENESS_PARTS) delete description[part];
  const campaign = campaignAt(defineSystem(description), 'protocol');
  const request = { options: { steps: STEPS }, seed, runs, shrinkSignal: AbortSignal.abort() };
  const { failure } = runBatch(campaign, request);
  return failure !== undefined && failure.refusal.boundary !== 'liveness';
}

/**
 * True if campaigns readily find a violation in `source`, but none in `other`. Random behaviours depend on names, so a
 * rare violation may show in only one.
 */
function campaignMisses(source: string, other: string, seed: number): boolean {
  for (let index = 0; index < FEW_BEHAVIOURS; index++)
    if (!campaignFinds(source, seed + index, 1)) return false;
  return !campaignFinds(other, seed, MANY_BEHAVIOURS);
}

async function compare(seed: number, solver: Solver | undefined): Promise<CheckerComparison> {
  const { relation, original, variant } = variantsOf(seed, solver !== undefined);
  const { name, isEquivalence } = relation;
  const first = await explored(original);
  const second = first && (await explored(variant));
  if (first === undefined || second === undefined) return { outcomes: [`${name}: too large`] };
  const ofOriginal = first.verdict;
  const ofVariant = second.verdict;
  const outcomes = [`${name}: ${ofOriginal}`];
  const disagree = (text: string) => ({ outcomes, disagreement: `${text}: with ${name}` });
  const isLost =
    ofVariant === 'violated'
      ? ofOriginal !== 'violated'
      : ofVariant !== 'holds' && ofOriginal === 'holds';
  if (isEquivalence ? ofOriginal !== ofVariant : isLost)
    return disagree(`the explorer's verdict "${ofOriginal}" becomes "${ofVariant}"`);
  if (isEquivalence && first.states !== second.states)
    return disagree('the explorer finds another number of states');
  if (
    isEquivalence
    && (campaignMisses(variant, original, seed) || campaignMisses(original, variant, seed))
  )
    return disagree('only one campaign finds a violation');
  if (solver === undefined) return { outcomes };
  const proofOf = async (source: string) =>
    (await proveDescription(compile(source), solver)).verdict;
  const proof = await proofOf(original);
  outcomes.push(`${name}: ${proof}`);
  if (proof === 'proved' && ofVariant === 'violated')
    return disagree('the explorer refutes a proof');
  // A record with computed keys is outside the subset.
  const ofOther = await proofOf(variant);
  if (ofOther === 'proved' && isEquivalence && ofOriginal === 'violated')
    return disagree('the explorer refutes a proof');
  const mustAgree = relation.variantOf === renamed || ![proof, ofOther].includes('undecided');
  return isEquivalence && mustAgree && proof !== ofOther
    ? disagree(`the prover's verdict "${proof}" becomes "${ofOther}"`)
    : { outcomes };
}

/** With a solver, the prover is tested, too. */
export const compareVariants = (seed: number, solver?: Solver): Promise<CheckerComparison> =>
  compare(seed, solver).catch((error) => ({
    outcomes: [],
    disagreement: `a checker throws: ${error}`,
  }));
