/** # A client of a replicated key-value store */
import type { Text } from '../../apps/messages.ts';
import {
  FateUnknownError,
  formatStoreLimit,
  RequestRefusedError,
  UnexpectedReplyError,
} from '../../client/errors.ts';
import type { ConnectOptions, SubmitOptions } from './client.ts';
import { RslClient } from './client.ts';
import {
  deleteRequest,
  getRequest,
  type KeyValueReply,
  LIMITS_TEXT,
  readKeyValueReply,
  setRequest,
} from './keyValueMessages.ts';

/**
 * A client of IronFleet's original key-value service, the service type `IronRSLKV`. Prefer {@link StoreClient} unless
 * you need that type.
 *
 * Keys and values are text, passed as strings or as UTF-8 bytes. Any request may throw a {@link RequestError}.
 *
 * @example
 * const store = await KvClient.connect('My.IronRSLKV.service.txt');
 * await store.set('colour', 'blue');
 * console.log(await store.get('colour'));
 * store.close();
 */
export class KvClient {
  /** The underlying connection, which has the counters and knows the leader. */
  readonly client: RslClient;
  #writeCount = 0;

  /** Wraps a connected client. */
  constructor(client: RslClient) {
    this.client = client;
  }

  /** Connects as {@link RslClient.connect} does. */
  static async connect(
    service: Parameters<typeof RslClient.connect>[0],
    options?: ConnectOptions,
  ): Promise<KvClient> {
    return new KvClient(await RslClient.connect(service, options));
  }

  /** Returns the key's value, or `undefined` if the key does not exist. */
  async get(key: Text, options?: SubmitOptions): Promise<string | undefined> {
    const request = getRequest(key);
    const earlierWrites = this.#writeCount;
    for (;;) {
      try {
        const reply = await this.#submit(request, { ...options, reads: true });
        if (reply.type === 'getFound') return reply.value;
        if (reply.type === 'getUnfound') return undefined;
        throw unexpected('get', reply);
      } catch (error) {
        // A read can be repeated, unless it might then see a write that was called after it.
        if (!(error instanceof FateUnknownError) || this.#writeCount > earlierWrites) throw error;
      }
    }
  }

  /**
   * Sets a key. Throws a {@link RequestRefusedError} if the store is full and the value does not fit. Replacing a value
   * with one of at most the same length still succeeds.
   */
  async set(key: Text, value: Text, options?: SubmitOptions): Promise<void> {
    this.#writeCount++;
    const reply = await this.#submit(setRequest(key, value), options);
    if (reply.type === 'setFailure') {
      throw new RequestRefusedError(
        `The store is full: the value was not set; delete keys to free space${formatStoreLimit(this.client.storeBytes)}`,
      );
    }
    if (reply.type !== 'setSuccess') throw unexpected('set', reply);
  }

  /** Deletes a key. Returns true if it existed. */
  async delete(key: Text, options?: SubmitOptions): Promise<boolean> {
    this.#writeCount++;
    const reply = await this.#submit(deleteRequest(key), options);
    if (reply.type === 'deleteFound') return true;
    if (reply.type === 'deleteUnfound') return false;
    throw unexpected('delete', reply);
  }

  /** Closes all connections. Pending requests fail. */
  close(): void {
    this.client.close();
  }

  async #submit(request: Uint8Array, options: SubmitOptions | undefined): Promise<KeyValueReply> {
    const bytes = await this.client.submit(request, options);
    const reply = readKeyValueReply(bytes);
    if (reply === undefined) {
      throw new UnexpectedReplyError(
        `The reply is not from a key-value store: ${bytes.length} bytes; is it another service?`,
      );
    }
    if (reply.type === 'invalidRequest') {
      throw new RequestRefusedError(
        `The store rejected the request: a key or a value is too long (${LIMITS_TEXT})`,
      );
    }
    return reply;
  }
}

const unexpected = (request: string, { type }: KeyValueReply): UnexpectedReplyError =>
  new UnexpectedReplyError(`A ${request} was answered with ${type}; is it another service?`);
