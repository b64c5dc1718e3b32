/**
 * # The layout of keys, and rebalancing
 *
 * Merges the reports of all hosts. A host is certain only about its own keys, so a range that no host claims is in
 * transit. The reports are not simultaneous: if two hosts claim the same keys, the keys moved in between, and the poll
 * must be repeated.
 *
 * Rebalancing assigns each host one range, with about the same number of keys. The bounds are estimated from the hosts'
 * key samples, and ranges are matched to hosts so that few keys move.
 */
import { type Bound, KEY_INF, type KeyRange, type Status } from '../messages.ts';

/** The status of one host. Hosts are numbered from 0, as in the service file. */
export interface HostReport {
  /** How many keys its table has. */
  readonly keys: number;
  /** The ranges that the host owns, sorted. */
  readonly own: readonly KeyRange[];
  /** Pending shard commands. `recipient` is `undefined` for an unknown host. */
  readonly orders: readonly { readonly range: KeyRange; readonly recipient: number | undefined }[];
  /** Evenly spaced keys of the host's table, sorted. Empty unless the client is an administrator. */
  readonly samples: readonly bigint[];
}

export interface Segment extends KeyRange {
  /** The host's index, or `undefined` while the range is in transit. */
  readonly owner: number | undefined;
}

/** Which host owns which keys. */
export interface KeyLayout {
  /** The report of each host, with its number of `keys` and the ranges that are its `own`. */
  readonly hosts: readonly HostReport[];
  /**
   * All keys, in order, without gaps. Neighbours have different owners. Each segment has `low`, `high` and the index of
   * its `owner`, which is `undefined` in transit.
   */
  readonly segments: readonly Segment[];
}

/** Builds a host's report from consecutive statuses that together cover all keys. */
export function reportOf(
  statuses: readonly Status[],
  me: string,
  numberOf: (endPoint: string) => number | undefined,
): HostReport {
  const own: KeyRange[] = [];
  let from = 0n;
  for (const { ranges, until } of statuses) {
    for (const [index, { low, owner }] of ranges.entries()) {
      const high = ranges[index + 1]?.low ?? until;
      const start = low < from ? from : low;
      if (owner !== me || start >= high) continue;
      const last = own.at(-1);
      if (last?.high === start) own[own.length - 1] = { low: last.low, high };
      else own.push({ low: start, high });
    }
    from = until;
  }
  const last = statuses.at(-1);
  return {
    keys: last?.keys ?? 0,
    own,
    orders: (last?.orders ?? []).map(({ range, recipient }) => ({
      range: { low: range.low < 0n ? 0n : range.low, high: range.high },
      recipient: numberOf(recipient),
    })),
    samples: statuses[0]?.samples ?? [],
  };
}

/** Returns `undefined` if two hosts claim the same keys. */
export function mergeReports(hosts: readonly HostReport[]): KeyLayout | undefined {
  const claims = hosts
    .flatMap(({ own }, owner) => own.map(({ low, high }) => ({ low, high, owner })))
    .sort((a, b) => (a.low < b.low ? -1 : 1));
  const segments: Segment[] = [];
  let end: Bound = 0n;
  for (const claim of claims) {
    if (claim.low < end) return undefined;
    if (claim.low > end) segments.push({ low: end, high: claim.low, owner: undefined });
    segments.push(claim);
    end = claim.high;
  }
  if (end < KEY_INF) segments.push({ low: end, high: KEY_INF, owner: undefined });
  return { hosts, segments };
}

/** Returns a range that two hosts both claim, with their indices, if there is one. */
export function overlapOf(
  hosts: readonly HostReport[],
): (KeyRange & { owners: number[] }) | undefined {
  for (const [first, { own }] of hosts.entries()) {
    for (const [second, other] of hosts.entries()) {
      if (second <= first) continue;
      const shared = own.flatMap((range) =>
        other.own.flatMap((each) => intersection(range, each) ?? []),
      );
      if (shared[0] !== undefined) return { ...shared[0], owners: [first, second] };
    }
  }
  return undefined;
}

/** Estimates the number of keys that a host has in a range. */
export function keysIn({ keys, samples }: HostReport, { low, high }: KeyRange): number {
  if (samples.length === 0) return 0;
  const within = samples.filter((key) => low <= key && key < high).length;
  return (within * keys) / samples.length;
}

/** Returns `undefined` if the ranges are disjoint. */
export function intersection(a: KeyRange, b: KeyRange): KeyRange | undefined {
  const low = a.low > b.low ? a.low : b.low;
  const high = a.high < b.high ? a.high : b.high;
  return low < high ? { low, high } : undefined;
}

/** A range and the host that should own it. */
export interface MoveTarget {
  /** The keys from `low` up to, but not including, `high`. */
  readonly range: KeyRange;
  /** The host's index. */
  readonly recipient: number;
}

/** A sample key, and the estimated number of keys from it up to the next sample. */
interface WeightedSample {
  readonly key: bigint;
  readonly weight: number;
}

/** The fraction by which a host may deviate from an even share and still count as balanced. */
const TOLERANCE = 0.02;

/** Whether each host has one range at most, and about as many keys as any other. */
export function isEven(layout: KeyLayout): boolean {
  const { hosts } = layout;
  const total = totalKeys(layout);
  const share = total / hosts.length;
  const maxWeight = Math.max(0, ...weightedSamples(layout).map(({ weight }) => weight));
  // Each of the two bounds may be off by one sample, and a share need not be an integer.
  const maxDeviation = 1 + 2 * maxWeight + TOLERANCE * share;
  return hosts.every(({ own, keys }) => own.length <= 1 && Math.abs(keys - share) <= maxDeviation);
}

/** Returns an even share for each host, or no targets if the table is empty or there are no samples. */
export function evenTargets(layout: KeyLayout): readonly MoveTarget[] {
  const samples = weightedSamples(layout);
  if (samples.length === 0) return [];
  const ranges = evenRanges(samples, layout.hosts.length);
  const recipients = assignRecipients(layout, ranges);
  return ranges.map((range, index) => ({ range, recipient: recipients[index] as number }));
}

export const totalKeys = ({ hosts }: KeyLayout): number =>
  hosts.reduce((sum, { keys }) => sum + keys, 0);

function weightedSamples({ hosts }: KeyLayout): readonly WeightedSample[] {
  return hosts
    .flatMap(({ keys, samples }) => samples.map((key) => ({ key, weight: keys / samples.length })))
    .sort((a, b) => (a.key < b.key ? -1 : a.key > b.key ? 1 : 0));
}

/** Splits the key space into `count` ranges of about equal weight. Some may be empty. */
function evenRanges(samples: readonly WeightedSample[], count: number): readonly KeyRange[] {
  const total = samples.reduce((sum, { weight }) => sum + weight, 0);
  const bounds: Bound[] = [0n];
  let weightBefore = 0;
  for (const { key, weight } of samples) {
    // Split at this key if it is the sample nearest to the ideal bound.
    while (bounds.length < count && weightBefore + weight / 2 > (total * bounds.length) / count) {
      bounds.push(key);
    }
    weightBefore += weight;
  }
  while (bounds.length < count) bounds.push(KEY_INF);
  return bounds.map((low, index) => ({ low, high: bounds[index + 1] ?? KEY_INF }));
}

/**
 * Greedily assigns each range to a different host, starting with the pairs in which the host already has the most keys.
 * Near-ties are broken by host index.
 */
function assignRecipients(layout: KeyLayout, ranges: readonly KeyRange[]): readonly number[] {
  const unit = (TOLERANCE * totalKeys(layout)) / ranges.length;
  const pairs = ranges.flatMap((range, rangeIndex) =>
    layout.hosts.map((host, number) => {
      return { rangeIndex, number, units: Math.round(keysIn(host, range) / unit) };
    }),
  );
  pairs.sort((a, b) => b.units - a.units || a.rangeIndex - b.rangeIndex || a.number - b.number);
  const recipients: number[] = [];
  const taken = new Set<number>();
  for (const { rangeIndex, number } of pairs) {
    if (recipients[rangeIndex] !== undefined || taken.has(number)) continue;
    recipients[rangeIndex] = number;
    taken.add(number);
  }
  return recipients;
}
