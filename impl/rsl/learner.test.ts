import { expect, test } from 'vitest';
import { RunningReplicas } from '../../harness/testing/runningReplicas.ts';
import { CounterService } from '../apps/counter.ts';
import { EMPTY_BATCH } from './batch.ts';
import type { Message } from './messages.ts';
import { COMPATIBLE, DEFAULT } from './parameters.ts';

const ballot = (seqno: number) => ({ seqno, proposer: 0 });

/** The second of three replicas hears these from the first; the actions that it takes with them. */
function hears(parameters: typeof DEFAULT, ...msgs: readonly Message[]) {
  const cluster = new RunningReplicas(3, parameters, CounterService);
  cluster.isLost = ({ src }) => src === 'b0';
  const actions = msgs.map((msg) => {
    cluster.send('a0', 'b0', msg);
    return cluster.step(1);
  });
  cluster.settle([1]);
  return { actions, executed: cluster.hosts[1].executor.operationsComplete };
}

test('votes two windows ahead are not counted, but by the original', () => {
  const far = 2 * DEFAULT.maxLogLength;
  const votes = [far, far - 1].map(
    (operation): Message => ({ type: '2b', ballot: ballot(1), operation, batch: EMPTY_BATCH }),
  );
  expect(hears(DEFAULT, ...votes).actions).toEqual(['ignore', 'learn']);
  expect(hears(COMPATIBLE, ...votes).actions).toEqual(['learn', 'learn']);
});

test.each([
  [1, 1],
  [2, 0],
])(
  'a replica that voted in ballot 1 and hears what is chosen in %i executes %i',
  (seqno, count) => {
    const { executed } = hears(
      DEFAULT,
      { type: '2a', ballot: ballot(1), operation: 0, batch: EMPTY_BATCH, chosen: 0 },
      { type: 'chosen', ballot: ballot(seqno), operation: 1 },
    );
    expect(executed).toBe(count);
  },
);
