import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { LIMITS } from '../../../spec/apps/store.ts';
import { LATEST_VERSION } from '../../../spec/apps/storeMessages.ts';
import { storeServiceWithLimits } from '../machine/store.ts';
import { StoreClient } from './storeClient.ts';

/** A client of a state machine. Time stands still, and `answerPolls` answers the pending polls. */
function connect(limits = {}) {
  const machine = storeServiceWithLimits({ ...LIMITS, ...limits }).initialize();
  machine.version = LATEST_VERSION;
  const [polls, closed, clock] = [[], new AbortController(), { now: 0 }];
  onTestFinished(() => closed.abort());
  const store = new StoreClient({
    closed: closed.signal,
    timers: { now: () => clock.now, after: () => () => {} },
    submit: async (request) => machine.handleRequest(request),
    poll: (request) =>
      new Promise((resolve) => polls.push(() => resolve(machine.handleRequest(request)))),
  });
  const answerPolls = async () => {
    for (const answer of polls.splice(0)) answer();
    await nextTurn();
  };
  return {
    lock: () => store.lock('k', { ttl: 3_600_000 }),
    store,
    machine,
    clock,
    answerPolls,
  };
}

test('a client waits for a lock in a store that is too full for a waiter', async () => {
  const { lock, answerPolls } = connect({ waiters: 0 });
  const [first, second] = [await lock(), lock()];
  await nextTurn();
  await first.release();
  await answerPolls();
  expect((await second).token).toBe(first.token + 2);
});

test('a waiter that missed its turn does not take the next holder for itself', async () => {
  const { lock, store, machine, answerPolls } = connect();
  const [first, holders] = [await lock(), []];
  for (const name of ['late', 'next']) void lock().then(() => holders.push(name));
  await nextTurn();
  await first.release();
  await store.delete('k');
  await answerPolls();
  expect([holders, machine.queues.size]).toEqual([['next'], 1]);
});

test('a new holder counts its time to live from its last renewal in the queue', async () => {
  const { lock, clock, answerPolls } = connect();
  const [first, second] = [await lock(), lock()];
  await nextTurn();
  clock.now = 800_000;
  await first.release();
  await answerPolls();
  expect((await second).isHeld).toBe(true);
  clock.now = 3_300_000;
  expect((await second).isHeld).toBe(false);
});
