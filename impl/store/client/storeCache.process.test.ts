// @module-tag deep
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { freePorts } from '../../../harness/dev/testing/serverProcess.ts';
import { TestService } from '../../../harness/dev/testing/servers/testService.ts';
import { testFolder } from '../../../harness/dev/testing/testFolder.ts';
import type { StoreCache } from './storeCache.ts';
import { StoreClient } from './storeClient.ts';

const directory = testFolder();

const MIN_LOOKS = 1_000;
const LOOKS_PER_CACHE = 250;

/** Three megabytes under a prefix. Transaction n writes n into two keys that are in different pages of a list. */
class Ring {
  readonly prefix: string;
  readonly #keys: number;
  readonly #valueBytes: number;
  /** The number of the last acknowledged transaction. */
  written = 0;

  constructor(prefix: string, keys: number) {
    this.prefix = prefix;
    this.#keys = keys;
    this.#valueBytes = 3_000_000 / keys;
  }

  get #pairs(): number {
    return this.#keys / 2;
  }

  async fill(store: StoreClient): Promise<void> {
    while (this.written < this.#pairs) await this.write(store);
  }

  async write(store: StoreClient): Promise<void> {
    const number = this.written + 1;
    const value = Buffer.alloc(this.#valueBytes);
    value.writeUInt32BE(number);
    const keyOf = (half: string) => `${this.prefix}${half}/${1_000 + (number % this.#pairs)}`;
    const operations = ['a', 'b'].map((half) => ({ type: 'set', key: keyOf(half), value }));
    await store.transaction({ operations });
    this.written = number;
  }

  /** Returns the number of the transaction after which the store had the cached state, and fails if there is none. */
  look(cache: StoreCache): number {
    const numbers = cache.entries().map(([, value]) => value.readUInt32BE());
    const latest = Math.max(...numbers);
    const expected = Array.from({ length: this.#keys }, (_, index) => {
      const age = (latest + this.#keys - index) % this.#pairs;
      return latest - age;
    });
    expect(numbers.join()).toBe(expected.join());
    return latest;
  }
}

test('a cache shows no torn or older state under transactions and a rolling restart', async () => {
  const service = await TestService.create('IronRSLStore', directory, { useSsl: false });
  const ports = await freePorts(service.count);
  const optionsOf = (number: number) => [
    `data=${join(directory, `data${number}`)}`,
    `http=127.0.0.1:${ports[number - 1]}`,
  ];
  const servers = await service.startAll(optionsOf);
  using writer = await StoreClient.connect(service.serviceFile, { timeout: 300_000 });
  using reader = await StoreClient.connect(service.serviceFile, { timeout: 300_000 });
  // The changes of the second ring omit their values, which exceed 256 KiB.
  const rings = [new Ring('short/', 300), new Ring('long/', 10)];
  for (const ring of rings) await ring.fill(writer);
  let isRestarting = true;
  let readers = rings.length;

  async function restartInTurn(): Promise<void> {
    for (const [index, server] of servers.entries()) {
      await server.stop();
      await service.start(index + 1, optionsOf(index + 1)).printed('[[READY]]');
      const readiness = async () => (await fetch(`http://127.0.0.1:${ports[index]}/readyz`)).status;
      await expect.poll(readiness, { timeout: 300_000 }).toBe(200);
    }
    isRestarting = false;
  }

  /** One cache stays open throughout. Others are opened while the ring changes. */
  async function keepLooking(ring: Ring): Promise<void> {
    using lasting = await reader.cache(ring);
    let seen = 0;
    for (let looks = 0; looks < MIN_LOOKS || isRestarting;) {
      let seenInFresh = ring.written;
      using fresh = await reader.cache(ring);
      do {
        const [inLasting, inFresh] = [ring.look(lasting), ring.look(fresh)];
        expect(inLasting).toBeGreaterThanOrEqual(seen);
        expect(inFresh).toBeGreaterThanOrEqual(seenInFresh);
        [seen, seenInFresh] = [inLasting, inFresh];
        await sleep(4);
      } while (++looks % LOOKS_PER_CACHE > 0);
    }
    const { written } = ring;
    await lasting.catchUp();
    expect(ring.look(lasting)).toBeGreaterThanOrEqual(written);
    readers--;
  }

  async function keepWriting(ring: Ring): Promise<void> {
    while (readers > 0) await Promise.all([ring.write(writer), sleep(40)]);
  }

  await Promise.all([restartInTurn(), ...rings.map(keepLooking), ...rings.map(keepWriting)]);
});
