/**
 * # Tracked sequence numbers
 *
 * A request with a tracked sequence number takes effect at most once, always: see `spec/replication/service.ts`. The
 * lower numbers are for clients that count from 0.
 *
 * ## Departures from IronFleet
 *
 * All of this is new.
 */

export const FIRST_TRACKED_SEQNO = 0x10_0000_0000_0000;

export const isTracked = (seqno: number): boolean => seqno >= FIRST_TRACKED_SEQNO;
