import { expect, test } from 'vitest';
import { SimulatedDisk } from '../../../harness/simulator/hosts/simulatedDisk.ts';
import { PoisonRequests } from './poisonRequests.ts';

const request = Uint8Array.of(1);

/** Returns a function that restarts a replica, and lets it reach a request. */
function crashedReplica() {
  const disk = new SimulatedDisk();
  const executor = { operationsComplete: 7, decided: { batch: { requests: [{ request }] } } };
  return ({ isFatal = true, hasAnswered = false } = {}) => {
    const policy = {};
    const options = { disk, hasCrashed: true, mayHaveAnswered: () => hasAnswered };
    new PoisonRequests({ policy, executor }, options);
    policy.beforeExecution();
    const isSkipped = policy.beforeRequest(request) !== undefined;
    if (!isSkipped && isFatal) return 'ends';
    policy.withholds({});
    return isSkipped ? 'skips' : 'executes';
  };
}

test('a skip that the replicas have not agreed on is tried again after a restart', () => {
  const restart = crashedReplica();
  expect([restart(), restart(), restart()]).toEqual(['ends', 'ends', 'skips']);
  expect([restart(), restart(), restart({ isFatal: false })]).toEqual([
    'ends',
    'skips',
    'executes',
  ]);
});

test('a skip that may have been answered stands', () => {
  const restart = crashedReplica();
  expect([restart(), restart(), restart()]).toEqual(['ends', 'ends', 'skips']);
  expect(restart({ isFatal: false, hasAnswered: true })).toBe('skips');
});
