/**
 * # Random projections of the hosts' states
 *
 * The deep search groups states into *situations* by how the hosts' fields compare (`situations.ts`). All fields
 * together would make too many situations, and no one subset suits every protocol. So a search uses several
 * *projections*: small sets of comparisons, drawn at random from the fields of the initial states.
 */
import { kindOf } from '../../../spec/framework/kind.ts';
import type { Random } from '../../simulator/random.ts';
import type { InternedHost } from '../described/describedMoves.ts';
import { isCollection, magnitudeOf } from './relations.ts';

export interface Field {
  /** The names of the records that contain it, joined by dots. */
  readonly parent: string;
  /** True for a number, and for a list, Set or Map. */
  readonly hasMagnitude: boolean;
  read(host: InternedHost): unknown;
}

/** Compares a field of one host with a field of another: the same one, or the magnitudes of two different ones. */
export type Comparison = readonly [left: Field, right: Field];

export type Projection = readonly Comparison[];

const RANDOM_PROJECTIONS = 8;
const MAX_RECORD_PROJECTIONS = 4;
const MAX_FIELDS = 4;
const MAX_RECORD_FIELDS = 12;

/** The probability that a projection also compares two different fields, such as a ballot and a promise. */
const COMPARES_TWO_FIELDS = 0.15;

/** The probability that a projection has a comparison of each group of {@link comparisonsOfTime}. */
const SEES_TIME = 0.6;

/**
 * A Set or Map of hosts mostly tracks a quorum that an episode completes anyway, and it multiplies the situations. So
 * only this share of searches looks into one.
 */
const SEES_SETS_OF_HOSTS = 0.2;
const EMPTY_MAP = new Map();

/** The leaves of the hosts' states. Hosts of different roles share the fields that have the same name. */
export function fieldsOf(hosts: readonly InternedHost[], random: Random): readonly Field[] {
  const names = new Set<unknown>(hosts.map(({ seen }) => seen.name));
  const withoutHosts = (value: unknown): unknown =>
    isCollection(value) && names.has(value.keys().next().value) ? EMPTY_MAP : value;
  const fields = new Map<string, Field>();
  const collect = (value: unknown, path: readonly string[]): void => {
    const entries = kindOf(value) === 'record' ? Object.entries(Object(value)) : [];
    for (const [key, part] of entries) collect(part, [...path, key]);
    if (entries.length > 0 || path.length === 0) return;
    const hidesHosts = isCollection(value) && !random.happens(SEES_SETS_OF_HOSTS);
    const read: Field['read'] = ({ seen }) => valueAt(seen.state, path);
    fields.set(path.join('.'), {
      parent: path.slice(0, -1).join('.'),
      hasMagnitude: magnitudeOf(value) !== undefined,
      read: hidesHosts ? (host) => withoutHosts(read(host)) : read,
    });
  };
  for (const { seen } of hosts) collect(seen.state, []);
  return [...fields.values()];
}

function valueAt(state: unknown, path: readonly string[]): unknown {
  let value = state;
  for (const key of path) value = (value as Readonly<Record<string, unknown>> | undefined)?.[key];
  return value;
}

interface Extras {
  /** Reads a host's clock, if the model has time. */
  readonly clockOf: ((host: InternedHost) => number) | undefined;
  readonly hasQuorums: boolean;
}

/** Returns projections of two kinds: the fields of a whole nested record, and a few random fields of one record. */
export function drawProjections(
  ofHosts: readonly Field[],
  random: Random,
  { clockOf, hasQuorums }: Extras,
): readonly Projection[] {
  const fields = [...ofHosts, ...(hasQuorums ? [COLLECTED] : [])];
  const fieldsIn = (parent: string) => fields.filter((field) => field.parent === parent);
  const records = [...new Set(fields.map(({ parent }) => parent))].filter((name) => name !== '');
  const wholeRecords = random
    .shuffled(records)
    .slice(0, MAX_RECORD_PROJECTIONS)
    .map((parent) => random.shuffled(fieldsIn(parent)).slice(0, MAX_RECORD_FIELDS).map(withItself));
  const measured = fields.filter(({ hasMagnitude }) => hasMagnitude);
  const drawFields = (): Projection => {
    if (fields.length === 0) return [];
    const neighbours = fieldsIn(random.pick(fields).parent);
    const length = MAX_FIELDS - random.below(2);
    const chosen = new Set(Array.from({ length }, () => random.pick(neighbours)));
    const comparisons = [...chosen].map(withItself);
    if (measured.length < 2 || !random.happens(COMPARES_TWO_FIELDS)) return comparisons;
    const [left, right] = random.shuffled(measured) as [Field, Field];
    return [[left, right], ...comparisons.slice(1)];
  };
  const ofTime = clockOf ? comparisonsOfTime(clockOf, measured) : [];
  const drawn = Array.from({ length: RANDOM_PROJECTIONS }, () => [
    ...drawFields(),
    ...ofTime.flatMap((choices) =>
      choices.length > 0 && random.happens(SEES_TIME) ? [random.pick(choices)] : [],
    ),
  ]);
  return [...wholeRecords, ...drawn];
}

/** The number of messages that a host has collected for quorums. */
const COLLECTED: Field = {
  parent: '',
  hasMagnitude: true,
  read: ({ value }) => value.collected?.size ?? 0,
};

/** Three groups: whose clock is ahead, which timers are due, and whether a clock has passed a field, such as an expiry. */
function comparisonsOfTime(
  clockOf: (host: InternedHost) => number,
  measured: readonly Field[],
): readonly (readonly Comparison[])[] {
  const clock = { parent: '', hasMagnitude: true, read: clockOf };
  const dueTimersOf = (host: InternedHost): string =>
    Object.entries(host.value.timers)
      .flatMap(([name, { at, runs }]) => (clockOf(host) - at >= runs ? [name] : []))
      .sort()
      .join();
  const dueTimers = { parent: '', hasMagnitude: false, read: dueTimersOf };
  return [[withItself(clock)], [withItself(dueTimers)], measured.map((field) => [clock, field])];
}

const withItself = (field: Field): Comparison => [field, field];
