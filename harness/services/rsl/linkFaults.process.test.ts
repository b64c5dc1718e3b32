import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { NamespaceWires } from '../../testing/namespaceWires.ts';
import { disturb } from '../../testing/serverCluster.ts';
import { folderOfEachTest } from '../../testing/testFolder.ts';
import { TestService } from '../../testing/testService.ts';
import { CLIENTS, ProxyWires, type Wires } from '../../testing/wires.ts';
import { leaderOf, startStore } from './testing/cluster.ts';

const directory = folderOfEachTest();
let service: TestService;
let wires: Wires | undefined;

beforeEach(async () => {
  service = await TestService.create('IronRSLKV', directory);
});

afterEach(() => {
  wires?.close();
});

/** A window so short that whoever misses something needs the whole state of another. */
const SHORT_WINDOW = 'window=16';

const sleep = (ms: number): Promise<void> => new Promise((done) => setTimeout(done, ms));

const proxies = () => ProxyWires.lay(service.identity, directory);
/** Not every machine lets a test have networks of its own. */
const networks = async () => NamespaceWires.lay(service.identity, directory) ?? (await proxies());

describe.each([
  ['connections that break', proxies],
  ['cables that are pulled', networks],
])('three replicas over TLS, whose links are %s', (_, lay) => {
  test('serve on, correctly, whichever link is cut', async () => {
    const laid = await lay();
    wires = laid;
    const store = await startStore(service, laid, SHORT_WINDOW);

    // The leader reaches the clients, but no other replica.
    const first = await leaderOf(store);
    store.cut(first, store.others(first));
    await store.callers.answered(10);
    store.mend(first, store.others(first));
    const second = await leaderOf(store);

    // The leader reaches the other replicas, but no client.
    store.cut(CLIENTS, [second]);
    await store.callers.answered(10);
    store.mend(CLIENTS, [second]);
    const third = await leaderOf(store);

    // A replica reaches nobody, and misses more than the others remember; then another does, so
    // that the first is needed again. A message is dropped after three attempts to connect.
    const [behind = 0] = store.others(third);
    store.cut(behind, [CLIENTS, ...store.others(behind)]);
    await Promise.all([store.callers.answered(40), sleep(2_500)]);
    store.mend(behind, [CLIENTS, ...store.others(behind)]);
    store.cut(third, [CLIENTS, ...store.others(third)]);
    await store.callers.answered(10);
    store.mend(third, [CLIENTS, ...store.others(third)]);
    await store.callers.answered(10);

    const outcome = await store.stop();
    // On a busy machine a leader may be reached again before it is replaced.
    expect(outcome.summed('changeView')).toBeGreaterThan(1);
    // What is on its way when a cable is pulled may still come when it is not any more.
    if (laid instanceof ProxyWires) expect(outcome.summed('adoptState')).toBeGreaterThan(0);
    expect(outcome.callers.leaderChanges).toBeGreaterThan(2);
    await store.expectSound(outcome);
  });
});

describe('three replicas over TLS and links that do as they like', () => {
  test('serve on, correctly, once these have calmed down', async () => {
    const laid = await proxies();
    wires = laid;
    const store = await startStore(service, laid, SHORT_WINDOW);
    await disturb(laid);
    await store.callers.answered(10);
    const outcome = await store.stop();
    await store.expectSound(outcome);
  });
});
