/**
 * # Replicas and parameters
 *
 * What every replica knows from the start: the replicas, the size of a quorum, and the parameters. None of it ever
 * changes.
 *
 * ## Departures from IronFleet
 *
 * Follows `Protocol/RSL/{Configuration,Parameters,Constants}.i.dfy`. New are the limits on the bytes of a batch and
 * of replies, the retry period, `durable`, `compatible` and `members`.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import { parameterErrors } from '../../spec/framework/parameter.ts';
import * as preset from '../../spec/rsl/parameters.ts';

export interface Parameters extends preset.Parameters {
  /**
   * Whether a replica saves what must survive a crash, so that it may be started again. Otherwise
   * it must never be started again after it has stopped.
   */
  readonly durable: boolean;
}

/** For clusters in which some replicas are IronFleet's own. */
export const COMPATIBLE: Parameters = { ...preset.COMPATIBLE, durable: false };

/** The default, for clusters in which all replicas are of this project. */
export const DEFAULT: Parameters = { ...preset.DEFAULT, durable: true };

/** What is fixed if the members of a service may change. */
export interface Members {
  /** The number of replicas with which the service starts. The others may join later. */
  readonly founders: number;
  /** The clients that may change the members. */
  readonly administrators: readonly EndPoint[];
}

/** The constants of a replica. */
export interface Constants {
  readonly me: EndPoint;
  /** This replica's index among the replicas, counting from 0, which is also called its place. */
  readonly index: number;
  /** All replicas that ever take part, in the order in which they join. */
  readonly replicas: readonly EndPoint[];
  /** The size of a quorum if replicas are fixed. Any two quorums have a replica in common. */
  readonly quorum: number;
  readonly parameters: Parameters;
  /** Absent if replicas are fixed. */
  readonly members?: Members | undefined;
}

export const quorumOf = (replicas: number): number => Math.floor(replicas / 2) + 1;

export const isReplica = ({ replicas }: Constants, id: EndPoint): boolean => replicas.includes(id);

/** A replica's place among the replicas, counting from 0. */
export const placeOf = ({ replicas }: Constants, id: EndPoint): number => replicas.indexOf(id);

/** The sum of two numbers, but at most `maxInteger`. */
export const boundedSum = (a: number, b: number, { maxInteger }: Parameters): number =>
  Math.min(a + b, maxInteger);

/** The first items of a sequence: at most `maxInteger`. */
export const bounded = <T>(items: readonly T[], { maxInteger }: Parameters): readonly T[] =>
  items.length <= maxInteger ? items : items.slice(0, maxInteger);

/** The reasons why no service can run with these replicas and parameters, each as a sentence. */
export function objections(
  replicas: readonly EndPoint[],
  parameters: Parameters,
  members?: Members,
): string[] {
  const found: string[] = [];
  if (replicas.length === 0) found.push('there must be at least one replica');
  for (const [index, replica] of replicas.entries()) {
    if (replicas.indexOf(replica) < index) found.push(`${replica} is a replica twice`);
  }
  found.push(...parameterErrors(preset.PARAMETERS, parameters));
  const { maxBatchSize, compatible, durable } = parameters;
  if (maxBatchSize > preset.MAX_BATCH_ON_WIRE) {
    found.push(`maxBatchSize must be at most ${preset.MAX_BATCH_ON_WIRE}, not ${maxBatchSize}`);
  }
  if (compatible && durable) found.push('the original cannot be durable');
  if (members === undefined) return found;
  if (compatible) found.push('the original cannot change its members');
  const { founders } = members;
  if (!(Number.isInteger(founders) && 1 <= founders && founders <= replicas.length)) {
    found.push(`a service begins with 1 to ${replicas.length} replicas, not ${founders}`);
  }
  return found;
}

/** Warnings about replicas that are valid but seldom intended, each as a sentence. */
export function remarks(replicas: readonly EndPoint[]): string[] {
  const count = replicas.length;
  if (count === 0 || count % 2 === 1) return [];
  return [`of ${count} replicas no more may fail than of ${count - 1}: ${count - quorumOf(count)}`];
}
