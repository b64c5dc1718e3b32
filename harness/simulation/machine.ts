/**
 * # A machine with a disk
 *
 * On which a durable host runs: its packets wait until their records are on disk, as in a server. The
 * power may go at any operation of the disk, a flush may fail, and the disk may be full. The host is then
 * started again from what the disk kept, and the power may go once more meanwhile. The whole disk may be
 * lost, too; with an empty one the other machines must refuse it.
 */
import { z } from 'zod';
import type { DurableHost, Storage } from '../../impl/framework/durable.ts';
import type { ReceivedPacket } from '../../impl/framework/io.ts';
import { DurableStore } from '../../impl/storage/durableStore.ts';
import { type Manifest, readManifest } from '../../impl/storage/manifest.ts';
import { PeerStores } from '../../impl/storage/peerStores.ts';
import { recoverHost } from '../../impl/storage/recovery.ts';
import { WriteAhead } from '../../impl/storage/writeAhead.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { Recorded } from './durableHosts.ts';
import { HostStorage, type Saving } from './hostStorage.ts';
import { Random } from './random.ts';
import { type DiskOperation, SimulatedDisk } from './simulatedDisk.ts';

/** What goes wrong with a machine: the process is killed, the power goes, or the disk does not do as it is told. */
export const machineFault = z.strictObject({
  kind: z.enum(['kill', 'power', 'flush', 'full', 'lost']),
  /** At which of the disk's next operations; 0 for at once. */
  after: z.int().min(0),
  /** From this follows what the disk keeps. */
  seed: z.int().min(0),
});
export type MachineFault = Readonly<z.infer<typeof machineFault>>;

/** The process is killed at once, and the disk has all that was written: the simplest fault. */
export const PLAIN_FAULT: MachineFault = { kind: 'kill', after: 0, seed: 0 };

/** Those after which the host goes on. */
const PASSING_FAULTS = ['kill', 'power', 'flush', 'full'] as const;

/** Faults come within this many operations. */
const SOON = 12;

/** What share of faults costs the whole disk, where that may be. */
const LOSS = 0.15;

/** How often a host is stopped that has written nothing since it started: it recovers the same again. */
const UNCHANGED = 0.125;

/** A disk mostly takes less than so long for one thing, and now and then much longer. */
const LATENCY = 10;
const LATE = 0.03;
const LATE_LATENCY = 500;

export const drawDiskLatency = (random: Random): number =>
  random.below(random.happens(LATE) ? LATE_LATENCY : LATENCY);

/** Nothing if no fault is to happen. `hasWritten` says whether the host has since it started. */
export function drawFault(
  random: Random,
  mayLoseDisk: boolean,
  hasWritten: boolean,
): MachineFault | undefined {
  if (mayLoseDisk && random.happens(LOSS)) return { kind: 'lost', after: 0, seed: 0 };
  const kind = random.happens(0.7) ? 'power' : random.pick(PASSING_FAULTS);
  const now = random.happens(0.3) && (kind === 'power' || kind === 'kill');
  if (now && !hasWritten && !random.happens(UNCHANGED)) return undefined;
  return { kind, after: now ? 0 : 1 + random.below(SOON), seed: random.below(2 ** 31) };
}

/** What only happens where packets leave records. */
export const PACKET_KEPT = 'a host stopped before it received a packet whose record was kept';

/** A goal only in services that go on when a host is gone for good. */
export const DISK_LOST = 'a host lost its whole disk';

/** What came about on machines that a campaign hopes to see. */
export const noGoalsYet = () => ({
  'the power went between a write and its flush': false,
  'the power went while a whole state was being saved': false,
  'the power went during recovery': false,
  [PACKET_KEPT]: false,
  'a host stopped in a step whose record was kept': false,
  'what was not flushed was lost': false,
  'a flush failed': false,
  'a disk was full': false,
});

export type MachineGoals = ReturnType<typeof noGoalsYet> & { [DISK_LOST]?: boolean };

/** A whole state is due after this many bytes of records, and is written in pieces of this size. */
const LONG_BYTES = 1_500;
const WORK_BYTES = 64;

/** A disk without long values has at most this many bytes. */
const SMALL_BYTES = 16_000;

/** Records of this length are written in parts. */
const LONG_RECORD_BYTES = 1_000;

/** A packet that the host has not received yet, and the number of the batch in which its record ends. */
interface RecordedPacket {
  readonly packet: ReceivedPacket;
  readonly batch: number;
}

/** What a stopped host has left undone, of all that its disk kept. */
export interface Leftover {
  /** Packets whose records were kept, and which it has not received. */
  readonly packets: readonly ReceivedPacket[];
  /** Whether the record was kept that it was writing. */
  readonly hasStep: boolean;
  /** The number of the last batch that was written, and of the last that was kept. */
  readonly written: number;
  readonly kept: number;
  /** The number of the last batch that was kept as part of a whole state. */
  readonly savedUpTo: number;
  /** Whether a whole state was being saved when the host stopped. */
  readonly wasSaving: boolean;
}

export class Machine<Impl extends DurableHost> {
  host: Impl;
  /** Why the host has stopped and must be started again; nothing while it runs. */
  stopped: MachineFault['kind'] | undefined;
  readonly #name: EndPoint;
  readonly #create: (storage: Storage) => Impl;
  readonly #onWrite: () => void;
  readonly #goals: MachineGoals;
  #disk: SimulatedDisk;
  #store: DurableStore;
  /** Which stores the other machines have. */
  #peers: PeerStores;
  #storage: HostStorage;
  #queue: WriteAhead;
  /** Packets that have arrived while too much waited for the disk. */
  #arrived: ReceivedPacket[] = [];
  /** Packets whose records have been written, in their order. */
  #recorded: RecordedPacket[] = [];
  /** A packet that the host was too busy to receive. */
  #left: ReceivedPacket | undefined;
  /** How many packets the queue has. */
  #queued = 0;
  /** What was recorded of the packet that the host was given last. */
  #given: RecordedPacket | undefined;
  #flushes: (() => void)[] = [];
  /** The number of the last batch when the host started. */
  #startedAt = 0;
  #fault: { readonly kind: MachineFault['kind']; left: number } | undefined;
  #seed = 0;

  /** `onWrite` is called before the host writes a record in a step. */
  constructor(
    name: EndPoint,
    create: (storage: Storage) => Impl,
    onWrite: () => void,
    goals: MachineGoals,
  ) {
    this.#name = name;
    this.#create = create;
    this.#onWrite = onWrite;
    this.#goals = goals;
    this.#disk = this.#diskWith(new Map());
    [this.host, this.#store, this.#storage, this.#queue] = this.#start();
    this.#peers = new PeerStores(this.#disk, name, this.#store);
  }

  /** The servers greet each other, in both directions. */
  meet(other: Machine<Impl>): void {
    this.#peers.hear(other.#name, other.#peers.told);
    other.#peers.hear(this.#name, this.#peers.told);
  }

  /**
   * After the whole disk was lost, the server is started with an empty one and meets these others. Says
   * whether it may take steps: then it has forgotten all.
   */
  beginsAnew(others: readonly Machine<Impl>[]): boolean {
    this.#goals[DISK_LOST] = true;
    this.#disk = this.#diskWith(new Map());
    const id = `${this.#name} again`;
    this.#peers = new PeerStores(this.#disk, this.#name, { id, isNew: true });
    for (const other of others) {
      // What the other knows is what its disk has kept.
      other.#peers = new PeerStores(other.#disk, other.#name, other.#store);
      this.meet(other);
    }
    this.#peers.admitBy(others.map((other) => other.#name));
    return this.#peers.isAdmitted;
  }

  /** A packet has come. */
  arrive(packet: ReceivedPacket): void {
    this.#arrived.push(packet);
    this.#take();
  }

  #take(): void {
    while (!this.#queue.isFull) {
      const packet = this.#arrived.shift();
      if (packet === undefined) return;
      this.#queue.push(packet);
      this.#queued++;
    }
  }

  /** Whether a packet waits that the host may receive. */
  get isReady(): boolean {
    return this.#left !== undefined || this.#queue.ready > 0;
  }

  /** Whether packets wait that the host may receive now, or once their records are on disk. */
  get hasPackets(): boolean {
    return this.#left !== undefined || this.#queued > 0;
  }

  /** The next packet that the host may receive. */
  next(): ReceivedPacket | undefined {
    const packet = this.#left ?? this.#queue.shift();
    if (packet !== undefined && packet !== this.#left) this.#queued--;
    this.#left = undefined;
    const isRecorded = packet !== undefined && this.#recorded[0]?.packet === packet;
    this.#given = isRecorded ? this.#recorded.shift() : undefined;
    this.#storage.isGivingRecorded = isRecorded;
    this.#storage.recorded = {};
    return packet;
  }

  /** What the latest step left on the disk. */
  get recorded(): Recorded {
    return { batch: this.#given?.batch, ...this.#storage.recorded };
  }

  /** The host has received the packet that it was given. */
  hasReceived(): void {
    this.#storage.isGivingRecorded = false;
  }

  /** The host was too busy to receive it. */
  putBack(packet: ReceivedPacket): void {
    this.#left = packet;
    if (this.#given !== undefined) this.#recorded.unshift(this.#given);
  }

  /** The host has done what it had to, and what has come meanwhile may be written. */
  endTurn(): void {
    if (this.stopped !== undefined) return;
    this.#take();
    this.#queue.write();
  }

  /** Whether the host has written anything since it started. */
  get hasWritten(): boolean {
    return this.#store.position > this.#startedAt || this.#storage.saving !== undefined;
  }

  /** Whether the disk has something to do. */
  get isBusy(): boolean {
    return this.#flushes.length > 0 || this.#storage.hasWork;
  }

  /** The disk ends its oldest flush, or writes a piece of a whole state. */
  work(): void {
    const flush = this.#flushes.shift();
    if (flush !== undefined) {
      flush();
      // The next part of a long record follows at once.
      if (!this.isReady) this.endTurn();
    } else this.#storage.hasWork = this.#store.work(WORK_BYTES);
  }

  /** The whole state that the host is saving. */
  get saving(): Saving | undefined {
    return this.#storage.saving;
  }

  /** Gives the whole state that has come to be on disk since this was last asked. */
  takeSaved(): Saving | undefined {
    const { saved } = this.#storage;
    this.#storage.saved = undefined;
    return saved;
  }

  /** Whether the disk has so little that a recovery is quick. */
  get isSmall(): boolean {
    return this.#disk.list().reduce((sum, name) => sum + this.#disk.size(name), 0) <= SMALL_BYTES;
  }

  /** Gives another host what this one would recover if it were killed now. The disk stays as it is. */
  readInto(host: DurableHost): void {
    recoverHost(this.#disk, readManifest(this.#disk) as Manifest, host);
  }

  /** Something goes wrong, now or soon. */
  befall({ kind, after, seed }: MachineFault): void {
    this.#seed = seed;
    if (after === 0) this.stopped = kind;
    else this.#fault = { kind, left: after };
  }

  /** From now on nothing goes wrong. What the host has not taken from the network yet is lost. */
  heal(): void {
    this.#arrived = [];
    this.#fault = undefined;
    this.#disk.capacity = Number.POSITIVE_INFINITY;
  }

  /** Starts the stopped host again; `host` is then another. Throws what recovery throws. */
  restart(): Leftover {
    const { position: written } = this.#store;
    const torn = this.#storage.torn;
    this.#storage.hasStopped = true;
    const wasSaving = this.#storage.saving !== undefined;
    if (this.stopped === 'power' && wasSaving) {
      this.#goals['the power went while a whole state was being saved'] = true;
    }
    const random = new Random(this.#seed);
    const wasWritten = this.#recorded;
    const goesAgain = this.stopped === 'power';
    do {
      if (this.stopped === 'power') this.#disk = this.#diskWith(this.#disk.afterPowerCut(random));
      this.heal();
      this.stopped = undefined;
      this.#flushes = [];
      this.#recorded = [];
      this.#left = undefined;
      this.#queued = 0;
      if (goesAgain && random.happens(AGAIN))
        this.#fault = { kind: 'power', left: 1 + random.below(RECOVERY) };
    } while (!this.#recovers());
    this.heal();
    const { position: kept, savedUpTo } = this.#store;
    this.#startedAt = kept;
    const packets = wasWritten.filter(({ batch }) => batch <= kept).map(({ packet }) => packet);
    const hasStep = torn !== undefined && torn <= kept;
    if (packets.length > 0) {
      this.#goals[PACKET_KEPT] = true;
    }
    if (hasStep) this.#goals['a host stopped in a step whose record was kept'] = true;
    if (kept < written) this.#goals['what was not flushed was lost'] = true;
    return { packets, hasStep, written, kept, savedUpTo, wasSaving };
  }

  /** Whether the power stays on until the host has recovered. */
  #recovers(): boolean {
    try {
      [this.host, this.#store, this.#storage, this.#queue] = this.#start();
      return true;
    } catch (error) {
      if (this.stopped === undefined) throw error;
      this.#goals['the power went during recovery'] = true;
      return false;
    }
  }

  #start(): [Impl, DurableStore, HostStorage, WriteAhead] {
    const identity = { service: 'simulated', host: this.#name, parameters: {} };
    const store = DurableStore.open(this.#disk, identity, this.#name, { longLogBytes: LONG_BYTES });
    const storage = new HostStorage(store, this.#onWrite);
    const host = this.#create(storage);
    store.onWork = () => {
      storage.hasWork = true;
    };
    store.onFailure = () => {
      this.stopped ??= this.#disk.capacity === 0 ? 'full' : 'flush';
    };
    store.recover(host);
    const queue = new WriteAhead(host, store, LONG_RECORD_BYTES);
    queue.onWrite = (packets) => {
      const batch = store.position + 1;
      this.#recorded.push(...packets.map((packet) => ({ packet, batch })));
    };
    return [host, store, storage, queue];
  }

  #diskWith(files: ReadonlyMap<string, Uint8Array>): SimulatedDisk {
    return new SimulatedDisk(
      {
        before: (operation) => this.#before(operation),
        flushing: (complete) => this.#flushes.push(complete),
      },
      files,
    );
  }

  #before(operation: DiskOperation): void {
    const fault = this.#fault;
    if (fault === undefined || this.stopped !== undefined || --fault.left > 0) return;
    // Only a flush fails as one, and only what takes room finds none.
    if (fault.kind === 'flush' && operation !== 'flush') return;
    if (fault.kind === 'full' && operation !== 'append') return;
    this.#fault = undefined;
    if (fault.kind === 'full') {
      this.#goals['a disk was full'] = true;
      this.#disk.capacity = 0;
      return;
    }
    if (fault.kind === 'flush') {
      this.#goals['a flush failed'] = true;
      throw new Error('EIO: i/o error, fsync');
    }
    this.stopped = fault.kind;
    if (fault.kind === 'power' && operation === 'flush') {
      this.#goals['the power went between a write and its flush'] = true;
    }
    throw STOPS;
  }
}

/** Ends whatever the host was doing. Thrown so often that making it each time would take long. */
export const STOPS = new Error('the machine stops');

/** How often the power goes again during recovery, and within how many operations. */
const AGAIN = 0.15;
const RECOVERY = 20;
