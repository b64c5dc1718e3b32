/**
 * # Running generated mutants
 *
 * `npm run mutants -- --ordinary PATH` makes small changes to the code, such as `<=` for `<`. Such a mutant is *killed*
 * if a campaign or a test then fails. One build contains all mutants of the selected modules, with one active at a
 * time. Each runs in the behaviours that reach it, at every level that uses the module.
 *
 * A survivor marks code that campaigns do not check. `survivors.txt` lists the known survivors. They would dominate the
 * running time, so they run only with `--thorough`, or when that list is regenerated.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { SYSTEMS } from '../../registry/registry.ts';
import { type GeneratedMutant, instrument } from './generatedMutants.ts';
import type { BehaviourSample, GeneratedMutantJob, MutantCoverage } from './generatedTrial.ts';
import { systemNamed } from './list.ts';
import { killWithTests, measureTests, testFilesIn } from './nearbyTests.ts';
import { PatchedBuild } from './patchedBuild.ts';
import { formatMutant, isKnown, withSurvivors } from './survivors.ts';
import { MutantThread } from './thread.ts';
import { tryAll } from './tryAll.ts';

export const ROOT = fileURLToPath(new URL('../../../../', import.meta.url));
const SURVIVORS = join(ROOT, 'harness/testing/mutants/survivors.txt');

/** The folders whose survivors are listed. */
const LISTED_FOLDERS = [
  'protocol/lock',
  'impl/lock',
  'protocol/sht',
  'impl/sht',
  'protocol/rsl',
  'impl/rsl',
  'impl/main/rsl',
  'impl/apps',
];

const readSurvivors = (): readonly string[] =>
  readFileSync(SURVIVORS, 'utf8').split('\n').filter(Boolean);

const writeSurvivors = (lines: readonly string[]): void =>
  writeFileSync(SURVIVORS, `${lines.join('\n')}\n`);

/** Default campaigns cover little of a client library, so it is mutated only if named explicitly. */
const CLIENT = /\/client(?:\/|$)/;

/** The main module of the thread in which programs run. */
const WORLD = 'harness/programs/world/main.ts';

const HOST_SAMPLE = { count: 60, maxSteps: 10_000 };

/** The code that only campaigns of programs run in full, and the folders of the tests that count for it as well. */
const PROGRAM_CODE: Readonly<Record<string, readonly string[]>> = {
  'impl/store': ['impl/store'],
  'impl/resp': ['impl/resp'],
  'impl/client': ['impl/client', 'impl/rsl/client', 'impl/sht/client'],
  'impl/rsl/client': ['impl/rsl/client'],
};

/** The campaigns for that code. The first runs before the tests, and the slow one after them. */
const PROGRAM_SAMPLES = [
  { service: 'coordination', level: 'program', count: 100, maxSteps: 30_000 },
  { service: 'store', level: 'program', count: 6, maxSteps: 10_000 },
] as const;

/** With `--thorough`, the survivors in these folders also run in the tests near them, and in this service's servers. */
const SERVICES_OF_HOST_CODE: Readonly<Record<string, string>> = {
  'impl/rsl': 'kv',
  'impl/sht': 'sht',
  'impl/storage': 'kv',
};
const SERVER_SAMPLE = { level: 'program', count: 8, maxSteps: 10_000 } as const;

/** Far longer than these behaviours take, even on a busy machine. */
const TIMEOUT_SECONDS = 300;

export interface GeneratedMutantOptions {
  /** A folder or a module of `impl/` or `protocol/`. */
  readonly path: string;
  /** The service whose behaviours to run. If empty, the service that owns `path`, or else all services. */
  readonly service: string;
  /** The level to run at. If empty, all levels. */
  readonly level: string;
  readonly seed: number;
  /** Runs every nth mutant; 1 runs all. */
  readonly every: number;
  /** Also runs known survivors, and updates `survivors.txt`. */
  readonly keep: boolean;
  /** Also runs known survivors. Tests and campaigns of servers count for the hosts' code, too. */
  readonly thorough: boolean;
  readonly json: boolean;
}

interface Result extends GeneratedMutant {
  /** The boundary and clause that killed the mutant, or `undefined` if it survived. */
  readonly refusedBy: string | undefined;
  /** Whether it makes a difference in any behaviour. */
  readonly isReached: boolean;
  /** Set for a new survivor, which fails the command. */
  readonly complaint: string | undefined;
}

/** Regenerates `survivors.txt`, and prints the new survivors. An interrupted run keeps the entries that it did not try. */
export async function regenerateSurvivors(
  options: Pick<GeneratedMutantOptions, 'seed' | 'every'>,
): Promise<void> {
  // Drops the entries of deleted files. An entry begins with its file.
  writeSurvivors(readSurvivors().filter((line) => existsSync(join(ROOT, line.replace(/ .*/, '')))));
  for (const [index, folder] of LISTED_FOLDERS.entries()) {
    console.log(`${folder} (${index + 1} of ${LISTED_FOLDERS.length})`);
    const path = join(ROOT, folder);
    await runGeneratedMutants({
      ...options,
      path,
      service: '',
      level: '',
      keep: true,
      thorough: false,
      json: false,
    });
  }
  console.log(`Wrote ${readSurvivors().length} survivors to ${relative('.', SURVIVORS)}`);
  // New survivors are the result here, not a failure.
  process.exitCode = 0;
}

/** The source files at `path` that the build's entry point imports, directly or not. */
function filesToMutate(path: string, build: PatchedBuild, typedPath: string): readonly string[] {
  const inPath = /^(impl|protocol)\b/.test(path) ? build.filesIn(path) : [];
  const mutatesClients = CLIENT.test(path) || entryFor(path, PROGRAM_CODE) !== undefined;
  const files = inPath.filter((file) => mutatesClients || !CLIENT.test(file));
  if (files.length > 0) return files;
  throw new RangeError(`"${typedPath}" is not a part of impl/ or protocol/ that campaigns run`);
}

/** Campaigns of programs are slow, except for `coordination`. They get only the mutants that survive the tests. */
const isSlow = ({ service, level }: BehaviourSample): boolean =>
  level === 'program' && service !== 'coordination';

/** Runs the generated mutants of the selected modules, and prints the survivors. */
export async function runGeneratedMutants(request: GeneratedMutantOptions): Promise<void> {
  const build = new PatchedBuild('harness/testing/mutants/generatedTrial.js');
  const path = relative(ROOT, resolve(request.path));
  if (request.thorough && request.keep)
    throw new RangeError('--keep excludes --thorough: the list is of what survives without it');
  const { testFiles, samples } = await checksOf(path, request);
  const runsPrograms = samples.some(({ level }) => level === 'program');
  // Programs run more modules than simulated hosts do, so their files are found from the command line's imports.
  const importGraph = runsPrograms ? new PatchedBuild('harness/cli.js') : build;
  const files = filesToMutate(path, importGraph, request.path);
  const { all, sources } = instrumentAll(files);
  // Simulated programs see the active mutant only if their thread has loaded `activeMutant.ts`.
  if (runsPrograms)
    sources.set(
      WORLD,
      `import '../../testing/mutants/activeMutant.ts'; ${readFileSync(join(ROOT, WORLD), 'utf8')}`,
    );
  const known = readSurvivors();
  // A mutant without a result was not run, and keeps its status in the list.
  const isSurvivor = (mutant: GeneratedMutant, result: Result | undefined): boolean =>
    result === undefined ? isKnown(known, mutant) : result.refusedBy === undefined;
  const print = (resultsByMutant: ReadonlyMap<GeneratedMutant, Result>): string => {
    if (request.keep) {
      const survivors = all.filter((mutant) => isSurvivor(mutant, resultsByMutant.get(mutant)));
      writeSurvivors(withSurvivors(known, files, survivors));
    }
    const results = all.flatMap((mutant) => resultsByMutant.get(mutant) ?? []);
    return request.json ? JSON.stringify(results) : formatResults(results);
  };

  await build[runsPrograms ? 'withProject' : 'withSources'](
    sources,
    async (main: URL, project?: string) => {
      const behaviours = await measureSamples(main, samples);
      const tests = project === undefined ? [] : await measureTests(project, testFiles);
      const slow = behaviours.filter(([sample]) => isSlow(sample));
      const fast = behaviours.filter((each) => !slow.includes(each));
      const mutants = all.filter((_, index) => index % request.every === 0);
      const createRunner = () => {
        const thread = new MutantThread();
        const run = async (mutant: GeneratedMutant): Promise<Result> => {
          const isReached =
            behaviours.some(([, { byMutant }]) => byMutant.has(mutant.id))
            || tests.some(({ reached }) => reached.has(mutant.id));
          const isTried = request.keep || request.thorough || !isKnown(known, mutant);
          const refusedBy = isTried
            ? ((await tryToKill(thread, main, mutant, fast))
              ?? (await killWithTests(tests, mutant.id))
              ?? (await tryToKill(thread, main, mutant, slow)))
            : undefined;
          const isNew = refusedBy === undefined && !isKnown(known, mutant);
          return { ...mutant, refusedBy, isReached, complaint: isNew ? 'survives' : undefined };
        };
        return { run, close: () => thread.terminate() };
      };
      await tryAll(mutants, createRunner, print);
    },
  );
}

const entryFor = <Value>(path: string, byFolder: Readonly<Record<string, Value>>) =>
  Object.entries(byFolder).find(([folder]) => `${path}/`.startsWith(`${folder}/`));

/** It waits for real timeouts, so it may fail on a machine that is busy with other mutants. */
const TIMED_TEST = 'impl/rsl/availability.process.test.ts';

/** The behaviours and the test files in which the mutants of `path` run. */
async function checksOf(
  path: string,
  request: GeneratedMutantOptions,
): Promise<{ samples: readonly BehaviourSample[]; testFiles: readonly string[] }> {
  const [, testFolders] = entryFor(path, PROGRAM_CODE) ?? [];
  if (testFolders !== undefined && programSamples(request).length > 0)
    return { samples: programSamples(request), testFiles: testFilesIn(ROOT, testFolders) };
  if (!request.thorough) return { samples: await hostSamples(path, request), testFiles: [] };
  const [folder, service] = entryFor(path, SERVICES_OF_HOST_CODE) ?? [];
  if (folder === undefined || service === undefined) {
    const folders = Object.keys(SERVICES_OF_HOST_CODE).join(', ');
    throw new RangeError(`--thorough applies only to ${folders}`);
  }
  return {
    samples: [
      ...(await hostSamples(path, request)),
      { ...SERVER_SAMPLE, service, seed: request.seed },
    ],
    testFiles: testFilesIn(ROOT, [folder]).filter(
      (file) => !CLIENT.test(file) && file !== TIMED_TEST,
    ),
  };
}

/**
 * Returns all mutants, and sources that contain them. `switches` is code to replace the import of `activeMutant.ts`.
 */
export function instrumentAll(files: readonly string[], switches?: string) {
  const all: GeneratedMutant[] = [];
  const sources = new Map<string, string>();
  for (const file of files) {
    const instrumented = instrument(file, readFileSync(join(ROOT, file), 'utf8'), all.length);
    const switchModule = relative(dirname(file), 'harness/testing/mutants/activeMutant.ts');
    const head = switches ?? `import { forceCondition, isActive } from '${switchModule}';`;
    sources.set(file, `${head} ${instrumented.source}`);
    all.push(...instrumented.mutants);
  }
  return { all, sources };
}

/** For each selected service and level, a sample of behaviours and the mutants that they reach. */
export type SampledBehaviours = readonly (readonly [BehaviourSample, MutantCoverage])[];

async function hostSamples(
  path: string,
  { service, level, seed }: GeneratedMutantOptions,
): Promise<readonly BehaviourSample[]> {
  const all = Object.keys(SYSTEMS);
  const services =
    service === '' ? all.filter((name) => path.split('/').includes(name)) : [service];
  const samples: BehaviourSample[] = [];
  for (const name of services.length > 0 ? services : all) {
    const { system } = await systemNamed(name);
    for (const campaign of system.campaigns) {
      // `checksOf` selects the campaigns of programs, which need a copy of the whole project.
      if (campaign.level === 'program') continue;
      // Protocol-level campaigns run no code from `impl/`.
      if (path.startsWith('impl') && campaign.level === 'protocol') continue;
      if (level !== '' && campaign.level !== level) continue;
      const sample = { service: name, level: campaign.level, seed, ...HOST_SAMPLE };
      samples.push(sample, ...(campaign.loneHosts ? [{ ...sample, isLone: true }] : []));
    }
  }
  if (samples.length === 0) throw new RangeError(`nothing of ${path} runs at the level "${level}"`);
  return samples;
}

const programSamples = ({
  service,
  level,
  seed,
}: GeneratedMutantOptions): readonly BehaviourSample[] =>
  PROGRAM_SAMPLES.filter(
    (each) => ['', each.service].includes(service) && ['', each.level].includes(level),
  ).map((each) => ({ ...each, seed }));

export async function measureSamples(
  main: URL,
  samples: readonly BehaviourSample[],
): Promise<SampledBehaviours> {
  const thread = new MutantThread();
  const measured: [BehaviourSample, MutantCoverage][] = [];
  for (const sample of samples) {
    const job: GeneratedMutantJob = { sample };
    measured.push([sample, await thread.run<MutantCoverage>(main, job, TIMEOUT_SECONDS)]);
  }
  await thread.terminate();
  return measured;
}

/** Returns the violation or crash that kills the mutant, if any. With `prefixes`, it must begin with one of them. */
export async function tryToKill(
  thread: MutantThread,
  main: URL,
  { id }: GeneratedMutant,
  all: SampledBehaviours,
  prefixes?: readonly string[],
): Promise<string | undefined> {
  for (const [sample, { byMutant, shortest }] of all) {
    const behaviours = byMutant.get(id);
    if (behaviours === undefined) continue;
    const job: GeneratedMutantJob = {
      sample,
      trial: { mutant: id, behaviours, control: shortest, prefixes },
    };
    // A mutant that crashes the thread also counts as killed, unless only certain violations count.
    const violation = await thread
      .run<string | undefined>(main, job, TIMEOUT_SECONDS)
      .catch((error) => (prefixes === undefined ? String(error) : undefined));
    if (violation !== undefined) return violation;
  }
  return undefined;
}

function formatResults(results: readonly Result[]): string {
  const newSurvivors = results.filter(({ complaint }) => complaint !== undefined);
  const killed = results.filter(({ refusedBy }) => refusedBy !== undefined).length;
  const known = results.length - killed - newSurvivors.length;
  return [
    ...newSurvivors.map((result) => {
      const location = `${result.file}:${result.line}`;
      const note = result.isReached ? '' : ' (no behaviour reaches it)';
      return `✗ ${location} ${formatMutant(result)}${note}`;
    }),
    `${killed} of ${results.length} generated mutants are killed, ${known} are known to survive, ${newSurvivors.length} survive and are new`,
  ].join('\n');
}
