import { expect, test, vi } from 'vitest';
import { RunningReplicas } from '../../harness/dev/testing/rsl/runningReplicas.ts';
import { CounterService } from '../apps/counter.ts';
import { joinChunks } from '../framework/chunkedTransfer.ts';
import { withoutReplies } from './distrust.ts';
import { DEFAULT } from './parameters.ts';

test.for([
  [['a0'], 0],
  [['b0'], 1],
  [['a0', 'b0', 'c0'], 1],
])('if %j are outvoted, a0 answers a retry with %i replies', ([outvoted, replies]) => {
  const cluster = new RunningReplicas(3, DEFAULT, CounterService);
  const request = { type: 'request', seqno: 1, request: new Uint8Array(8) };
  cluster.settle();
  cluster.send('01', 'a0', request);
  cluster.settle();
  cluster.replies();
  cluster.hosts[0].policy.isOutvoted = (replica) => outvoted.includes(replica);
  cluster.send('01', 'a0', request);
  expect(cluster.step(0)).toBe('answerFromCache');
  expect(cluster.replies()).toHaveLength(replies);
});

const BYTES = Buffer.of(1, 2);
const membership = { indices: new Map([['a0', 0]]), newcomers: new Map([['d0', 3]]) };

test('a diverged replica reaches members and newcomers, and traces its replies as lost', () => {
  const network = { send: vi.fn(), lose: vi.fn() };
  const io = withoutReplies({ membership }, network);
  for (const dst of ['a0', '01', 'd0']) io.send(dst, BYTES);
  expect(network.send.mock.calls.map(([dst]) => dst)).toEqual(['a0', 'd0']);
  const lost = network.lose.mock.calls.map(([dst, begin]) => [dst, [...joinChunks(begin())]]);
  expect(lost).toEqual([['01', [...BYTES]]]);
});

test.for(['sendChunked', 'lose'])('a diverged replica has `%s` if its network has', (method) => {
  const network = { [method]: vi.fn() };
  const begin = () => {};
  withoutReplies({ membership }, network)[method]('a0', begin);
  expect(network[method]).toHaveBeenCalledWith('a0', begin);
  expect(withoutReplies({ membership }, {})[method]).toBeUndefined();
});
