import fc from 'fast-check';
import { expect, test } from 'vitest';
import { Log } from '../../../spec/framework/log.ts';
import { exampleOf, lockSubjects, requireUnderstood } from './lock.ts';

const holds = () => true;
const lock = exampleOf({ compatible: false, durable: true });
const [grant] = lock.protocol.actions;

test.each(lockSubjects)('the proof understands all parts of $name', ({ mode }) => {
  expect(() => requireUnderstood(exampleOf(mode))).not.toThrow();
});

test.each([
  ...['sampledInvariants', 'restartInvariants', 'pairInvariants', 'lemmas'].map(
    (part) => [part, { [part]: { holds } }] as const,
  ),
  ['stepInvariants', { stepInvariants: { ...lock.stepInvariants, holds } }],
  ['upgrade', { protocol: { ...lock.protocol, upgrade: holds } }],
  ['timeout', { protocol: { ...lock.protocol, actions: [{ ...grant, timeout: 1 }] } }],
  ['grant', { protocol: { ...lock.protocol, actions: [grant, grant] } }],
  ['restart', { protocol: { ...lock.protocol, actions: [{ ...grant, name: 'restart' }] } }],
])('a lock that gains `%s` is rejected', (name, parts) => {
  expect(() => requireUnderstood({ ...lock, ...parts } as never)).toThrow(`\`${name}\``);
});

/** Appends many items to an earlier log. Logs get long, because the proof covers every length. */
const extension = fc.record({
  parent: fc.nat(),
  count: fc.oneof(fc.nat({ max: 2 }), fc.nat({ max: 3_000 })),
  period: fc.integer({ min: 1, max: 7 }),
});

test('`Log`, which the prover does not read, behaves like an immutable array', () => {
  const property = fc.property(
    fc.array(fc.nat({ max: 2 }), { maxLength: 3 }),
    fc.array(extension, { minLength: 1, maxLength: 5 }),
    (first, extensions) => {
      const versions = [{ log: Log.of(...first), array: first }];
      for (const { parent, count, period } of extensions) {
        const { log, array } = versions[parent % versions.length];
        const items = Array.from({ length: count }, (_, index) => index % period);
        const longer = items.reduce((each, item) => each.append(item), log);
        versions.push({ log: longer, array: [...array, ...items] });
      }
      for (const { log, array } of versions) {
        const indices = [-1, ...array.keys(), array.length];
        expect(indices.find((index) => log.at(index) !== array[index])).toBeUndefined();
        expect([log.length, log.last, [...log].join()]).toEqual([
          array.length,
          array.at(-1),
          array.join(),
        ]);
        for (const other of versions) {
          const isPrefix = array.every((item, index) => item === other.array[index]);
          expect(log.isPrefixOf(other.log)).toBe(isPrefix);
        }
      }
    },
  );
  fc.assert(property, { seed: 1, numRuns: 50 });
});
