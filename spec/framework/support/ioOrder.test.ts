import { describe, expect, test } from 'vitest';
import { afterOperation, FIRST_STAGE, type IoOperation, isLegalOrder } from './ioOrder.ts';

const OPERATIONS: readonly IoOperation[] = ['R', 'C', 'T', 'S'];

/** All operation sequences of the given length. */
const sequences = (length: number): IoOperation[][] =>
  length === 0
    ? [[]]
    : sequences(length - 1).flatMap((sequence) =>
        OPERATIONS.map((operation) => [...sequence, operation]),
      );

describe('the order of a step’s IO', () => {
  test.each([
    [0, 1],
    [1, 4],
    [2, 7],
    [3, 10],
    [4, 13],
    [5, 16],
    [6, 19],
  ])('of the sequences of length %i, accepts %i', (length, accepted) => {
    expect(sequences(length)).toHaveLength(4 ** length);
    expect(sequences(length).filter(isLegalOrder)).toHaveLength(accepted);
  });

  test('accepts exactly R* (C|T)? S*', () => {
    for (let length = 0; length <= 6; length++) {
      for (const sequence of sequences(length)) {
        expect(isLegalOrder(sequence)).toBe(/^R*[CT]?S*$/.test(sequence.join('')));
      }
    }
  });

  test('stepping with afterOperation agrees with isLegalOrder', () => {
    for (const sequence of sequences(5)) {
      let stage: ReturnType<typeof afterOperation> = FIRST_STAGE;
      for (const operation of sequence) stage = stage && afterOperation(stage, operation);
      expect(stage !== undefined).toBe(isLegalOrder(sequence));
    }
  });
});
