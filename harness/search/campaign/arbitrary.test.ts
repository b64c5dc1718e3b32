import fc from 'fast-check';
import { expect, test } from 'vitest';
import { type Arbitrary, ownArbitrary, portable } from './arbitrary.ts';

const own = fc.array(fc.nat(99));

/** As version 5 has them: of no class of this copy, and shrunk by an iterator. */
const foreign = {
  generate: (random, biasFactor) => own.generate(random, biasFactor),
  canShrinkWithoutContext: (value): value is number[] => own.canShrinkWithoutContext(value),
  *shrink(value, context) {
    yield* own.shrink(value, context);
  },
} as Partial<Arbitrary<number[]>> as Arbitrary<number[]>;

test('an arbitrary of another copy of fast-check draws the same values, and shrinks', () => {
  expect(ownArbitrary(own)).toBe(own);
  const [ours, theirs] = [own, ownArbitrary(foreign)].map((arbitrary) => {
    const property = fc.property(arbitrary, (numbers) => numbers.every((number) => number < 50));
    const { counterexample, counterexamplePath } = fc.check(property, { seed: 1 });
    return { counterexample, counterexamplePath };
  });
  expect(ours?.counterexample).toEqual([[50]]);
  expect(theirs).toEqual(ours);
});

test('an arbitrary of version 3 draws integers as digits, also from a clone of the generator', () => {
  const [min, max] = [
    { sign: -1, data: [2, 5] },
    { sign: 1, data: [3, 0] },
  ];
  const draw = (random: fc.Random): bigint => {
    const { sign, data } = Reflect.get(random, 'nextArrayInt')(min, max);
    return BigInt(sign * (data[0] * 2 ** 32 + data[1]));
  };
  const version3 = {
    generate: (random) => new fc.Value([draw(random.clone()), draw(random)], undefined),
  } as Partial<Arbitrary<bigint[]>> as Arbitrary<bigint[]>;
  const expected = fc.noBias(fc.bigInt(-(2n ** 33n) - 5n, 3n * 2n ** 32n)).map((n) => [n, n]);
  const options = { seed: 1, numRuns: 50 };
  expect(fc.sample(ownArbitrary(version3), options)).toEqual(fc.sample(expected, options));
});

test('a portable arbitrary keeps the methods of version 3 when it is derived from', () => {
  const derived = portable(fc.nat(99))
    .filter((number) => number > 0)
    .map((number) => 2 * number)
    .chain((number) => fc.constant(number + 1))
    .noBias();
  const refute = (arbitrary: Arbitrary<number>) =>
    fc.check(
      fc.property(ownArbitrary(arbitrary), () => false),
      { seed: 1 },
    );
  expect(refute(derived).counterexample).toEqual([3]);
  expect(refute(derived.noShrink()).numShrinks).toBe(0);
});
