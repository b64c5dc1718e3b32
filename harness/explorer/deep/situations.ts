/**
 * # Situations: system states without their numbers and names
 *
 * A situation records how the hosts compare in the fields of a projection: whose number is greater, whose list is a
 * prefix, which lists diverge. It does not depend on the order of the hosts.
 */
import type { DescribedState } from '../described/describedModel.ts';
import type { InternedHost } from '../described/describedMoves.ts';
import { mix } from '../described/fingerprinter.ts';
import type { Comparison, Field, Projection } from './projections.ts';
import { magnitudeOf, relationOf } from './relations.ts';

/** Strings beyond this number are data rather than phases, and all look the same. */
const MAX_STRINGS = 64;

/**
 * With more hosts than this, there are too many ways in which they can relate. Most projections then record only which
 * relations occur, and one in `COUNTS_EVERY` also how often.
 */
const MAX_COUNTED_HOSTS = 3;
const COUNTS_EVERY = 8;

/** The values on a matrix's diagonal. Strings are numbered from `firstString`, in the order in which they appear. */
const TAGS = { other: 0, me: 1, host: 2, true: 3, false: 4, absent: 5, firstString: 6 };

/** Numbers the values that have no magnitude. */
export class Tags {
  readonly #names: ReadonlySet<string>;
  readonly #strings = new Map<string, number>();

  constructor(hosts: readonly InternedHost[]) {
    this.#names = new Set(hosts.map(({ seen }) => seen.name));
  }

  of(value: unknown, { seen }: InternedHost): number {
    if (typeof value === 'boolean') return value ? TAGS.true : TAGS.false;
    if (value === undefined || value === null) return TAGS.absent;
    if (typeof value !== 'string') return TAGS.other;
    if (this.#names.has(value)) return value === seen.name ? TAGS.me : TAGS.host;
    return this.ofString(value);
  }

  ofString(text: string): number {
    const strings = this.#strings;
    if (!strings.has(text) && strings.size < MAX_STRINGS)
      strings.set(text, TAGS.firstString + strings.size);
    return strings.get(text) ?? TAGS.other;
  }
}

/** The results of one comparison for each ordered pair of hosts, in the latest state. */
class RelationMatrix {
  /** Row by row. The diagonal describes the host itself. */
  readonly cells: Int32Array;
  /** A random odd factor for hashes. */
  readonly factor: number;
  hasChanged = true;
  readonly #left: Field;
  readonly #right: Field;
  readonly #lefts: unknown[];
  readonly #rights: unknown[];

  constructor([left, right]: Comparison, index: number, hosts: number) {
    this.cells = new Int32Array(hosts * hosts);
    this.factor = mix(index + 1) | 1;
    this.#left = left;
    this.#right = right;
    this.#lefts = Array.from({ length: hosts }, () => Number.NaN);
    this.#rights = [...this.#lefts];
  }

  /** Recomputes a host's row and column. `describe` returns the diagonal for a single field. */
  update(host: InternedHost, describe: Describe, hasViewChanged: boolean): void {
    const hostIndex = host.place;
    const isSingleField = this.#left === this.#right;
    const left = isSingleField ? this.#left.read(host) : magnitudeOf(this.#left.read(host));
    const right = isSingleField ? left : magnitudeOf(this.#right.read(host));
    const lefts = this.#lefts;
    const rights = this.#rights;
    const { length } = lefts;
    if (left !== lefts[hostIndex] || right !== rights[hostIndex]) {
      lefts[hostIndex] = left;
      rights[hostIndex] = right;
      for (let other = 0; other < length; other++) {
        if (other === hostIndex) continue;
        this.#set(hostIndex * length + other, relate(left, rights[other]));
        this.#set(other * length + hostIndex, relate(lefts[other], right));
      }
    } else if (!hasViewChanged) return;
    this.#set(
      hostIndex * length + hostIndex,
      isSingleField ? describe(left, host) : relate(left, right),
    );
  }

  #set(index: number, relation: number): void {
    if (this.cells[index] === relation) return;
    this.cells[index] = relation;
    this.hasChanged = true;
  }
}

type Describe = (value: unknown, host: InternedHost) => number;

/** The relation between two hosts' values. It is 0 for missing fields, and for strings and booleans: see `TAGS`. */
const relate = (a: unknown, b: unknown): number =>
  b === undefined || !(typeof a === 'number' || typeof a === 'object') ? 0 : relationOf(a, b);

interface Projected {
  readonly matrices: readonly RelationMatrix[];
  /** True if the hash also depends on how often each relation occurs. See `MAX_COUNTED_HOSTS`. */
  readonly countsPairs: boolean;
  hostsHash: number;
}

export class Situations {
  /** The situation of the latest state, for each projection. */
  readonly hashes: Int32Array;
  readonly #projected: readonly Projected[];
  readonly #matrices: readonly RelationMatrix[];
  readonly #tags: Tags;
  readonly #sums: Int32Array;
  #hosts: readonly InternedHost[] = [];
  #view: unknown;

  constructor(projections: readonly Projection[], { hosts }: DescribedState, tags: Tags) {
    const fields = [...new Set(projections.flat(2))];
    const matrices = new Map<number, RelationMatrix>();
    const matrixOf = (comparison: Comparison): RelationMatrix => {
      const key = fields.indexOf(comparison[0]) * fields.length + fields.indexOf(comparison[1]);
      const matrix = matrices.get(key) ?? new RelationMatrix(comparison, key, hosts.length);
      matrices.set(key, matrix);
      return matrix;
    };
    this.#projected = projections.map((projection, index) => ({
      matrices: projection.map(matrixOf),
      countsPairs: hosts.length <= MAX_COUNTED_HOSTS || index % COUNTS_EVERY === 0,
      hostsHash: 0,
    }));
    this.#tags = tags;
    this.#matrices = [...matrices.values()];
    this.#sums = new Int32Array(hosts.length ** 2);
    this.hashes = new Int32Array(projections.length);
  }

  /** Updates {@link hashes}. Only the fields that differ from the previous state are compared again. */
  observe(state: DescribedState): void {
    const { view } = state.memory.value;
    const hasViewChanged = view !== this.#view;
    this.#view = view;
    for (const host of state.hosts) {
      if (host === this.#hosts[host.place] && !hasViewChanged) continue;
      for (const matrix of this.#matrices) matrix.update(host, this.#describe, hasViewChanged);
    }
    this.#hosts = state.hosts;
    const callsHash = this.#hashOfCalls(state);
    let index = 0;
    for (const projected of this.#projected) {
      if (projected.matrices.some(hasChanged)) projected.hostsHash = this.#hashOfHosts(projected);
      // Open calls multiply the situations, so only every second projection has them.
      this.hashes[index] = projected.hostsHash + (index % 2) * callsHash;
      index++;
    }
    for (const matrix of this.#matrices) matrix.hasChanged = false;
  }

  /** Hashes each ordered pair of hosts: how the two relate, and what each is by itself. */
  #hashOfHosts({ matrices, countsPairs }: Projected): number {
    const sums = this.#sums.fill(0);
    for (const { cells, factor } of matrices) {
      for (let index = 0; index < sums.length; index++)
        sums[index] = (sums[index] as number) + Math.imul(cells[index] as number, factor);
    }
    const count = this.#hosts.length;
    const seen: number[] = [];
    let hash = 0;
    for (let host = 0; host < count; host++) {
      const own = Math.imul(mix((sums[host * count + host] as number) + 1), 3);
      let row = 0;
      for (let other = 0; other < count; other++) {
        const theirs = mix((sums[other * count + other] as number) + 1);
        const relation = other === host ? 1 : (sums[host * count + other] as number);
        const pair = mix((own + mix((theirs + relation) | 0)) | 0) >> 1;
        if (!countsPairs && seen.includes(pair)) continue;
        if (!countsPairs) seen.push(pair);
        row = (row + pair) | 0;
      }
      hash = (hash + (countsPairs ? mix(row) : row)) | 0;
    }
    return hash;
  }

  #hashOfCalls({ memory }: DescribedState): number {
    const open = memory.value.calls?.open;
    let sum = 0;
    for (const client in open) sum += mix(this.#tags.ofString(open[client]?.type ?? ''));
    return sum | 0;
  }

  /** Returns a diagonal cell: a tag, or for a list its relation to the specification's view, if that is a list. */
  readonly #describe: Describe = (value, host) =>
    Array.isArray(value) && Array.isArray(this.#view)
      ? relationOf(value, this.#view)
      : this.#tags.of(value, host);
}

const hasChanged = (matrix: RelationMatrix): boolean => matrix.hasChanged;
