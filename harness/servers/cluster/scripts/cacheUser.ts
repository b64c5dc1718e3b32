/** # A lock client's use of a cache. It reports each state that the cache shows. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { StoreClient } from '../../../../impl/store/client/storeClient.ts';
import type { StoreEntry } from '../../../../impl/store/machine/storeMessages.ts';
import { type LibraryCall, withoutPadding } from '../locks/calls.ts';
import type { CallReporter } from './callReporter.ts';
import { sleepUntil } from './script.ts';

interface CacheUse {
  readonly store: StoreClient;
  readonly reporter: CallReporter;
  readonly healsAt: number;
  readonly signal: AbortSignal | undefined;
}

/** Follows the cache until `signal` aborts. Without one, it also catches up after `holdMs`, and after the last fault. */
export async function useCache(
  { key: prefix, id, holdMs = 0 }: LibraryCall,
  { store, reporter, healsAt, signal }: CacheUse,
): Promise<void> {
  using cache = await store.cache({ prefix, signal });
  const look = async (caughtUpTo?: number): Promise<void> => {
    const entries = cache.entries();
    reporter.require(
      cache.size === entries.length && entries.every(([key, value]) => cache.get(key) === value),
      'the methods of a cache show one state',
    );
    const state = { revision: cache.revision, entries: entries.map(textOf), caughtUpTo };
    await reporter.record({ op: 'look', key: prefix, id, state }, () => {});
  };
  let isEnding = false;
  const follow = async (): Promise<void> => {
    for await (const _ of cache.updates()) await look();
    reporter.require(
      isEnding || signal?.aborted === true || store.client.closed.aborted,
      'a cache goes on until it is closed',
    );
  };
  const catchUp = async (): Promise<void> => {
    const revision = await store.revision();
    await cache.catchUp();
    await look(revision);
  };
  const catchUpTwice = async (): Promise<void> => {
    await sleep(holdMs);
    if (!isEnding) await catchUp();
    await sleepUntil(healsAt);
    if (!isEnding) await catchUp();
  };
  try {
    await (signal ? follow() : Promise.race([follow(), catchUpTwice()]));
  } finally {
    isEnding = true;
  }
}

const textOf = ([key, value, revision = 0]: StoreEntry) =>
  [`${key}`, withoutPadding(`${value}`), revision] as const;
