/**
 * # Judges the body of a concurrent response that no serial order has
 *
 * A correct handler may read twice, and so mix two states: a list of 3 items beside `total: 4`. That is only a warning.
 * A value is *foreign*, and a violation, if no mixture explains it: `GET /me` returns the name Bob to Ann.
 */
import { groupBy } from '../statements.ts';
import type { Coroutine } from '../worldThread.ts';
import type { Leaf } from './mask.ts';
import { permutations } from './orders.ts';
import { hasRows, type LabelledBody } from './outcomes.ts';
import type { NamedReply } from './requests.ts';
import type { SerialComparer, SerialComparison } from './serialComparer.ts';

export interface ForeignValue {
  readonly request: NamedReply;
  readonly actual: Leaf;
  readonly expected: Leaf | undefined;
  /** Another request that gets this value. */
  readonly owner: NamedReply | undefined;
}

interface SerialBodies {
  /** The bodies of all serial orders, and of their reruns with other random numbers and clocks. */
  readonly bodies: readonly LabelledBody[];
  /** True if all orders are known to leave the same data. */
  readonly commutes: boolean;
  /** True if work has continued after a response in one of these runs. */
  readonly hasLateWork: boolean;
  /** True if all concurrent requests are GETs. */
  readonly onlyReads: boolean;
}

/** Returns a value that is foreign to all orders, with and without pauses. A body may lag, so real time is ignored. */
export function* searchForeignValue(
  comparer: SerialComparer,
  { order, observed, serial, masks }: SerialComparison,
): Coroutine<ForeignValue | undefined> {
  const received = masks.bodiesOf(comparer.checker.outcomeWith(observed));
  const complete = received.filter(({ request }) => request !== comparer.interrupted);
  const onlyReads = comparer.concurrent.every(isRead);
  const hasAfter = observed.length > order.length;
  const isDataVisible = hasAfter || hasRows(serial);
  const outcomes = new Set(masks.twins);
  let commutes = isDataVisible && comparer.kind !== 'crash';
  let foreign: ForeignValue | undefined;
  for (const timing of [comparer.timing, comparer.unpausedTiming]) {
    for (const each of comparer.kind === 'burst' ? [order] : permutations(order)) {
      const outcome = yield* comparer.run(each, timing);
      commutes &&= outcomes.has(outcome) || masks.haveSameData(serial, outcome);
      outcomes.add(outcome);
    }
    const hasLateWork = [...outcomes].some((outcome) => outcome.hasLateWork);
    const bodies = [...outcomes].flatMap((outcome) => masks.bodiesOf(outcome));
    foreign = findForeignValue(complete, { bodies, commutes, hasLateWork, onlyReads });
    if (foreign === undefined) break;
  }
  return foreign;
}

export function findForeignValue(
  observed: readonly LabelledBody[],
  serial: SerialBodies,
): ForeignValue | undefined {
  const owners = byValue(serial.bodies);
  const routes = groupBy(serial.bodies, ({ route }) => route);
  const ownersByRoute = new Map([...routes].map(([route, bodies]) => [route, byValue(bodies)]));
  // If the last writer wins, a writer may read back the value of another one.
  const judged = observed.filter(({ request }) => serial.commutes || isRead(request));
  for (const { request, route, actual, expected } of unexpectedValues(judged, serial.bodies)) {
    const ownerOnRoute = ownersByRoute.get(route)?.get(keyOf(actual));
    const serialOwner = ownerOnRoute ?? owners.get(keyOf(actual));
    // The owner's name in a serial run may have other ids.
    const owner = serialOwner && observed.find((body) => indexOf(body) === indexOf(serialOwner));
    const foreign = { request, actual, expected, owner: owner?.request };
    // A flag or an extra field may say how the response was made, as by sharing a read with another request.
    const isData = expected !== undefined && typeof actual.value !== 'boolean';

    // A transient state, such as `pending`, is excused. Another request's value from the same route is not one.
    if (ownerOnRoute) return foreign;
    // Without a write, there are no transient states.
    if (serial.onlyReads && isData) return foreign;
    // Only work after a response excuses a value of another route, or a number such as a sum in mid-transfer.
    if (!serial.hasLateWork && (serialOwner || (actual.isNumber && isData))) return foreign;
  }
  return undefined;
}

/** Yields each value that its request gets in no serial run, from the fields on which all those runs agree. */
function* unexpectedValues(observed: readonly LabelledBody[], serial: readonly LabelledBody[]) {
  for (const [index, copies] of groupBy(observed, indexOf)) {
    const own = serial.filter((body) => indexOf(body) === index);
    if (own[0] === undefined) continue;
    const known = new Set(own[0].leaves.map(keyOf));
    const expected = new Map(own[0].leaves.map((leaf) => [leaf.field, leaf]));
    const varying = varyingFields(own);
    const isJudged = ({ field, label }: Leaf): boolean =>
      label !== undefined && !varying.has(field) && !isDiagnostic(field);
    for (const { request, route, leaves } of copies)
      for (const actual of leaves.filter((leaf) => !known.has(keyOf(leaf)) && isJudged(leaf)))
        yield { request, route, actual, expected: expected.get(actual.field) };
  }
}

/** The fields with a value that one of these bodies lacks. */
function varyingFields(bodies: readonly LabelledBody[]): ReadonlySet<string> {
  const keysOfBodies = bodies.map(({ leaves }) => new Set(leaves.map(keyOf)));
  const byKey = new Map(bodies.flatMap(({ leaves }) => leaves.map((leaf) => [keyOf(leaf), leaf])));
  const varying = [...byKey].filter(([key]) => keysOfBodies.some((keys) => !keys.has(key)));
  return new Set(varying.map(([, { field }]) => field));
}

const CONTENTION = 'attempts?|retry|retrie[sd]|^tries|queued?|pending|active|in-?flight';
const TIMING = 'wait(?:s|ed|ing)?|took|elapsed|durations?|latency|(?:up|run)?time(?:s|out|stamp)?';
const SHARING = 'batch(?:es|ed)?|cached?|cache-status|coalesced';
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

const byValue = (bodies: readonly LabelledBody[]): ReadonlyMap<string, LabelledBody> =>
  new Map(bodies.flatMap((body) => body.leaves.map((leaf) => [keyOf(leaf), body])));

const isRead = ({ name }: NamedReply): boolean => name.startsWith('GET ');

/** The request's index in `concurrent`. */
const indexOf = ({ request }: LabelledBody): number | undefined => request.planned?.request.index;

const keyOf = ({ field, label }: Leaf): string => `${field} ${label?.replace(DURATIONS, 'ms')}`;
