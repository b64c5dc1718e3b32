import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { NamespaceWires } from '../../testing/namespaceWires.ts';
import { disturb } from '../../testing/serverCluster.ts';
import { folderOfEachTest } from '../../testing/testFolder.ts';
import { TestService } from '../../testing/testService.ts';
import { CLIENTS, ProxyWires, type Wires } from '../../testing/wires.ts';
import { TableCluster } from './testing/cluster.ts';

const directory = folderOfEachTest();
let service: TestService;
let wires: Wires | undefined;

beforeEach(async () => {
  service = await TestService.create('IronSHT', directory, { administrators: 1 });
});

afterEach(() => {
  wires?.close();
});

const sleep = (ms: number): Promise<void> => new Promise((done) => setTimeout(done, ms));

const proxies = () => ProxyWires.lay(service.identity, directory);
/** Not every machine lets a test have networks of its own. */
const networks = async () => NamespaceWires.lay(service.identity, directory) ?? (await proxies());

describe.each([
  ['connections that break', proxies],
  ['cables that are pulled', networks],
])('three hosts over TLS, whose links are %s', (_, lay) => {
  test('lose nothing and do nothing twice, whichever link is cut while keys move', async () => {
    wires = await lay();
    const table = await TableCluster.start(service, wires);

    // Keys are on their way between two hosts, and neither hears of the other for a while. After
    // three attempts to connect a message is dropped.
    await table.moved(3);
    table.cut(1, [2]);
    await Promise.all([sleep(1_500), table.ordered()]);
    table.mend(1, [2]);
    await table.callers.answered(5);

    // Hosts reach each other, but clients do not reach one of them: orders are carried out.
    await table.moved(3);
    table.cut(CLIENTS, [1]);
    await sleep(1_000);
    table.mend(CLIENTS, [1]);
    await table.callers.answered(5);

    // A host reaches nobody.
    await table.moved(3);
    table.cut(3, [CLIENTS, 1, 2]);
    await Promise.all([sleep(1_500), table.ordered()]);
    table.mend(3, [CLIENTS, 1, 2]);
    await table.callers.answered(5);

    const outcome = await table.stop();
    await table.expectSound(outcome);
    expect(outcome.summed('adopt')).toBe(outcome.summed('delegate'));
    expect(outcome.summed('keysAdopted')).toBe(outcome.summed('keysHandedOn'));
    // A cable that is pulled for a moment breaks no connection, and hosts go on sending over it. Over
    // a broken one they hand on no keys.
    if (wires instanceof ProxyWires) expect(outcome.callers.connectionsLost).toBeGreaterThan(0);
    else expect(outcome.summed('resent')).toBeGreaterThan(0);
  });
});

describe('three hosts over TLS and links that do as they like', () => {
  test('lose nothing and do nothing twice, and all keys land once these have calmed down', async () => {
    const laid = await proxies();
    wires = laid;
    const table = await TableCluster.start(service, laid);
    await disturb(laid);
    await table.callers.answered(5);
    const outcome = await table.stop();
    await table.expectSound(outcome);
    expect(outcome.summed('adopt')).toBe(outcome.summed('delegate'));
    expect(outcome.callers.connectionsLost).toBeGreaterThan(0);
  });
});
