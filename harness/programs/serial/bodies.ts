/**
 * # Judges the body of a concurrent response that no serial order has
 *
 * A correct handler may read twice, or read after its write, and so return a mixture of states. A value is *foreign*,
 * and a violation, only if that cannot explain it, as when Ann gets the name of Bob. All of these must hold:
 *
 * - The request gets other values in this field, and the same ones in every serial order.
 * - The request only reads, or all orders leave the same data. Otherwise it may have read what overwrote its write.
 * - The value cannot be a transient state such as `pending`. That is so if no request writes, if it belongs to the
 *   response to another request, or if it is a number.
 */
import { groupBy } from '../statements.ts';
import type { Leaf } from './mask.ts';
import type { NamedReply } from './requests.ts';

export interface LabelledBody {
  readonly request: NamedReply;
  /** Such as `GET /users/*`. */
  readonly route: string;
  readonly leaves: readonly Leaf[];
}

export interface SerialBodies {
  /** The bodies of all serial orders, and of their reruns with other random numbers and clocks. */
  readonly bodies: readonly LabelledBody[];
  /** True if all orders are known to leave the same data. */
  readonly commutes: boolean;
  /** True if work has continued after a response in one of these runs. */
  readonly hasLateWork: boolean;
}

export interface ForeignValue {
  readonly request: NamedReply;
  readonly actual: Leaf;
  readonly expected: Leaf | undefined;
  /** Another request that gets this value. */
  readonly owner: NamedReply | undefined;
}

const CONTENTION = 'attempts?|retry|retrie[sd]|^tries|queued?|pending|active|in-?flight';
const TIMING = 'wait(?:s|ed|ing)?|took|elapsed|durations?|latency|(?:up|run)?time(?:s|out|stamp)?';
const SHARING = 'batch(?:es|ed)?|cached?|coalesced';
const AMOUNT = 'count|number|size|length|depth|position|rate|requests|connections|jobs';
const QUALIFIER = 'hits?|miss(?:es)?|taken|after|seconds|millis|ms';
const DIAGNOSTIC = new RegExp(
  `\\b(?:${CONTENTION}|${TIMING}|${SHARING})(?:-(?:${AMOUNT}|${QUALIFIER}))*$`,
);
const MILLISECONDS = /(?:[._]ms|[a-z\d]Ms)$/;

/** The last words of a name decide: `dbTime` and `retry_count` are diagnostic, but `spending` and `activeUser` are data. */
function isDiagnostic(field: string): boolean {
  const name = field.slice(field.lastIndexOf('.'));
  const words = name.match(/[A-Z]?[a-z]+|[A-Z]+(?![a-z])/g) ?? [];
  return DIAGNOSTIC.test(words.join('-').toLowerCase()) || MILLISECONDS.test(name);
}

const DURATIONS = /\b\d{1,9}(?:\.\d{1,20})? ?ms\b/g;

const isRead = ({ route }: LabelledBody): boolean => route.startsWith('GET ');

/** The request's index in `concurrent`. */
const indexOf = ({ request }: LabelledBody): number | undefined => request.planned?.request.index;

const keyOf = ({ field, label }: Leaf): string => `${field} ${label?.replace(DURATIONS, 'ms')}`;

/** The fields that do not have the same values in all these bodies. */
function varyingFields(bodies: readonly LabelledBody[]): ReadonlySet<string> {
  const distinct = bodies.flatMap(({ leaves }) => [
    ...new Map(leaves.map((leaf) => [keyOf(leaf), leaf])).values(),
  ]);
  const partial = [...groupBy(distinct, keyOf).values()].filter(
    ({ length }) => length < bodies.length,
  );
  return new Set(partial.flat().map(({ field }) => field));
}

export function findForeignValue(
  observed: readonly LabelledBody[],
  { bodies, commutes, hasLateWork }: SerialBodies,
  onlyReads: boolean,
): ForeignValue | undefined {
  const keys = new Map(bodies.map((body) => [body, new Set(body.leaves.map(keyOf))]));
  const ownerOf = (leaf: Leaf, route: string): LabelledBody | undefined => {
    const key = keyOf(leaf);
    const owners = bodies.filter((body) => keys.get(body)?.has(key));
    return owners.findLast((body) => body.route === route) ?? owners.at(-1);
  };
  const judged = observed.filter((body) => commutes || isRead(body));
  for (const [index, copies] of groupBy(judged, indexOf)) {
    const serial = bodies.filter((body) => indexOf(body) === index);
    const expectedLeaves = serial[0]?.leaves;
    if (expectedLeaves === undefined) continue;
    const known = new Set(expectedLeaves.map(keyOf));
    const fields = new Map(expectedLeaves.map((leaf) => [leaf.field, leaf]));
    const varying = varyingFields(serial);
    const isForeign = (leaf: Leaf, route: string): boolean => {
      const { field } = leaf;
      if (known.has(keyOf(leaf)) || varying.has(field) || leaf.label === undefined) return false;
      if (isDiagnostic(field)) return false;
      const owner = ownerOf(leaf, route);
      // A flag may say how the response was made, as by sharing a read with another request.
      const isData = fields.has(field) && typeof leaf.value !== 'boolean';
      if (owner?.route === route || (onlyReads && isData)) return true;
      // Work that continues after a response may pass through any transient state.
      if (hasLateWork) return false;
      return owner !== undefined || (leaf.isNumber && isData);
    };
    for (const { request, route, leaves } of copies) {
      const actual = leaves.find((leaf) => isForeign(leaf, route));
      if (actual === undefined) continue;
      const ownerBody = ownerOf(actual, route);
      // Its name in a serial run may have other ids.
      const owner = ownerBody && observed.find((body) => indexOf(body) === indexOf(ownerBody));
      return { request, actual, expected: fields.get(actual.field), owner: owner?.request };
    }
  }
  return undefined;
}
