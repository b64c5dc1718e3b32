/**
 * # Sending ahead
 *
 * A host forwards a long request to the other servers, and all later requests wait until they have it. So the request is
 * sent to them first, while the host keeps serving other clients.
 */
import type { ServerPeer } from './serverPeer.ts';

/** How long bytes that were sent ahead are kept for the host's message. */
const RETENTION_MS = 1000;

/** How long the slower half of the servers is waited for, at most. */
const MAX_STRAGGLER_MS = 20;

/**
 * Sends `bytes` ahead to the peers. Returns false if none accepts them. Calls `onShared` when all have them, or soon
 * after half of them have.
 */
export function shareAhead(
  bytes: Uint8Array,
  peers: readonly Pick<ServerPeer, 'sendAhead'>[],
  onShared: () => void,
): boolean {
  const startedAt = performance.now();
  const discards: (() => void)[] = [];
  let deliveredCount = 0;
  let isShared = false;
  let timer: NodeJS.Timeout | undefined;
  const finish = (): void => {
    if (isShared) return;
    isShared = true;
    clearTimeout(timer);
    onShared();
    setTimeout(() => {
      for (const discard of discards) discard();
    }, RETENTION_MS).unref();
  };
  const onDelivered = (): void => {
    deliveredCount++;
    if (deliveredCount === discards.length) finish();
    else if (deliveredCount === Math.ceil(discards.length / 2))
      timer = setTimeout(finish, Math.min(performance.now() - startedAt, MAX_STRAGGLER_MS));
  };
  for (const peer of peers) {
    const discard = peer.sendAhead(bytes, onDelivered);
    if (discard !== undefined) discards.push(discard);
  }
  return discards.length > 0;
}
