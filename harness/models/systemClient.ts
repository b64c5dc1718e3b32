/** # The typed client of a described system */
import type { ConnectionOptions, SubmitOptions } from '../../impl/client/caller.ts';
import type { ServerClient } from '../../impl/client/serverClient.ts';
import type { ServiceIdentity } from '../../impl/identity/identity.ts';
import { layoutOf } from '../../impl/network/wire/messageLayout.ts';
import { UsageError } from '../../impl/support/usageError.ts';
import type { AnyMessage, MessageOf, Messages } from '../../spec/framework/support/messages.ts';
import type { AnyDescription } from './description.ts';
import { replyPredicate, serviceTypeOf } from './serving.ts';
import { type WireFormat, wireFormatOf } from './wireFormat.ts';

const DEFAULT_TIMEOUT_MS = 30_000;

/** The options for connecting to a described system. See the example of {@link SystemClient}. */
export interface SystemClientOptions
  extends Pick<ConnectionOptions, 'connectTimeout' | 'signal' | 'log' | 'key'> {
  /** Default request timeout, in milliseconds: 30,000. `Infinity` waits indefinitely. */
  readonly timeout?: number | undefined;
}

/**
 * A client of the servers that `ironfleet serve` runs. Like the clients in campaigns, it has one request in flight, and
 * resends it to the servers in turn until `clients.answers` accepts a message.
 *
 * @example
 * const messages = defineMessages({ take: { id: 'number' }, ticket: { id: 'number', number: 'number' } });
 *
 * async function printTicket(system: { description: { messages: typeof messages } }) {
 *   const client = await SystemClient.connect(system, 'My.Tickets.service.txt', { timeout: 5000 });
 *   try {
 *     const reply = await client.submit({ type: 'take', id: 1 });
 *     if (reply.type === 'ticket') console.log(reply.number);
 *   } finally {
 *     client.close();
 *   }
 * }
 */
export class SystemClient<M extends Messages> {
  readonly #client: ServerClient;
  readonly #description: AnyDescription;
  readonly #wire: WireFormat;
  readonly #timeout: number;

  private constructor(client: ServerClient, description: AnyDescription, timeout: number) {
    this.#client = client;
    this.#description = description;
    this.#wire = wireFormatOf(description);
    this.#timeout = timeout;
  }

  /**
   * Connects to the servers in a service file. `system` is the result of {@link defineSystem}, and must have `clients`.
   * Throws a {@link ServiceUnreachableError} if no server is reachable, or if their message tables conflict with this one.
   */
  static async connect<M extends Messages>(
    system: { readonly description: { readonly messages: M } },
    service: ServiceIdentity | string,
    { timeout = DEFAULT_TIMEOUT_MS, ...options }: SystemClientOptions = {},
  ): Promise<SystemClient<M>> {
    const description = system?.description as AnyDescription | undefined;
    if (description?.clients === undefined) {
      throw new UsageError(
        'The first argument must be a system from `defineSystem` that has `clients`',
      );
    }
    // Loaded lazily, since checks need no network code.
    const { ServerClient } = await import('../../impl/client/serverClient.ts');
    const { readServiceIdentity, requireServiceType } = await import(
      '../../impl/identity/identity.ts'
    );
    const { name, clients } = description;
    const wire = wireFormatOf(description);
    const identity = typeof service === 'string' ? readServiceIdentity(service) : service;
    requireServiceType(identity, serviceTypeOf(name));
    const client = await ServerClient.open(identity, replyPredicate(wire, clients), {
      ...options,
      messages: wire.table && layoutOf(wire.table),
    });
    return new SystemClient(client, description, timeout);
  }

  /**
   * Sends a request after all earlier ones have ended, and resolves to its reply. The timeout includes that wait. Throws
   * a {@link RequestError} if there is no reply, and a RangeError if the description does not allow the request.
   */
  async submit(
    request: MessageOf<M>,
    { timeout = this.#timeout, signal }: SubmitOptions = {},
  ): Promise<MessageOf<M>> {
    const { clients, strangers } = this.#description;
    const { encode, decode } = this.#wire;
    const bytes = encode(request as AnyMessage);
    if (!strangers && clients?.sends?.includes(request.type) === false) {
      throw new RangeError(
        `cannot send \`${String(request.type)}\`: \`clients.sends\` has only ${clients.sends.join(', ')}`,
      );
    }
    return decode(await this.#client.ask(bytes, { timeout, signal })) as MessageOf<M>;
  }

  /** Closes all connections. Pending requests fail. */
  close(): void {
    this.#client.close();
  }
}
