/**
 * # Stub servers
 *
 * Stubs of replicas on loopback. The leader answers each request with a text that names the server and the request. The
 * other servers never reply. Nothing is replicated.
 */

import { byteArray, marshal, parse, tuple, u64 } from '../../../../impl/framework/marshal.ts';
import {
  fingerprint,
  type PrivateIdentity,
  type ServiceIdentity,
} from '../../../../impl/identity/identity.ts';
import { signService } from '../../../../impl/identity/signService.ts';
import type { Transport } from '../../../../impl/network/transport.ts';
import type { TransportLimits } from '../../../../impl/network/transportLimits.ts';
import { TransportFixture } from './transports.ts';

/** Requests and replies have the same layout and differ only in their case tag. */
const message = tuple({ case: u64, number: u64, bytes: byteArray(Number.POSITIVE_INFINITY) });
const REQUEST = 0;
const REPLY = 6;

export class StubServers {
  /** The index of the server that replies. */
  leader = 0;
  readonly #bench: TransportFixture;
  readonly #transports: (Transport | undefined)[] = [];
  readonly #requests: string[][];
  readonly #limits: Partial<TransportLimits>;
  readonly #founders: number;

  private constructor(
    identities: readonly PrivateIdentity[],
    useSsl: boolean,
    limits: Partial<TransportLimits>,
    founders: number,
  ) {
    this.#founders = founders;
    this.#limits = limits;
    this.#bench = new TransportFixture(identities, useSsl);
    this.#requests = identities.map(() => []);
  }

  /** Starts the first `founders` servers. Any others can join later; the last identity is then the administrator's. */
  static async start(
    identities: readonly PrivateIdentity[],
    useSsl: boolean,
    limits: Partial<TransportLimits> = {},
    founders = identities.length,
  ): Promise<StubServers> {
    const servers = new StubServers(identities, useSsl, limits, founders);
    for (let server = 0; server < founders; server++) await servers.restart(server);
    return servers;
  }

  get service(): ServiceIdentity {
    const { service } = this.#bench;
    if (this.#founders === service.servers.length) return service;
    const servers = service.servers.slice(0, this.#founders);
    return { ...service, servers, administrators: service.servers.slice(-1) };
  }

  /** Announces membership change `number`, after which `members` are the members. The file may have a `wrongPort` for the last. */
  reconfigure(number: number, members: readonly number[], wrongPort?: number): void {
    const { service } = this;
    const all = this.#bench.service.servers.map((server, index) => ({ ...server, number: index }));
    const servers = all.filter((_, index) => members.includes(index));
    if (wrongPort !== undefined) Object.assign(servers.at(-1) ?? {}, { port: wrongPort });
    const change = { number, first: fingerprint(service), founders: this.#founders };
    const administrator = this.#bench.identities.at(-1) as PrivateIdentity;
    const { text } = signService({ ...service, servers, change }, service, administrator);
    for (const transport of this.#transports) transport?.flow.meet(Buffer.from(text), true);
  }

  /** The number of open connections of all running servers, including those between servers. */
  get connections(): number {
    return this.#transports.reduce((sum, transport) => {
      const { connectionsOpened = 0, connectionsClosed = 0 } = transport?.counters ?? {};
      return sum + connectionsOpened - connectionsClosed;
    }, 0);
  }

  /** Returns the requests that a server has received so far. */
  requestsTo(server: number): readonly string[] {
    return this.#requests[server] ?? [];
  }

  portOf(server: number): number {
    return this.#transports[server]?.port ?? 0;
  }

  async stop(server: number): Promise<void> {
    const transport = this.#transports[server];
    this.#transports[server] = undefined;
    await transport?.close();
  }

  /** Starts a server, reusing its port if it has run before. */
  async restart(server: number): Promise<void> {
    const transport = await this.#bench.start(server, {
      service: this.service,
      limits: { closingMs: 0, ...this.#limits },
      terms: { parameters: {}, warn: () => {} },
    });
    this.#transports[server] = transport;
    transport.announce.host({ health: () => ({ leads: Number(server === this.leader) }) });
    transport.onWaiting = () => setImmediate(() => this.#answer(server, transport));
  }

  close(): Promise<void> {
    return this.#bench.close();
  }

  #answer(server: number, transport: Transport): void {
    for (let packet = transport.receive(); packet; packet = transport.receive()) {
      const request = parse(message, packet.bytes);
      if (request?.case !== REQUEST)
        throw new Error('a client sent a message that is not a request');
      const text = Buffer.from(request.bytes).toString();
      this.#requests[server]?.push(text);
      if (this.leader !== server) continue;
      const bytes = Buffer.from(`server ${server} processed ${text}`);
      const { number } = request;
      transport.send(packet.src, marshal(message, { case: REPLY, number, bytes }));
    }
    transport.flush();
  }
}
