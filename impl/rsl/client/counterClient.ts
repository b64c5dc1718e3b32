/**
 * # A client of a replicated counter
 *
 *     const counter = await CounterClient.connect('MyCounter.IronRSLCounter.service.txt');
 *     const count = await counter.increment();
 *     counter.close();
 *
 * Follows src/IronRSLCounterClient of IronFleet.
 */

import { UnexpectedReplyError } from '../../client/errors.ts';
import { u64Exact } from '../../framework/marshal.ts';
import type { ConnectOptions, SubmitOptions } from './client.ts';
import { RslClient } from './client.ts';

/** The counter's only request: eight zero bytes. */
export const INCREMENT = new Uint8Array(8);

/** Decodes a reply. Returns `undefined` if it is malformed. */
export const readCount = (reply: Uint8Array): bigint | undefined =>
  reply.length === 8 ? u64Exact.read({ bytes: reply, at: 0 }) : undefined;

export class CounterClient {
  readonly client: RslClient;

  constructor(client: RslClient) {
    this.client = client;
  }

  /** As {@link RslClient.connect}. */
  static async connect(
    service: Parameters<typeof RslClient.connect>[0],
    options?: ConnectOptions,
  ): Promise<CounterClient> {
    return new CounterClient(await RslClient.connect(service, options));
  }

  /** Increments the counter and returns the new value, modulo 2⁶⁴. */
  async increment(options?: SubmitOptions): Promise<bigint> {
    const reply = await this.client.submit(INCREMENT, options);
    const count = readCount(reply);
    if (count !== undefined) return count;
    throw new UnexpectedReplyError(
      `The reply is not a count: ${reply.length} bytes instead of eight; is it another service?`,
    );
  }

  close(): void {
    this.client.close();
  }
}
