/**
 * # Compares the outcomes of two runs, up to a renaming of what is generated
 *
 * `serialComparer.ts` uses it to compare concurrent requests with a serial run. A *twin* repeats a serial run with
 * other random numbers, clocks or sequences, so what differs in it is generated. `learn` records that in *masks*.
 * `mismatches` (replies) and `differences` (tables) skip masked values, and `valueDifferences` compares those.
 */
import { isDeepStrictEqual } from 'node:util';
import { type Difference, difference } from '../../../spec/framework/difference.ts';
import { without } from '../databases/rows.ts';
import { patternOf, TOO_LARGE_REASON } from '../databases/wire/contents.ts';
import { groupBy } from '../statements.ts';
import type { LabelledBody } from './bodies.ts';
import type { Effects, EffectTable } from './effects.ts';
import { Features, Interner, type OutcomePart } from './features.ts';
import { Mask } from './mask.ts';
import { type FeaturePair, Renaming, type ValueDifference } from './renaming.ts';
import type { HttpReply, NamedReply } from './requests.ts';
import { indexOf, type SetupIndex, type SetupState } from './setupState.ts';
import type { Lesson } from './valueSource.ts';

export interface Outcome {
  /** The replies to the requests in serial order, followed by those to `after`. */
  readonly replies: readonly NamedReply[];
  /** Undefined if the run ended early. */
  readonly effects: Effects | undefined;
  readonly setup: SetupState;
  /** The time from the first concurrent request until the databases were read, and the clocks' time at the end. */
  readonly spanMs: number;
  readonly endTime: number;
  /** True if work has continued after a response. */
  readonly hasLateWork?: boolean;
  /** The clause that a program violated, if that ended the run. */
  readonly violatedClause?: string | undefined;
}

export interface TableDifference extends Pick<EffectTable, 'name' | 'kind'> {
  /** The rows that only the first outcome has, and those that only the second has. */
  readonly extra: readonly unknown[];
  readonly missing: readonly unknown[];
  /** True if each extra row only repeats one that both have. */
  readonly onlyRepeats: boolean;
  /** True for keys that all expire within a minute. */
  readonly isShortLived: boolean;
  readonly isAbsentFromSecond: boolean;
  readonly mask: Mask;
}

const SHORT_LIFETIME_MS = 60_000;

/** A key that expires sooner may have expired in the other run, in which it was written earlier. */
const minLifetimeOf = (a: Outcome, b: Outcome): number => Math.max(a.spanMs, b.spanMs);

/** Matches a name if the pattern is its end, or the end of one of its prefixes. Parts are separated by dots. */
function matcherOf(patterns: readonly string[]): (name: string) => boolean {
  const sources = patterns.map((pattern) =>
    pattern.replace(/[\\^$.+?()[\]{}|]/g, '\\$&').replace(/\*+/g, '[^.]*'),
  );
  const expression = new RegExp(`(?:^|\\.)(?:${sources.join('|')})(?:$|\\.)`);
  return (name) => patterns.length > 0 && expression.test(name);
}

/** Such as `GET /users/*`. */
export function routeOf(request: string): string {
  const [method, target = ''] = request.split(' ');
  return `${method} ${patternOf(target.split('?')[0] ?? '')}`;
}

const isOmitted = ({ omitted }: Effects, table: string): boolean =>
  omitted.some(
    ({ name }) => name === table || (name.endsWith('.*') && table.startsWith(name.slice(0, -1))),
  );

const rowsOf = (table: EffectTable | undefined): readonly unknown[] =>
  JSON.parse(table?.rows ?? '[]');

const lastingRowsOf = (table: EffectTable | undefined, minMs: number): readonly unknown[] =>
  rowsOf(table).filter((_, index) => (table?.lifetimes?.[index] ?? minMs) >= minMs);

/** The tables that both runs have read. */
function* tablePairs({ effects: a }: Outcome, { effects: b }: Outcome) {
  if (a === undefined || b === undefined) return;
  const byKey = ({ tables }: Effects) =>
    new Map(tables.map((each) => [`${each.kind} ${each.name}`, each]));
  const firsts = byKey(a);
  const seconds = byKey(b);
  for (const [key, { name, kind }] of new Map([...firsts, ...seconds])) {
    const first = firsts.get(key);
    const second = seconds.get(key);
    if (!isOmitted(a, name) && !isOmitted(b, name)) yield { name, kind, first, second };
  }
}

const differingTablePairs = (a: Outcome, b: Outcome) =>
  [...tablePairs(a, b)].filter(({ first, second }) => first?.rows !== second?.rows);

const haveSameStatuses = (a: Outcome, b: Outcome): boolean =>
  a.replies.every(({ reply }, index) => reply?.status === b.replies[index]?.reply?.status);

/** The same part of two outcomes. */
type PartPair = readonly [OutcomePart, OutcomePart];

const haveEqualRows = ([{ mask, rows }, other]: PartPair): boolean =>
  rows.length === other.rows.length
  && without(rows, other.rows, (row) => mask.keyOf(row)).length === 0;

function exactDifference(expected: unknown, actual: unknown): Difference | undefined {
  try {
    return difference(expected, actual);
  } catch {
    // `compare` may return what `difference` does not support, such as a Date.
    return undefined;
  }
}

/** Has a mask for each table and each request. `learn` updates them from two runs of one order: see `mask.ts`. */
export class OutcomeMasks {
  readonly #ignore: readonly string[];
  readonly isIgnored: (name: string) => boolean;
  /** The tables whose number of calls or rows differs between twins. Background work can race in serial runs, too. */
  readonly varyingCounts = new Map<string, 'calls' | 'rows'>();
  readonly #replies = new Map<string, Mask>();
  readonly #tables = new Map<string, Mask>();
  /** By name: the reason for leaving out something that no mask covers. */
  readonly #leftOut = new Map<string, string>();
  /** The serial run of each twin. */
  readonly #twins = new Map<Outcome, Outcome>();
  readonly #setups = new WeakMap<Outcome, SetupIndex>();
  readonly #interner = new Interner();
  /** Learnt again from all twins when the masks have changed. */
  #renaming: Renaming | undefined;

  constructor(ignore: readonly string[] = []) {
    this.#ignore = ignore;
    this.isIgnored = matcherOf(ignore);
  }

  /** All that has been left out of a comparison. */
  get entries(): readonly (readonly [path: string, reason: string])[] {
    const masks = [...this.#replies.values(), ...this.#tables.values()];
    return [...masks.flatMap((mask) => [...mask.entries()]), ...this.#leftOut];
  }

  get twins(): readonly Outcome[] {
    return [...this.#twins.keys()];
  }

  #replyMask({ name, planned }: NamedReply, kind: 'replies' | 'bodies' = 'replies'): Mask {
    const key = `${kind} ${planned?.request.part} ${planned?.request.index}`;
    const path = routeOf(name);
    const isIgnored = (each: string): boolean =>
      each !== `${path}.status`
      && (this.isIgnored(each.slice(path.length))
        || (each !== path && this.#ignore.includes(each)));
    const options = { isUnordered: false, texts: /^\S+ \S+?\.(?:body|location)$/, isIgnored };
    const mask = this.#replies.get(key) ?? new Mask(path, options);
    this.#replies.set(key, mask);
    return mask;
  }

  #tableMask(name: string): Mask {
    const mask =
      this.#tables.get(name) ?? new Mask(name, { isUnordered: true, isIgnored: this.isIgnored });
    this.#tables.set(name, mask);
    return mask;
  }

  /** A twin with other statuses has done something else, so only ids are learnt from it. */
  learn(one: Outcome, twin: Outcome, wanted: Lesson): void {
    if (this.#twins.has(twin)) return;
    const isAlike = haveSameStatuses(one, twin);
    const lesson = isAlike || wanted === 'clock' ? wanted : 'ids';
    // A body may have an id in an encoding such as Base64.
    const bodyLesson = isAlike && wanted === 'ids' ? 'all' : lesson;
    for (const [index, each] of one.replies.entries()) {
      const { reply } = each;
      const other = twin.replies[index]?.reply;
      if (reply && other && !reply.isExact)
        this.#replyMask(each).learn([reply.compared], [other.compared], lesson);
      if (reply?.content && other?.content)
        this.#replyMask(each, 'bodies').learn([reply.content], [other.content], bodyLesson);
    }
    this.learnEffects(one, twin, lesson);
    if (isAlike && wanted !== 'clock') this.#twins.set(twin, one);
  }

  learnEffects(one: Outcome, twin: Outcome, lesson: Lesson): void {
    this.#renaming = undefined;
    for (const { name, kind, first, second } of differingTablePairs(one, twin)) {
      const isCounted =
        kind !== 'expiring keys'
        && !this.isIgnored(name)
        && (lesson === 'all' || haveSameStatuses(one, twin));
      if (isCounted && rowsOf(first).length !== rowsOf(second).length)
        this.varyingCounts.set(name, kind);
      const hasExpired = first?.lifetimes?.length !== second?.lifetimes?.length;
      const minMs = hasExpired ? minLifetimeOf(one, twin) : 0;
      const mask = this.#tableMask(name);
      mask.learn(lastingRowsOf(first, minMs), lastingRowsOf(second, minMs), lesson);
    }
  }

  /** Returns the first difference between two replies. Its path is relative to what is compared of them. */
  difference(request: NamedReply, actual: HttpReply, expected: HttpReply): Difference | undefined {
    if (actual.isExact) return exactDifference(expected.compared, actual.compared);
    const mask = this.#replyMask(request);
    const found = mask.difference(actual.compared, expected.compared);
    return found && { ...found, path: found.path.slice(mask.path.length) };
  }

  /** Returns the indexes at which the replies differ. */
  mismatches(a: readonly NamedReply[], b: readonly NamedReply[]): readonly number[] {
    const isSame = (each: NamedReply, other: HttpReply | undefined): boolean => {
      const { reply } = each;
      if (isDeepStrictEqual(reply?.compared, other?.compared)) return true;
      if (reply === undefined || other === undefined) return false;
      if (reply.isExact || reply.status !== other.status) return false;
      const mask = this.#replyMask(each);
      return mask.keyOf(reply.compared) === mask.keyOf(other.compared);
    };
    return a.flatMap((each, index) => (isSame(each, b[index]?.reply) ? [] : index));
  }

  /** A key that expires may be missing from the first outcome, as an entry may be missing from any cache. */
  differences(a: Outcome, b: Outcome): readonly TableDifference[] {
    const minMs = minLifetimeOf(a, b);
    return differingTablePairs(a, b).flatMap(({ name, kind, first, second }) => {
      const mask = this.#tableMask(name);
      if (mask.isLeftOut) return [];
      const keyed = (rows: readonly unknown[]) =>
        rows.map((row) => ({ row, key: mask.keyOf(row) }));
      const lifetimes = first?.lifetimes;
      if (lifetimes?.some((ms) => ms < minMs)) this.#leftOut.set(name, 'expires too soon');
      const ours = keyed(lastingRowsOf(first, minMs));
      const theirs = keyed(rowsOf(second));
      const extra = without(ours, theirs, ({ key }) => key);
      const missing = without(theirs, ours, ({ key }) => key);
      if (extra.length === 0 && (missing.length === 0 || kind === 'expiring keys')) return [];
      const keys = new Set(theirs.map(({ key }) => key));
      const onlyRepeats = missing.length === 0 && extra.every(({ key }) => keys.has(key));
      return {
        name,
        kind,
        mask,
        onlyRepeats,
        isShortLived: lifetimes?.every((ms) => ms < SHORT_LIFETIME_MS) ?? false,
        isAbsentFromSecond: theirs.length === 0,
        extra: extra.map(({ row }) => row),
        missing: missing.map(({ row }) => row),
      };
    });
  }

  /** Compares the effects and the replies to `after`. */
  haveSameData(a: Outcome, b: Outcome): boolean {
    const withOnlyAfter = (outcome: Outcome): Outcome => ({
      ...outcome,
      replies: outcome.replies.filter(({ planned }) => planned?.request.part === 'after'),
    });
    const first = withOnlyAfter(a);
    const second = withOnlyAfter(b);
    return (
      this.mismatches(first.replies, second.replies).length === 0
      && this.differences(first, second).length === 0
      && this.valueDifferences(first, second).length === 0
    );
  }

  /** Returns the fields in which the bodies of concurrent responses differ. Those of equal requests may be swapped. */
  bodyDifferences(a: Outcome, b: Outcome): readonly string[] {
    return this.#replyPairs(a, b, 'bodies').flatMap(([{ mask, rows }, other]) => {
      const keyOf = (row: unknown): string => mask.keyOf(row);
      const [extra] = without(rows, other.rows, keyOf);
      const [missing] = without(other.rows, rows, keyOf);
      return mask.difference(extra, missing)?.path.replace(/\.length$/, '') ?? [];
    });
  }

  /** Compares the generated values of those parts that are otherwise equal. */
  valueDifferences(a: Outcome, b: Outcome): readonly ValueDifference[] {
    this.#renaming ??= new Renaming(this.#twinFeatures(), (name) =>
      this.#leftOut.set(name, 'varying'),
    );
    return this.#renaming.differences(this.#featurePair(a, b));
  }

  bodiesOf(outcome: Outcome): readonly LabelledBody[] {
    const parts = this.#partPairs(outcome, outcome).map(([part]) => part);
    const features = this.#featuresOf(outcome, parts);
    return outcome.replies.flatMap((request) => {
      const content = request.reply?.content;
      if (content === undefined) return [];
      const mask = this.#replyMask(request, 'bodies');
      const leaves = [...mask.leavesOf(content, (cell) => features.labelOf(cell))];
      return { request, route: mask.path, leaves };
    });
  }

  *#twinFeatures(): Generator<FeaturePair> {
    for (const [twin, serial] of this.#twins) yield this.#featurePair(serial, twin);
  }

  #featurePair(a: Outcome, b: Outcome): FeaturePair {
    const pairs = this.#partPairs(a, b).filter(haveEqualRows);
    const firsts = pairs.map(([part]) => part);
    const seconds = pairs.map(([, part]) => part);
    return {
      features: [this.#featuresOf(a, firsts), this.#featuresOf(b, seconds)],
      endTimes: [a.endTime, b.endTime],
    };
  }

  #featuresOf(outcome: Outcome, parts: readonly OutcomePart[]): Features {
    if (parts.length > 0 && !this.#setups.has(outcome))
      this.#setups.set(outcome, indexOf(outcome.setup));
    const features = new Features(parts, this.#setups.get(outcome) ?? new Map(), this.#interner);
    for (const { mask } of features.tooLarge)
      this.#leftOut.set(`ids and times of ${mask.path}`, TOO_LARGE_REASON);
    return features;
  }

  /** The parts that have generated values or lifetimes. */
  #partPairs(a: Outcome, b: Outcome): readonly PartPair[] {
    const tables = [...tablePairs(a, b)].flatMap(({ name, kind, first, second }): PartPair[] => {
      const hasLifetimes = kind === 'expiring keys' && !this.isIgnored(name);
      const mask = hasLifetimes ? this.#tableMask(name) : this.#tables.get(name);
      if (mask === undefined || mask.isLeftOut || !(hasLifetimes || mask.hasGenerated)) return [];
      const partOf = (table: EffectTable | undefined): OutcomePart => ({
        kind,
        mask,
        rows: rowsOf(table),
        lifetimes: table?.lifetimes,
      });
      return [[partOf(first), partOf(second)]];
    });
    const replies = [...this.#replyPairs(a, b, 'replies'), ...this.#replyPairs(a, b, 'bodies')];
    return [...tables, ...replies.filter(([{ mask }]) => mask.hasGenerated)];
  }

  /** One pair for each request of the description, with the replies that both outcomes have. */
  #replyPairs(a: Outcome, b: Outcome, kind: 'replies' | 'bodies'): readonly PartPair[] {
    const field = kind === 'bodies' ? 'content' : 'compared';
    const pairs = a.replies.flatMap((request, index) => {
      const { reply } = request;
      const other = b.replies[index]?.reply;
      if (!reply?.[field] || !other?.[field] || reply.isExact || reply.status !== other.status)
        return [];
      return { mask: this.#replyMask(request, kind), first: reply[field], second: other[field] };
    });
    return [...groupBy(pairs, ({ mask }) => mask)].map(([mask, group]) => [
      { kind, mask, rows: group.map(({ first }) => first) },
      { kind, mask, rows: group.map(({ second }) => second) },
    ]);
  }
}
