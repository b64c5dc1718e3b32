import { expect, test } from 'vitest';
import { RunningReplicas } from '../../harness/dev/testing/rsl/runningReplicas.ts';
import { CounterService } from '../apps/counter.ts';
import { EMPTY_BATCH } from './batch.ts';
import type { Message } from './messages.ts';
import { COMPATIBLE, DEFAULT } from './parameters.ts';

const ballot = (seqno: number) => ({ seqno, proposer: 0 });

/** Delivers messages from the first replica to the second. Returns its actions, and how many operations it executed. */
function deliverToFollower(parameters: typeof DEFAULT, ...msgs: readonly Message[]) {
  const cluster = new RunningReplicas(3, parameters, CounterService);
  cluster.isLost = ({ src }) => src === 'b0';
  const actions = msgs.map((msg) => {
    cluster.send('a0', 'b0', msg);
    return cluster.step(1);
  });
  cluster.settle([1]);
  return { actions, executed: cluster.hosts[1].executor.operationsComplete };
}

test('votes two windows ahead are ignored, except in compatible mode', () => {
  const far = 2 * DEFAULT.maxLogLength;
  const votes = [far, far - 1].map(
    (operation): Message => ({ type: '2b', ballot: ballot(1), operation, batch: EMPTY_BATCH }),
  );
  expect(deliverToFollower(DEFAULT, ...votes).actions).toEqual(['ignore', 'learn']);
  expect(deliverToFollower(COMPATIBLE, ...votes).actions).toEqual(['learn', 'learn']);
});

test.each([
  [1, 1],
  [2, 0],
])(
  'after a vote in ballot 1, a chosen message for ballot %i executes %i operations',
  (seqno, count) => {
    const { executed } = deliverToFollower(
      DEFAULT,
      { type: '2a', ballot: ballot(1), operation: 0, batch: EMPTY_BATCH, chosen: 0 },
      { type: 'chosen', ballot: ballot(seqno), operation: 1 },
    );
    expect(executed).toBe(count);
  },
);
