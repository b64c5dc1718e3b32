/**
 * # The original IronFleet's transport
 *
 * Shared by the reproductions of the original clients: connections to all servers under a fresh key, and framing. It
 * shares only key generation with the implementation.
 *
 * Follows Common/Native/IoFramework.cs of IronFleet.
 */
import { once } from 'node:events';
import { connect as connectTcp, type Socket } from 'node:net';
import { connect as connectTls, createSecureContext } from 'node:tls';
import type { ServerIdentity, ServiceIdentity } from '../../../../impl/identity/identity.ts';
import { testCredentials } from '../servers/testKeys.ts';

/** Encodes a big-endian 64-bit integer. */
export const word = (n: number | bigint): Buffer => {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64BE(BigInt(n));
  return bytes;
};
/** Prefixes `payload` with its length. */
export const framed = (payload: Uint8Array): Buffer =>
  Buffer.concat([word(payload.length), payload]);

/** Connections to all servers, in their order, and the public key they were made with. */
interface OpenConnections {
  readonly publicKey: Uint8Array;
  readonly sockets: readonly Socket[];
}

export async function connectToAll(service: ServiceIdentity): Promise<OpenConnections> {
  const me = await testCredentials();
  const context = createSecureContext({ pfx: Buffer.from(me.pkcs12), passphrase: '' });
  const open = async ({ host, port, friendlyName }: ServerIdentity): Promise<Socket> => {
    if (!service.useSsl) {
      const socket = connectTcp({ host, port });
      await once(socket, 'connect');
      socket.write(framed(me.publicKey));
      return socket;
    }
    const socket = connectTls({
      host,
      port,
      secureContext: context,
      servername: friendlyName,
      rejectUnauthorized: false,
    });
    await once(socket, 'secureConnect');
    return socket;
  };
  const sockets = await Promise.all(service.servers.map(open));
  return { publicKey: me.publicKey, sockets };
}

/** Calls back with the frames that each received chunk completes. Connection errors are ignored. */
export function onFrames(socket: Socket, callback: (frames: readonly Buffer[]) => void): void {
  let buffered = Buffer.alloc(0);
  socket.on('error', () => {});
  socket.on('data', (chunk: Buffer) => {
    const frames: Buffer[] = [];
    buffered = Buffer.concat([buffered, chunk]);
    while (buffered.length >= 8 && buffered.length >= 8 + Number(buffered.readBigUInt64BE())) {
      const end = 8 + Number(buffered.readBigUInt64BE());
      frames.push(buffered.subarray(8, end));
      buffered = buffered.subarray(end);
    }
    callback(frames);
  });
}

export abstract class OriginalConnections {
  readonly sockets: readonly Socket[];
  protected readonly publicKey: Uint8Array;
  #onData = (): void => {};

  protected constructor({ publicKey, sockets }: OpenConnections) {
    this.sockets = sockets;
    this.publicKey = publicKey;
    for (const [from, socket] of sockets.entries()) {
      onFrames(socket, (frames) => {
        for (const bytes of frames) this.onMessage(from, bytes);
        this.#onData();
      });
    }
  }

  close(): void {
    for (const socket of this.sockets) socket.destroy();
  }

  protected abstract onMessage(from: number, bytes: Buffer): void;

  /** Waits up to `ms` for data from any server. Returns false on timeout. */
  protected waitForData(ms: number): Promise<boolean> {
    return new Promise((resolve) => {
      const timer = setTimeout(() => resolve(false), ms);
      this.#onData = () => {
        clearTimeout(timer);
        resolve(true);
      };
    });
  }
}
