/**
 * # Steady, uneven delays
 *
 * If all delays are drawn from one range, each race is soon won by either side, and luck ends a livelock. In a real
 * deployment the same majority answers first every time. So here each link and disk has its own delay, with little jitter.
 */
import { z } from '../../../impl/zod.ts';
import type { Random } from '../random.ts';

const LAYOUTS = ['one LAN', 'three regions', '2 + 2 + 1'] as const;

/** For each layout, the site (data centre) of each machine in turn. The list repeats if there are more machines. */
const SITES: Readonly<Record<(typeof LAYOUTS)[number], readonly number[]>> = {
  'one LAN': [0],
  'three regions': [0, 1, 2],
  '2 + 2 + 1': [0, 0, 1, 1, 2],
};

const byMachine = <Item extends z.ZodType>(item: Item) => z.array(item).min(1).readonly();
const delayMs = z.number().positive().max(10_000);

/** The lists are indexed by machine. Their last entry also applies to all further machines, which are the clients. */
export const steadyDelays = z.strictObject({
  layout: z.enum(LAYOUTS),
  /** The one-way delays, by sender and receiver. */
  linkMs: byMachine(byMachine(delayMs)),
  diskMs: byMachine(delayMs),
});
export type SteadyDelays = Readonly<z.infer<typeof steadyDelays>>;

/** The share of behaviours with steady delays. */
export const STEADY_RATE = 1 / 3;

/** Jitter shortens a delay by up to this share. */
const JITTER = 0.1;

const entryOf = <Item>(items: readonly Item[], machine = items.length): Item =>
  items[Math.min(machine, items.length - 1)] as Item;

/** `sample` is uniform in [0, 1). A machine without an index is a client. */
export const linkDelay = (
  { linkMs }: SteadyDelays,
  from: number | undefined,
  to: number | undefined,
  sample: number,
): number => entryOf(entryOf(linkMs, from), to) * (1 - JITTER * sample);

export const diskDelay = ({ diskMs }: SteadyDelays, machine: number, sample: number): number =>
  entryOf(diskMs, machine) * (1 - JITTER * sample);

export interface DelayLimits {
  readonly maxLinkMs: number;
  readonly maxDiskMs: number;
}

/** Delays as shares of their limit: between two sites, within a site, and of disks. */
const REMOTE_SHARES = [0.25, 0.5, 0.95];
const LOCAL_SHARES = [0.02, 0.03, 0.05];
const UNEQUAL_DISK_SHARES = [0.1, 0.25, 0.5, 0.75, 1];
const SIMILAR_DISK_SHARES = [0.15, 0.2, 0.25];

/** Keeps failure files readable. */
const rounded = (ms: number): number => Number(ms.toPrecision(3));

export function randomSteadyDelays(
  random: Random,
  servers: number,
  { maxLinkMs, maxDiskMs }: DelayLimits,
): SteadyDelays {
  const layout = random.pick(LAYOUTS);
  const cycle = SITES[layout];
  const firstSite = random.below(cycle.length);
  const serverSites = Array.from({ length: servers }, (_, index) =>
    entryOf(cycle, (firstSite + index) % cycle.length),
  );
  const sites = [...serverSites, random.pick(cycle)];
  const rotation = random.below(REMOTE_SHARES.length);
  // `from + to` differs for each pair of the three sites, so each pair gets its own delay, the same in both directions.
  const distance = (from: number, to: number): number =>
    from === to ? 0 : entryOf(REMOTE_SHARES, (rotation + from + to) % REMOTE_SHARES.length);
  const diskShares = layout === 'one LAN' ? UNEQUAL_DISK_SHARES : SIMILAR_DISK_SHARES;
  return {
    layout,
    linkMs: sites.map((from) =>
      sites.map((to) => rounded(maxLinkMs * (distance(from, to) + random.pick(LOCAL_SHARES)))),
    ),
    diskMs: sites.map(() => rounded(maxDiskMs * random.pick(diskShares))),
  };
}
