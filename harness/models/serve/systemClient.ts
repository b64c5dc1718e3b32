/** # The typed client of a described system */

import type { ConnectionOptions, SubmitOptions } from '../../../impl/client/caller.ts';
import type { ServerClient } from '../../../impl/client/serverClient.ts';
import type { ServiceIdentity } from '../../../impl/identity/identity.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import type { AnyMessage, MessageOf, Messages } from '../../../spec/framework/support/messages.ts';
import { checkAccepted } from '../compile/clients.ts';
import type { CompiledSystem } from '../compile/compiledSystem.ts';
import { openClient, serviceTypeOf } from './serving.ts';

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
  readonly #system: CompiledSystem;
  readonly #timeout: number;

  private constructor(client: ServerClient, system: CompiledSystem, timeout: number) {
    this.#client = client;
    this.#system = system;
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
    const compiled: CompiledSystem | undefined = Object(system).compiled;
    if (compiled?.clients === undefined) {
      throw new UsageError(
        'The first argument must be a system from `defineSystem` that has `clients`',
      );
    }
    // Loaded lazily, since checks need no network code.
    const { readServiceIdentity, requireServiceType } = await import(
      '../../../impl/identity/identity.ts'
    );
    const { name, codec, clients } = compiled;
    const identity = typeof service === 'string' ? readServiceIdentity(service) : service;
    requireServiceType(identity, serviceTypeOf(name));
    return new SystemClient(await openClient(codec, clients, identity, options), compiled, timeout);
  }

  /**
   * Sends a request after all earlier ones have ended, and resolves to its reply. The timeout includes that wait. Throws
   * a {@link RequestError} if there is no reply, and a RangeError if the description does not allow the request.
   */
  async submit(
    request: MessageOf<M>,
    { timeout = this.#timeout, signal }: SubmitOptions = {},
  ): Promise<MessageOf<M>> {
    const { encode, decode } = this.#system.codec;
    const bytes = encode(request as AnyMessage);
    const refused = checkAccepted(request as AnyMessage, this.#system.externalTypes);
    if (refused !== undefined) throw new RangeError(`cannot send ${refused}`);
    return decode(await this.#client.ask(bytes, { timeout, signal })) as MessageOf<M>;
  }

  /** Closes all connections. Pending requests fail. */
  close(): void {
    this.#client.close();
  }
}
