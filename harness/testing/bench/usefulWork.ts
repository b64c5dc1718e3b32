/** # The useful work of default campaigns, beside an earlier commit */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import fc from 'fast-check';
import type { BehaviourOutcome } from '../../search/campaign/behaviour/behaviourRun.ts';
import { addCounts } from '../../search/campaign/coverage/coverage.ts';
import type { AnyCampaignService, TestCase } from '../../search/campaign/services.ts';
import * as rsl from '../../services/rsl/work.ts';
import * as sht from '../../services/sht/work.ts';
import type { GoalWatcher, WorkCounter } from '../../simulation/service.ts';
import { type Benchmark, beside, type Row } from './benchmark.ts';
import { buildCommit, CURRENT_BUILD } from './earlierBuild.ts';
import { processorTime } from './processors.ts';
import { summariseField } from './stats.ts';

const BASELINE_COMMIT = '80f03b5b';
const BEHAVIOURS = 100;
const QUICK_BEHAVIOURS = 2;

type AnyCounter = WorkCounter<unknown, unknown, unknown>;
type Counts = Record<string, number>;

const COUNTERS: Readonly<Record<string, () => AnyCounter>> = {
  rsl: rsl.countWork,
  sht: sht.countWork,
};

/** Loads a system's default campaign from a build. The baseline counts no work, so its goal watcher does that. */
async function loadCampaign(build: string, system: string, countWork: () => AnyCounter) {
  const load = (path: string) => import(pathToFileURL(join(build, 'harness', path)).href);
  const { loadSystem } = await load('registry/load.js');
  const { campaignAt } = await load('system/system.js');
  const { behavioursOf } = await load('search/campaign/behaviour/behaviour.js');
  const { [`${system}Hosts`]: hostsOf } = await load(`services/${system}/hosts.js`);
  const campaign: AnyCampaignService = campaignAt(await loadSystem(system), 'impl');
  const runBaseline = ({ config, plan }: TestCase<unknown>): BehaviourOutcome => {
    const hosts = hostsOf(config);
    const counter = countWork();
    const watch = (): GoalWatcher<unknown, unknown, unknown> => {
      const watcher = hosts.watch();
      return {
        ...watcher,
        step: (step, ghost) => {
          watcher.step(step, ghost);
          counter.step(step, ghost);
        },
      };
    };
    return { ...behavioursOf({ ...hosts, watch }).run(plan), work: counter.counts };
  };
  const run = (testCase: TestCase<unknown>): Counts => {
    const startedAt = processorTime();
    const {
      seen,
      work,
      refusal: violation,
    } = build === CURRENT_BUILD
      ? campaign.behaviours(testCase.config).run(testCase.plan)
      : runBaseline(testCase);
    if (violation !== undefined && build === CURRENT_BUILD) throw violation;
    return { ...work, steps: seen.steps, behaviours: 1, seconds: processorTime() - startedAt };
  };
  return { testCases: campaign.shapes({}), run };
}

type Campaign = Awaited<ReturnType<typeof loadCampaign>>;

/** Returns each campaign's counts per second. They alternate after every behaviour, as the machine's speed varies. */
function measureRates(campaigns: readonly Campaign[], seed: number, numRuns: number): Counts[] {
  const sides = campaigns.map(({ testCases, run }) => {
    const totals: Counts = {};
    return { sample: fc.sample(testCases, { seed, numRuns }), run, totals };
  });
  for (let index = 0; index < numRuns; index++) {
    for (const { sample, run, totals } of sides)
      addCounts(totals, run(sample[index] as TestCase<unknown>));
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
    ${BASELINE_COMMIT} of this repository. It has no long-lived hosts, idle limit or small limits, and does not
    check availability. Each repetition runs ${BEHAVIOURS} behaviours with another seed, after a warm-up of half as many.`,
  async measure({ quick, runs, numbers: [behaviours = quick ? QUICK_BEHAVIOURS : BEHAVIOURS] }) {
    const builds = [CURRENT_BUILD, buildCommit(BASELINE_COMMIT)];
    const rows: Row[] = [];
    for (const [system, countWork] of Object.entries(COUNTERS)) {
      const campaigns = await Promise.all(
        builds.map((build) => loadCampaign(build, system, countWork)),
      );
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
