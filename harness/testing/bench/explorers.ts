/**
 * # How fast the explorer explores
 *
 * Distinct states per second of one core, with every invariant and B3 and B4 checked: on the lock,
 * beside the textbook's model of the same system, and on parts of the replicated service. Processor
 * time is counted, not the time on the wall.
 *
 * And distinct states per second on the wall: the lock beside spin, and the replicated service with all cores
 * beside one. So nothing else should run.
 */
import { execFile } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { showCount } from '../../../impl/commandLine/counts.ts';
import type { CampaignSettings } from '../../search/campaign/settings.ts';
import { explore } from '../../search/explorer/breadthFirst.ts';
import type { Model } from '../../search/explorer/model.ts';
import { textbookModel } from '../../search/explorer/textbookModel.ts';
import {
  forgedPackets,
  instanceRefinement,
  lockModel,
} from '../../services/lock/explorer/model.ts';
import { loadSystem } from '../../system/load.ts';
import { CLI } from '../serverProcess.ts';
import { alternate, beside, type Figure, figure, type Row, row, show } from './figures.ts';
import { processorTime } from './processors.ts';
import { spinVerifier } from './spin.ts';

const TARGET = 300_000;
const RSL_TARGET = 150_000;
/** How many times as fast two cores should be as one. */
const FASTER = 1.8;

const RUNS = 5;
const LARGE = { hosts: 10, epochs: 1_000, compatible: false };
const SMALL = { hosts: 6, epochs: 20, compatible: false };

/** In seconds. */
const wallTime = (): number => performance.now() / 1e3;

/** Explores a model, which must be new, for a model remembers. */
function statesPerSecond<State, Label>(model: Model<State, Label>, clock = processorTime): number {
  const before = clock();
  const { distinctStates, counterexample, complete } = explore(model);
  if (counterexample !== undefined || !complete) throw new Error('a model was refused');
  return distinctStates / (clock() - before);
}

function inSomeRuns<State, Label>(model: () => Model<State, Label>): Figure {
  statesPerSecond(model());
  return figure(Array.from({ length: RUNS }, () => statesPerSecond(model())));
}

/** The first instance of the replicated service with these settings. */
async function rslInstance(settings: CampaignSettings) {
  const [instance] = (await (await loadSystem('rsl')).exploration?.())?.instances(settings) ?? [];
  if (instance === undefined) throw new Error('rsl has no such instance');
  return instance;
}

/** States per second of all instances of the replicated service on the first cores, the command's start included. */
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

export async function benchExplorer(): Promise<readonly Row[]> {
  const large = inSomeRuns(() => lockModel(LARGE));
  const small = inSomeRuns(() => lockModel(SMALL));
  const textbook = inSomeRuns(() => textbookModel(instanceRefinement(SMALL), forgedPackets(SMALL)));
  // Paxos, and the whole with its clients and its timers.
  const parts = await Promise.all(['takeover', 'service'].map((part) => rslInstance({ part })));
  const partRows = parts.map((part) =>
    row(`explore rsl, ${part.name}: the same`, show(inSomeRuns(() => part.model()))),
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
      show(large),
      `target ${showCount(TARGET)}: ${(large.median / TARGET).toFixed(2)} times`,
    ),
    row(
      'explore lock, 6 hosts, 20 epochs: the same',
      show(small),
      `the textbook’s model: ${show(textbook)}`,
    ),
    ...partRows,
    row(
      `explore lock, ${hosts} hosts, ${showCount(epochs)} epochs: distinct states per second on the wall`,
      show(rates.lock),
      `spin: ${typeof spin === 'string' ? spin : show(rates.spin)}`,
    ),
    row(
      'explore rsl --part restart --restarts 2, 3 replicas: the same',
      show(rates.rsl),
      `target ${showCount(RSL_TARGET)}`,
    ),
    row(
      `explore rsl, all instances on ${cores} cores: the same`,
      show(rates.all),
      `${beside('on one core', rates.all, rates.one)}, target ${FASTER} on 2 cores`,
    ),
  ];
}

const DESCRIBED_TARGET = 50_000;
/** Raft and the lease have more states than can be explored. */
const DESCRIBED_STATES = 1_500_000;

/** Systems that are described in one file, beside the lock's model, in turn. */
export async function benchDescribedExplorer(): Promise<readonly Row[]> {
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
      const found = explore(instance.model(), { maxStates: DESCRIBED_STATES, maxMemory: 2 ** 30 });
      if (found.counterexample !== undefined) throw new Error(`${name} was refused`);
      return found.distinctStates / (processorTime() - before);
    };
  }
  const { lock, ...others } = await alternate(measurements, 3);
  return Object.entries(others).map(([name, found]) =>
    row(
      `explore ${name}, described in one file: distinct states per second and core`,
      show(found),
      `${beside('the built-in lock', found, lock as Figure)}; target ${showCount(DESCRIBED_TARGET)}`,
    ),
  );
}
