/** # Classes of the transport with the members of earlier releases. Only deprecated import paths export them. */
import { Inboxes as CurrentInboxes, type Inbox } from '../../impl/network/inboxes.ts';
import { PeerTransfers as CurrentTransfers } from '../../impl/network/peerTransfers.ts';

/** A message counts as long once this much of it is buffered. */
const LONG_BYTES = 128 * 1024;
/** The longest expected gaps between two long messages, and between the parts of one. */
const MESSAGE_GAP_MS = 500;
const PART_GAP_MS = 5000;

export class Inboxes extends CurrentInboxes {
  #longUntil = Number.NEGATIVE_INFINITY;

  /** Whether another server is sending long messages. */
  get isReceivingLong(): boolean {
    return performance.now() < this.#longUntil;
  }

  override put(inbox: Inbox, frames: readonly Uint8Array[], incomplete: number): void {
    if (inbox.sender.standing === 'server') this.#track(inbox.incomplete, incomplete);
    super.put(inbox, frames, incomplete);
  }

  override close(inbox: Inbox): void {
    this.#track(inbox.incomplete, 0);
    super.close(inbox);
  }

  #track(previousBytes: number, currentBytes: number): void {
    if (currentBytes >= LONG_BYTES) this.#longUntil = performance.now() + PART_GAP_MS;
    else if (previousBytes >= LONG_BYTES) this.#longUntil = performance.now() + MESSAGE_GAP_MS;
  }
}

export class PeerTransfers extends CurrentTransfers {
  #outbox: Uint8Array[] = [];

  /** Queues a long message. Returns true if it is the first since the last flush. */
  override sendLong(message: Uint8Array): boolean {
    return this.#outbox.push(message) === 1;
  }

  flush(): void {
    for (const message of this.#outbox.splice(0)) super.sendLong(message);
  }
}
