/**
 * # Durable hosts
 *
 * A durable host can restart after a crash or a power cut at any time. The write-ahead rule makes this safe: **a step
 * is taken only when everything that the host must remember of it is on disk.** So no sent message depends on state
 * that could be lost, and no message has to wait once its step is taken.
 *
 * The protocol's restart step defines which state is durable. It is logged in two ways:
 *
 * - *Packets.* A packet determines its own effect. Its record is written on arrival, and the host receives it once the
 *   record is on disk. Until then it counts as still in the network. One flush covers all packets that arrived during
 *   the previous flush, and packets that need no record are received meanwhile.
 * - *Spontaneous steps.* The host writes the record itself, within the step, before it changes any state. This blocks
 *   on the disk, so it is for rare steps. For a frequent one, the host sends itself a packet.
 *
 * After a restart the host loads the latest snapshot, then replays all later records in order. B5 checks that the
 * result matches the protocol's restart step.
 */
import type { Host } from './host.ts';
import type { ReceivedPacket } from './io.ts';

/** A record, in parts that are written one after the other. */
export type RecordParts = readonly Uint8Array[];

/** A part of a snapshot that is read back as a unit. It may be supplied as one buffer or several. */
export type SnapshotChunk = Uint8Array | RecordParts;

/**
 * A reader that keeps no chunk may pass a buffer to a snapshot's `next`, which may then return the chunk in it.
 * Otherwise the chunks of a large state cause many full garbage collections.
 */
export type Scratch = Uint8Array | undefined;

/** A host's interface to its write-ahead log and snapshots. */
export interface Storage {
  /**
   * Writes a record and blocks until it is on disk. Throws on failure; the step must then not be taken, and the host
   * stops permanently.
   */
  write(record: RecordParts): void;
  /**
   * True if the host has received every logged packet. Only then does the order of records match the order of steps. A
   * spontaneous step that depends on that order waits for this.
   */
  readonly isQuiet: boolean;
  /** True if the log since the latest snapshot is long enough that a new snapshot is due. */
  readonly isLong: boolean;
  /** Keeps releases without this format from opening the data. If it returns false, retry after the pending snapshot. */
  requireFormat?(format: number): boolean;
  /** The version of the application's requests that code needs to open the data. */
  readonly requestsVersion?: number;
  /** Raises that version, as `requireFormat` raises the format. */
  requireRequests?(version: number): boolean;
  /** Reports requests that a recovery from the current log would execute again. They make a snapshot due sooner. */
  addReplayWork?(requests: number): void;
  /**
   * Starts saving a snapshot of the current state, replacing any save in progress. Requires `isQuiet`. Chunks are
   * pulled between later steps and must not reflect them. Calls `done` when all are on disk; records from before this
   * call are then obsolete.
   */
  save(chunks: Iterator<SnapshotChunk>, done?: () => void): void;
}

/** Discards everything. For hosts that are only inspected. */
export const NO_STORAGE: Storage = { isQuiet: true, isLong: false, write() {}, save() {} };

export interface DurableHost extends Host {
  /**
   * Returns the record that must be on disk before the host receives `packet`, or `undefined` if none is needed. Called
   * once, on arrival; the host's state may change before it receives the packet.
   */
  recordOf(packet: ReceivedPacket): RecordParts | undefined;
  /** Recovery: loads a snapshot. Throws if the chunks are invalid. */
  restore(chunks: Iterable<Uint8Array>): void;
  /** Recovery: replays a record, without sending any messages. */
  redo(record: Uint8Array): void;
  /** Recovery: called after the last record, before anything is written. Throws if the host must not start. */
  checkRecovered?(): void;
  /** Recovery is complete: the host's state is the protocol's state after a restart. */
  restarted(): void;
}
