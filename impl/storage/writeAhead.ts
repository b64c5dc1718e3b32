/**
 * # The write-ahead queue of a durable host
 *
 * Holds each packet until its record is on disk. One flush commits all packets that arrived during the previous one;
 * packets without a record pass immediately. A batch is written only after the host has received all of the previous
 * one. So even under load, the store is *quiet* between batches: the host has received every logged packet, and may
 * start a snapshot.
 *
 * A long packet, such as a snapshot, does not block the others: each batch carries one part of its record. The store is
 * not quiet until all parts are written. The long record of a short packet is never overtaken, because the host has
 * derived it from the records before it.
 *
 * The queue has no timers; the host's runner calls `write` after each turn.
 */

import type { DurableHost, RecordParts } from '../framework/durable.ts';
import { Fifo } from '../framework/fifo.ts';
import type { ReceivedPacket } from '../framework/io.ts';
import { BACKLOGS, Limit } from '../framework/probes.ts';
import type { DurableStore } from './durableStore.ts';
import { cutPart, lengthOf } from './longRecords.ts';

/** The queue is full when this many packets are waiting. */
const MAX_HELD = new Limit(16_384, {
  name: 'heldPackets',
  scope: 'server',
  small: [1, 3],
  goal: 'the write-ahead queue is full',
});

/** Packets of at least this size are written in parts. The queue is also full when this many bytes are waiting. */
const LONG_BYTES = new Limit(16 * 1024 * 1024, {
  name: 'longRecordBytes',
  scope: 'server',
  small: [400, 2_000],
  goal: 'a record is written in parts',
});
/** Each part has `LONG_BYTES / PARTS` bytes. */
const PARTS = 4;

interface HeldPacket {
  readonly packet: ReceivedPacket;
  readonly record: RecordParts;
}

export class WriteAheadQueue {
  readonly #host: Pick<DurableHost, 'recordOf'>;
  readonly #store: DurableStore;
  /** Packets that need no record. */
  readonly #unlogged = new Fifo<ReceivedPacket>();
  /** Packets whose records wait to be written. */
  #held: HeldPacket[] = [];
  #heldBytes = 0;
  /** Packets whose records are written in parts, and the offset reached in the first one. */
  readonly #long: HeldPacket[] = [];
  #longOffset = 0;
  readonly #longBytes: number;
  /** Whether the host has received all packets of the latest batch. */
  #isBatchDelivered = true;
  /** Packets whose records are on disk, in their order. */
  readonly #written = new Fifo<ReceivedPacket>();
  /** Called with the packets whose records are about to be written. */
  onWrite: (packets: readonly ReceivedPacket[]) => void = () => {};
  /** Called when packets are ready after a flush. */
  onReady: () => void = () => {};

  constructor(
    host: Pick<DurableHost, 'recordOf'>,
    store: DurableStore,
    longBytes = LONG_BYTES.value,
  ) {
    this.#host = host;
    this.#store = store;
    this.#longBytes = longBytes;
    BACKLOGS.emit(() => ({
      'packets that wait for the log': this.#held.length + this.#long.length,
      'bytes that wait for the log': this.#heldBytes,
    }));
  }

  /** How many packets the host may receive now. */
  get ready(): number {
    return this.#written.length + this.#unlogged.length;
  }

  /** True if the caller should stop pushing packets. */
  get isFull(): boolean {
    return this.#heldBytes >= this.#longBytes || MAX_HELD.isReachedBy(this.#held.length);
  }

  /** Queues an incoming packet. */
  push(packet: ReceivedPacket): void {
    const record = this.#host.recordOf(packet);
    if (record === undefined) {
      this.#unlogged.push(packet);
      return;
    }
    const isLong = LONG_BYTES.hitIf(packet.bytes.length >= this.#longBytes);
    (isLong ? this.#long : this.#held).push({ packet, record });
    this.#heldBytes += lengthOf(record);
  }

  /** The next packet for the host. */
  shift(): ReceivedPacket | undefined {
    if (this.#written.length === 0) return this.#unlogged.shift();
    const packet = this.#written.shift();
    if (this.#written.length === 0) this.#endBatch();
    return packet;
  }

  /**
   * Starts writing the held packets, if the previous batch is on disk and fully delivered. Call it after each turn of
   * the host.
   */
  write(): void {
    if (!this.#isBatchDelivered) return;
    const batch = this.#held;
    const [long] = this.#long;
    if (batch.length === 0 && long === undefined) {
      this.#store.markFlushed();
      return;
    }
    const records = batch.map(({ record }) => record);
    if (long !== undefined) {
      const bytes = this.#longBytes / PARTS;
      records.push(cutPart(long.record, this.#longOffset, bytes));
      this.#longOffset += bytes;
      if (this.#longOffset >= lengthOf(long.record)) {
        this.#longOffset = 0;
        this.#long.shift();
        batch.push(long);
      }
    }
    this.#held = [];
    // The long record being written is not counted, so that it does not block other packets.
    this.#heldBytes = 0;
    for (const { record } of this.#long.slice(1)) this.#heldBytes += lengthOf(record);
    this.#isBatchDelivered = false;
    this.#store.isQuiet = false;
    this.onWrite(batch.map(({ packet }) => packet));
    const onDisk = (): void => {
      for (const { packet } of batch) this.#written.push(packet);
      if (batch.length === 0) this.#endBatch();
      this.onReady();
    };
    this.#store.append(records, onDisk, long !== undefined);
  }

  /** Called when the host has received all packets of the latest batch. */
  #endBatch(): void {
    this.#isBatchDelivered = true;
    this.#store.isQuiet = this.#longOffset === 0;
  }
}
