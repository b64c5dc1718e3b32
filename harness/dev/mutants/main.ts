/**
 * # `npm run mutants`
 *
 * Runs every mutant until a boundary check kills it, and reports the boundary, the number of steps and the length of
 * the shrunk counterexample. The command fails if a mutant survives, or is killed by an unexpected boundary or clause.
 */

import { parseArgs } from 'node:util';
import { setFlagsFromString } from 'node:v8';
import { SHORT_RUN_FLAGS } from '../testing/shortRunFlags.ts';
import { KillCache } from './killCache.ts';
import { allMutants } from './list.ts';
import { type Mutant, withDefaultCampaign } from './mutant.ts';
import { type MutantResult, MutantRunner } from './mutantRunner.ts';
import { provePlanted } from './planted/provePlanted.ts';
import { proveGeneratedMutants } from './proveGeneratedMutants.ts';
import {
  formatCauses,
  formatLengths,
  formatSummary,
  formatTables,
  groupOf,
  summaries,
} from './report.ts';
import { tryAll } from './tryAll.ts';

const OPTIONS = {
  only: { type: 'string', default: '' },
  service: { type: 'string', default: '' },
  level: { type: 'string', default: '' },
  every: { type: 'string', default: '1' },
  sample: { type: 'boolean', default: false },
  seed: { type: 'string', default: '1' },
  seconds: { type: 'string', default: '120' },
  shrink: { type: 'string', default: '1' },
  default: { type: 'boolean', default: false },
  again: { type: 'boolean', default: false },
  led: { type: 'boolean', default: false },
  ordinary: { type: 'string', default: '' },
  prove: { type: 'string' },
  solver: { type: 'string' },
  keep: { type: 'boolean', default: false },
  json: { type: 'boolean', default: false },
  help: { type: 'boolean', default: false },
} as const;

const HELP = `Runs every mutant until a boundary check kills it.

  --service NAME, --level protocol|impl, --only TEXT   which mutants
  --every N       only every Nth
  --sample        only the first for each service, level and boundary
  --seed N
  --seconds N     time limit for each mutant; 120 by default
  --shrink N      seconds for shrinking each counterexample; 1 by default
  --default       use a default campaign instead of each mutant's own options and test driver
  --led           check that the reported cause of each violation includes the bug
  --again         first try the behaviour that last killed each mutant; with --keep, update that list
  --json

Or runs the prover on generated mutants, such as <= for <. The command fails if it proves a harmful one.

  --ordinary PATH       protocol/lock, protocol/rsl or protocol/sht; with --every, --seed and --json as above
  --prove harmful|all   the mutants that violate a proved property in a campaign, or all

Or runs the prover on the bugs and refactorings in planted/. No bug may be proved, and every refactoring must be.

  --prove planted with --service, --only, --every and --seed as above
  --solver PATH   a Z3 executable, instead of z3-solver
`;

/** False for expected survivors, and for mutants that only the coverage check kills. */
const isKilledByBehaviours = ({ survives, caughtBy }: Mutant): boolean =>
  survives === undefined && caughtBy !== 'coverage';

const kindOf = ({ service, level, caughtBy }: Mutant): string => `${service} ${level} ${caughtBy}`;

const isFirstOfKind = (mutant: Mutant, mutants: readonly Mutant[]): boolean =>
  mutant
  === mutants.find((other) => isKilledByBehaviours(other) && kindOf(other) === kindOf(mutant));

function formatResults(results: readonly MutantResult[]): string {
  const failed = results.filter(({ complaint }) => complaint !== undefined);
  return [
    formatTables(results),
    ...failed.map(({ mutant, complaint }) => `✗ ${groupOf(mutant)}: "${mutant.name}" ${complaint}`),
    ...summaries(results).map(formatSummary),
    ...formatLengths(results),
    ...formatCauses(results),
    `${results.length - failed.length} as expected, ${failed.length} unexpected`,
  ].join('\n');
}

async function main(): Promise<void> {
  const { values } = parseArgs({ options: OPTIONS });
  if (values.help) {
    process.stdout.write(HELP);
    return;
  }
  const numberOf = (name: 'every' | 'seed' | 'seconds' | 'shrink'): number => {
    const value = Number(values[name]);
    if (values[name] !== '' && Number.isFinite(value) && value >= 0) return value;
    throw new RangeError(`--${name} must be a non-negative number, not "${values[name]}"`);
  };
  const every = Math.max(1, Math.floor(numberOf('every')));
  if (values.prove === 'planted') {
    await provePlanted({ ...values, every, seed: numberOf('seed') });
    return;
  }
  if (values.prove !== undefined) {
    const { ordinary: path, prove, json, solver } = values;
    await proveGeneratedMutants({ path, prove, json, solver, seed: numberOf('seed'), every });
    return;
  }
  if (values.ordinary !== '')
    throw new RangeError(`--ordinary needs --prove. Try: .ci/run score --path ${values.ordinary}`);
  if (values.again && (values.default || values.seed !== OPTIONS.seed.default)) {
    throw new RangeError('--again works only with seed 1 and without --default');
  }
  const killCache = values.again ? new KillCache() : undefined;
  const all = await allMutants();
  const selected = (
    values.default ? all.filter(isKilledByBehaviours).map(withDefaultCampaign) : all
  )
    .filter(
      ({ name, service, level }) =>
        name.includes(values.only)
        && (values.service === '' || service === values.service)
        && (values.level === '' || level === values.level),
    )
    .filter((_, index) => index % every === 0)
    .filter((mutant, _, others) => !values.sample || isFirstOfKind(mutant, others));
  if (selected.length === 0) throw new RangeError('there is no such mutant');
  const trial = {
    seed: numberOf('seed'),
    limit: numberOf('seconds'),
    shrinking: numberOf('shrink'),
    unpatched: values.led ? new URL('list.js', import.meta.url).href : undefined,
  };
  // Mutants without patches share all modules, so they run consecutively in the same threads.
  const queue = selected.toSorted(
    (a, b) => Number(a.patches !== undefined) - Number(b.patches !== undefined),
  );
  await tryAll(
    queue,
    () => {
      const runner = new MutantRunner();
      return {
        run: (mutant) => runner.run(mutant, { ...trial, first: killCache?.indexOf(mutant) }),
        close: () => runner.close(),
      };
    },
    (resultsByMutant) => {
      if (values.keep) killCache?.save(all, resultsByMutant);
      const results = selected.flatMap((mutant) => resultsByMutant.get(mutant) ?? []);
      return values.json
        ? JSON.stringify({ summaries: summaries(results), results })
        : formatResults(results);
    },
  );
}

for (const flag of SHORT_RUN_FLAGS) setFlagsFromString(flag);

try {
  await main();
} catch (error) {
  const isFromParseArgs =
    error instanceof TypeError && 'code' in error && `${error.code}`.startsWith('ERR_PARSE_ARGS');
  if (!(error instanceof RangeError || isFromParseArgs)) throw error;
  process.stderr.write(`ERROR - ${error.message}\n`);
  process.exitCode = 2;
}
