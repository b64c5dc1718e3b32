/**
 * # Explorer throughput
 *
 * Measures distinct states per second of CPU time, with all invariants, B3 and B4 checked: for the lock, compared with
 * the textbook model of the same system, and for parts of the replicated service.
 *
 * Also measures distinct states per second of wall time: the lock compared with spin, and the replicated service on all
 * cores compared with one. The machine should therefore be idle.
 */
import { execFile } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { showCount } from '../../../impl/commandLine/counts.ts';
import { loadSystem } from '../../registry/load.ts';
import type { CampaignSettings } from '../../search/campaign/generation/settings.ts';
import { explore } from '../../search/explorer/engine/breadthFirst.ts';
import type { Model } from '../../search/explorer/engine/model.ts';
import { textbookModel } from '../../search/explorer/hosts/textbookModel.ts';
import {
  forgedPackets,
  instanceRefinement,
  lockModel,
} from '../../services/lock/explorer/model.ts';
import { CLI } from '../serverProcess.ts';
import { processorTime } from './processors.ts';
import { spinVerifier } from './spin.ts';
import {
  alternate,
  formatComparison,
  formatStats,
  type ReportRow,
  row,
  type Stats,
  summarise,
} from './stats.ts';

const TARGET = 300_000;
const RSL_TARGET = 150_000;
/** For two cores, relative to one. */
const TARGET_SPEEDUP = 1.8;

const RUNS = 5;
const LARGE = { hosts: 10, epochs: 1_000, compatible: false };
const SMALL = { hosts: 6, epochs: 20, compatible: false };

/** In seconds. */
const wallTime = (): number => performance.now() / 1e3;

/** `model` must be a fresh instance, because models cache their results. */
function statesPerSecond<State, Label>(model: Model<State, Label>, clock = processorTime): number {
  const before = clock();
  const { distinctStates, counterexample, complete } = explore(model);
  if (counterexample !== undefined || !complete)
    throw new Error('the exploration found a violation or was incomplete');
  return distinctStates / (clock() - before);
}

function measureModel<State, Label>(model: () => Model<State, Label>): Stats {
  statesPerSecond(model());
  return summarise(Array.from({ length: RUNS }, () => statesPerSecond(model())));
}

/** The first instance of the replicated service with these settings. */
async function rslInstance(settings: CampaignSettings) {
  const [instance] = (await (await loadSystem('rsl')).exploration?.())?.instances(settings) ?? [];
  if (instance === undefined) throw new Error('rsl has no such instance');
  return instance;
}

/**
 * Explores all RSL instances on the first `cores` cores. Returns states per second, including the command's start-up.
 */
async function statesPerSecondOn(cores: number): Promise<number> {
  const command = [process.execPath, CLI, 'explore', 'rsl', '--json', '--no-liveness'];
  const started = wallTime();
  const { stdout } = await promisify(execFile)(
    'taskset',
    ['--cpu-list', `0-${cores - 1}`, ...command],
    { maxBuffer: 2 ** 26 },
  );
  const seconds = wallTime() - started;
  const { instances } = JSON.parse(stdout) as {
    readonly instances: readonly { readonly distinctStates: number }[];
  };
  return instances.reduce((sum, { distinctStates }) => sum + distinctStates, 0) / seconds;
}

export async function benchExplorer(): Promise<readonly ReportRow[]> {
  const large = measureModel(() => lockModel(LARGE));
  const small = measureModel(() => lockModel(SMALL));
  const textbook = measureModel(() =>
    textbookModel(instanceRefinement(SMALL), forgedPackets(SMALL)),
  );
  // Paxos alone, and the full service with clients and timers.
  const parts = await Promise.all(['takeover', 'service'].map((part) => rslInstance({ part })));
  const partRows = parts.map((part) =>
    row(`explore rsl, ${part.name}: the same`, formatStats(measureModel(() => part.model()))),
  );
  const { hosts, epochs } = LARGE;
  const spin = spinVerifier(hosts, epochs);
  const cores = availableParallelism();
  const restart = await rslInstance({ part: 'restart', restarts: 2 });
  const rates = await alternate(
    {
      spin: () => (typeof spin === 'string' ? 0 : spin()),
      lock: () => statesPerSecond(lockModel(LARGE), wallTime),
      rsl: () => statesPerSecond(restart.model(), wallTime),
      one: () => statesPerSecondOn(1),
      all: () => statesPerSecondOn(cores),
    },
    3,
  );
  return [
    row(
      'explore lock, 10 hosts, 1,000 epochs: distinct states per second and core, all checks',
      formatStats(large),
      `target ${showCount(TARGET)}: ${(large.median / TARGET).toFixed(2)} times`,
    ),
    row(
      'explore lock, 6 hosts, 20 epochs: the same',
      formatStats(small),
      `the textbook’s model: ${formatStats(textbook)}`,
    ),
    ...partRows,
    row(
      `explore lock, ${hosts} hosts, ${showCount(epochs)} epochs: distinct states per second of wall time`,
      formatStats(rates.lock),
      `spin: ${typeof spin === 'string' ? spin : formatStats(rates.spin)}`,
    ),
    row(
      'explore rsl --part restart --restarts 2, 3 replicas: the same',
      formatStats(rates.rsl),
      `target ${showCount(RSL_TARGET)}`,
    ),
    row(
      `explore rsl, all instances on ${cores} cores: the same`,
      formatStats(rates.all),
      `${formatComparison('on one core', rates.all, rates.one)}, target ${TARGET_SPEEDUP} on 2 cores`,
    ),
  ];
}

const DESCRIBED_TARGET = 50_000;
/** Raft and the lease have more states than can be explored. */
const DESCRIBED_STATES = 1_500_000;

/** Compares single-file system descriptions with the lock's model, in alternating runs. */
export async function benchDescribedExplorer(): Promise<readonly ReportRow[]> {
  const measurements: Record<string, () => number> = {
    lock: () => statesPerSecond(lockModel(LARGE)),
  };
  for (const name of ['paxosCommit', 'mutex', 'lease', 'raft']) {
    const system = await loadSystem(
      fileURLToPath(new URL(`../../examples/${name}.js`, import.meta.url)),
    );
    const [instance] = (await system.exploration?.())?.instances({}) ?? [];
    if (instance === undefined) throw new Error(`${name} has no instance`);
    measurements[name] = () => {
      const before = processorTime();
      const result = explore(instance.model(), { maxStates: DESCRIBED_STATES, maxMemory: 2 ** 30 });
      if (result.counterexample !== undefined) throw new Error(`${name} has a violation`);
      return result.distinctStates / (processorTime() - before);
    };
  }
  const { lock, ...others } = await alternate(measurements, 3);
  return Object.entries(others).map(([name, result]) =>
    row(
      `explore ${name}, described in one file: distinct states per second and core`,
      formatStats(result),
      `${formatComparison('the built-in lock', result, lock as Stats)}; target ${showCount(DESCRIBED_TARGET)}`,
    ),
  );
}
