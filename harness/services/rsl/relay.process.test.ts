import { describe, expect, test } from 'vitest';
import { ServerCluster } from '../../testing/serverCluster.ts';
import { folderOfEachTest } from '../../testing/testFolder.ts';
import { TestService } from '../../testing/testService.ts';
import { storeCallers } from './testing/callers.ts';
import { CALLERS, QUICK, type StoreCluster } from './testing/cluster.ts';

const directory = folderOfEachTest();
let service: TestService;

/** Starts all with clients that are relayed. */
async function start(useSsl: boolean): Promise<StoreCluster> {
  service = await TestService.create('IronRSLKV', directory, { useSsl });
  const callers = storeCallers({ ...CALLERS, clients: 12, relay: true });
  const cluster = new ServerCluster(service, undefined, QUICK, callers);
  await cluster.callers.answered(10);
  return cluster;
}

describe('clients that are relayed', () => {
  test('are served, correctly, when a relaying server is killed', async () => {
    const store = await start(true);
    await store.server(3).stop('SIGKILL');
    await store.callers.answered(20);
    const outcome = await store.stop();
    for (const counted of ['relayed', 'receiveRead']) {
      expect(outcome.summed(counted)).toBeGreaterThan(100);
    }
    await store.expectSound(outcome);
  });

  test('are served, correctly, when the leader is paused, and then stopped', async () => {
    const store = await start(false);
    store.server(1).pause();
    await store.callers.answered(20);
    store.server(1).resume();
    await store.callers.answered(20);
    await store.server(1).stop();
    await store.callers.answered(20);
    const outcome = await store.stop();
    expect(outcome.summed('relayed')).toBeGreaterThan(100);
    expect(outcome.summed('changeView')).toBeGreaterThan(0);
    await store.expectSound(outcome);
  });
});
