/**
 * # Planted changes, against the prover
 *
 * No bug may be proved, and every refactoring must be. The summary counts the bugs that have a counterexample.
 */
import type { LayeredOutcome } from '../../../prover/layered/outcome.ts';
import { openSolver } from '../../../prover/smt/solver.ts';
import { PatchedBuild } from '../patchedBuild.ts';
import type { proveSubjectNamed } from '../proofTrial.ts';
import { tryAll } from '../tryAll.ts';
import type { PlantedChange } from './change.ts';
import { rsl } from './rsl.ts';
import { sht } from './sht.ts';

export const PLANTED_CHANGES: readonly PlantedChange[] = [...rsl, ...sht];

interface Selection {
  readonly service: string;
  readonly only: string;
  readonly every: number;
  readonly solver?: string | undefined;
}

interface Result {
  readonly outcome: LayeredOutcome;
  readonly complaint: string | undefined;
}

function describe(outcome: LayeredOutcome): string {
  if (outcome.verdict === 'proved') return 'proved';
  return outcome.verdict === 'counterexample'
    ? `counterexample: ${outcome.part}: ${outcome.condition}`
    : `undecided: ${outcome.message}`;
}

function complaintOf({ isBug }: PlantedChange, { verdict }: LayeredOutcome): string | undefined {
  if (isBug === (verdict !== 'proved')) return undefined;
  return isBug ? 'a bug is proved' : 'a refactoring is not proved';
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
  solver: program,
}: Selection): Promise<void> {
  const selected = PLANTED_CHANGES.filter(
    (change) => change.name.includes(only) && (service === '' || change.service === service),
  ).filter((_, index) => index % every === 0);
  if (selected.length === 0) throw new RangeError('there is no such change');
  const build = new PatchedBuild('harness/testing/mutants/proofTrial.js');
  const solver = await openSolver({ program, jobs: 2 });
  const run = (change: PlantedChange): Promise<Result> =>
    build.with(change.patches, async ({ href }) => {
      const trial: { proveSubjectNamed: typeof proveSubjectNamed } = await import(href);
      const outcome = await trial.proveSubjectNamed(change.service, change.subject, solver);
      return { outcome, complaint: complaintOf(change, outcome) };
    });
  try {
    await tryAll(selected, () => ({ run, async close() {} }), formatResults);
  } finally {
    solver.close();
  }
}
