import fc from 'fast-check';
import { addCounts } from '../../campaign/coverage/coverage.ts';
import type { CampaignOptions } from '../../campaign/generation/settings.ts';
import { search } from '../../campaign/search.ts';
import type { AnyCampaignService } from '../../campaign/services.ts';
import { campaignAt } from '../../models/system.ts';
import { loadSystem } from '../../registry/load.ts';
import type { FaultPlan } from '../../simulator/faults/faults.ts';
import type { Level } from '../../simulator/simulatedLevel.ts';
import {
  type Benchmark,
  type BenchOptions,
  beside,
  type LoadTimes,
  type Row,
} from './benchmark.ts';
import { processorTime } from './processors.ts';
import { alternate, summariseField } from './stats.ts';

const ALL_FAULTS: FaultPlan = {
  loss: 0.1,
  duplication: 0.1,
  latency: 10,
  straggling: 0.02,
  partition: 0.05,
  pause: 0.05,
  skew: 1_000,
  drift: 0.1,
  jump: 0.05,
  stranger: 0.1,
  restart: 0.05,
};

const STEPS = 1_000;

/**
 * Warms a campaign up. Returns a function that measures its checked steps per second of processor time, with other
 * seeds each time. `faults` defaults to each test case's generated faults.
 */
export async function warmCampaign(
  [system, level, options, faults]: readonly [string, Level, CampaignOptions?, FaultPlan?],
  { times, warmUp }: BenchOptions,
): Promise<() => number> {
  const campaign = campaignAt(await loadSystem(system), level);
  const testCases = campaign.shapes({ ...options, steps: STEPS });
  let seed = 0;
  const stepsPerSecond = ({ measuredMs }: LoadTimes): number => {
    const before = processorTime();
    const deadline = performance.now() + measuredMs;
    let steps = 0;
    while (performance.now() < deadline) {
      for (const { config, plan } of fc.sample(testCases, {
        seed: seed++,
        numRuns: 1,
        unbiased: true,
      })) {
        const { seen, violation } = campaign
          .behaviours(config)
          .run({ ...plan, faults: faults ?? plan.faults });
        if (violation !== undefined) throw violation;
        steps += seen.steps;
      }
    }
    return steps / (processorTime() - before);
  };
  stepsPerSecond(warmUp);
  return () => stepsPerSecond(times);
}

const SYSTEMS = { lock: 'lock', rsl: 'replicated service (RSL)', sht: 'sharded hash table (SHT)' };

export const CAMPAIGNS: Benchmark = {
  name: 'campaign',
  title: 'Steps checked by a campaign',
  method: `
    A step is one step of a host in a simulated behaviour with three hosts and all faults. Its time includes the
    simulator and all checks. The figures are for one core after a warm-up; a campaign uses all cores.`,
  async measure(options) {
    const rows: Row[] = [];
    // The built-in services have much code to compile, and a behaviour can take a good part of a second.
    const longer = (times: LoadTimes): LoadTimes => ({
      ...times,
      measuredMs: 3 * times.measuredMs,
    });
    const effort = { ...options, times: longer(options.times), warmUp: longer(options.warmUp) };
    for (const [system, label] of Object.entries(SYSTEMS)) {
      const warm = (level: Level, durable: boolean) =>
        warmCampaign([system, level, { hosts: 3, settings: { durable } }, ALL_FAULTS], effort);
      const { protocol, memory, disks } = await alternate(
        {
          protocol: await warm('protocol', false),
          memory: await warm('impl', false),
          disks: await warm('impl', true),
        },
        options.runs,
      );
      rows.push([label, ...beside(memory, protocol), disks]);
    }
    const columns = [
      'system',
      'implementation',
      'protocol alone',
      'ratio',
      'implementation with disks',
    ];
    return [{ caption: 'Checked steps per second of processor time', columns, rows }];
  },
};

const BEHAVIOURS = 100;
const QUICK_BEHAVIOURS = 2;

/** Returns the counts of a default campaign per second of processor time. */
function measureWork(campaign: AnyCampaignService, seed: number, runs: number) {
  const totals: Record<string, number> = {};
  const startedAt = processorTime();
  for (const { outcome } of search(campaign, { options: {}, seed, runs })) {
    const { seen, work, violation } = outcome;
    if (violation !== undefined) throw violation;
    addCounts(totals, { ...work, steps: seen.steps, behaviours: 1 });
  }
  const seconds = processorTime() - startedAt;
  return Object.fromEntries(Object.entries(totals).map(([name, count]) => [name, count / seconds]));
}

export const USEFUL_WORK: Benchmark = {
  name: 'work',
  parameters: 'BEHAVIOURS',
  title: 'Useful work of a campaign',
  method: `
    Steps also count heartbeats and ignored packets, so this benchmark counts [useful
    work](../check/campaigns.md#read-the-speed) in default campaigns. Each repetition runs ${BEHAVIOURS} behaviours with
    another seed, after a warm-up of half as many.`,
  async measure({ quick, runs, numbers: [behaviours = quick ? QUICK_BEHAVIOURS : BEHAVIOURS] }) {
    const rows: Row[] = [];
    for (const system of ['rsl', 'sht']) {
      const campaign = campaignAt(await loadSystem(system), 'impl');
      measureWork(campaign, 0, Math.ceil(behaviours / 2));
      const rates = Array.from({ length: runs }, (_, run) =>
        measureWork(campaign, run + 1, behaviours),
      );
      for (const name of Object.keys(rates[0] ?? {}))
        rows.push([`${system}: ${name}`, summariseField(rates, name)]);
    }
    return [
      { caption: 'Counts per second of processor time', columns: ['count', 'campaign'], rows },
    ];
  },
};
