import { beforeEach, describe, expect, test } from 'vitest';
import { folderOfEachTest } from '../../testing/testFolder.ts';
import { TestService } from '../../testing/testService.ts';
import { CALLERS, leaderOf, startStore } from './testing/cluster.ts';

const directory = folderOfEachTest();
let service: TestService;

beforeEach(async () => {
  service = await TestService.create('IronRSLKV', directory);
});

/** Longer than it takes to suspect a leader, and to elect another. */
const A_GOOD_WHILE = 2_000;
const sleep = (ms: number): Promise<void> => new Promise((done) => setTimeout(done, ms));

describe('three replicas over TLS', () => {
  test('serve on, correctly, when their leader is killed and others are paused', async () => {
    const store = await startStore(service);
    expect(await leaderOf(store)).toBe(1);
    store.server(3).pause();
    await store.callers.answered(20);
    store.server(3).resume();

    expect((await store.server(1).stop('SIGKILL')).code).toBe('SIGKILL');
    const { leaderChanges } = await store.callers.answered(20);
    expect(leaderChanges).toBeGreaterThan(0);

    // Of three replicas one is dead: without another there is no quorum. What was decided before
    // may still be answered, so everyone may get one more answer, but nobody two.
    const leader = await leaderOf(store);
    expect([2, 3]).toContain(leader);
    store.server(leader).pause();
    const before = await store.callers.silent(300);
    await sleep(A_GOOD_WHILE);
    const answered = (store.callers.progress?.calls ?? 0) - before;
    expect(answered).toBeLessThanOrEqual(CALLERS.clients * CALLERS.lanes);
    store.server(leader).resume();
    await store.callers.answered(20);

    const outcome = await store.stop();
    expect(outcome.ended.map(({ code }) => code)).toEqual(['SIGKILL', 0, 0]);
    expect(outcome.summed('changeView')).toBeGreaterThan(0);
    expect(outcome.summed('suspectEarly')).toBeGreaterThan(0);
    await store.expectSound(outcome);
  });

  test('have another leader when theirs is told to stop, which hands over', async () => {
    const store = await startStore(service);
    const { code, stdout } = await store.server(await leaderOf(store)).stop();
    expect([code, /\bhandOver \d+/.exec(stdout)?.[0]]).toEqual([0, 'handOver 1']);
    await store.callers.answered(20);
    await store.expectSound(await store.stop());
  });

  test('serve on, correctly, when whoever leads is paused for long, again and again', async () => {
    const store = await startStore(service, undefined, 'window=16');
    const leaders = new Set<number>();
    for (let round = 0; round < 4; round++) {
      const leader = await leaderOf(store);
      leaders.add(leader);
      store.server(leader).pause();
      await store.callers.answered(20);
      // It wakes up and still believes that it leads.
      store.server(leader).resume();
      await store.callers.answered(5);
    }
    const outcome = await store.stop();
    expect(outcome.ended.map(({ code }) => code)).toEqual([0, 0, 0]);
    expect(leaders.size).toBeGreaterThan(1);
    expect(outcome.summed('changeView')).toBeGreaterThan(2);
    expect(outcome.callers.leaderChanges).toBeGreaterThan(2);
    await store.expectSound(outcome);
  });
});
