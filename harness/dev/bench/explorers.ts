/** # Explorer throughput */
import { showCount } from '../../../impl/support/counts.ts';
import type { CampaignSettings } from '../../campaign/generation/settings.ts';
import { explore } from '../../explorer/engine/breadthFirst.ts';
import type { Model } from '../../explorer/engine/model.ts';
import { loadSystem } from '../../registry/load.ts';
import {
  forgedPackets,
  instanceRefinement,
  lockModel,
} from '../../services/lock/explorer/model.ts';
import { textbookModel } from '../testing/models/textbookModel.ts';
import { type Benchmark, type BenchOptions, beside, ratio, type Table } from './benchmark.ts';
import { spinVerifier } from './spin.ts';
import { alternate, type Stats } from './stats.ts';

const SMALL = { hosts: 6, epochs: 20, compatible: false };
const LARGE = { hosts: 10, epochs: 400, compatible: false };
const TINY = { hosts: 3, epochs: 10, compatible: false };

/** In seconds. */
const wallTime = (): number => performance.now() / 1e3;

/** `model` must be a fresh instance, because models cache their results. */
function statesPerSecond<State, Label>(model: Model<State, Label>, maxStates?: number): number {
  const before = wallTime();
  const { distinctStates, counterexample, complete } = explore(
    model,
    maxStates ? { maxStates } : {},
  );
  if (counterexample !== undefined) throw new Error('the exploration found a violation');
  if (!complete && !maxStates) throw new Error('the exploration was incomplete');
  return distinctStates / (wallTime() - before);
}

/** Compares the first instance of each system with the lock. Some have more states than can be explored. */
async function exploreBesideLock(
  systems: readonly (readonly [label: string, system: string, settings?: CampaignSettings])[],
  { quick, runs }: BenchOptions,
): Promise<Table> {
  const maxStates = quick ? 2_000 : 150_000;
  const measurements: Record<string, () => number> = {};
  for (const [label, system, settings = {}] of systems) {
    const [instance] =
      (await (await loadSystem(system)).exploration?.())?.instances(settings) ?? [];
    if (instance === undefined) throw new Error(`there is no instance for ${label}`);
    measurements[label] = () => statesPerSecond(instance.model(), maxStates);
  }
  const { lock, ...others } = await alternate(
    { ...measurements, lock: () => statesPerSecond(lockModel(LARGE), maxStates) },
    runs,
  );
  return {
    caption: `Distinct states per second, in a search of at most ${showCount(maxStates)} states`,
    columns: ['system', 'explorer', 'ratio to the lock'],
    rows: [
      ['built-in lock', lock],
      ...Object.entries<Stats>(others).map(([label, rate]) => [label, rate, ratio(rate, lock)]),
    ],
  };
}

async function exploreLock({ quick, runs }: BenchOptions): Promise<Table> {
  const [large, small] = quick ? [SMALL, TINY] : [LARGE, SMALL];
  const rates = await alternate(
    {
      large: () => statesPerSecond(lockModel(large)),
      spin: spinVerifier(large.hosts, large.epochs),
      small: () => statesPerSecond(lockModel(small)),
      textbook: () =>
        statesPerSecond(textbookModel(instanceRefinement(small), forgedPackets(small))),
    },
    runs,
  );
  const label = ({ hosts, epochs }: typeof LARGE) => `${hosts} hosts, ${showCount(epochs)} epochs`;
  return {
    caption: 'Distinct states per second, in a complete search of the lock',
    columns: ['instance', 'compared with', 'explorer', 'peer', 'ratio'],
    rows: [
      [label(large), 'Spin', ...beside(rates.large, rates.spin)],
      [label(small), 'unoptimised search', ...beside(rates.small, rates.textbook)],
    ],
  };
}

const RSL_PARTS = [
  ['`rsl --part takeover`', 'rsl', { part: 'takeover' }],
  ['`rsl --part service`', 'rsl', { part: 'service' }],
  ['`rsl --part restart --restarts 2`', 'rsl', { part: 'restart', restarts: 2 }],
] as const;

export const EXPLORER: Benchmark = {
  name: 'explorer',
  title: 'States checked by the explorer',
  method: `
    The model checker runs on one thread. It checks every invariant in each state, and the boundaries B3 and B4 in each
    step. Spin checks only assertions, in a Promela model of the same lock, without partial-order reduction. The unoptimised
    search is the explorer on a textbook model.`,
  peers: ['Spin', 'cc'],
  measure: async (options) => [
    await exploreLock(options),
    await exploreBesideLock(RSL_PARTS, options),
  ],
};
