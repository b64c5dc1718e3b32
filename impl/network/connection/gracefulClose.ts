/**
 * # Closing connections gracefully
 *
 * Closing a socket with unread input can make the peer lose the data written last. So if the peer still has something
 * to read, the socket is drained until the peer closes too.
 */
import type { Socket } from 'node:net';
import type { TransportLimits } from '../transportLimits.ts';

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
