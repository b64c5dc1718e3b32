// @module-tag deep
import { describe, expect, test } from 'vitest';
import type { Replica } from '../../../../protocol/rsl/replica.ts';
import { explore } from '../../../explorer/engine/breadthFirst.ts';
import { refinementOf, rslModel } from './model.ts';
import { partOf, type RslPart } from './parts.ts';

const part = partOf('original') as RslPart;
const [size] = part.sizes;

/** Explores with an invariant X1 that no replica satisfies the predicate. Returns the violated invariant, if any. */
function claimNever(predicate: (r: Replica) => boolean) {
  const correct = refinementOf(part, size);
  const refinement = {
    ...correct,
    systemInvariants: {
      X1: ({ states }: { readonly states: readonly Replica[] }) =>
        states.some(predicate) ? { failed: 'no replica satisfies the predicate' } : undefined,
    },
  };
  return explore(rslModel(part, size, { refinement })).counterexample?.violation.because?.[0]
    ?.failed;
}

const clients = ({ executor }: Replica): string => [...executor.replyCache.keys()].join();

const isLast = ({ constants }: Replica): boolean => constants.index === size.replicas - 1;

describe('the protocol in compatible mode', () => {
  test('executes a request twice', () => {
    expect(claimNever(({ executor }) => (executor.app as string).split('c0#1;').length > 2)).toBe(
      'X1',
    );
  });

  test.each(['c0', 'impatient'])('may forget all clients but %s', (client) => {
    const hasExecuted = ({ executor }: Replica) => executor.operationsComplete === size.operations;
    expect(claimNever((r) => hasExecuted(r) && !isLast(r) && clients(r) === client)).toBe('X1');
  });

  test('adopts a state without the reply cache', () => {
    const isAhead = ({ executor }: Replica) => executor.operationsComplete > 0;
    expect(claimNever((r) => isLast(r) && isAhead(r) && clients(r) === '')).toBe('X1');
  });

  test('never exceeds the limit of the reply cache', () => {
    expect(claimNever(({ executor }) => executor.replyCache.size > 1)).toBeUndefined();
  });
});
