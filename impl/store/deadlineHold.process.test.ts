import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { testCredentials } from '../../harness/dev/testing/servers/testKeys.ts';
import { TestService } from '../../harness/dev/testing/servers/testService.ts';
import { testFolder } from '../../harness/dev/testing/testFolder.ts';
import { MAX_TTL } from '../../spec/apps/storeMessages.ts';
import { DEFAULT_LIMITS } from '../../spec/apps/storeState.ts';
import { StoreClient } from '../index.ts';
import { StoreRequests, UNTIL_ANSWERED } from './client/storeRequests.ts';

const folder = testFolder();

/** More than two ticks expire. */
const KEYS = Array.from(
  { length: 2 * DEFAULT_LIMITS.expiredAtOnce + 1 },
  (_, index) => `k${index}`,
);

/** In each round, sets deadlines, kills the servers with these indices at once, and sends requests after the deadline. */
async function expectExpiry(count: number, rounds: readonly (readonly number[])[]): Promise<void> {
  const directory = join(folder, `${count}`);
  const service = await TestService.create('IronRSLStore', directory, { count, useSsl: false });
  const optionsOf = (number: number) => [`data=${join(directory, `data${number}`)}`];
  const servers = [...(await service.startAll(optionsOf))];
  const connect = async () => {
    const store = await StoreClient.connect(service.serviceFile, {
      identity: await testCredentials(),
    });
    onTestFinished(() => store.close());
    return new StoreRequests(store.client);
  };
  const [writer, reader] = [await connect(), await connect()];
  await expect
    .poll(() => writer.ask({ type: 'revisionOf', key: '' }, UNTIL_ANSWERED))
    .toEqual({ type: 'notFound' });
  for (const killed of rounds) {
    const deadline = Date.now() + 300;
    const operations = KEYS.flatMap((key) => [
      { type: 'set', key, value: '' },
      { type: 'expireAt', key, ttl: MAX_TTL, deadline },
    ]);
    const transaction = { type: 'transaction', conditions: [], operations, otherwise: [] };
    await writer.expect('committed', transaction, UNTIL_ANSWERED);
    await Promise.all(killed.map((index) => servers[index].stop('SIGKILL')));
    while (Date.now() <= deadline) await sleep(deadline - Date.now());
    const replies = Promise.all([
      writer.ask({ type: 'persist', key: KEYS.toSorted().at(-1) }, UNTIL_ANSWERED),
      reader.ask({ type: 'get', key: KEYS.toSorted().at(-2) }, UNTIL_ANSWERED),
    ]);
    if (killed.length < count) await replies;
    for (const index of killed) servers[index] = service.start(index + 1, optionsOf(index + 1));
    expect(await replies, `killed ${killed}`).toMatchObject([
      { type: 'notDeleted' },
      { type: 'notFound' },
    ]);
  }
}

test('no request sees a key after its deadline, even the first after a crash', () =>
  expectExpiry(1, [[0], []]));

test('neither does one after a change of leader', { tags: 'deep' }, () =>
  expectExpiry(3, [[0, 1, 2], [], [0], [1], [2]]),
);
