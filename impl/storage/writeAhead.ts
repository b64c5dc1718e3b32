/**
 * # The queue of packets before a durable host
 *
 * Holds each packet until what the host must remember of it is on disk. One flush serves all packets
 * that came during the one before; packets that leave no record pass at once. A batch is written only
 * when the host has received the one before entirely; between two batches the store is quiet, so a
 * host under load finds its quiet moments too.
 *
 * A packet with a long record, such as a whole state, does not hold up the others: each batch takes a
 * part of the record along. Until all of it is written, the store is not quiet.
 *
 * It has no timers of its own: the runner of the host says when a turn is over.
 */
import type { DurableHost, RecordParts } from '../framework/durable.ts';
import { Fifo } from '../framework/fifo.ts';
import type { ReceivedPacket } from '../framework/io.ts';
import type { DurableStore } from './durableStore.ts';
import { cutPart, lengthOf } from './longRecords.ts';

/** How many packets wait at most before no more should be taken from the network. */
const MAX_HELD = 16_384;

/**
 * From this length on a record is written in parts; in bytes. When so much waits, no more packets should be
 * taken either.
 */
const LONG_BYTES = 16 * 1024 * 1024;
/** How many parts make as much. */
const PARTS = 4;

interface Held {
  readonly packet: ReceivedPacket;
  readonly record: RecordParts;
}

export class WriteAhead {
  readonly #host: Pick<DurableHost, 'recordOf'>;
  readonly #store: DurableStore;
  /** Packets that leave no record. */
  readonly #others = new Fifo<ReceivedPacket>();
  /** Packets whose records wait to be written. */
  #held: Held[] = [];
  #heldBytes = 0;
  /** Packets whose records are written in parts, and how much of the first one's has been. */
  readonly #long: Held[] = [];
  #longAt = 0;
  readonly #longBytes: number;
  /** Whether the host has received all packets of the latest batch. */
  #isReceived = true;
  /** Packets whose records are on disk, in their order. */
  readonly #written = new Fifo<ReceivedPacket>();
  /** Told which packets' records are about to be written. */
  onWrite: (packets: readonly ReceivedPacket[]) => void = () => {};
  /** Called when packets are ready after a flush. */
  onReady: () => void = () => {};

  constructor(host: Pick<DurableHost, 'recordOf'>, store: DurableStore, longBytes = LONG_BYTES) {
    this.#host = host;
    this.#store = store;
    this.#longBytes = longBytes;
  }

  /** How many packets the host may receive now. */
  get ready(): number {
    return this.#written.length + this.#others.length;
  }

  /** Whether so much waits for the disk that no more should be put in. */
  get isFull(): boolean {
    return this.#heldBytes >= this.#longBytes || this.#held.length >= MAX_HELD;
  }

  /** A packet that has arrived. */
  push(packet: ReceivedPacket): void {
    const record = this.#host.recordOf(packet);
    if (record === undefined) {
      this.#others.push(packet);
      return;
    }
    const length = lengthOf(record);
    (length < this.#longBytes ? this.#held : this.#long).push({ packet, record });
    this.#heldBytes += length;
  }

  /** The next packet for the host. */
  shift(): ReceivedPacket | undefined {
    if (this.#written.length === 0) return this.#others.shift();
    const packet = this.#written.shift();
    if (this.#written.length === 0) this.#endBatch();
    return packet;
  }

  /**
   * Begins to write what is held, if the batch before is on disk and the host has received all of it.
   * To be called after each turn of the host.
   */
  write(): void {
    if (!this.#isReceived) return;
    const batch = this.#held;
    const [long] = this.#long;
    if (batch.length === 0 && long === undefined) {
      this.#store.rest();
      return;
    }
    const records = batch.map(({ record }) => record);
    if (long !== undefined) {
      const bytes = this.#longBytes / PARTS;
      records.push(cutPart(long.record, this.#longAt, bytes));
      this.#longAt += bytes;
      if (this.#longAt >= lengthOf(long.record)) {
        this.#longAt = 0;
        this.#long.shift();
        batch.push(long);
      }
    }
    this.#held = [];
    // The one that is being written holds up no other.
    this.#heldBytes = 0;
    for (const { record } of this.#long.slice(1)) this.#heldBytes += lengthOf(record);
    this.#isReceived = false;
    this.#store.isQuiet = false;
    this.onWrite(batch.map(({ packet }) => packet));
    const onDisk = (): void => {
      for (const { packet } of batch) this.#written.push(packet);
      if (batch.length === 0) this.#endBatch();
      this.onReady();
    };
    this.#store.append(records, onDisk, long !== undefined);
  }

  /** The host has received all packets of the latest batch. */
  #endBatch(): void {
    this.#isReceived = true;
    this.#store.isQuiet = this.#longAt === 0;
  }
}
