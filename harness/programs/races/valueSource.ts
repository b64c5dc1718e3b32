/**
 * # Decides how the generated values of one field are compared
 *
 * A serial order is run again, as a *twin*, with other random numbers, clocks or database sequences. A field whose values
 * then differ is generated. Each twin adds evidence, and the evidence alone determines the field's `kind`:
 *
 * | Kind           | Run, and twin        | Two values are equal   | So outcomes must agree in                       |
 * | -------------- | -------------------- | ---------------------- | ----------------------------------------------- |
 * | unique         | `k3Fq9x`, `Zt71bm`   | only if one is a copy  | which values are new, and which rows share them |
 * | from the clock | two hashes of a time | also if made at once   | which values are new since `setup`              |
 * | repeatable     | `12 ms`, `15 ms`     | also by chance         | neither                                         |
 *
 * Times are compared by their distance, whatever the kind. A value that looks like an identifier must not occur more
 * often than in a serial run.
 */
import { without } from '../databases/rows.ts';
import { areCloseTimes, differRandomly, isUniqueId, offsetBetween } from './generatedValues.ts';
import { timeOf } from './values.ts';

/** What may be learnt from a twin. That depends on how the twin was run. */
export type Lesson =
  /** It had other random numbers and another clock. Every difference is a generated value. */
  | 'all'
  /** Its sequences were advanced, which may change what requests do. Only numbers of sequences count. */
  | 'ids'
  /** Only its clock differed. It shows which values are computed from the time. */
  | 'clock';

/** What twins have shown of a field. Evidence is only ever added. */
type Evidence =
  /** Some differing values are times. */
  | 'times'
  /** Some differing values are neither times nor numbers of a sequence. */
  | 'other values'
  /** Some of those other values look like random ids. */
  | 'random ids'
  /** A generated value has recurred in another run, or the field mixes several generators. */
  | 'collisions'
  /** A value that is neither a time nor a unique id has changed with the clock. */
  | 'clock';

/** The domain of all random ids. That of a sequence is the offset by which a twin advances it. */
export const RANDOM_DOMAIN = 0;

/** The values that only the serial run has, and those that only its twin has. */
type Differing = readonly [serial: readonly string[], twin: readonly string[]];

function only([serial, twin]: Differing, isKept: (text: string) => boolean): Differing {
  return [serial.filter(isKept), twin.filter(isKept)];
}

export class ValueSource {
  readonly #evidence = new Set<Evidence>();
  #sequenceOffset: number | undefined;
  /** The values that a twin has replaced, and all values of twins. One that is in both has recurred. */
  readonly #replaced = new Set<string>();
  readonly #inTwins = new Set<string>();

  get kind(): 'unique' | 'from the clock' | 'repeatable' {
    const evidence = this.#evidence;
    if (evidence.has('collisions')) return 'repeatable';
    if (evidence.has('other values') && !evidence.has('random ids')) return 'repeatable';
    return evidence.has('clock') ? 'from the clock' : 'unique';
  }

  /** Equal values of one domain are the same id. Order 7 and user 7 are not, because their sequences differ. */
  get domain(): number | undefined {
    return this.kind === 'unique' ? (this.#sequenceOffset ?? RANDOM_DOMAIN) : undefined;
  }

  timeOf(text: string): number | undefined {
    return this.#evidence.has('times') ? timeOf(text) : undefined;
  }

  /** Takes the values of the field in a serial run and in its twin. Returns true if they show it to be generated. */
  learn(serial: readonly string[], twin: readonly string[], lesson: Lesson): boolean {
    const differing: Differing = [without(serial, twin, String), without(twin, serial, String)];
    switch (lesson) {
      case 'clock': {
        const [changed] = this.#withoutTimes(differing);
        if (!changed.every(isUniqueId)) this.#evidence.add('clock');
        return false;
      }
      case 'ids':
        return this.#learnSequence(differing, lesson);
      case 'all':
        if (this.#learnSequence(differing, lesson)) return true;
        if (areCloseTimes(...differing)) this.#evidence.add('times');
        this.#learnOtherValues(this.#withoutTimes(differing), twin);
        return differing.flat().length > 0;
    }
  }

  #withoutTimes(differing: Differing): Differing {
    return only(differing, (text) => this.timeOf(text) === undefined);
  }

  /** Returns true if advanced sequences explain the difference. */
  #learnSequence(differing: Differing, lesson: Lesson): boolean {
    if (this.#evidence.has('random ids')) {
      // The digits within a random id may differ by any offset. Only plain numbers show a sequence among them.
      const numbers = only(differing, (text) => /^\d+$/.test(text));
      if (typeof offsetBetween(...numbers) === 'number') this.#evidence.add('collisions');
      return false;
    }
    const offset = offsetBetween(...this.#withoutTimes(differing));
    if (offset === undefined) return false;
    if (offset === 'mixed') {
      // Some random numbers may differ by an offset by chance. If only sequences differ, the field has several.
      if (lesson === 'all') return false;
      this.#evidence.add('collisions');
      return true;
    }
    this.#sequenceOffset ??= offset;
    if (offset !== this.#sequenceOffset) this.#evidence.add('collisions');
    return true;
  }

  #learnOtherValues([replaced, replacing]: Differing, twin: readonly string[]): void {
    for (const text of replaced) this.#replaced.add(text);
    for (const text of twin) this.#inTwins.add(text);
    const hasRecurred = [...this.#replaced].some((text) => this.#inTwins.has(text));
    if (hasRecurred) this.#evidence.add('collisions');
    if (replaced.length + replacing.length > 0) this.#evidence.add('other values');
    if (differRandomly(replaced, replacing)) this.#evidence.add('random ids');
  }
}
