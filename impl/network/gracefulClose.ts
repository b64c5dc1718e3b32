/**
 * # Closing connections gracefully
 *
 * Closing a socket with unread input can make the peer lose the data written last. So if the peer still has something
 * to read, the socket is drained until the peer closes too.
 */
import type { Socket } from 'node:net';
import { joinFrames } from './frame.ts';
import { encodeHello, HelloReader, isHello, MAX_HELLO_FRAME } from './hello.ts';
import type { IdentifiedSocket } from './pendingConnection.ts';
import type { TransportLimits } from './transportLimits.ts';

/** Closes a connection after its pending writes. The caller must keep reading from it. */
export function closeGracefully(
  socket: Socket,
  limits: TransportLimits,
  end = (): void => void socket.end(),
): void {
  const timer = setTimeout(() => socket.destroy(), limits.closingMs);
  socket.once('close', () => clearTimeout(timer));
  end();
  socket.resume();
}

/** Keeps rejected peers connected briefly, so that any that send a hello can be sent the reason. */
export class RejectedConnections {
  readonly #limits: TransportLimits;
  readonly #sockets = new Set<Socket>();

  constructor(limits: TransportLimits) {
    this.#limits = limits;
  }

  /** Closes the connection. If the peer sends a hello in time, replies with the reason first. */
  reject({ socket, reader }: IdentifiedSocket, reason: string): void {
    socket.on('error', () => {}); // Errors no longer matter.
    if (this.#sockets.size >= this.#limits.refusals) {
      socket.destroy();
      return;
    }
    this.#sockets.add(socket);
    const timer = setTimeout(() => socket.destroy(), this.#limits.greetingMs);
    socket.once('close', () => {
      clearTimeout(timer);
      this.#sockets.delete(socket);
    });
    const helloReader = new HelloReader();
    const read = (): void => {
      for (let frame = reader.next(); frame !== undefined; frame = reader.next()) {
        if (!isHello(frame)) {
          socket.destroy();
          return;
        }
        if (helloReader.read(frame) === undefined) continue;
        socket.off('data', onData);
        for (const buffer of joinFrames(encodeHello({ refusal: reason }))) socket.write(buffer);
        closeGracefully(socket, this.#limits);
        return;
      }
      if (reader.failure !== undefined) socket.destroy();
    };
    const onData = (chunk: Uint8Array): void => {
      reader.feed(chunk);
      read();
    };
    reader.limit = MAX_HELLO_FRAME;
    socket.on('data', onData);
    read(); // Frames may have arrived with the handshake.
  }

  close(): void {
    for (const socket of this.#sockets) socket.destroy();
  }
}
