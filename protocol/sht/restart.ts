/**
 * # Restarts
 *
 * A durable host keeps nearly all its state after a crash, because its peers rely on it. Once it has acknowledged a
 * message, the sender has dropped it; and a sequence number must never be reused. Only the resend timer is reset, since
 * the host's clock may restart at 0.
 *
 * ## Departures from IronFleet
 *
 * In IronFleet, a host that has stopped never starts again: its key is deleted.
 */
import type { Host } from './host.ts';
import { firstUnackedByHost } from './receiving.ts';

/**
 * The state after a crash and a restart. Unacknowledged messages are marked for resending immediately. Otherwise a host
 * that keeps crashing before its resend would never send them.
 */
export const restartHost = (h: Host): Host => ({ ...h, resentAt: 0, noted: firstUnackedByHost(h) });
