/**
 * # Compares the outcomes of two runs, up to a renaming of generated values
 *
 * 1. `learn`: a serial run books `{seat: "k3F"}`, and its *twin*, a rerun with other random numbers, `{seat: "Zt7"}`.
 *    So `seat` is generated, and the table's *mask* hides it.
 * 2. `replies` and `tables` compare what is not hidden: both outcomes must have two bookings.
 * 3. `valueDifferences` compares what is hidden: the seats `a, b` equal `c, d`, but not `c, c`.
 */
import { without } from '../databases/rows.ts';
import { TOO_LARGE_REASON } from '../databases/wire/contents.ts';
import { Features, Interner, type OutcomePart } from './features.ts';
import type { Outcome, PartPair } from './outcomes.ts';
import { type FeaturePair, Renaming, type ValueDifference } from './renaming.ts';
import { ReplyMasks } from './replyMasks.ts';
import { indexOf, type SetupIndex } from './setupState.ts';
import { TableMasks } from './tableMasks.ts';
import type { Lesson } from './valueSource.ts';

export class OutcomeMasks {
  readonly replies: ReplyMasks;
  readonly tables: TableMasks;
  readonly isIgnored: (name: string) => boolean;
  /** By name: the reason for leaving out something that no mask covers. */
  readonly #leftOut = new Map<string, string>();
  /** The serial run of each twin. */
  readonly #twins = new Map<Outcome, Outcome>();
  readonly #setups = new WeakMap<Outcome, SetupIndex>();
  readonly #interner = new Interner();
  /** Learnt again from all twins when the masks have changed. */
  #renaming: Renaming | undefined;

  constructor(ignore: readonly string[] = []) {
    this.isIgnored = matcherOf(ignore);
    this.replies = new ReplyMasks(ignore, this.isIgnored);
    this.tables = new TableMasks(this.isIgnored, this.#leftOut);
  }

  /** All that has been left out of a comparison. */
  get entries(): readonly (readonly [path: string, reason: string])[] {
    const masks = [...this.replies.masks.values(), ...this.tables.masks.values()];
    return [...masks.flatMap((mask) => [...mask.entries()]), ...this.#leftOut];
  }

  /**
   * Masks `all` differences from the twin, or only `ids` from sequences. `clock` only finds values computed from the
   * time. Twins for `all` and `ids` are kept if their statuses agree: they show `Renaming` what varies without a race.
   */
  learn(one: Outcome, twin: Outcome, wanted: Lesson): void {
    if (this.#twins.has(twin)) return;
    if (wanted === 'clock' || !haveSameStatuses(one, twin)) {
      // A twin with other statuses has done something else, so not every difference is generated.
      const lesson = wanted === 'all' ? 'ids' : wanted;
      this.replies.learn(one, twin, { replies: lesson, bodies: lesson });
      this.#learnEffects(one, twin, lesson);
    } else {
      // A body may have an id in an encoding such as Base64.
      this.replies.learn(one, twin, { replies: wanted, bodies: 'all' });
      this.#learnEffects(one, twin, wanted);
      this.#twins.set(twin, one);
    }
  }

  /** Also notes the tables whose number of rows varies, unless other statuses explain that. */
  #learnEffects(one: Outcome, twin: Outcome, lesson: Lesson): void {
    this.#renaming = undefined;
    if (haveSameStatuses(one, twin)) this.tables.learnCounts(one, twin);
    this.tables.learn(one, twin, lesson);
  }

  /** Compares the generated values of those parts that are otherwise equal. */
  valueDifferences(a: Outcome, b: Outcome): readonly ValueDifference[] {
    this.#renaming ??= new Renaming(this.#twinFeatures(), (name) =>
      this.#leftOut.set(name, 'varying'),
    );
    return this.#renaming.differences(this.#featurePair(a, b));
  }

  *#twinFeatures(): Generator<FeaturePair> {
    for (const [twin, serial] of this.#twins) yield this.#featurePair(serial, twin);
  }

  #featurePair(a: Outcome, b: Outcome): FeaturePair {
    const pairs = this.#generatedParts(a, b).filter(haveEqualRows);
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

  #generatedParts(a: Outcome, b: Outcome): readonly PartPair[] {
    return [...this.tables.generatedParts(a, b), ...this.replies.generatedParts(a, b)];
  }
}

const haveSameStatuses = (a: Outcome, b: Outcome): boolean =>
  a.replies.every(({ reply }, index) => reply?.status === b.replies[index]?.reply?.status);

const haveEqualRows = ([{ mask, rows }, other]: PartPair): boolean =>
  rows.length === other.rows.length
  && without(rows, other.rows, (row) => mask.keyOf(row)).length === 0;

/** A pattern matches whole parts of a dotted name: `orders` and `db.*.total` both match `db.orders.total`. */
export function matcherOf(patterns: readonly string[]): (name: string) => boolean {
  const sources = patterns.map((pattern) => pattern.split(/\*+/).map(RegExp.escape).join('[^.]*'));
  const expression = new RegExp(`(?:^|\\.)(?:${sources.join('|')})(?:$|\\.)`);
  return (name) => patterns.length > 0 && expression.test(name);
}
