import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  ASKED_COUNTER,
  ASKED_LATEST_STORE,
  ASKED_STORE,
  type Asked,
  askedFullStore,
  askedKeyValue,
  doubtfulHistory,
  drawnCall,
  hasOrder,
  seenBy,
  storeWithin,
} from '../../../harness/testing/histories.ts';
import { type CallModel, checkHistory } from '../../framework/linearizability.ts';
import { counterCalls } from './counter.ts';
import { KeyValueCalls } from './keyValue.ts';

const { judge: _, ...searched } = counterCalls;

const SUBJECTS: readonly (readonly [string, Asked])[] = [
  ['a counter', ASKED_COUNTER],
  ['a counter, searched for an order', { ...ASKED_COUNTER, model: (): CallModel => searched }],
  ['a key-value store', askedKeyValue('a', 'b')],
  ['a store', ASKED_STORE],
];

describe.each(SUBJECTS)('histories of %s', (__, asked) => {
  const { application, model, request } = asked;

  test('are linearizable where calls took effect one after the other', () => {
    fc.assert(
      fc.property(fc.array(drawnCall(request), { maxLength: 40 }), (calls) => {
        const { verdict } = checkHistory(model(), seenBy(application, calls));
        expect(verdict).toBe('linearizable');
      }),
    );
  });

  test('are linearizable if and only if there is an order, whatever was answered', () => {
    const verdicts = { linearizable: 0, refused: 0, undecided: 0 };
    fc.assert(
      fc.property(doubtfulHistory(asked), (history) => {
        const { verdict } = checkHistory(model(), history);
        verdicts[verdict]++;
        expect(verdict).toBe(hasOrder(application, history) ? 'linearizable' : 'refused');
      }),
      { numRuns: 2_000 },
    );
    expect(verdicts.undecided).toBe(0);
    expect(Math.min(verdicts.linearizable, verdicts.refused)).toBeGreaterThan(200);
  });
});

test('histories with time and revisions are linearizable where calls took effect one after the other', () => {
  const { application, model, request } = ASKED_LATEST_STORE;
  fc.assert(
    fc.property(fc.array(drawnCall(request), { maxLength: 30, size: 'max' }), (calls) => {
      expect(checkHistory(model(), seenBy(application, calls)).verdict).toBe('linearizable');
    }),
    { numRuns: 300 },
  );
});

/** The budgets that make a difference to two keys, of one letter each, with these values. */
const BUDGETS = [0, 102, 103, 204, 205, 206];

describe.each([['one key', ['a']] as const, ['two keys', ['a', 'b']] as const])(
  'histories of a store with a budget, and %s',
  (_, keys) => {
    const asked = BUDGETS.map((budget) => askedFullStore(budget, ...keys));
    const drawn = fc.constantFrom(...asked);

    test('are linearizable where calls took effect one after the other', () => {
      const calls = drawn.chain((each) =>
        fc.tuple(fc.constant(each), fc.array(drawnCall(each.request), { maxLength: 40 })),
      );
      fc.assert(
        fc.property(calls, ([{ application, model }, each]) => {
          expect(checkHistory(model(), seenBy(application, each)).verdict).toBe('linearizable');
        }),
        { numRuns: 200 },
      );
    });

    test('are refused if no budget gives them an order, nearly always, and only then', () => {
      const seen = { linearizable: 0, refused: 0, undecided: 0, missed: 0 };
      fc.assert(
        fc.property(drawn.chain(doubtfulHistory), (history) => {
          const { verdict } = checkHistory(new KeyValueCalls(), history);
          seen[verdict]++;
          const isPossible = BUDGETS.some((budget) => hasOrder(storeWithin(budget), history));
          if (isPossible) expect(verdict).toBe('linearizable');
          else if (verdict === 'linearizable') seen.missed++;
        }),
        { numRuns: 500 },
      );
      expect(seen.undecided).toBe(0);
      expect(Math.min(seen.linearizable, seen.refused)).toBeGreaterThan(50);
      expect(seen.missed).toBeLessThan(seen.refused / 20);
    });
  },
);
