/**
 * # Configurations
 *
 * The members from some operation on, and the orders of administrators that change them.
 */
import {
  array,
  byteArray,
  type Codec,
  type CodecValue,
  marshal,
  type ReadCursor,
  tuple,
  u64,
} from '../framework/marshal.ts';

const PLACES = array(u64);

/** The members for the operations from `from` on, until the next configuration is in force. */
const CONFIGURATION = tuple({
  /** Configurations are numbered from 0. */
  number: u64,
  from: u64,
  /** The replicas of which a majority decides, and those that only follow; by their places. */
  voters: PLACES,
  learners: PLACES,
  /** The place of the next replica that joins. */
  next: u64,
  /** The service file of these members, signed by an administrator; empty for the first ones. */
  file: byteArray(Number.POSITIVE_INFINITY),
});

export type Configuration = CodecValue<typeof CONFIGURATION>;

/** Configurations in messages and on disk. */
export const CONFIGURATIONS: Codec<readonly Configuration[]> = array(CONFIGURATION);

/** What an administrator wants: another list of members. */
export interface Order {
  /** The number of the configuration that is to be changed. */
  readonly after: number;
  readonly voters: readonly number[];
  readonly learners: readonly number[];
  readonly file: Uint8Array;
}

/** How a request begins that is an order. */
const START = new TextEncoder().encode('Members:');

const LISTS = tuple({ after: u64, voters: PLACES, learners: PLACES });

/** The request that gives an order. */
export const writeOrder = ({ file, ...lists }: Order): Uint8Array =>
  Buffer.concat([START, marshal(LISTS, lists), file]);

/** The order in an administrator's request, if it is one. */
export function readOrder(request: Uint8Array): Order | undefined {
  if (START.some((byte, index) => request[index] !== byte)) return undefined;
  const input: ReadCursor = { bytes: request, at: START.length };
  const lists = LISTS.read(input);
  return lists && { ...lists, file: request.subarray(input.at) };
}

/** What an administrator is told: whether an order is accepted, and if not, why. */
export const ANSWERS = {
  accepted: 0,
  /** The members have changed since the order was made. */
  outdated: 1,
  /** The last change does not count yet. */
  tooSoon: 2,
  /** These cannot be the members. */
  impossible: 3,
} as const;

export type Answer = (typeof ANSWERS)[keyof typeof ANSWERS];
