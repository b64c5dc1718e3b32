/** # `ironfleet explore`: what it does once its options are known. */
import { showCount } from '../../../impl/commandLine/counts.ts';
import type { CampaignSettings } from '../../search/campaign/settings.ts';
import type { ExploreOptions } from '../../search/explorer/breadthFirst.ts';
import type { ExploredInstance } from '../../search/explorer/exploration.ts';
import { exploreInstance, isRefused } from '../../search/explorer/explored.ts';
import { type Findings, findingsOf, recordIn } from '../../search/explorer/findings.ts';
import { untilRefused } from '../../search/explorer/firstRefusal.ts';
import { jsonOfAll, summary } from '../../search/explorer/systemReport.ts';
import { LIST } from '../../search/explorer/withMistakes.ts';
import { loadExploration } from '../../system/load.ts';
import type { ExploreCommandOptions } from './explore.ts';
import { checksOf, exploreAtOnce, SharedTime } from './exploreAtOnce.ts';
import { aloud } from './exploreProgress.ts';
import { writeResults } from './writeResults.ts';
import { prepareViews, writeViews } from './writeViews.ts';

/** Gives the exit code. */
export async function exploreCommand(
  nameOrPath: string,
  options: ExploreCommandOptions,
): Promise<number> {
  const { name, exploration } = await loadExploration(nameOrPath);
  const { settings, mistakes, note } = exploration;
  const given = Object.entries(options).filter(([option]) => Object.hasOwn(settings, option));
  const chosen = Object.fromEntries(given) as CampaignSettings;
  const isMistaken = mistakes !== undefined && chosen['wrong'] !== undefined;
  if (isMistaken && chosen['wrong'] === LIST) {
    process.stdout.write(`${options.json ? JSON.stringify(mistakes) : mistakes.join('\n')}\n`);
    return 0;
  }
  // If a function never returns from here on, that is noticed.
  options.signal.aborted;
  const instances = exploration.instances(chosen);
  const { json = false, signal, jobs, report: folder } = options;
  prepareViews(options);
  const all: Findings[] = [];
  const started = performance.now();
  const take = (found: Findings): void => {
    const isKnown = all.some(({ about }) => about.join() === found.about.join());
    all.push(found);
    if (!json) process.stdout.write(`${isKnown ? found.shortReport : found.report}\n\n`);
  };
  const time = new SharedTime(options.maxSeconds);
  let begun = 0;
  /** Finds nothing where the time is over, or it was interrupted, before it began. */
  const exploreOne = (
    instance: ExploredInstance,
    maxStates = options.maxStates,
    waiting = 1,
  ): Findings | undefined => {
    const maxSeconds = time.share(waiting);
    if (begun++ > 0 && (signal.aborted || maxSeconds === 0)) return undefined;
    const search = (bounds: ExploreOptions) =>
      exploreInstance(instance, { ...bounds, ...checksOf(options) });
    return findingsOf(name, aloud({ ...options, maxStates, maxSeconds }, search));
  };
  if (isMistaken) {
    for (const found of untilRefused(instances, options.maxStates, exploreOne)) take(found);
  } else if (Math.min(jobs, instances.length) > 1) {
    const order = { system: nameOrPath, settings: chosen, instances: instances.length };
    await exploreAtOnce(order, { ...options, time }, take);
  } else {
    for (const [index, instance] of instances.entries()) {
      const found = exploreOne(instance, options.maxStates, instances.length - index);
      if (found === undefined) break;
      take(found);
    }
  }
  const isAnyRefused = all.some(({ figures }) => isRefused(figures));
  const names = new Set(all.map(({ figures }) => figures.instance.name));
  const left = {
    // A mistake that has shown is not looked for in other instances.
    notBegun:
      isMistaken && isAnyRefused
        ? []
        : instances.flatMap((instance) => (names.has(instance.name) ? [] : [instance.name])),
    leftOut: exploration.leftOut?.(chosen) ?? 0,
  };
  const isUnseen = isMistaken && !isAnyRefused && isWhole(all, left);
  const seconds = (performance.now() - started) / 1_000;
  const report = json ? tellJson(all, left) : tell(all, left, isUnseen ? NOT_SHOWN : note, seconds);
  process.stdout.write(`${report}\n`);
  return writeResults(isAnyRefused ? 1 : 0, () => {
    if (folder !== undefined || options.export !== undefined) writeRefused(all, options);
  });
}

/** What was not explored. */
interface Left {
  readonly notBegun: readonly string[];
  readonly leftOut: number;
}

const isWhole = (all: readonly Findings[], { notBegun, leftOut }: Left): boolean =>
  notBegun.length + leftOut === 0
  && all.every(({ figures: { found } }) =>
    found.bounds.every(({ bound }) => bound === 'constraint'),
  );

const tellJson = (all: readonly Findings[], { notBegun, leftOut }: Left): string =>
  JSON.stringify({
    ...jsonOfAll(
      all.map(({ figures }) => figures),
      all.map((found) => found.json),
      notBegun,
    ),
    ...(leftOut > 0 && { leftOut }),
  });

function tell(
  all: readonly Findings[],
  { notBegun, leftOut }: Left,
  note: string | undefined,
  seconds: number,
): string {
  const more = `${showCount(leftOut)} more combinations of settings are too many to explore; choose some`;
  return summary(
    all.map(({ figures }) => figures),
    { notBegun, missing: leftOut > 0 ? [more] : [], note, seconds },
  );
}

const NOT_SHOWN =
  'This mistake shows in none of these small instances. Campaigns try larger ones, with other settings.';

/** A page for each instance that was refused, and one file for another tool. */
function writeRefused(
  all: readonly Findings[],
  options: Pick<ExploreCommandOptions, 'report' | 'export'>,
): void {
  const records = all.flatMap((found) => recordIn(found) ?? []);
  for (const [index, record] of records.entries()) {
    writeViews(record, index === 0 ? options : { ...options, export: undefined });
  }
  if (records.length > 0) return;
  process.stderr.write('Nothing was refused, so there is no behaviour to show\n');
}
