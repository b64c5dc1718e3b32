/**
 * # Generated mutants of a protocol, against the prover
 *
 * A mutant is harmful if a campaign finds a violation of a proved property. The prover must not prove it in that mode.
 */
import { relative, resolve } from 'node:path';
import { openSolver } from '../../prover/smt/solver.ts';
import { PatchedBuild } from './patchedBuild.ts';
import type { ProofTrial, ServiceName, tryToProve } from './proofTrial.ts';
import { type GeneratedMutantOptions, instrumentAll, ROOT } from './runGeneratedMutants.ts';
import { formatMutant } from './survivors.ts';
import { tryAll } from './tryAll.ts';

const SERVICES: readonly ServiceName[] = ['lock', 'rsl', 'sht'];
const NO_MUTANT = -1;

/** The prover rejects mutable state, so each mutant gets a build in which the switches are constant. */
const switchesFor = (id: number): string =>
  `const isActive = (id) => id === ${id}, forceCondition = (id, forced, value) => isActive(id) ? forced : value;`;

interface Options extends Pick<GeneratedMutantOptions, 'path' | 'seed' | 'every' | 'json'> {
  /** `harmful` or `all`. */
  readonly prove: string;
  readonly solver?: string | undefined;
}

interface Result extends ProofTrial {
  readonly mutant: string;
  readonly complaint: string | undefined;
}

function complaintOf({ harm, outcome, detail }: ProofTrial): string | undefined {
  if (outcome === 'mismatch') return detail;
  return harm && outcome === 'proved' ? `is proved, but violates ${harm}` : undefined;
}

function formatResults(results: readonly Result[]): string {
  const kinds = results.map(
    ({ harm, outcome }) => `${harm ? 'harmful' : 'no harm seen'}: ${outcome}`,
  );
  return [
    ...results.flatMap(({ mutant, complaint }) => (complaint ? `✗ ${mutant}: ${complaint}` : [])),
    ...[...new Set(kinds)]
      .sort()
      .map((kind) => `${kinds.filter((each) => each === kind).length} ${kind}`),
  ].join('\n');
}

export async function proveGeneratedMutants({
  path,
  prove,
  seed,
  every,
  json,
  solver: program,
}: Options): Promise<void> {
  const folder = relative(ROOT, resolve(path));
  const service = SERVICES.find((name) => `${folder}/`.startsWith(`protocol/${name}/`));
  if (service === undefined || !['harmful', 'all'].includes(prove))
    throw new RangeError(
      '--prove takes "planted", or else "harmful" or "all" with --ordinary protocol/lock, rsl or sht',
    );
  const build = new PatchedBuild('harness/testing/mutants/proofTrial.js');
  const files = build.filesIn(folder);
  const solver = await openSolver({ program });
  const run = (id: number, provesAll: boolean) =>
    build.withSources(instrumentAll(files, switchesFor(id)).sources, async ({ href }) => {
      const trial: { tryToProve: typeof tryToProve } = await import(href);
      return trial.tryToProve(service, solver, seed, provesAll);
    });
  try {
    const control = await run(NO_MUTANT, true);
    if (control.harm || control.outcome !== 'proved')
      throw new Error(`${service} fails without a mutant: ${JSON.stringify(control)}`);
    await tryAll(
      instrumentAll(files).all.filter(({ id }) => id % every === 0),
      () => ({
        async run(each): Promise<Result> {
          const trial = await run(each.id, prove === 'all');
          const mutant = `${each.file}:${each.line} ${formatMutant(each)}`;
          return { mutant, ...trial, complaint: complaintOf(trial) };
        },
        async close() {},
      }),
      (results) => (json ? JSON.stringify : formatResults)([...results.values()]),
    );
  } finally {
    solver.close();
  }
}
