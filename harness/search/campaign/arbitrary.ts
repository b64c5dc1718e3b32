/**
 * # Arbitraries of any copy of fast-check
 *
 * This package always runs with its own fast-check, version 4. A project may have another copy, of version
 * 3, 4 or 5, whose classes are not the same to the compiler. What these versions have in common is described
 * here, so that arbitraries go from either copy to the other.
 */
import fc from 'fast-check';

/** An `fc.Arbitrary` of fast-check 3, 4 or 5. */
export interface Arbitrary<T> {
  generate(random: fc.Random, biasFactor: number | undefined): fc.Value<T>;
  canShrinkWithoutContext(value: unknown): value is T;
  // biome-ignore lint/suspicious/noExplicitAny: a Stream in version 4, an iterator in version 5; no other type fits both
  shrink(value: T, context: unknown): any;
  filter<U extends T>(refinement: (value: T) => value is U): Arbitrary<U>;
  filter(predicate: (value: T) => boolean): Arbitrary<T>;
  map<U>(mapper: (value: T) => U, unmapper?: (value: unknown) => T): Arbitrary<U>;
  chain<U>(chainer: (value: T) => Arbitrary<U>): Arbitrary<U>;
}

/** An arbitrary of this package for a project's fast-check. Version 3 demands two more methods. */
export interface PortableArbitrary<T> extends Arbitrary<T> {
  filter<U extends T>(refinement: (value: T) => value is U): PortableArbitrary<U>;
  filter(predicate: (value: T) => boolean): PortableArbitrary<T>;
  map<U>(mapper: (value: T) => U, unmapper?: (value: unknown) => T): PortableArbitrary<U>;
  chain<U>(chainer: (value: T) => Arbitrary<U>): PortableArbitrary<U>;
  noShrink(): PortableArbitrary<T>;
  noBias(): PortableArbitrary<T>;
}

export function portable<T>(arbitrary: Arbitrary<T>): PortableArbitrary<T> {
  const own = ownArbitrary(arbitrary);
  return Object.assign(new OfOtherCopy(own), {
    filter: (predicate: (value: T) => boolean) => portable(own.filter(predicate)),
    map: <U>(mapper: (value: T) => U, unmapper?: (value: unknown) => T) =>
      portable(own.map(mapper, unmapper)),
    chain: <U>(chainer: (value: T) => Arbitrary<U>) =>
      portable(own.chain((value) => ownArbitrary(chainer(value)))),
    noShrink: () => portable(fc.noShrink(own)),
    noBias: () => portable(fc.noBias(own)),
  });
}

/** The same arbitrary for functions of this package's own fast-check. It draws the same values. */
export const ownArbitrary = <T>(arbitrary: Arbitrary<T>): fc.Arbitrary<T> =>
  arbitrary instanceof fc.Arbitrary ? arbitrary : new OfOtherCopy(arbitrary);

class OfOtherCopy<T> extends fc.Arbitrary<T> {
  readonly #arbitrary: Arbitrary<T>;

  constructor(arbitrary: Arbitrary<T>) {
    super();
    this.#arbitrary = arbitrary;
  }

  override generate(random: fc.Random, biasFactor: number | undefined): fc.Value<T> {
    return this.#arbitrary.generate(withArrayInts(random), biasFactor);
  }

  override canShrinkWithoutContext(value: unknown): value is T {
    return this.#arbitrary.canShrinkWithoutContext(value);
  }

  override shrink(value: T, context: unknown): fc.Stream<fc.Value<T>> {
    return fc.stream(this.#arbitrary.shrink(value, context));
  }
}

/** An integer as version 3 has it: its digits of 32 bits, the highest first. */
interface ArrayInt {
  readonly sign: 1 | -1;
  readonly data: readonly number[];
}

const toBigInt = ({ sign, data }: ArrayInt): bigint =>
  BigInt(sign) * data.reduce((sum, digit) => (sum << 32n) + BigInt(digit), 0n);

/** Version 3 draws doubles with `nextArrayInt`, which version 4 no longer has. Its integers have 64 bits. */
function withArrayInts(random: fc.Random): fc.Random {
  if ('nextArrayInt' in random) return random;
  const clone = random.clone.bind(random);
  return Object.assign(random, {
    clone: () => withArrayInts(clone()),
    nextArrayInt(min: ArrayInt, max: ArrayInt): ArrayInt {
      const value = random.nextBigInt(toBigInt(min), toBigInt(max));
      const size = value < 0n ? -value : value;
      return {
        sign: value < 0n ? -1 : 1,
        data: [Number(size >> 32n), Number(size & 0xffff_ffffn)],
      };
    },
  });
}
