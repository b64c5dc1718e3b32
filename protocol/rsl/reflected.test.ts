import { expect, test } from 'vitest';
import { FairService } from '../../harness/dev/testing/rsl/fairService.ts';
import { votesGoToAll } from '../../harness/services/rsl/voteRouting.ts';
import type { Packet } from '../../spec/framework/environment.ts';
import { showBallot } from './ballot.ts';
import { DEFAULT, type Parameters } from './configuration.ts';
import type { Message } from './messages.ts';
import type { Replica } from './replica.ts';

/** One request per batch. No leader is suspected in this test. */
const PARAMETERS: Parameters = { ...DEFAULT, maxBatchSize: 1, retryPeriod: 50 };

/** Whether a packet is a vote for an operation in a ballot. */
const isVote = ({ msg }: Packet<Message>, operation: number, ballot: string): boolean =>
  msg.type === '2b' && msg.operation === operation && showBallot(msg.ballot) === ballot;

test('maxBallotReflected does not decrease when a replica adopts a state and then executes votes of a lower ballot', () => {
  const service = new FairService(3, PARAMETERS, votesGoToAll);
  const [, replicaB, replicaC] = ['a', 'b', 'c'].map(
    (_, host) => () => service.states[host] as Replica,
  );
  if (replicaB === undefined || replicaC === undefined) throw new Error('expected three replicas');
  service.runFor(100);
  // In the first ballot, all replicas learn operation 1, but not operation 0.
  service.loses = (packet) => isVote(packet, 0, '1.0');
  service.sendRequest('x', 1, ['a']);
  service.sendRequest('y', 1, ['a']);
  service.runFor(40);
  expect(replicaC().learner.tallies.get(1)?.voters.size).toBe(3);
  expect(replicaC().executor.operationsComplete).toBe(0);
  // In the second ballot, b learns operation 0, and c gets it only through b's state.
  service.loses = (packet) =>
    isVote(packet, 0, '1.0')
    || isVote(packet, 1, '1.1')
    || (packet.dst === 'c' && (packet.msg.type === '2a' || packet.msg.type === '2b'));
  service.world.restart?.(0);
  service.runUntil(
    'b has executed one operation',
    () => replicaB().executor.operationsComplete > 0,
    900,
  );
  expect(showBallot(replicaB().executor.maxBallotReflected)).toBe('1.1');
  service.runUntil(
    'c has executed two operations',
    () => replicaC().executor.operationsComplete > 1,
    900,
  );
  // c executed operation 1 from the votes of the first ballot.
  expect(showBallot(replicaC().learner.maxBallotSeen)).toBe('1.0');
  expect(showBallot(replicaC().executor.maxBallotReflected)).toBe('1.1');
});
