/** # The useful work of default campaigns, beside an earlier commit */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { addCounts } from '../../search/campaign/coverage/coverage.ts';
import type { search as Search, TestCaseResult } from '../../search/campaign/search.ts';
import type { AnyCampaignService } from '../../search/campaign/services.ts';
import { type Benchmark, beside, type Row } from './benchmark.ts';
import { buildCommit, CURRENT_BUILD } from './earlierBuild.ts';
import { processorTime } from './processors.ts';
import { summariseField } from './stats.ts';

const BASELINE_COMMIT = '0fcf900f';
const BEHAVIOURS = 100;
const QUICK_BEHAVIOURS = 2;

type Counts = Record<string, number>;

/** Loads a system's default campaign from a build. */
async function loadCampaign(build: string, system: string) {
  const load = (path: string) => import(pathToFileURL(join(build, 'harness', path)).href);
  const { loadSystem } = await load('registry/load.js');
  const { campaignAt } = await load('system/system.js');
  const campaign: AnyCampaignService = campaignAt(await loadSystem(system), 'impl');
  const { search }: { search: typeof Search } = await load('search/campaign/search.js');
  return (seed: number, runs: number) => search(campaign, { options: {}, seed, runs });
}

type Campaign = Awaited<ReturnType<typeof loadCampaign>>;

/** Runs the next behaviour, with its repetition and its lone host if it has them. */
function runNext(results: ReturnType<Campaign>): Counts {
  const startedAt = processorTime();
  const { seen, work, refusal: violation } = (results.next().value as TestCaseResult).outcome;
  if (violation !== undefined) throw violation;
  return { ...work, steps: seen.steps, behaviours: 1, seconds: processorTime() - startedAt };
}

/** Returns each campaign's counts per second. They alternate after every behaviour, as the machine's speed varies. */
function measureRates(campaigns: readonly Campaign[], seed: number, runs: number): Counts[] {
  const sides = campaigns.map((campaign) => {
    const totals: Counts = {};
    return { results: campaign(seed, runs), totals };
  });
  for (let index = 0; index < runs; index++) {
    for (const { results, totals } of sides) addCounts(totals, runNext(results));
  }
  return sides.map(({ totals: { seconds = 0, ...counts } }) =>
    Object.fromEntries(Object.entries(counts).map(([name, count]) => [name, count / seconds])),
  );
}

export const USEFUL_WORK: Benchmark = {
  name: 'work',
  parameters: 'BEHAVIOURS',
  title: 'Useful work of a campaign, compared with an earlier commit',
  method: `
    Steps also count heartbeats and ignored packets, so this benchmark counts [useful
    work](../check/campaigns.md#read-the-speed) in default campaigns. The baseline is built from commit
    ${BASELINE_COMMIT} of this repository. It has no audits, quiet phases or lone hosts.
    Each repetition runs ${BEHAVIOURS} behaviours with another seed, after a warm-up of half as many.`,
  async measure({ quick, runs, numbers: [behaviours = quick ? QUICK_BEHAVIOURS : BEHAVIOURS] }) {
    const builds = [CURRENT_BUILD, buildCommit(BASELINE_COMMIT)];
    const rows: Row[] = [];
    for (const system of ['rsl', 'sht']) {
      const campaigns = await Promise.all(builds.map((build) => loadCampaign(build, system)));
      measureRates(campaigns, 0, Math.ceil(behaviours / 2));
      const rates = Array.from({ length: runs }, (_, run) =>
        measureRates(campaigns, run + 1, behaviours),
      );
      const current = rates.map(([each = {}]) => each);
      const baseline = rates.map(([, each = {}]) => each);
      for (const name of Object.keys(current[0] ?? {}))
        rows.push([
          `${system}: ${name}`,
          ...beside(summariseField(current, name), summariseField(baseline, name)),
        ]);
    }
    const columns = ['count', 'campaign', 'baseline', 'ratio'];
    return [{ caption: 'Counts per second of processor time', columns, rows }];
  },
};
