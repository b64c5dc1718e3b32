/** # Compares the outcomes of two runs, apart from what is generated or ignored */
import { isDeepStrictEqual } from 'node:util';
import { type Difference, difference } from '../../../spec/framework/difference.ts';
import { without } from '../databases/rows.ts';
import { patternOf } from '../databases/wire/contents.ts';
import type { Effects, EffectTable } from './effects.ts';
import { type Lesson, Mask, type MaskReason } from './mask.ts';
import type { HttpReply, RequestIndex } from './requests.ts';

export interface NamedReply {
  /** Such as `POST /signup`. It may contain ids from `setup`, which differ between runs. */
  readonly name: string;
  /** Replies to one request of the description share a mask. */
  readonly planned: { readonly request: RequestIndex } | undefined;
  readonly reply: HttpReply | undefined;
}

export interface Outcome {
  /** The replies to the requests in serial order, followed by those to `after`. */
  readonly replies: readonly NamedReply[];
  /** Undefined if the run ended early. */
  readonly effects: Effects | undefined;
  /** The clause that a program violated, if that ended the run. */
  readonly violatedClause?: string | undefined;
}

export interface TableDifference extends Pick<EffectTable, 'name' | 'kind'> {
  /** The rows that only the first outcome has, and those that only the second has. */
  readonly extra: readonly unknown[];
  readonly missing: readonly unknown[];
  /** True if each extra row only repeats one that both have. */
  readonly onlyRepeats: boolean;
  readonly mask: Mask;
}

/** A key that expires sooner is not compared, since serial runs take longer. */
const MIN_LIFETIME_MS = 60_000;

/** Matches a name if the pattern is its end, or the end of one of its prefixes. Parts are separated by dots. */
function matcherOf(patterns: readonly string[]): (name: string) => boolean {
  const sources = patterns.map((pattern) =>
    pattern.replace(/[\\^$.+?()[\]{}|]/g, '\\$&').replace(/\*+/g, '[^.]*'),
  );
  const expression = new RegExp(`(?:^|\\.)(?:${sources.join('|')})(?:$|\\.)`);
  return (name) => patterns.length > 0 && expression.test(name);
}

const isOmitted = ({ omitted }: Effects, table: string): boolean =>
  omitted.some(
    ({ name }) => name === table || (name.endsWith('.*') && table.startsWith(name.slice(0, -1))),
  );

const rowsOf = (table: EffectTable | undefined): readonly unknown[] =>
  JSON.parse(table?.rows ?? '[]');

const lastingRowsOf = (table: EffectTable | undefined): readonly unknown[] =>
  rowsOf(table).filter(
    (_, index) => (table?.lifetimes?.[index] ?? MIN_LIFETIME_MS) >= MIN_LIFETIME_MS,
  );

/** The tables whose text differs between two runs that have both read them. */
function* changedTables(a: Effects | undefined, b: Effects | undefined) {
  if (a === undefined || b === undefined) return;
  const byKey = ({ tables }: Effects) =>
    new Map(tables.map((each) => [`${each.kind} ${each.name}`, each]));
  const firsts = byKey(a);
  const seconds = byKey(b);
  for (const [key, { name, kind }] of new Map([...firsts, ...seconds])) {
    const first = firsts.get(key);
    const second = seconds.get(key);
    if (first?.rows !== second?.rows && !isOmitted(a, name) && !isOmitted(b, name))
      yield { name, kind, first, second };
  }
}

function exactDifference(expected: unknown, actual: unknown): Difference | undefined {
  try {
    return difference(expected, actual);
  } catch {
    // `compare` may return what `difference` does not support, such as a Date.
    return undefined;
  }
}

export class OutcomeMasks {
  readonly #isIgnored: (name: string) => boolean;
  readonly #replies = new Map<string, Mask>();
  readonly #tables = new Map<string, Mask>();

  constructor(ignore: readonly string[] = []) {
    this.#isIgnored = matcherOf(ignore);
  }

  /** All that has been left out of a comparison. */
  get entries(): readonly (readonly [path: string, reason: MaskReason])[] {
    return [...this.#replies.values(), ...this.#tables.values()].flatMap((mask) => [
      ...mask.entries(),
    ]);
  }

  #replyMask({ name, planned }: NamedReply): Mask {
    const key = `${planned?.request.part} ${planned?.request.index}`;
    const [method, target = ''] = name.split(' ');
    const path = `${method} ${patternOf(target.split('?')[0] ?? '')}`;
    const isIgnored = (each: string): boolean =>
      each !== `${path}.status` && this.#isIgnored(each.slice(path.length));
    const options = { isUnordered: false, texts: /^\S+ \S+?\.(?:body|location)$/, isIgnored };
    const mask = this.#replies.get(key) ?? new Mask(path, options);
    this.#replies.set(key, mask);
    return mask;
  }

  #tableMask(name: string): Mask {
    const mask =
      this.#tables.get(name) ?? new Mask(name, { isUnordered: true, isIgnored: this.#isIgnored });
    this.#tables.set(name, mask);
    return mask;
  }

  /** A twin with other statuses has done something else, so only ids are learnt from it. */
  learn(one: Outcome, twin: Outcome, wanted: Lesson): void {
    const isAlike = one.replies.every(
      ({ reply }, index) => reply?.status === twin.replies[index]?.reply?.status,
    );
    const lesson = isAlike ? wanted : 'ids';
    for (const [index, each] of one.replies.entries()) {
      const { reply } = each;
      const other = twin.replies[index]?.reply;
      if (reply && other && !reply.isExact)
        this.#replyMask(each).learn([reply.compared], [other.compared], lesson);
    }
    this.learnEffects(one, twin, lesson);
  }

  learnEffects(one: Outcome, twin: Outcome, lesson: Lesson): void {
    for (const { name, first, second } of changedTables(one.effects, twin.effects))
      this.#tableMask(name).learn(lastingRowsOf(first), lastingRowsOf(second), lesson);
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
      if (
        reply === undefined
        || other === undefined
        || reply.isExact
        || reply.status !== other.status
      )
        return false;
      const mask = this.#replyMask(each);
      return mask.keyOf(reply.compared) === mask.keyOf(other.compared);
    };
    return a.flatMap((each, index) => (isSame(each, b[index]?.reply) ? [] : index));
  }

  /** A key that expires may be missing from the first outcome, as an entry may be missing from any cache. */
  differences(a: Outcome, b: Outcome): readonly TableDifference[] {
    return [...changedTables(a.effects, b.effects)].flatMap(({ name, kind, first, second }) => {
      const mask = this.#tableMask(name);
      if (mask.isLeftOut) return [];
      const keyed = (rows: readonly unknown[]) =>
        rows.map((row) => ({ row, key: mask.keyOf(row) }));
      const ours = keyed(lastingRowsOf(first));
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
        extra: extra.map(({ row }) => row),
        missing: missing.map(({ row }) => row),
      };
    });
  }
}
