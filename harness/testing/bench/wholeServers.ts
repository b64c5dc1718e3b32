/** # Behaviours of whole servers, beside an earlier commit */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import fc from 'fast-check';
import type { AnyCampaignService, TestCase } from '../../search/campaign/services.ts';
import { type Benchmark, beside, type Row } from './benchmark.ts';
import { buildCommit, CURRENT_BUILD } from './earlierBuild.ts';
import { processorTime } from './processors.ts';
import { summarise } from './stats.ts';

const BASELINE_COMMIT = '80f03b5b';
const BEHAVIOURS = 3;

type Run = readonly [campaign: AnyCampaignService, testCases: readonly TestCase<unknown>[]];

async function loadStoreCampaign(build: string): Promise<AnyCampaignService> {
  const load = (path: string) => import(pathToFileURL(join(build, 'harness', path)).href);
  const { loadSystem } = await load('registry/load.js');
  const { campaignAt } = await load('system/system.js');
  return campaignAt(await loadSystem('store'), 'program');
}

/** Returns the behaviours per processor minute of each run. They alternate, as the machine's speed varies. */
function measureRates(runs: readonly Run[], count: number): readonly number[] {
  const seconds = runs.map(() => 0);
  for (let index = 0; index < count; index++)
    for (const [side, [campaign, testCases]] of runs.entries()) {
      const { config, plan } = testCases[index] as TestCase<unknown>;
      const startedAt = processorTime();
      const { refusal: violation } = campaign.behaviours(config).run(plan);
      if (violation !== undefined) throw violation;
      seconds[side] = (seconds[side] ?? 0) + processorTime() - startedAt;
    }
  return seconds.map((total) => (60 * count) / total);
}

export const WHOLE_SERVERS: Benchmark = {
  name: 'whole-servers',
  parameters: 'BEHAVIOURS',
  title: 'Behaviours of `campaign store`, compared with an earlier commit',
  method: `
    The baseline is built from commit ${BASELINE_COMMIT} of this repository. It evaluates all modules again for each
    simulated process. In the first row both run the baseline's default scenarios, each with its own servers. In the
    second row each runs its own, and today's often have more clients. Each repetition has ${BEHAVIOURS} behaviours with
    all their checks, after a warm-up.`,
  async measure({ quick, runs, numbers: [count = quick ? 1 : BEHAVIOURS] }) {
    const current = await loadStoreCampaign(CURRENT_BUILD);
    const baseline = await loadStoreCampaign(buildCommit(BASELINE_COMMIT));
    const ratesFor = (seed: number, numRuns: number) => {
      const sampleOf = ({ shapes }: AnyCampaignService) => fc.sample(shapes({}), { seed, numRuns });
      const earlier = sampleOf(baseline);
      return measureRates(
        [
          [baseline, earlier],
          [current, earlier],
          [current, sampleOf(current)],
        ],
        numRuns,
      );
    };
    if (!quick) ratesFor(0, 1);
    const rates = Array.from({ length: runs }, (_, run) => ratesFor(run + 1, count));
    const rateOf = (side: number) => summarise(rates.map((each) => each[side] ?? 0));
    const rows: Row[] = [
      ['the same', ...beside(rateOf(1), rateOf(0))],
      ['its own', ...beside(rateOf(2), rateOf(0))],
    ];
    const columns = ['scenarios', 'campaign', 'baseline', 'ratio'];
    return [{ caption: 'Behaviours per minute of processor time', columns, rows }];
  },
};
