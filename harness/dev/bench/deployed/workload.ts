/** # YCSB's mixes of gets and sets, at the highest rate and at a fixed rate */
import { randomBytes, randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { forEachConcurrently } from '../../../load/program.ts';
import type { Client } from './deployment.ts';

/** The share of sets in each mix. */
export const MIXES = { A: 0.5, B: 0.05, sets: 1 };
export type Mix = keyof typeof MIXES;

export const ZIPF_EXPONENT = 0.99;
export const IN_FLIGHT = 256;
export const FIXED_RATE = 1_000;
export const SAMPLED_KEYS = 1_000;
const TRANSACTION = { maxKeys: 128, maxValueBytes: 50_000, inFlight: 16 };
/** A value begins with the number of its key, and then its version. */
const VERSION_OFFSET = 4;
const RANDOM_RANGE = 2 ** 32;

const randomFraction = (): number => randomInt(RANDOM_RANGE) / RANDOM_RANGE;

/** Returns a function that maps a uniform number in [0, 1) to a key. Key 0 is the most popular. */
export function zipfian(keys: number): (uniform: number) => number {
  let total = 0;
  const cumulative = new Float64Array(keys).map((_, key) => (total += (key + 1) ** -ZIPF_EXPONENT));
  return (uniform) => {
    let low = 0;
    let high = keys - 1;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((cumulative[middle] ?? total) > uniform * total) high = middle;
      else low = middle + 1;
    }
    return low;
  };
}

export class Workload {
  readonly clients: Client[] = [];
  readonly #template: Buffer;
  #keys = 0;
  #chooseKey = zipfian(1);

  constructor(valueBytes: number) {
    this.#template = randomBytes(valueBytes);
  }

  /** Clients are used round-robin. */
  client(index: number): Client {
    const client = this.clients[index % this.clients.length];
    if (client === undefined) throw new Error('no client is connected');
    return client;
  }

  set(key: number, version = 0): Promise<unknown> {
    return this.client(key).set(key, this.#valueOf(key, version));
  }

  async fill(keys: number): Promise<void> {
    this.#keys = keys;
    this.#chooseKey = zipfian(keys);
    if (this.client(0).setAll) await this.#fillByTransactions();
    else await forEachConcurrently(keys, IN_FLIGHT, (key) => this.set(key));
  }

  #fillByTransactions(): Promise<void> {
    const { maxKeys, maxValueBytes, inFlight } = TRANSACTION;
    const size = Math.min(maxKeys, Math.ceil(maxValueBytes / this.#template.length));
    return forEachConcurrently(Math.ceil(this.#keys / size), inFlight, async (index) => {
      const start = index * size;
      const keys = Array.from(
        { length: Math.min(size, this.#keys - start) },
        (_, offset) => start + offset,
      );
      await this.client(index).setAll?.(keys.map((key) => [key, this.#valueOf(key)]));
    });
  }

  /** Sends this many requests at the highest rate. */
  send(mix: Mix, requests: number): Promise<void> {
    return forEachConcurrently(requests, IN_FLIGHT, (index) => this.#request(mix, index));
  }

  /** Keeps requests in flight, on the first `clients`. Returns the replies per second. */
  async saturate(
    mix: Mix,
    milliseconds: number,
    inFlight = IN_FLIGHT,
    clients = inFlight,
  ): Promise<number> {
    const startedAt = performance.now();
    let replies = 0;
    await forEachConcurrently(inFlight, inFlight, async (index) => {
      for (; performance.now() < startedAt + milliseconds; replies++)
        await this.#request(mix, index % clients);
    });
    return (1_000 * replies) / (performance.now() - startedAt);
  }

  /**
   * Sends requests at the fixed rate without waiting for replies. Returns their latencies in milliseconds. They count
   * from when a request was due, so that a pause shows in all requests that it delays.
   */
  async pace(mix: Mix, isDone: (elapsedMs: number) => boolean): Promise<readonly number[]> {
    const latencies: number[] = [];
    const requests: Promise<unknown>[] = [];
    const errors: unknown[] = [];
    const startedAt = performance.now();
    for (let dueMs = 0; errors.length === 0 && !isDone(dueMs); dueMs += 1_000 / FIXED_RATE) {
      const dueAt = startedAt + dueMs;
      while (performance.now() < dueAt) await sleep(1);
      requests.push(
        this.#request(mix, requests.length).then(
          () => latencies.push(performance.now() - dueAt),
          (error) => errors.push(error),
        ),
      );
    }
    await Promise.all(requests);
    if (errors.length > 0) throw errors[0];
    return latencies;
  }

  /** Overwrites every other key of a sample. Returns a function that checks that the whole sample has survived. */
  async writeSample(version: number): Promise<() => Promise<void>> {
    const count = Math.min(SAMPLED_KEYS, this.#keys);
    const forEachKey = (work: (key: number, isOverwritten: boolean) => Promise<unknown>) =>
      forEachConcurrently(count, IN_FLIGHT, (index) =>
        work(Math.floor((index * this.#keys) / count), index % 2 === 0),
      );
    await forEachKey(async (key, isOverwritten) => isOverwritten && this.set(key, version));
    return () =>
      forEachKey(async (key, isOverwritten) => {
        const value = await this.client(key).get(key);
        if (value === undefined || !this.#valueOf(key, isOverwritten ? version : 0).equals(value))
          throw new Error(`an acknowledged write of key ${key} is lost`);
      });
  }

  async #request(mix: Mix, index: number): Promise<void> {
    const key = this.#chooseKey(randomFraction());
    if (randomFraction() < MIXES[mix]) {
      await this.client(index).set(key, this.#valueOf(key));
      return;
    }
    const value = await this.client(index).get(key);
    if (value?.length !== this.#template.length) throw new Error(`the value of key ${key} is lost`);
  }

  #valueOf(key: number, version = 0): Buffer {
    const value = Buffer.from(this.#template);
    value.writeUInt32BE(key);
    value.writeUInt32BE(version, VERSION_OFFSET);
    return value;
  }
}
