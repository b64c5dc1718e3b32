/**
 * # Farewells
 *
 * How a connection ends whose peer must still read something. To close a socket that has received
 * more than was read from it can cost the peer what was written last; so it is read until the peer
 * has gone too.
 */
import type { Socket } from 'node:net';
import { joinFrames } from './frame.ts';
import { encodeHello, GreetingReader, isGreeting, MAX_GREETING_FRAME } from './hello.ts';
import type { Opened } from './opening.ts';
import type { TransportLimits } from './transportLimits.ts';

/** Ends a connection after what has been written. The caller must go on reading from it. */
export function endGently(
  socket: Socket,
  limits: TransportLimits,
  end = (): void => void socket.end(),
): void {
  const timer = setTimeout(() => socket.destroy(), limits.closingMs);
  socket.once('close', () => clearTimeout(timer));
  end();
  socket.resume();
}

/** Refused peers that have a moment to greet: those who do are told the reason. */
export class Farewells {
  readonly #limits: TransportLimits;
  readonly #sockets = new Set<Socket>();

  constructor(limits: TransportLimits) {
    this.#limits = limits;
  }

  /** Closes the connection, after telling the peer why if it greets. */
  refuse({ socket, reader }: Opened, refusal: string): void {
    socket.on('error', () => {}); // What goes wrong from here on changes nothing.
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
    const greetings = new GreetingReader();
    const read = (): void => {
      for (let frame = reader.next(); frame !== undefined; frame = reader.next()) {
        if (!isGreeting(frame)) {
          socket.destroy();
          return;
        }
        if (greetings.read(frame) === undefined) continue;
        socket.off('data', onData);
        for (const piece of joinFrames(encodeHello({ refusal }))) socket.write(piece);
        endGently(socket, this.#limits);
        return;
      }
      if (reader.failure !== undefined) socket.destroy();
    };
    const onData = (chunk: Uint8Array): void => {
      reader.feed(chunk);
      read();
    };
    reader.limit = MAX_GREETING_FRAME;
    socket.on('data', onData);
    read(); // What came together with the handshake.
  }

  close(): void {
    for (const socket of this.#sockets) socket.destroy();
  }
}
