/**
 * # `.ci/run score`: would a harmful change land?
 *
 * Runs the gate's checks on a sample of generated mutants. `.ci/run` passes the checks as arguments: commands, the
 * longest first, and test files. The campaigns run before all others, so that they get a score of their own.
 *
 * The *gate* is the default tier of checks in `.ci/run`. A *score* is the share of the mutants that checks kill.
 */
import { randomInt } from 'node:crypto';
import { availableParallelism } from 'node:os';
import { relative } from 'node:path';
import { Command } from 'commander';
import { exitCodeOf, stopSignal } from '../../../impl/server/stopSignals.ts';
import { formatSeconds } from '../../commands/output/progress.ts';
import { formatMutant } from '../mutants/generatedMutants.ts';
import { ROOT } from '../testing/pages.ts';
import { budgetOf } from '../testing/tiers.ts';
import { findKills, TIMED_OUT } from './groupTesting.ts';
import { MutatedClone } from './mutatedClone.ts';
import { formatScores, type Kill } from './report.ts';
import { drawSample, type Sample } from './sample.ts';

const VITEST =
  'node node_modules/vitest/vitest.mjs run --mode built --maxWorkers 1 --reporter default --tagsFilter "!deep"';

/** Starting vitest takes longer than most quick files, so it first runs this many together. */
const FILES_PER_BATCH = 16;
const QUICK_TIMEOUT_SECONDS = 25;

const isTestFile = (check: string): boolean => check.endsWith('.test.ts');
/** Quick test files have no second suffix, such as `.long` or `.process`. */
const isQuickFile = (check: string): boolean => /\/\w+\.test\.ts$/.test(check);
const isCampaign = (check: string): boolean => /\bcli\.js campaign /.test(check);

/** The tests beside the mutated code kill most mutants. Among the others, the cheaper ones run first. */
const inOrder = (files: readonly string[]): readonly string[] => {
  const cost = (file: string): number => budgetOf(file) - Number(/^(?:impl|protocol)/.test(file));
  return files.toSorted((a, b) => cost(a) - cost(b) || (a < b ? -1 : 1));
};

const log = (text: string): void =>
  console.error(`${formatSeconds(process.uptime()).padStart(6)}  ${text}`);

class Scorer {
  readonly kills = new Map<number, Kill>();
  /** The checks that fail without a mutant, such as a test that reads the compiled code. */
  readonly unusable: string[] = [];
  readonly #sample: Sample;
  readonly #living = new Set<number>();
  readonly #clones: readonly MutatedClone[];

  constructor(sample: Sample) {
    this.#sample = sample;
    this.#clones = Array.from({ length: availableParallelism() }, () => new MutatedClone(sample));
  }

  /** Runs the checks on all cores, in batches of this size. */
  async runAll(title: string, checks: readonly string[], batchSize = 1): Promise<void> {
    for (const { id } of this.#sample.mutants) if (!this.kills.has(id)) this.#living.add(id);
    const queue = [...checks];
    const work = async (clone: MutatedClone): Promise<void> => {
      while (queue.length > 0 && this.#living.size > 0) {
        const done = checks.length - queue.length;
        log(`${title}: ${done} of ${checks.length} started, ${this.#living.size} mutants alive`);
        const batch = queue.splice(0, batchSize);
        for (const check of batch.length > 1 ? await this.#withoutPassing(clone, batch) : batch)
          await this.#runCheck(clone, check);
      }
    };
    await Promise.all(this.#clones.map(work));
  }

  /** Returns the files that do not pass with all living mutants active. */
  async #withoutPassing(clone: MutatedClone, files: readonly string[]): Promise<readonly string[]> {
    const command = `${VITEST} ${files.join(' ')}`;
    const { failure, output } = await clone.run(command, [...this.#living], QUICK_TIMEOUT_SECONDS);
    if (failure === undefined) return [];
    const passed = [...output.matchAll(/^ ✓ .*?(\S+\.test\.ts) \(/gm)].map(([, file]) => file);
    const others = files.filter((file) => !passed.includes(file));
    // An error between tests fails the run, but no file.
    return others.length > 0 ? others : files;
  }

  async #runCheck(clone: MutatedClone, check: string): Promise<void> {
    const command = isTestFile(check) ? `${VITEST} --bail 1 ${check}` : check;
    const failure = await findKills(
      {
        run: (active, timeoutSeconds) => clone.run(command, active, timeoutSeconds),
        timeoutSeconds: isQuickFile(check) ? QUICK_TIMEOUT_SECONDS : 3 * budgetOf(check),
        isDeterministic: isCampaign(check) || isQuickFile(check),
        confirmsTimeouts: !isCampaign(check),
      },
      this.#living,
      (id, failure) => this.#onKill(id, { check, isCampaign: isCampaign(check), failure }),
    );
    if (failure === undefined) return;
    this.unusable.push(check);
    log(`WARNING - ${check} fails without a mutant, and is not used: ${failure}`);
  }

  #onKill(id: number, kill: Kill): void {
    this.#living.delete(id);
    // A campaign that timed out might still have passed, so this is no kill. The mutant is tried again by the tests.
    if (kill.isCampaign && kill.failure === TIMED_OUT) return;
    this.kills.set(id, kill);
    for (const mutant of this.#sample.mutants.filter((each) => each.id === id))
      log(`Killed: ${formatMutant(mutant)}\n          ${kill.check}: ${kill.failure}`);
  }
}

interface Options {
  readonly seed: number;
  readonly size: number;
  readonly path: readonly string[];
  readonly since?: string;
  readonly campaigns?: boolean;
  readonly list?: boolean;
  readonly json?: boolean;
}

async function score(checks: readonly string[], options: Options): Promise<void> {
  const { seed, size, campaigns, list, json } = options;
  const paths = options.path.map((path) => relative(ROOT, path));
  const sample = await drawSample(paths, size, seed, options.since);
  const { population } = sample;
  log(`Drew ${sample.mutants.length} of ${population} mutants, with --seed ${seed}.`);
  if (list) {
    for (const mutant of sample.mutants) console.log(formatMutant(mutant));
    return;
  }
  const scorer = new Scorer(sample);
  const commands = checks.filter((check) => !isTestFile(check)).reverse();
  const files = inOrder(checks.filter(isTestFile));
  await scorer.runAll('campaigns', commands.filter(isCampaign));
  if (!campaigns) {
    await scorer.runAll('quick tests', files.filter(isQuickFile), FILES_PER_BATCH);
    await scorer.runAll('other checks', [
      ...files.filter((file) => !isQuickFile(file)),
      ...commands.filter((command) => !isCampaign(command)),
    ]);
  }
  const { kills, unusable } = scorer;
  const mutants = sample.mutants.map((mutant) => ({ ...mutant, kill: kills.get(mutant.id) }));
  if (json) console.log(JSON.stringify({ seed, population, mutants, unusable }));
  else console.log(formatScores(mutants, unusable, !campaigns));
}

function positiveInteger(text: string): number {
  if (/^[1-9]\d{0,8}$/.test(text)) return Number(text);
  throw new RangeError(`"${text}" is not a positive number of up to nine digits`);
}

const stop = stopSignal();
stop.addEventListener('abort', () => process.exit(exitCodeOf(stop.reason)));

try {
  await new Command('.ci/run score')
    .description('Counts the generated mutants that the campaigns kill, and the whole gate.')
    .usage('[options]')
    .argument('[checks...]')
    .option('--seed <number>', 'repeats a sample (default: a new one)', positiveInteger)
    .option('--size <count>', 'mutants in the sample', positiveInteger, 200)
    .option('--path <paths...>', 'the folders or files to mutate', ['protocol', 'impl'])
    .option('--since <commit>', 'mutate only new lines, not moved or renamed ones')
    .option('--campaigns', 'run only the campaigns')
    .option('--list', 'print the sample, and run nothing')
    .option('--json', 'print each mutant with the check that killed it')
    .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2))
    .action((checks, options) => score(checks, { seed: randomInt(1, 1e9), ...options }))
    .parseAsync();
} catch (error) {
  if (!(error instanceof RangeError)) throw error;
  console.error(`ERROR - ${error.message}`);
  process.exitCode = 2;
}
