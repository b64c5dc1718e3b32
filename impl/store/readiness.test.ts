import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { Readiness } from './readiness.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** A follower that has executed five operations, and hears from one of two other servers. */
function follower({
  isDone = true,
  version = 5,
  isAlive = true,
  checkpoint = 5,
  hasVoted = false,
  leads = false,
  isEmpty = true,
  isBusy = false,
  isImminent = () => false,
}) {
  const network = {
    servers: { reached: new Set(['peer', 'removed']) },
    clients: { deferNew: vi.fn(), admitDeferred: vi.fn() },
  };
  const replica = {
    leads,
    constants: { index: 0 },
    executor: { operationsComplete: 5, app: { version } },
    election: { waiting: { isEmpty } },
    membership: { indices: new Map([['peer', 1]]), isQuorum: (_, { size }) => size >= 2 },
    acceptor: { lastCheckpointed: [0, checkpoint], hasVotedFrom: () => hasVoted },
    retry: { isAlive: (index) => isAlive || index !== 1 },
  };
  const requests = { isBusy, send: vi.fn() };
  const readiness = new Readiness(
    network,
    requests,
    { isDone: () => isDone },
    () => replica,
    isImminent,
  );
  readiness.check();
  return { readiness, replica, network, requests };
}

test.for([true, false])('clients are admitted once, if the setup is done: %s', (isDone) => {
  const { readiness, network } = follower({ isDone });
  readiness.check();
  expect([readiness.isServing, readiness.isCurrent]).toEqual([isDone, isDone]);
  expect(network.clients.deferNew).toHaveBeenCalledOnce();
  expect(network.clients.admitDeferred).toHaveBeenCalledTimes(+isDone);
});

test.for([
  [{ isAlive: false }, false],
  [{ checkpoint: 6 }, true],
  [{ hasVoted: true }, true],
])('a server with %j is not current; one more operation helps: %s', ([state, helps]) => {
  const { readiness, replica } = follower(state);
  expect(readiness.isCurrent).toBe(false);
  replica.executor.operationsComplete++;
  readiness.check();
  expect(readiness.isCurrent).toBe(helps);
});

test.for([
  [{}, 1],
  [{ leads: true }, 0],
  [{ isEmpty: false }, 0],
  [{ checkpoint: 6 }, 0],
  [{ isBusy: true }, 0],
])('when the setup is overdue, a server with %j sends %d no-ops', ([state, count]) => {
  const { readiness, requests } = follower({ ...state, isDone: false });
  const counts = [999, 1, 1].map((ms) => {
    vi.advanceTimersByTime(ms);
    readiness.check();
    return requests.send.mock.calls.length;
  });
  expect(counts).toEqual([0, count, count]);
});

test.for([
  [1, false],
  [3, false],
  [4, true],
])('a store of version %d admits clients: %s', ([version, isServing]) => {
  expect(follower({ version }).readiness.isServing).toBe(isServing);
});

test('a server does not serve before its replica starts', () => {
  const readiness = new Readiness({ clients: { deferNew() {} } }, {}, {}, () => undefined);
  readiness.check();
  expect([readiness.isServing, readiness.isCurrent]).toEqual([false, false]);
});

test.for([
  [50, 50],
  [Number.POSITIVE_INFINITY, 1_000],
])('for an upgrade that takes %d ms, clients wait %d ms', ([upgradeMs, waitMs]) => {
  const doneAt = performance.now() + upgradeMs;
  const { readiness } = follower({ isImminent: () => performance.now() < doneAt });
  const isServingAfter = (ms) => {
    vi.advanceTimersByTime(ms);
    readiness.check();
    return readiness.isServing;
  };
  expect([isServingAfter(waitMs - 1), isServingAfter(1)]).toEqual([false, true]);
});
