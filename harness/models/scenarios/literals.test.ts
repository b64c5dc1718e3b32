import { inspect } from 'node:util';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { terminalLine } from '../../../impl/support/terminalText.ts';
import { describe as describeMessage } from '../../../protocol/framework/described/handlerProtocol.ts';
import { show } from '../../../spec/framework/difference.ts';
import { equal } from '../../../spec/framework/equal.ts';
import { Log } from '../../../spec/framework/log.ts';
import { OrderedMap } from '../../../spec/framework/orderedMap.ts';
import { truncatedChanges } from '../../record/describedStates.ts';
import { toPageValue } from '../../reports/report/behaviourData.ts';
import { formatInline } from '../../reports/report/browser/details.ts';
import { hasFields, showAll } from './literals.ts';
import { parseScenario } from './syntax.ts';

const RUNS = { seed: 1, numRuns: 200 };

/** Whether a record has the fields in the one condition of an `expect`. */
function isMet(condition: string, record: object): boolean {
  const { command } = parseScenario('s', terminalLine(`expect ${condition}`)).lines[0] ?? {};
  const [first, ...others] = command?.kind === 'expect' ? command.conditions : [];
  if (first === undefined || 'goal' in first || others.length > 0) throw new Error('misread');
  return hasFields(record, 'sent' in first ? first.sent.fields : first.fields);
}

const isRead = (text: string, x: unknown): boolean => isMet(`a(x ${text})`, { x });

const word = fc.stringMatching(/^[a-z][a-z\d_-]{0,5}$/);
const awkward = fc.string({ unit: fc.constantFrom(...'"\'“\\#,:=→…()[]{} \n\0a1é🚀') });
const anyText = fc.oneof(
  word,
  awkward,
  fc.string({ unit: 'binary' }),
  fc.constantFrom('nothing', 'A', '1'),
);

const valuesWith = (text: fc.Arbitrary<string>, name = text) => {
  const scalar = fc.oneof(text, fc.integer(), fc.double(), fc.bigInt(), fc.boolean());
  const size = { maxLength: 3 };
  return fc.letrec((tie) => ({
    value: fc.oneof(
      { maxDepth: 3 },
      scalar,
      fc.constantFrom(null, undefined),
      fc.uint8Array(),
      fc.array(tie('value'), size),
      fc.array(tie('value'), size).map(Log.from),
      fc.array(scalar, size).map((items) => new Set(items)),
      fc
        .array(fc.tuple(fc.oneof(name, fc.integer({ min: 2 })), tie('value')), size)
        .map((entries) => new Map(entries)),
      fc.array(fc.tuple(fc.bigInt({ min: 0n, max: 99n }), tie('value')), size).map(OrderedMap.from),
      fc.dictionary(name, tie('value'), { maxKeys: 3, noNullPrototype: true }),
    ),
  })).value;
};

describe('what a report prints can be pasted', () => {
  const value = valuesWith(anyText);
  /** Where a string is cut off, quotation marks and `…` within it are ambiguous. */
  const plain = valuesWith(fc.oneof(word, fc.stringMatching(/^[a-z]{1,80}( [a-z]{1,9})?$/)), word);

  test('a whole value', async () =>
    await fc.assert(
      fc.property(value, (x) => isRead(showAll(x), x)),
      RUNS,
    ));

  test('which stands for no other value', async () => {
    const bit = fc.constantFrom(0, 1);
    const size = { minLength: 1, maxLength: 2 };
    const { small } = fc.letrec((tie) => ({
      small: fc.oneof(
        { maxDepth: 2 },
        bit,
        fc.array(tie('small'), { maxLength: 2 }),
        fc.array(fc.constantFrom('x', 'y'), size).map((items) => new Set(items)),
        fc.array(fc.tuple(bit, tie('small')), size).map((entries) => new Map(entries)),
        fc.dictionary(fc.constantFrom('k', 'l'), tie('small'), { maxKeys: 2 }),
      ),
    }));
    const values = fc.array(small, { minLength: 5 });
    await fc.assert(
      fc.property(small, values, (x, others) =>
        others.every((y) => isRead(showAll(x), y) === equal(x, y)),
      ),
      RUNS,
    );
  });

  test('a message', async () =>
    await fc.assert(
      fc.property(plain, anyText, plain, (x, y, z) =>
        isMet(`A sends ${describeMessage({ type: 'm', x, y, z })} to B`, { x, y, z }),
      ),
      RUNS,
    ));

  test('abbreviated values', async () =>
    await fc.assert(
      fc.property(plain, plain, fc.integer({ min: 2, max: 60 }), (x, y, limit) =>
        isMet(`a(x = ${show(x, limit)}, y = ${show(y, limit)})`, { x, y }),
      ),
      RUNS,
    ));

  test("a step's changes", async () =>
    await fc.assert(
      fc.property(plain, plain, plain, (x, y, item) => {
        const before = { x, log: [y, y], map: new Map([['k', y]]), vote: { term: 1 } };
        const after = { x: y, log: [y, item], map: new Map([['n', item]]), vote: { term: 2 } };
        for (const name of ['x', 'log', 'map', 'vote'] as const) {
          const changes = truncatedChanges(before, { ...before, [name]: after[name] });
          // Beyond this length, the cut may fall in a name, and the line is rejected.
          if (changes !== undefined && changes.length < 120)
            expect(isMet(`A sets ${changes}`, after)).toBe(true);
        }
      }),
      RUNS,
    ));

  test('a value on a page', async () =>
    await fc.assert(
      fc.property(plain, (x) => isRead(formatInline(toPageValue(x)), x)),
      RUNS,
    ));
});

describe('other spellings', () => {
  test('JSON, and what `console.log` prints', async () =>
    await fc.assert(
      fc.property(fc.jsonValue({ maxDepth: 3 }), (json) => {
        const x = JSON.parse(JSON.stringify(json));
        expect(isRead(JSON.stringify(x), x)).toBe(true);
        expect(
          isRead(
            inspect(x, { depth: null, breakLength: Number.POSITIVE_INFINITY, compact: true }),
            x,
          ),
        ).toBe(true);
      }),
      RUNS,
    ));

  test.each([
    [
      [
        'ready',
        "'ready'",
        '`ready`',
        '“ready”',
        '‘ready’',
        '„ready“',
        '= ready',
        ': "ready"',
        "=== 'ready'",
      ],
      'ready',
      'read',
    ],
    [["it's", '"it\'s"', "'it\\'s'", "‘it's’"], "it's", 'its'],
    [['1000', '1_000', '1000.0', '1e3', '+1000', '0x3e8', '"1000"'], 1000, 100],
    [['18446744073709551617', '18446744073709551617n'], 2n ** 64n + 1n, 2n ** 64n],
    [['B', 'b'], 'b', 'c'],
    [['nothing', 'undefined'], undefined, null],
    [['0x00FF', '2 bytes 00ff'], Uint8Array.of(0, 255), Uint8Array.of(0)],
    [['0x00FF', '2 bytes 00ff', '"\\u0000ÿ"'], '\0ÿ', '\0'],
    [['Set {2, 1}', '[2, 1]', 'Set(2) { 1, 2 }'], new Set([1, 2]), new Set([1])],
    [
      ['[1, 2]', '[1,2,]'],
      [1, 2],
      [2, 1],
    ],
    [["Map(1) { 'k' => 1 }", '{k: 1}', 'Map {k → 1}'], new Map([['k', 1]]), new Map([['k', 2]])],
    [
      ['{b: 2, a: 1}', '{a=1,b=2}', '{a 1, b 2, c nothing}'],
      { a: 1, b: 2, c: undefined },
      { a: 1, b: 2, c: 3 },
    ],
  ])('%j mean the same', (texts, value, other) => {
    for (const text of texts)
      expect([text, isRead(text, value), isRead(text, other)]).toEqual([text, true, false]);
  });

  test.each([
    'a {"x": 1}',
    'a(x=1)',
    'a(log[0].term 2, log.length = 1)',
    'a(log[{term 2}])',
    'a sent {type: "m", x: 1}',
    'a(k.v 3)',
  ])('`%s` names fields', (condition) => {
    expect(isMet(condition, { x: 1, log: [{ term: 2 }], 'k.v': 3 })).toBe(true);
    expect(isMet(condition, { x: 2, log: [{ term: 3 }], 'k.v': 4 })).toBe(false);
  });

  test.each([
    ['a(x != "ready")', 'unexpected `"ready")`; values are written as'],
    ['a(x "ready)', 'values are written as'],
    ['a(x new Set([1]))', 'Set {1, 2}'],
    ['a(x {1, 2})', 'Set {1, 2}'],
    ['a(x 1,000)', '`000` needs a value'],
    ['a(x = …)', '`x` needs a value'],
    ['a(x 1, x 2)', '`x` has two values'],
    ['a(x {k: 1, k: 2})', '`k` has two values'],
    ['a(x "\\q")', 'escapes of JSON'],
    ['a(x [1, 2)', 'values are written as'],
    ['a(x 1) and b(x 1)', 'commas separate them'],
    ['a()', 'a condition is'],
  ])('`%s` is rejected', (condition, message) => {
    expect(() => isMet(condition, {})).toThrow(`s:1: expect ${condition}`);
    expect(() => isMet(condition, {})).toThrow(message);
  });
});
