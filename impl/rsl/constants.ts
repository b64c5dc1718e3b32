/**
 * # A replica's constants
 *
 * The list of replicas, this replica's index in it, and the shared parameters.
 *
 * Follows Impl/RSL/{Configuration,Constants}State.i.dfy of IronFleet.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { Parameters } from './parameters.ts';

export interface Constants {
  readonly me: EndPoint;
  /** This replica's index in `replicas`. */
  readonly index: number;
  /** Endpoints by index. After membership changes, an unknown former member is an empty string. */
  readonly replicas: readonly EndPoint[];
  /** Maps each endpoint to its index in `replicas`. */
  readonly places: ReadonlyMap<EndPoint, number>;
  /** The quorum size if membership is fixed: a majority, so that any two quorums intersect. */
  readonly quorum: number;
  readonly parameters: Parameters;
}

/** Throws a RangeError if `replicas` lacks `me` or has duplicates. */
export function constantsOf(
  me: EndPoint,
  replicas: readonly EndPoint[],
  parameters: Parameters,
): Constants {
  const known = [...replicas.entries()].filter(([, replica]) => replica !== '');
  const indices = new Map(known.map(([position, replica]) => [replica, position]));
  const index = indices.get(me);
  if (index === undefined) throw new RangeError(`${me} is not a replica`);
  if (indices.size < known.length) throw new RangeError('a replica is listed twice');
  const quorum = Math.floor(replicas.length / 2) + 1;
  return { me, index, replicas, places: indices, quorum, parameters };
}

/** Addition that saturates at `maxInteger`. */
export const boundedSum = (a: number, b: number, { maxInteger }: Parameters): number =>
  Math.min(a + b, maxInteger);

/** True if this many operations are worth announcing or persisting immediately. */
export const isSignificantProgress = (
  operations: number,
  { constants }: { readonly constants: Constants },
): boolean => operations >= constants.parameters.maxLogLength / 4;
