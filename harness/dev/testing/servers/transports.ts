/**
 * # A fixture for transport tests
 *
 * Runs a service's servers in this process on ephemeral ports, with raw peers that can send them arbitrary bytes.
 * {@link TransportFixture.close} closes everything that was opened.
 */

import { once } from 'node:events';
import { createServer, connect as dial, type Server, type Socket } from 'node:net';
import type { ReceivedPacket } from '../../../../impl/framework/io.ts';
import type {
  PrivateIdentity,
  ServerIdentity,
  ServiceIdentity,
} from '../../../../impl/identity/identity.ts';
import type { KeyKind } from '../../../../impl/identity/keyKinds.ts';
import {
  type ClientTransportOptions,
  type ServerTransportOptions,
  Transport,
} from '../../../../impl/network/transport.ts';
import { encodeFrame } from '../../../../impl/network/wire/frame.ts';
import { testCredentials } from './testKeys.ts';

export const makeIdentities = (count: number, kind?: KeyKind): Promise<PrivateIdentity[]> =>
  Promise.all(
    Array.from({ length: count }, async (_, index) => {
      const credentials = await testCredentials(`Test.Transport.server${index + 1}`, kind);
      return { ...credentials, host: '127.0.0.1', port: 0 };
    }),
  );

type Mutable<T> = { -readonly [Key in keyof T]: T[Key] };

/** A service and the transports and sockets that a test opens in it. */
export class TransportFixture {
  readonly identities: readonly PrivateIdentity[];
  readonly service: ServiceIdentity;
  readonly log: string[] = [];
  readonly #transports: Transport[] = [];
  readonly #sockets: Socket[] = [];
  readonly #listeners: Server[] = [];
  /** The service's servers. A port is 0 until {@link start} or {@link assignFreePort} sets it. */
  readonly #servers: Mutable<ServerIdentity>[];

  constructor(identities: readonly PrivateIdentity[], useSsl: boolean) {
    this.identities = identities;
    this.#servers = identities.map(({ pkcs12: _, ...server }) => server);
    const servers = this.#servers;
    this.service = { friendlyName: 'Test', serviceType: 'Transport', servers, useSsl };
  }

  /** Starts the server with this index. */
  async start(index: number, options: Partial<ServerTransportOptions> = {}): Promise<Transport> {
    const { service } = this;
    const me = this.identities[index] as PrivateIdentity;
    const server = this.#server(index);
    const log = (line: string) => this.log.push(line);
    const transport = await Transport.start({ service, me, port: server.port, log, ...options });
    server.port = transport.port ?? 0;
    this.#transports.push(transport);
    return transport;
  }

  startAll(options: Partial<ServerTransportOptions> = {}): Promise<Transport[]> {
    return Promise.all(this.identities.map((_, index) => this.start(index, options)));
  }

  client(options: Pick<ClientTransportOptions, 'me'> & Partial<ClientTransportOptions>): Transport {
    const transport = Transport.connect({ service: this.service, ...options });
    this.#transports.push(transport);
    return transport;
  }

  /** Renames a server in the service, so that its name differs from its certificate's. */
  rename(index: number, friendlyName: string): void {
    this.#server(index).friendlyName = friendlyName;
  }

  /** Assigns the server a port that has no listener yet. */
  async assignFreePort(index: number): Promise<void> {
    const server = await this.listen(index, () => {});
    server.close();
    await once(server, 'close');
  }

  /** Replaces the server with a raw TCP listener. */
  async listen(index: number, accept: (socket: Socket) => void): Promise<Server> {
    const server = createServer((socket) => accept(this.#track(socket)));
    this.#listeners.push(server);
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    const address = server.address();
    this.#server(index).port = typeof address === 'object' && address ? address.port : 0;
    return server;
  }

  /** Opens a raw TCP connection to a server. */
  async dial(transport: Transport): Promise<Socket> {
    const socket = this.#track(dial({ host: '127.0.0.1', port: transport.port ?? 0 }));
    await once(socket, 'connect');
    return socket;
  }

  /** Opens a raw connection and claims `key`, as peers without TLS do. */
  async dialAs(key: Uint8Array, transport: Transport): Promise<Socket> {
    const socket = await this.dial(transport);
    socket.write(encodeFrame(key));
    return socket;
  }

  async close(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    for (const listener of this.#listeners) listener.close();
    await Promise.all(this.#transports.map((transport) => transport.close()));
  }

  #server(index: number): Mutable<ServerIdentity> {
    const server = this.#servers[index];
    if (server === undefined) throw new Error(`there is no server ${index}`);
    return server;
  }

  #track(socket: Socket): Socket {
    socket.on('error', () => {});
    this.#sockets.push(socket);
    return socket;
  }
}

/** Sends `text` and flushes. */
export function sendText(from: Transport, dst: string, text: string): void {
  from.send(dst, Buffer.from(text));
  from.flush();
}

export const textOf = (packet: ReceivedPacket): string => Buffer.from(packet.bytes).toString();

/** Polls until `condition` holds. Only the test's timeout limits the wait. */
export async function until(condition: () => boolean): Promise<void> {
  while (!condition()) await new Promise((resolve) => setTimeout(resolve, 2));
}

/** Waits until the socket closes, for any reason. */
export const untilClosed = (socket: Socket): Promise<void> => until(() => socket.closed);

/** Waits for the next packet. */
export async function nextPacket(transport: Transport): Promise<ReceivedPacket> {
  await until(() => transport.waiting > 0);
  const packet = transport.receive();
  if (packet === undefined) throw new Error('a packet was waiting and cannot be received');
  return packet;
}
