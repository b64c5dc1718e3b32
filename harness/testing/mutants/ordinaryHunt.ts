/**
 * # Whether ordinary mistakes are refused
 *
 * One build has all those of some modules. Each is tried in behaviours that reach it, at every level that has the
 * module. What survives is code that campaigns do not check. `survivors.txt` lists the known survivors. They would take
 * most of the time, so they are tried only when the list is written anew.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { SYSTEMS } from '../../system/registry.ts';
import { systemNamed } from './list.ts';
import { type OrdinaryMistake, withOrdinaryMistakes } from './ordinary.ts';
import type { Drawn, OrdinaryOrder, Reached } from './ordinaryTrial.ts';
import { PatchedBuild } from './patchedBuild.ts';
import { describeMistake, isKnown, withSurvivors } from './survivors.ts';
import { MutantThread } from './thread.ts';
import { tryAll } from './tryAll.ts';

const ROOT = fileURLToPath(new URL('../../../../', import.meta.url));
const SURVIVORS = join(ROOT, 'harness/testing/mutants/survivors.txt');

/** Default campaigns run little of a client library, so its mistakes are made only if it is named. */
const CLIENT = /\/client(?:\/|$)/;

/** How many behaviours are drawn at each level of a service. */
const DRAWN = 60;

/** How long these may take, in seconds: many times as long as they do, on a busy machine too. */
const LIMIT = 300;

export interface OrdinaryRequest {
  /** A folder or a module of `impl/` or `protocol/`. */
  readonly path: string;
  /** In whose behaviours to try them: if empty, of the service whose folder it is, or of all. */
  readonly service: string;
  /** At which level; at all if empty. */
  readonly level: string;
  readonly seed: number;
  /** Tries every n-th mistake: 1 for all. */
  readonly every: number;
  /** Tries known survivors as well, and writes down what survives. */
  readonly keep: boolean;
  readonly json: boolean;
}

interface Result extends OrdinaryMistake {
  /** The boundary and the clause that refuse the mistake; nothing if it survives. */
  readonly refusedBy: string | undefined;
  /** Whether it makes a difference in any behaviour. */
  readonly isReached: boolean;
  readonly complaint: string | undefined;
}

/** Tries the ordinary mistakes of some modules, and prints which survive. */
export async function tryOrdinary(request: OrdinaryRequest): Promise<void> {
  const build = new PatchedBuild('harness/testing/mutants/ordinaryTrial.js');
  const path = relative(ROOT, resolve(request.path));
  const inPath = /^(impl|protocol)\b/.test(path) ? build.filesIn(path) : [];
  const files = inPath.filter((file) => CLIENT.test(path) || !CLIENT.test(file));
  if (files.length === 0) {
    throw new RangeError(`"${request.path}" is no part of impl/ or protocol/ that campaigns run`);
  }
  const all: OrdinaryMistake[] = [];
  const sources = new Map<string, string>();
  for (const file of files) {
    const made = withOrdinaryMistakes(file, readFileSync(join(ROOT, file), 'utf8'), all.length);
    const chosen = relative(dirname(file), 'harness/testing/mutants/chosen.ts');
    sources.set(file, `import { fixedBy, isMade } from '${chosen}'; ${made.source}`);
    all.push(...made.mistakes);
  }
  const known = readFileSync(SURVIVORS, 'utf8').split('\n').filter(Boolean);

  const isSurvivor = (mistake: OrdinaryMistake, result: Result | undefined): boolean =>
    result === undefined ? isKnown(known, mistake) : result.refusedBy === undefined;
  const print = (found: ReadonlyMap<OrdinaryMistake, Result>): string => {
    if (request.keep) {
      const survivors = all.filter((mistake) => isSurvivor(mistake, found.get(mistake)));
      writeFileSync(SURVIVORS, `${withSurvivors(known, files, survivors).join('\n')}\n`);
    }
    const results = all.flatMap((mistake) => found.get(mistake) ?? []);
    return request.json ? JSON.stringify(results) : describe(results);
  };

  await build.withSources(sources, async (main) => {
    const behaviours = await behavioursFor(main, path, request);
    const mistakes = all.filter((_, index) => index % request.every === 0);
    const trier = () => {
      const thread = new MutantThread();
      const judge = async (mistake: OrdinaryMistake): Promise<Result> => {
        const isReached = behaviours.some(([, { byMistake }]) => byMistake.has(mistake.id));
        const isTried = request.keep || !isKnown(known, mistake);
        const refusedBy = isTried ? await refusalOf(thread, main, mistake, behaviours) : undefined;
        const isNew = refusedBy === undefined && !isKnown(known, mistake);
        return { ...mistake, refusedBy, isReached, complaint: isNew ? 'survives' : undefined };
      };
      return { judge, end: () => thread.end() };
    };
    await tryAll(mistakes, trier, print);
  });
}

/** What is drawn of the services and levels in question, and which of that reaches which mistakes. */
type Behaviours = readonly (readonly [Drawn, Reached])[];

async function behavioursFor(
  main: URL,
  path: string,
  { service, level, seed }: OrdinaryRequest,
): Promise<Behaviours> {
  const all = Object.keys(SYSTEMS);
  const own = service === '' ? all.filter((name) => path.split('/').includes(name)) : [service];
  const thread = new MutantThread();
  const found: [Drawn, Reached][] = [];
  for (const name of own.length > 0 ? own : all) {
    const { system } = await systemNamed(name);
    for (const campaign of system.campaigns) {
      // Whole programs load the build without the mistakes.
      if (campaign.level === 'program') continue;
      // Where only the protocol runs, nothing of `impl/` does.
      if (path.startsWith('impl') && campaign.level === 'protocol') continue;
      if (level !== '' && campaign.level !== level) continue;
      const drawn = { service: name, level: campaign.level, seed, count: DRAWN };
      const order: OrdinaryOrder = { drawn };
      found.push([drawn, await thread.live<Reached>(main, order, LIMIT)]);
    }
  }
  await thread.end();
  if (found.length === 0) throw new RangeError(`nothing of ${path} runs at the level "${level}"`);
  return found;
}

async function refusalOf(
  thread: MutantThread,
  main: URL,
  { id }: OrdinaryMistake,
  all: Behaviours,
): Promise<string | undefined> {
  for (const [drawn, { byMistake, shortest }] of all) {
    const behaviours = byMistake.get(id);
    if (behaviours === undefined) continue;
    const order: OrdinaryOrder = { drawn, trial: { mistake: id, behaviours, control: shortest } };
    // What breaks the thread down has not gone unnoticed either.
    const refusal = await thread.live<string | undefined>(main, order, LIMIT).catch(String);
    if (refusal !== undefined) return refusal;
  }
  return undefined;
}

function describe(results: readonly Result[]): string {
  const news = results.filter(({ complaint }) => complaint !== undefined);
  const refused = results.filter(({ refusedBy }) => refusedBy !== undefined).length;
  const known = results.length - refused - news.length;
  return [
    ...news.map((result) => {
      const place = `${result.file}:${result.line}`;
      const note = result.isReached ? '' : ' (no behaviour reaches it)';
      return `✗ ${place} ${describeMistake(result)}${note}`;
    }),
    `${refused} of ${results.length} ordinary mistakes are refused, ${known} are known to survive, ${news.length} survive and are new`,
  ].join('\n');
}
