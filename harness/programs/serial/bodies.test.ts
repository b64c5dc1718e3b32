import { expect, test } from 'vitest';
import { findForeignValue } from './bodies.ts';
import { Mask } from './mask.ts';
import { permutations } from './orders.ts';

function bodyOf(index: number, route: string, body: object) {
  const mask = new Mask(route, { isUnordered: false, isIgnored: () => false });
  const leaves = [...mask.leavesOf({ body }, () => undefined)];
  return { request: { name: route, planned: { request: { index } } }, route, leaves };
}

function isJudged(field: string): boolean {
  const bodies = [bodyOf(0, 'GET /me', { [field]: 1 })];
  const observed = [bodyOf(0, 'GET /me', { [field]: 2 })];
  const serial = { bodies, commutes: true, hasLateWork: false, onlyReads: true };
  return findForeignValue(observed, serial) !== undefined;
}

test.for([
  'spending',
  'activeUser',
  'pending_balance',
  'waiter',
  'sentiment',
  'timezone',
  'flightNumber',
  'retrievedBy',
  'activeVMs',
])('the field %s is data', (field) => {
  expect(isJudged(field)).toBe(true);
});

test.for([
  'attempts',
  'attemptNumber',
  'retryCount',
  'retry-after',
  'tries',
  'QUEUE_LENGTH',
  'DBTime',
  'elapsedSeconds',
  'inFlight',
  'activeRequests',
  'cacheHitRate',
  'cacheStatus',
  'uptime',
  'renderMs',
])('the field %s reports contention or timing', (field) => {
  expect(isJudged(field)).toBe(false);
});

test('a value of the same route is foreign, even if another route has it too', () => {
  const ann = bodyOf(0, 'GET /me', { name: 'Ann' });
  const bob = bodyOf(1, 'GET /me', { name: 'Bob' });
  const visit = bodyOf(2, 'POST /visit', { name: 'Bob' });
  const observed = [bodyOf(0, 'GET /me', { name: 'Bob' }), bob, visit];
  for (const bodies of permutations([ann, bob, visit])) {
    const foreign = findForeignValue(observed, {
      bodies,
      commutes: true,
      hasLateWork: true,
      onlyReads: false,
    });
    expect(foreign?.owner).toBe(bob.request);
  }
});
