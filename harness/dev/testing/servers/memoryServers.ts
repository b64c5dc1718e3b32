/** # Servers that clients reach without a network, for tests with fake timers */
import { Duplex } from 'node:stream';
import { onTestFinished, vi } from 'vitest';
import { ServerLink } from '../../../../impl/client/serverLink.ts';
import { ServerLinks } from '../../../../impl/client/serverLinks.ts';
import { changedService } from '../../../../impl/identity/createServer.ts';
import type { ServerIdentity, ServiceIdentity } from '../../../../impl/identity/identity.ts';
import { signService } from '../../../../impl/identity/signService.ts';
import type { IdentifiedSocket } from '../../../../impl/network/connection/pendingConnection.ts';
import { encodeFrame, FrameReader } from '../../../../impl/network/wire/frame.ts';
import {
  encodeHello,
  type Hello,
  HelloReader,
  isHello,
} from '../../../../impl/network/wire/hello.ts';
import { testCredentials } from './testKeys.ts';

export const ADMINISTRATOR = await testCredentials('admin');

/** The last one is not a member yet. */
export const SERVERS: readonly ServerIdentity[] = await Promise.all(
  [1, 2, 3, 4].map(async (port) => {
    const { pkcs12: _, ...key } = await testCredentials(`server${port}`);
    return { ...key, host: '127.0.0.1', port };
  }),
);

export const SERVICE: ServiceIdentity = {
  friendlyName: 'My',
  serviceType: 'IronRSLStore',
  useSsl: true,
  servers: SERVERS.slice(0, 3),
  administrators: [ADMINISTRATOR],
};

/** Returns the signed service file after one change of members. */
export function fileWithMembers(...members: readonly number[]): string {
  const servers = new Map([...SERVERS.entries()].filter(([index]) => members.includes(index)));
  return signService(changedService(SERVICE, 1, servers), SERVICE, ADMINISTRATOR).text;
}

class MemoryServer {
  /** The answer to each hello. Without one, the server is silent. */
  hello: Hello | undefined = {};
  clientHello: Hello | undefined;
  isDown = false;
  readonly received: Uint8Array[] = [];
  /** The client's end of the latest connection. */
  socket: Duplex | undefined;

  send(...frames: readonly Uint8Array[]): void {
    for (const frame of frames) this.socket?.push(encodeFrame(frame));
  }

  sendHello(hello: Hello | undefined): void {
    this.hello = hello;
    if (hello !== undefined) this.send(...encodeHello(hello));
  }

  stop(): void {
    this.isDown = true;
    this.socket?.destroy();
  }

  accept(link: ServerLink, peer: string): void {
    if (this.isDown) {
      link.failed({ reason: 'unreachable', detail: 'down', address: 'memory' });
      return;
    }
    const reader = new FrameReader(2 ** 20);
    const write = (chunk: Buffer, _: string, done: () => void): void => {
      reader.feed(Buffer.from(chunk));
      for (let frame = reader.next(); frame !== undefined; frame = reader.next()) {
        if (isHello(frame)) {
          this.clientHello = hellos.read(frame);
          if (this.clientHello) queueMicrotask(() => this.sendHello(this.hello));
        } else this.received.push(frame);
      }
      done();
    };
    const hellos = new HelloReader();
    const socket = new Duplex({ read() {}, write });
    this.socket = Object.assign(socket, { destroySoon: () => socket.destroy() });
    link.opened({
      socket,
      reader: new FrameReader(0),
      peer,
      address: 'memory',
    } as IdentifiedSocket);
  }
}

/** Until the test ends, a client that dials one of `SERVERS` reaches its counterpart in the result. */
export function memoryServers(): readonly MemoryServer[] {
  const servers = SERVERS.map(() => new MemoryServer());
  const identities = new Map<ServerLink, ServerIdentity>();
  const addServer = vi.spyOn(ServerLinks.prototype, 'addServer');
  const dial = vi.spyOn(ServerLink.prototype, 'dial').mockImplementation(function (
    this: ServerLink,
  ) {
    // A link first dials while it is being added.
    const identity = identities.get(this) ?? (addServer.mock.lastCall?.[0] as ServerIdentity);
    identities.set(this, identity);
    queueMicrotask(() => servers[identity.port - 1]?.accept(this, identity.endPoint));
  });
  onTestFinished(() => {
    for (const link of identities.keys()) link.retire();
    for (const spy of [addServer, dial]) spy.mockRestore();
  });
  return servers;
}
