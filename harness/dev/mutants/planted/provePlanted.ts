/**
 * # Planted changes, against the prover
 *
 * Every bug must be refused, and every refactoring must be proved. The summary counts the bugs that have a
 * counterexample.
 */

import { match } from 'ts-pattern';
import { PatchedBuild } from '../patchedBuild.ts';
import { PROOF_TRIAL, type ProofResult, proveInThread } from '../proofTrial.ts';
import { tryAll } from '../tryAll.ts';
import type { PlantedChange } from './change.ts';
import { lockLiveness } from './lockLiveness.ts';
import { rsl } from './rsl.ts';
import { rslEvasions } from './rslEvasions.ts';
import { rslLiveness } from './rslLiveness.ts';
import { sht } from './sht.ts';
import { shtLiveness } from './shtLiveness.ts';

/** A failed proof of liveness must not hide that the proof of safety has missed a bug. */
const forSafety = (change: PlantedChange): PlantedChange =>
  change.isBug ? { ...change, property: 'safety' } : change;

export const PLANTED_CHANGES: readonly PlantedChange[] = [
  ...[...rsl, ...rslEvasions, ...sht].map(forSafety),
  ...lockLiveness,
  ...shtLiveness,
  ...rslLiveness,
];

interface Selection {
  readonly service: string;
  readonly only: string;
  readonly every: number;
  /** Shifts which changes `every` selects, so that consecutive seeds cover all of them. */
  readonly seed: number;
  readonly solver?: string | undefined;
}

interface Result {
  readonly outcome: ProofResult;
  readonly complaint: string | undefined;
}

const describe = ({ verdict, detail }: ProofResult): string =>
  detail === undefined ? verdict : `${verdict}: ${detail}`;

/**
 * Describes an unexpected verdict, or returns `undefined`. A bug does not count as refused if the prover merely cannot
 * read the code, because correct code would get the same verdict.
 */
export function complaintOf(
  { isBug, rejectedWith }: Pick<PlantedChange, 'isBug' | 'rejectedWith'>,
  { verdict, cause, detail = '' }: ProofResult,
): string | undefined {
  const isRefused =
    rejectedWith === undefined
      ? verdict === 'counterexample' || cause === 'unproved'
      : detail.includes(rejectedWith);
  return match({ isBug, verdict, isRefused })
    .with({ verdict: 'crashed' }, () => 'the prover crashes')
    .with({ isBug: false, verdict: 'proved' }, () => undefined)
    .with({ isBug: false }, () => 'a refactoring is not proved')
    .with({ verdict: 'proved' }, () => 'a bug is proved')
    .with({ isRefused: true }, () => undefined)
    .with({ isRefused: false }, () => `the prover has not checked a bug: ${cause ?? verdict}`)
    .exhaustive();
}

function formatResults(results: ReadonlyMap<PlantedChange, Result>): string {
  const count = (isBug: boolean, verdict: string): number =>
    [...results].filter(
      ([change, { outcome }]) => change.isBug === isBug && outcome.verdict === verdict,
    ).length;
  const refactorings = [...results.keys()].filter(({ isBug }) => !isBug).length;
  return [
    ...[...results].map(
      ([{ service, name }, { outcome, complaint }]) =>
        `${complaint ? '✗' : ' '} ${service}: ${name}\n    ${describe(outcome)}`,
    ),
    `bugs: ${count(true, 'counterexample')} with a counterexample, ${count(true, 'undecided')} undecided, ${count(true, 'proved')} proved`,
    `refactorings: ${count(false, 'proved')} of ${refactorings} proved`,
  ].join('\n');
}

export async function provePlanted({
  service,
  only,
  every,
  seed,
  solver,
}: Selection): Promise<void> {
  const selected = PLANTED_CHANGES.filter(
    (change) => change.name.includes(only) && (service === '' || change.service === service),
  ).filter((_, index) => (index + seed - 1) % every === 0);
  if (selected.length === 0) throw new RangeError('there is no such change');
  const build = new PatchedBuild(PROOF_TRIAL);
  const run = async (change: PlantedChange): Promise<Result> => {
    const job = {
      service: change.service,
      subject: change.subject,
      property: change.property,
      solver,
    };
    const outcome = await build.with(change.patches, (main) => proveInThread(main, job));
    return { outcome, complaint: complaintOf(change, outcome) };
  };
  await tryAll(selected, () => ({ run, async close() {} }), formatResults);
}
