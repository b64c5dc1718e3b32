/**
 * # Replicas and parameters
 *
 * The constants of a replica: the list of replicas, the quorum size, and the parameters.
 *
 * ## Departures from IronFleet
 *
 * Follows `Protocol/RSL/{Configuration,Parameters,Constants}.i.dfy`. New are the limits on the bytes of a batch and
 * of replies and the catch-up log, the retry period, `durable`, `compatible` and `members`.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import { parameterErrors } from '../../spec/framework/parameter.ts';
import * as preset from '../../spec/rsl/parameters.ts';

export interface Parameters extends preset.Parameters {
  /**
   * True if a replica saves the state that must survive a crash, so that it may restart. Otherwise it must never be
   * restarted.
   */
  readonly durable: boolean;
}

/** For clusters that include IronFleet's replicas. */
export const COMPATIBLE: Parameters = { ...preset.COMPATIBLE, durable: false };

/** The default, for clusters that run only this implementation. */
export const DEFAULT: Parameters = { ...preset.DEFAULT, durable: true };

/** The constants of a service whose members may change. */
export interface MembershipOptions {
  /** The number of replicas with which the service starts. The others may join later. */
  readonly founders: number;
  /** The clients that may change the members. */
  readonly administrators: readonly EndPoint[];
}

/** The constants of a replica. */
export interface Constants {
  readonly me: EndPoint;
  /** This replica's index in `replicas`. */
  readonly index: number;
  /** All replicas that ever take part, in the order in which they join. */
  readonly replicas: readonly EndPoint[];
  /** The size of a quorum if replicas are fixed. Any two quorums have a replica in common. */
  readonly quorum: number;
  readonly parameters: Parameters;
  /** Absent if replicas are fixed. */
  readonly members?: MembershipOptions | undefined;
}

export const quorumOf = (replicas: number): number => Math.floor(replicas / 2) + 1;

export const isReplica = ({ replicas }: Constants, id: EndPoint): boolean => replicas.includes(id);

export const replicaIndex = ({ replicas }: Constants, id: EndPoint): number => replicas.indexOf(id);

/** Addition that saturates at `maxInteger`. */
export const boundedSum = (a: number, b: number, { maxInteger }: Parameters): number =>
  Math.min(a + b, maxInteger);

/** Truncates a sequence to `maxInteger` items. */
export const bounded = <T>(items: readonly T[], { maxInteger }: Parameters): readonly T[] =>
  items.length <= maxInteger ? items : items.slice(0, maxInteger);

/** Validates the replicas and parameters. Returns one message per error. */
export function configurationErrors(
  replicas: readonly EndPoint[],
  parameters: Parameters,
  members?: MembershipOptions,
): string[] {
  const errors: string[] = [];
  if (replicas.length === 0) errors.push('there must be at least one replica');
  for (const [index, replica] of replicas.entries()) {
    if (replicas.indexOf(replica) < index) errors.push(`${replica} is listed twice as a replica`);
  }
  errors.push(...parameterErrors(preset.PARAMETERS, parameters));
  const { maxBatchSize, compatible, durable } = parameters;
  if (maxBatchSize > preset.MAX_BATCH_ON_WIRE) {
    errors.push(`maxBatchSize must be at most ${preset.MAX_BATCH_ON_WIRE}, not ${maxBatchSize}`);
  }
  if (compatible && durable) errors.push('the original cannot be durable');
  if (members === undefined) return errors;
  if (compatible) errors.push('the original cannot change its members');
  const { founders } = members;
  if (!(Number.isInteger(founders) && 1 <= founders && founders <= replicas.length)) {
    errors.push(`a service begins with 1 to ${replicas.length} replicas, not ${founders}`);
  }
  return errors;
}

/** Returns warnings about replica sets that are valid but seldom intended. */
export function configurationWarnings(replicas: readonly EndPoint[]): string[] {
  const count = replicas.length;
  if (count === 0 || count % 2 === 1) return [];
  return [
    `${count} replicas tolerate no more failures than ${count - 1}: ${count - quorumOf(count)}`,
  ];
}
