/**
 * # A client of a replicated counter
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

/**
 * A client of the replicated counter, the service type `IronRSLCounter`.
 *
 * @example
 * const counter = await CounterClient.connect('My.IronRSLCounter.service.txt');
 * console.log(await counter.increment());
 * counter.close();
 */
export class CounterClient {
  /** The underlying connection, which has the counters and knows the leader. */
  readonly client: RslClient;

  /** Wraps a connected client. */
  constructor(client: RslClient) {
    this.client = client;
  }

  /** Connects as {@link RslClient.connect} does. */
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

  /** Closes all connections. Pending requests fail. */
  close(): void {
    this.client.close();
  }
}
