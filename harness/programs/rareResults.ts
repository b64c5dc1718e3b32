/**
 * # Rare results of file and socket calls
 *
 * Node allows these results at any time, but a developer's machine almost never returns them. They are not faults: a
 * correct program is unaffected, so no check makes allowances for them.
 */
import { z } from '../../impl/zod.ts';
import type { Random } from '../simulator/random.ts';

interface RareResultDefinition {
  /** Its name in a campaign's statistics. */
  readonly counterName: string;
  /** Its name in the description of a scenario. */
  readonly plural: string;
  /** Its text in a step, which the file, peer or host name follows. */
  readonly note: string;
  /** Possible shares of the calls that return it. */
  readonly rates: readonly number[];
}

export const RARE_RESULTS = {
  shortFileRead: {
    counterName: 'a read of a file was short',
    plural: 'short reads of files',
    note: 'gets a short read of',
    rates: [0.2, 0.6],
  },
  shortFileWrite: {
    counterName: 'a write to a file was short',
    plural: 'short writes to files',
    note: 'gets a short write to',
    rates: [0.05, 0.5],
  },
  unsortedFolder: {
    counterName: 'a folder was listed out of order',
    plural: 'unsorted folders',
    note: 'gets an unsorted list of',
    rates: [1],
  },
  shortSocketRead: {
    counterName: 'a read of a socket was short',
    plural: 'short reads of sockets',
    note: 'gets a short read from',
    rates: [0.05, 0.3],
  },
  lateSocketWrite: {
    counterName: 'a write to a socket completed late',
    plural: 'late writes to sockets',
    note: 'must wait to complete a write to',
    rates: [0.03, 0.2],
  },
  unroutableAddress: {
    counterName: 'a name had an unroutable address too',
    plural: 'unroutable addresses',
    note: 'also gets an unroutable address for',
    rates: [0.3, 1],
  },
} as const satisfies Readonly<Record<string, RareResultDefinition>>;

export type RareResult = keyof typeof RARE_RESULTS;
const KINDS = Object.keys(RARE_RESULTS) as [RareResult, ...RareResult[]];

export const rareResultRates = z.partialRecord(z.enum(KINDS), z.number().min(0).max(1));
export type RareResultRates = Readonly<z.infer<typeof rareResultRates>>;

/** The share of behaviours with each kind. */
const KIND_SHARE = 0.4;

export function randomRareResults(random: Random): RareResultRates {
  const kinds = KINDS.filter(() => random.happens(KIND_SHARE));
  return Object.fromEntries(kinds.map((kind) => [kind, random.pick(RARE_RESULTS[kind].rates)]));
}

export function formatRareResults(rates: RareResultRates = {}): string {
  const names = KINDS.filter((kind) => rates[kind]).map((kind) => RARE_RESULTS[kind].plural);
  return names.length === 0 ? '' : `; ${names.join(', ')}`;
}
