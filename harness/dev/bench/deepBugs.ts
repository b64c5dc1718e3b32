/** # How long a default campaign takes to find published protocol bugs */
import { fileURLToPath } from 'node:url';
import { conductCampaign } from '../../campaign/phases/conduct.ts';
import { requestFor } from '../../campaign/phases/request.ts';
import { runAsync } from '../../campaign/phases/task.ts';
import { threadedRunner } from '../../commands/check/campaignRun.ts';
import { campaignAt } from '../../models/system.ts';
import { loadSystem } from '../../registry/load.ts';
import type { Benchmark, Row } from './benchmark.ts';
import { processorTime } from './processors.ts';
import { summarise } from './stats.ts';

const BUGS = [
  ['Raft, Figure 8', '../../examples/raft.js', 'earlier-term'],
  ['Raft, change of one server', '../../examples/raftMembers.js', 'early-change'],
  ['EPaxos, one ballot', '../../examples/epaxos.js', 'one-ballot'],
  ['Kafka, before KIP-101', './deep/kafka.js', 'watermark'],
  ['Kafka, before KIP-279', './deep/kafka.js', 'one-round'],
  ['Paxos, a reused ballot', './deep/reusedBallot.js', 'reused-ballot'],
  ['Viewstamped Replication, diskless recovery', './deep/viewstamped.js', 'diskless'],
  ['A recovery without nonces', '../../examples/diskless.js', 'careless', 'recovery'],
] as const;

const ignore = (): void => {};

/** Returns the processor seconds of a campaign in one thread, or `undefined` if it finds no violation. */
async function secondsToViolation(module: string, settings: Record<string, string>, seed: number) {
  const system = await loadSystem(module);
  const service = campaignAt(system);
  const request = requestFor(service, { settings }, { module, seed, jobs: 1 });
  const silent = { showsProgress: false, note: ignore, onFailure: ignore, onInterim: ignore };
  const runner = threadedRunner({ service, companions: [], ...silent });
  const before = processorTime();
  const { result } = await runAsync(
    conductCampaign({ service, request, serviceOf: () => service }, runner),
  );
  return result.failure && processorTime() - before;
}

export const DEEP_BUGS: Benchmark = {
  name: 'deep',
  parameters: 'SEEDS',
  title: 'Time to find published protocol bugs',
  method: `
    Each repetition is a default campaign of a model with one wrong rule, on one thread, with another seed. Its time
    includes the first exploration and shrinking. The deep search was developed with these models.`,
  timeoutMinutes: 30,
  async measure({ quick, runs, numbers: [seeds = runs] }) {
    const rows: Row[] = [];
    for (const [title, path, value, setting = 'wrong'] of quick ? BUGS.slice(2, 3) : BUGS) {
      const module = fileURLToPath(new URL(path, import.meta.url));
      const times: number[] = [];
      for (let seed = 1; seed <= seeds; seed++) {
        const seconds = await secondsToViolation(module, { [setting]: value }, seed);
        if (seconds !== undefined) times.push(seconds);
      }
      rows.push([title, `${times.length} of ${seeds}`, times.length > 0 ? summarise(times) : '']);
    }
    const caption = 'Seconds of processor time until a campaign has its counterexample';
    return [{ caption, columns: ['bug', 'found', 'seconds'], rows }];
  },
};
