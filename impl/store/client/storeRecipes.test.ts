import { setImmediate as nextTurn } from 'node:timers/promises';
import { describe, expect, onTestFinished, test } from 'vitest';
import { Random } from '../../../harness/simulator/random.ts';
import { LIMITS } from '../../../spec/apps/store.ts';
import { LATEST_VERSION } from '../../../spec/apps/storeMessages.ts';
import { storeServiceWithLimits } from '../machine/store.ts';
import { decodeReply, encodeReply, encodeRequest } from '../machine/storeMessages.ts';
import { LockLostError } from './lock.ts';
import { StoreClient } from './storeClient.ts';
import { OperationFailedError } from './storeRequests.ts';
import { ChangesForgottenError } from './storeWatch.ts';

/** A client of a state machine. `beforeRequest` lets other clients act, and a poll waits for the next `write`. */
function connect(limits = {}) {
  const emptyMachine = () =>
    Object.assign(storeServiceWithLimits({ ...LIMITS, ...limits }).initialize(), {
      version: LATEST_VERSION,
    });
  let machine = emptyMachine();
  const closing = new AbortController();
  const parked = [];
  const server = { now: 0, isDenying: false, rollbacks: { count: 0 }, beforeRequest() {} };
  const answer = (request) =>
    server.isDenying ? encodeReply({ type: 'denied' }) : machine.handleRequest(request);
  const wake = () => {
    for (const resolve of parked.splice(0)) resolve();
  };
  const poll = async (request, signal) => {
    await nextTurn();
    const { commits, changes } = decodeReply(answer(request));
    if ((commits ?? changes)?.length === 0 && !signal?.aborted) {
      await new Promise((resolve) => {
        parked.push(resolve);
        signal?.addEventListener('abort', resolve);
      });
    }
    return answer(request);
  };
  const store = new StoreClient({
    closed: closing.signal,
    close: () => closing.abort(),
    rollbacks: server.rollbacks,
    timers: { now: () => server.now, after: () => () => {} },
    async submit(request) {
      await nextTurn();
      server.beforeRequest();
      const revision = machine.changes.revision;
      const reply = answer(request);
      if (machine.changes.revision > revision) wake();
      return reply;
    },
    poll,
    stream: async (request, signal) => ({ message: await poll(request, signal) }),
  });
  const write = (...operations) => {
    machine.handleRequest(
      encodeRequest({ type: 'transaction', conditions: [], operations, otherwise: [] }),
    );
    wake();
  };
  const rollBack = () => {
    machine = emptyMachine();
    server.rollbacks.count++;
  };
  onTestFinished(() => store.close());
  return { store, machine, server, write, rollBack };
}

const set = (key, value = '') => ({ type: 'set', key, value });
const keysOf = ({ changes }) => changes.map(({ key }) => `${key}`).join(' ');
const shown = (entries) => entries.map(([key, value]) => `${key}=${value}`).join(' ');

test('a write can require the revision that a read has returned', async () => {
  const { store } = connect();
  expect(await store.compareAndSet('k', await store.read('k'), 'a')).toBe(true);
  const seen = await store.read('k');
  expect(seen).toEqual({ value: Buffer.from('a'), revision: 1 });
  await store.set('k', 'a');
  expect(await store.compareAndSet('k', seen, 'b')).toBe(false);
  const [[, , revision]] = await Array.fromAsync(store.list({ revisions: true }));
  expect(await store.compareAndSet('k', { revision }, 'b')).toBe(true);
});

test('an unknown condition names the known ones', async () => {
  const conditions = [{ type: 'modRevision', key: 'k' }];
  await expect(connect().store.transaction({ conditions, operations: [] })).rejects.toThrow(
    /modRevision is unknown here; use one of is, .*revision/,
  );
});

test('a prefix is deleted at once, but an empty one is refused', async () => {
  const { store, write } = connect();
  write(set('a'), set('a/1'), set('a/2'), set('a0'));
  expect(await store.deletePrefix('a/')).toBe(2);
  await expect(store.deletePrefix('')).rejects.toThrow('would delete all keys');
  await expect(store.deletePrefix(undefined)).rejects.toThrow(TypeError);
  expect(shown(await Array.fromAsync(store.list()))).toBe('a= a0=');
});

describe('a write with a lock', () => {
  const WRITES = {
    set: (store, options) => store.set('k', 'new', options),
    'set with a time to live': (store, options) => store.set('k', 'new', { ...options, ttl: 9 }),
    compareAndSet: (store, options) => store.compareAndSet('k', 'old', 'new', options),
    delete: (store, options) => store.delete('k', options),
    deletePrefix: (store, options) => store.deletePrefix('k', options),
    expire: (store, options) => store.expire('k', 9, options),
    transaction: (store, options) => store.transaction({ operations: [set('k')] }, options),
  };

  test.for(Object.keys(WRITES))(
    '%s takes effect only while the store sees its holder',
    async (name) => {
      const { store, machine, write } = connect();
      write(set('k', 'old'));
      const former = await store.lock('lock');
      write({ type: 'delete', key: 'lock' });
      const lock = await store.lock('lock');
      const before = machine.serialize();
      await expect(WRITES[name](store, { lock: former })).rejects.toThrow(LockLostError);
      expect([machine.serialize(), former.isHeld]).toEqual([before, false]);
      await WRITES[name](store, { lock });
      expect(machine.serialize()).not.toEqual(before);
    },
  );

  test('is not sent once the holder has been paused past its time', async () => {
    const { store, server } = connect();
    const lock = await store.lock('lock', { ttl: 1_000 });
    server.now = 1_000;
    await expect(store.set('k', 'v', { lock })).rejects.toThrow('not renewed in time');
    expect(await store.get('k')).toBeUndefined();
  });

  test('tells its own conditions from the lock, and writes nothing otherwise', async () => {
    const { store } = connect();
    const lock = await store.lock('lock');
    const transact = (otherwise) =>
      store.transaction(
        { conditions: [{ type: 'exists', key: 'k' }], operations: [], otherwise },
        { lock },
      );
    expect(await transact([{ type: 'get', key: 'k' }])).toEqual({
      holds: false,
      results: [undefined],
    });
    await expect(transact([set('k')])).rejects.toThrow('would not be fenced');
    expect(lock.isHeld).toBe(true);
  });

  test('is released at the end of its block', async () => {
    const { store } = connect();
    {
      await using lock = await store.lock('lock', { value: 'me' });
      expect([`${await store.holder('lock')}`, lock.isHeld]).toEqual(['me', true]);
    }
    expect(await store.holder('lock')).toBeUndefined();
  });
});

describe('a watch', () => {
  const take = async (watch, count) => {
    const items = [];
    for await (const item of watch) if (items.push(item) === count) break;
    return items;
  };

  test.for([1, 2, 9])(
    'delivers whole transactions from pages of %i changes',
    async (rangeEntries) => {
      const { store, write } = connect({ rangeEntries });
      write(set('a1'), set('a2'), set('b'), set('a3'), set('b'));
      write(set('b'));
      write(set('b'), set('a4'), set('a5'));
      const commits = await take(store.watchTransactions({ prefix: 'a', since: 0 }), 2);
      expect(commits.map((commit) => [commit.revision, keysOf(commit)])).toEqual([
        [5, 'a1 a2 a3'],
        [9, 'a4 a5'],
      ]);
    },
  );

  test.for([
    [1, 'a1 a2'],
    [2, 'a3'],
    [3, 'a3'],
  ])('of transactions since %i begins with %s', async ([since, keys]) => {
    const { store, write } = connect();
    write(set('a1'), set('a2'), set('b'));
    write(set('a3'));
    const [commit] = await take(store.watchTransactions({ prefix: 'a', since }), 1);
    expect(keysOf(commit)).toBe(keys);
  });

  test('does not deliver the rest of a transaction whose start is forgotten', async () => {
    const { store, write } = connect({ changesBytes: 250 });
    write(set('a'), set('b'), set('c'));
    await expect(take(store.watchTransactions({ since: 2 }), 1)).rejects.toThrow(
      ChangesForgottenError,
    );
  });

  test('of one key ignores longer keys, and takes no prefix', async () => {
    const { store, write } = connect();
    write(set('k1'), set('k', 'a'), set('k2'), { type: 'delete', key: 'k' });
    const changes = await take(store.watch({ key: 'k', since: 0 }), 2);
    expect(changes.map(({ type, revision }) => `${type} ${revision}`)).toEqual([
      'set 2',
      'deleted 4',
    ]);
    expect(() => store.watch({ key: 'k', prefix: 'k' })).toThrow('not both');
  });
});

describe('a cache', () => {
  const SMALL = { rangeEntries: 2, changedValueBytes: 5, changesBytes: 1_500, repliesBytes: 70 };

  test.for(Array.from({ length: 40 }, (_, seed) => seed))(
    'shows only states that the store has had, in order, with seed %i',
    async (seed) => {
      const random = new Random(seed);
      const { store, server, write, machine } = connect(SMALL);
      const model = new Map();
      const states = new Map([[0, '']]);
      let writesLeft = 60;
      const writeOnce = () => {
        const operations = Array.from({ length: 1 + random.below(4) }, () => {
          const key = random.pick(['c/a', 'c/b', 'c/c', 'c/d', 'c/e', 'other']);
          const value = `${writesLeft}`.padEnd(random.pick([2, 2, 9]), '.');
          return random.happens(0.2) ? { type: 'delete', key } : set(key, value);
        });
        write(...operations);
        for (const { key, value } of operations) model.set(key, value);
        const entries = [...model].filter(([key, value]) => key !== 'other' && value !== undefined);
        states.set(machine.changes.revision, shown(entries.sort()));
      };
      server.beforeRequest = () => {
        for (let count = random.pick([0, 0, 1, 1, 2, 8]); count > 0 && writesLeft-- > 0; count--)
          writeOnce();
      };
      const cache = await store.cache({ prefix: 'c/' });
      const seen = [];
      const looking = (async () => {
        for await (const revision of cache.updates()) seen.push([revision, shown(cache.entries())]);
      })();
      while (writesLeft > 0) await store.ready();
      await cache.catchUp();
      expect(shown(cache.entries())).toBe([...states.values()].at(-1));
      cache.close();
      await looking;
      const stateAt = (revision) => [...states].findLast(([last]) => last <= revision)[1];
      const revisions = seen.map(([revision]) => revision).sort((a, b) => a - b);
      expect(seen).toEqual(revisions.map((revision) => [revision, stateAt(revision)]));
    },
  );

  test('has the own writes after catchUp, also if they are to other keys', async () => {
    using store = connect().store;
    const cache = await store.cache({ prefix: 'c/' });
    await store.set('other', '');
    await cache.catchUp();
    await store.set('c/k', 'v');
    await cache.catchUp();
    expect([cache.size, `${cache.get('c/k')}`, cache.revision]).toEqual([1, 'v', 2]);
  });

  test.for([1, 2, 3])(
    'has a long value after catchUp, if request %i reveals a rollback',
    async (revealing) => {
      const { store, server, write } = connect(SMALL);
      const cache = await store.cache();
      let requests = 0;
      server.beforeRequest = () => {
        if (++requests === revealing) server.rollbacks.count++;
      };
      const caughtUp = cache.catchUp();
      write(set('k', 'a long value'));
      await caughtUp;
      expect(`${cache.get('k')}`).toBe('a long value');
    },
  );

  test('has the own write after catchUp, although a rollback has lowered the revision', async () => {
    const { store, write, rollBack } = connect();
    for (const key of ['a', 'b', 'c']) write(set(key, 'lost'));
    const cache = await store.cache();
    rollBack();
    write(set('k', 'v'));
    await cache.catchUp();
    expect(shown(cache.entries())).toBe('k=v');
  });

  test('that may no longer read throws, instead of staying stale', async () => {
    const { store, server, write } = connect();
    const cache = await store.cache();
    const updates = Array.fromAsync(cache.updates());
    server.isDenying = true;
    write(set('k'));
    await expect(updates).rejects.toThrow(OperationFailedError);
    expect(() => cache.get('k')).toThrow('no right');
  });

  test('is not opened once its signal is aborted', async () => {
    const { store, server } = connect();
    const stopping = new AbortController();
    server.beforeRequest = () => stopping.abort(new Error('stopped'));
    await expect(store.cache({ signal: stopping.signal })).rejects.toThrow('stopped');
  });
});
