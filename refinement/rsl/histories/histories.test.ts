import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  arbitraryCall,
  COUNTER_WORKLOAD,
  fullStoreWorkload,
  type HistoryWorkload,
  hasLinearization,
  keyValueWorkload,
  LATEST_STORE_WORKLOAD,
  observedHistory,
  possiblyWrongHistory,
  STORE_WORKLOAD,
  storeWithin,
} from '../../../harness/testing/histories.ts';
import { type CallModel, checkHistory } from '../../framework/linearizability.ts';
import { counterCalls } from './counter.ts';
import { KeyValueCalls } from './keyValue.ts';

const { judge: _, ...searched } = counterCalls;

const SUBJECTS: readonly (readonly [string, HistoryWorkload])[] = [
  ['a counter', COUNTER_WORKLOAD],
  ['a counter, searched for an order', { ...COUNTER_WORKLOAD, model: (): CallModel => searched }],
  ['a key-value store', keyValueWorkload('a', 'b')],
  ['a store', STORE_WORKLOAD],
];

describe.each(SUBJECTS)('histories of %s', (__, asked) => {
  const { application, model, request } = asked;

  test('are linearizable where calls took effect one after the other', () => {
    fc.assert(
      fc.property(fc.array(arbitraryCall(request), { maxLength: 40 }), (calls) => {
        const { verdict } = checkHistory(model(), observedHistory(application, calls));
        expect(verdict).toBe('linearizable');
      }),
    );
  });

  test('are linearizable if and only if there is an order, whatever was answered', () => {
    const verdicts = { linearizable: 0, refused: 0, undecided: 0 };
    fc.assert(
      fc.property(possiblyWrongHistory(asked), (history) => {
        const { verdict } = checkHistory(model(), history);
        verdicts[verdict]++;
        expect(verdict).toBe(hasLinearization(application, history) ? 'linearizable' : 'refused');
      }),
      { numRuns: 2_000 },
    );
    expect(verdicts.undecided).toBe(0);
    expect(Math.min(verdicts.linearizable, verdicts.refused)).toBeGreaterThan(200);
  });
});

test('histories with time and revisions are linearizable where calls took effect one after the other', () => {
  const { application, model, request } = LATEST_STORE_WORKLOAD;
  fc.assert(
    fc.property(fc.array(arbitraryCall(request), { maxLength: 30, size: 'max' }), (calls) => {
      expect(checkHistory(model(), observedHistory(application, calls)).verdict).toBe(
        'linearizable',
      );
    }),
    { numRuns: 300 },
  );
});

/** The budgets that make a difference to two keys, of one letter each, with these values. */
const BUDGETS = [0, 102, 103, 204, 205, 206];

describe.each([['one key', ['a']] as const, ['two keys', ['a', 'b']] as const])(
  'histories of a store with a budget, and %s',
  (_, keys) => {
    const asked = BUDGETS.map((budget) => fullStoreWorkload(budget, ...keys));
    const drawn = fc.constantFrom(...asked);

    test('are linearizable where calls took effect one after the other', () => {
      const calls = drawn.chain((each) =>
        fc.tuple(fc.constant(each), fc.array(arbitraryCall(each.request), { maxLength: 40 })),
      );
      fc.assert(
        fc.property(calls, ([{ application, model }, each]) => {
          expect(checkHistory(model(), observedHistory(application, each)).verdict).toBe(
            'linearizable',
          );
        }),
        { numRuns: 200 },
      );
    });

    test('are refused if no budget gives them an order, nearly always, and only then', () => {
      const seen = { linearizable: 0, refused: 0, undecided: 0, missed: 0 };
      fc.assert(
        fc.property(drawn.chain(possiblyWrongHistory), (history) => {
          const { verdict } = checkHistory(new KeyValueCalls(), history);
          seen[verdict]++;
          const isPossible = BUDGETS.some((budget) =>
            hasLinearization(storeWithin(budget), history),
          );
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
