/** # Compares the replies of two outcomes, without their generated values */
import { isDeepStrictEqual } from 'node:util';
import { type Difference, difference } from '../../../spec/framework/difference.ts';
import { without } from '../databases/rows.ts';
import { Mask } from './mask.ts';
import { type Outcome, type PartPair, routeOf } from './outcomes.ts';
import type { HttpReply, NamedReply } from './requests.ts';
import type { Lesson } from './valueSource.ts';

/**
 * A request has two masks, which hide what varies between reruns (see `mask.ts`). `replies` covers
 * `HttpReply.compared`, such as the status. `bodies` covers `HttpReply.content`, which equal concurrent requests may
 * get in either order.
 */
type ReplyPart = 'replies' | 'bodies';

const WHOLE_RESPONSE = '.response';

/** The entry of `ignore` that leaves out the whole response, with its status. */
export const responseNameOf = ({ name }: NamedReply): string => routeOf(name) + WHOLE_RESPONSE;

export class ReplyMasks {
  readonly masks = new Map<string, Mask>();
  readonly #ignore: readonly string[];
  readonly #isIgnored: (route: string, path: string) => boolean;

  /** `ignore` may name a field (`total`) or a path (`GET /cart.body.total`). Only `….response` ignores a status. */
  constructor(ignore: readonly string[], isIgnoredField: (field: string) => boolean) {
    this.#ignore = ignore;
    this.#isIgnored = (route, path) => {
      const field = path.slice(route.length);
      if (ignore.includes(route + WHOLE_RESPONSE)) return true;
      if (field === '.status') return false;
      return isIgnoredField(field) || (field !== '' && ignore.includes(path));
    };
  }

  learn(one: Outcome, twin: Outcome, lessons: Record<ReplyPart, Lesson>): void {
    for (const [index, each] of one.replies.entries()) {
      const { reply } = each;
      const other = twin.replies[index]?.reply;
      if (reply && other && !reply.isExact)
        this.maskOf(each).learn([reply.compared], [other.compared], lessons.replies);
      if (reply?.content && other?.content)
        this.maskOf(each, 'bodies').learn([reply.content], [other.content], lessons.bodies);
    }
  }

  /** Returns the indexes at which the replies differ. */
  mismatches(a: readonly NamedReply[], b: readonly NamedReply[]): readonly number[] {
    const isSame = (each: NamedReply, other: HttpReply | undefined): boolean => {
      const { reply } = each;
      if (isDeepStrictEqual(reply?.compared, other?.compared)) return true;
      if (this.#ignore.includes(responseNameOf(each))) return true;
      if (reply === undefined || other === undefined) return false;
      if (reply.isExact || reply.status !== other.status) return false;
      const mask = this.maskOf(each);
      return mask.keyOf(reply.compared) === mask.keyOf(other.compared);
    };
    return a.flatMap((each, index) => (isSame(each, b[index]?.reply) ? [] : index));
  }

  /** Returns the first difference between two replies, if it is in a field that `ignore` can name. */
  ignorableField(request: NamedReply, expected: NamedReply | undefined): Difference | undefined {
    const { reply } = request;
    if (reply?.isExact || reply?.status !== expected?.reply?.status) return undefined;
    const found = this.difference(request, expected);
    return found?.path === this.maskOf(request).path ? undefined : found;
  }

  difference(request: NamedReply, expected: NamedReply | undefined): Difference | undefined {
    const { reply } = request;
    if (reply === undefined || expected?.reply === undefined) return undefined;
    if (reply.isExact) return exactDifference(expected.reply.compared, reply.compared);
    return this.maskOf(request).difference(reply.compared, expected.reply.compared);
  }

  /** Returns the fields in which the bodies of concurrent responses differ. Those of equal requests may be swapped. */
  bodyDifferences(a: Outcome, b: Outcome): readonly Difference[] {
    return this.#pairs(a, b, 'bodies').flatMap(([{ mask, rows }, other]) => {
      const keyOf = (row: unknown): string => mask.keyOf(row);
      const [extra] = without(rows, other.rows, keyOf);
      const [missing] = without(other.rows, rows, keyOf);
      return mask.difference(extra, missing) ?? [];
    });
  }

  generatedParts(a: Outcome, b: Outcome): readonly PartPair[] {
    const pairs = [...this.#pairs(a, b, 'replies'), ...this.#pairs(a, b, 'bodies')];
    return pairs.filter(([{ mask }]) => mask.hasGenerated);
  }

  maskOf({ name, planned }: NamedReply, kind: ReplyPart = 'replies'): Mask {
    const key = `${kind} ${planned?.request.part} ${planned?.request.index}`;
    const route = routeOf(name);
    const isIgnored = (path: string): boolean => this.#isIgnored(route, path);
    const options = { isUnordered: false, texts: /^\S+ \S+?\.(?:body|location)$/, isIgnored };
    const mask = this.masks.get(key) ?? new Mask(route, options);
    this.masks.set(key, mask);
    return mask;
  }

  /** One pair for each request of the description, with the replies that both outcomes have. */
  #pairs(a: Outcome, b: Outcome, kind: ReplyPart): readonly PartPair[] {
    const field = kind === 'bodies' ? 'content' : 'compared';
    const pairs = a.replies.flatMap((request, index) => {
      const { reply } = request;
      const other = b.replies[index]?.reply;
      if (!reply?.[field] || !other?.[field] || reply.isExact || reply.status !== other.status)
        return [];
      return { mask: this.maskOf(request, kind), first: reply[field], second: other[field] };
    });
    return [...Map.groupBy(pairs, ({ mask }) => mask)].map(([mask, group]) => [
      { kind, mask, rows: group.map(({ first }) => first) },
      { kind, mask, rows: group.map(({ second }) => second) },
    ]);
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
