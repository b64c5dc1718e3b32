import { expect, test, vi } from 'vitest';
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

test('once the suspect has been executed, later operations write nothing', () => {
  const disk = new SimulatedDisk();
  const executor = { operationsComplete: 7, decided: { batch: { requests: [{ request }] } } };
  const options = { disk, hasCrashed: true, mayHaveAnswered: () => false };
  const start = () => {
    const policy = {};
    new PoisonRequests({ policy, executor }, options);
    policy.beforeExecution();
    return policy;
  };
  start();
  const policy = start();
  policy.beforeRequest(request);
  policy.withholds({});
  const create = vi.spyOn(disk, 'create');
  executor.operationsComplete++;
  policy.beforeExecution();
  expect([policy.beforeRequest(request), create.mock.calls]).toEqual([undefined, []]);
});
