/**
 * # A simulated machine with a disk
 *
 * Runs one durable host. As in a real server, packets wait until their records are on disk. The power may fail at any
 * disk operation, a flush may fail, and the disk may fill up. The host then restarts from the data that survived, and
 * the power may fail again during recovery. The entire disk may also be lost; the other machines must then reject the
 * server when it returns with an empty one.
 *
 * `durableHosts.ts` drives it: `arrive` queues a packet, `endTurn` writes the queued packets' records as one numbered
 * *batch*, `work` completes the flush, and `next` returns the packet for the host's step.
 */
import type { DurableHost, Storage } from '../../../impl/framework/durable.ts';
import type { ReceivedPacket } from '../../../impl/framework/io.ts';
import { DurableStore } from '../../../impl/storage/durableStore.ts';
import type { StoreIdentity } from '../../../impl/storage/manifest.ts';
import { PeerStores } from '../../../impl/storage/peerStores.ts';
import { WriteAheadQueue } from '../../../impl/storage/writeAhead.ts';
import { z } from '../../../impl/zod.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import { Random } from '../random.ts';
import { checkUnflushedFolder, recoverAfterPowerCut } from './diskCopies.ts';
import type { DiskSettings } from './diskSettings.ts';
import { HostStorage, type SnapshotWrite, type StepWrites } from './hostStorage.ts';
import { type DiskOperation, SimulatedDisk } from './simulatedDisk.ts';

/** A machine fault: a process kill, a power cut, a failed flush, a full disk or a lost disk. */
export const machineFault = z.strictObject({
  kind: z.enum(['kill', 'power', 'flush', 'full', 'lost']),
  /** The number of disk operations until the fault; 0 means immediately. */
  after: z.int().min(0),
  /** Determines which unflushed data survives. */
  seed: z.int().min(0),
});
export type MachineFault = Readonly<z.infer<typeof machineFault>>;

/** The simplest fault: the process is killed immediately, and all written data survives. */
export const PLAIN_FAULT: MachineFault = { kind: 'kill', after: 0, seed: 0 };

const RECOVERABLE_FAULTS = ['kill', 'power', 'flush', 'full'] as const;

/** A fault occurs within this many disk operations. */
const MAX_FAULT_DELAY = 12;

/** The share of faults that lose the entire disk, where that is allowed. */
const DISK_LOSS_RATE = 0.15;

/**
 * The probability of crashing a host that has written nothing since it started. It would only repeat its last recovery.
 */
const IDLE_CRASH_RATE = 0.125;

/** Upper bounds on the latency of a disk operation. A small share of operations is slow. */
const LATENCY_MS = 10;
const SLOW_RATE = 0.03;
const SLOW_LATENCY_MS = 500;

export const randomDiskLatency = (random: Random): number =>
  random.below(random.happens(SLOW_RATE) ? SLOW_LATENCY_MS : LATENCY_MS);

/** Returns a random fault, or `undefined` to skip it. `hasWritten` is true if the host has written since it started. */
export function randomMachineFault(
  random: Random,
  mayLoseDisk: boolean,
  hasWritten: boolean,
): MachineFault | undefined {
  if (mayLoseDisk && random.happens(DISK_LOSS_RATE)) return { kind: 'lost', after: 0, seed: 0 };
  const kind = random.happens(0.7) ? 'power' : random.pick(RECOVERABLE_FAULTS);
  const isImmediate = random.happens(0.3) && (kind === 'power' || kind === 'kill');
  if (isImmediate && !hasWritten && !random.happens(IDLE_CRASH_RATE)) return undefined;
  return {
    kind,
    after: isImmediate ? 0 : 1 + random.below(MAX_FAULT_DELAY),
    seed: random.below(2 ** 31),
  };
}

const MAX_IMMINENT_DELAY = 4;

/** Returns a fault of one of the next few disk operations. */
export const randomImminentFault = (random: Random): MachineFault => ({
  kind: random.pick(RECOVERABLE_FAULTS),
  after: 1 + random.below(MAX_IMMINENT_DELAY),
  seed: random.below(2 ** 31),
});

/** A coverage goal only for services that log packets. */
export const PACKET_KEPT = 'a host stopped before it received a packet whose record was kept';

/** A coverage goal only for services that tolerate the permanent loss of a host. */
export const DISK_LOST = 'a host lost its whole disk';

/** Returns the coverage goals for machines, all unmet. */
export const emptyMachineGoals = () => ({
  'the power went between a write and its flush': false,
  'the power went while a whole state was being saved': false,
  'the power went during recovery': false,
  [PACKET_KEPT]: false,
  'a host stopped in a step whose record was kept': false,
  'what was not flushed was lost': false,
  'a flush failed': false,
  'a disk was full': false,
});

export type MachineGoals = ReturnType<typeof emptyMachineGoals> & { [DISK_LOST]?: boolean };

/** By default, a snapshot is due after this many bytes of records, and is written in chunks of `CHUNK_BYTES`. */
const SNAPSHOT_AFTER_BYTES = 1_500;
const CHUNK_BYTES = 64;

/** A disk without long values has at most this many bytes. */
const SMALL_BYTES = 16_000;

/** Records of this length are written in parts. */
const LONG_RECORD_BYTES = 1_000;

/** A packet that the host has not received yet, and the number of the batch in which its record ends. */
interface LoggedPacket {
  readonly packet: ReceivedPacket;
  readonly batch: number;
}

/** Describes the data that survived a crash, including work that the host had not finished. */
export interface RestartResult {
  /** Packets whose records survived, but which the host had not received. */
  readonly packets: readonly ReceivedPacket[];
  /** True if the record that the host was writing survived. */
  readonly hasStep: boolean;
  /** The numbers of the last batch written, and of the last that survived. */
  readonly written: number;
  readonly kept: number;
  /** The number of the last batch covered by the surviving snapshot. */
  readonly savedUpTo: number;
  /** True if a snapshot was being saved when the host stopped. */
  readonly wasSaving: boolean;
}

/** Why a host crashed, and how much of its data survived. */
export interface RecoveryReport extends Pick<RestartResult, 'kept' | 'savedUpTo'> {
  readonly stoppedBy: MachineFault['kind'];
  /** A human-readable summary. */
  readonly note: string;
}

export class SimulatedMachine<Impl extends DurableHost> {
  host: Impl;
  /** The fault that stopped the host, or `undefined` while it is running. */
  stopped: MachineFault['kind'] | undefined;
  /** The error, if a power cut before a flush of the folder would have left files that cannot be read. */
  unreadable: unknown;
  /** Independent of the plan, so that a replay reads the same copies. Undefined during a set-up that is not checked. */
  #trialRandom: Random | undefined;
  readonly #name: EndPoint;
  readonly #create: (storage: Storage) => Impl;
  readonly #onWrite: () => void;
  readonly #goals: MachineGoals;
  readonly #settings: DiskSettings;
  #disk: SimulatedDisk;
  #store: DurableStore;
  /** The identities of the other machines' durable stores. */
  #peers: PeerStores;
  #storage: HostStorage;
  #queue: WriteAheadQueue;
  /** Packets that arrived while the write-ahead queue was full. */
  #backlog: ReceivedPacket[] = [];
  /** Packets whose records have been written, in order. */
  #logged: LoggedPacket[] = [];
  /** A packet that the host was too busy to receive. */
  #deferred: ReceivedPacket | undefined;
  /** The number of packets in the write-ahead queue. */
  #queued = 0;
  /** The packet last offered to the host, if it was logged. */
  #offered: LoggedPacket | undefined;
  /** The callbacks that complete the pending flushes, oldest first. */
  #flushes: (() => void)[] = [];
  /** The number of the last batch when the host started. */
  #startedAt = 0;
  /** An injected fault that has not occurred yet. */
  #fault: { readonly kind: MachineFault['kind']; operationsLeft: number } | undefined;
  /** The latest fault's seed, which decides what survives a power cut. */
  #seed = 0;

  /**
   * `onWrite` is called before the host writes a record in a step. Without `checksSetUp`, no copy of the disk is read
   * until {@link endSetUp}.
   */
  constructor(
    name: EndPoint,
    create: (storage: Storage) => Impl,
    onWrite: () => void,
    goals: MachineGoals,
    settings: DiskSettings = {},
    checksSetUp = true,
  ) {
    if (checksSetUp) this.#trialRandom = new Random(0);
    this.#settings = settings;
    this.#name = name;
    this.#create = create;
    this.#onWrite = onWrite;
    this.#goals = goals;
    this.#disk = this.#diskWith(new Map());
    [this.host, this.#store, this.#storage, this.#queue] = this.#start();
    this.#peers = new PeerStores(this.#disk, name, this.#store);
  }

  /** Exchanges store identities with another machine, as servers do in their hellos. */
  exchangeHellos(other: SimulatedMachine<Impl>): void {
    this.#peers.receiveIds(other.#name, other.#peers.knownIds);
    other.#peers.receiveIds(this.#name, this.#peers.knownIds);
  }

  /** From now on the machine behaves the same, whether or not its set-up was checked. */
  endSetUp(): void {
    this.#trialRandom = new Random(0);
  }

  /**
   * Starts the server with an empty disk and connects it to `others`. Returns true if it is admitted and may take
   * steps, although it has lost all its state.
   */
  rejoinsWithEmptyDisk(others: readonly SimulatedMachine<Impl>[]): boolean {
    this.#goals[DISK_LOST] = true;
    this.#disk = this.#diskWith(new Map());
    const id = `${this.#name} again`;
    this.#peers = new PeerStores(this.#disk, this.#name, { id, isNew: true });
    for (const other of others) {
      // Reload, so that the other machine knows only what it has persisted.
      other.#peers = new PeerStores(other.#disk, other.#name, other.#store);
      this.exchangeHellos(other);
    }
    this.#peers.admitBy(others.map((other) => other.#name));
    return this.#peers.isAdmitted;
  }

  /** Queues a packet from the network. */
  arrive(packet: ReceivedPacket): void {
    this.#backlog.push(packet);
    this.#drainBacklog();
  }

  #drainBacklog(): void {
    while (!this.#queue.isFull) {
      const packet = this.#backlog.shift();
      if (packet === undefined) return;
      this.#queue.push(packet);
      this.#queued++;
    }
  }

  /** True if a packet is ready for the host to receive. */
  get isReady(): boolean {
    return this.#deferred !== undefined || this.#queue.ready > 0;
  }

  /** True if packets are queued, whether or not their records are on disk yet. */
  get hasPackets(): boolean {
    return this.#deferred !== undefined || this.#queued > 0;
  }

  /** Dequeues the next packet that is ready for the host. */
  next(): ReceivedPacket | undefined {
    const packet = this.#deferred ?? this.#queue.shift();
    if (packet !== undefined && packet !== this.#deferred) this.#queued--;
    this.#deferred = undefined;
    const isLogged = packet !== undefined && this.#logged[0]?.packet === packet;
    this.#offered = isLogged ? this.#logged.shift() : undefined;
    this.#storage.hasLoggedPacketPending = isLogged;
    this.#storage.stepWrites = {};
    return packet;
  }

  /** The disk writes of the latest step. */
  get stepWrites(): StepWrites {
    return { batch: this.#offered?.batch, ...this.#storage.stepWrites };
  }

  /** Called when the host receives the packet from `next`. */
  markReceived(): void {
    this.#storage.hasLoggedPacketPending = false;
  }

  /** Requeues a packet that the host was too busy to receive. */
  putBack(packet: ReceivedPacket): void {
    this.#deferred = packet;
    if (this.#offered !== undefined) this.#logged.unshift(this.#offered);
  }

  /** Writes the queued packets to the log. Called when the host has no more immediate work. */
  endTurn(): void {
    if (this.stopped !== undefined) return;
    this.#drainBacklog();
    this.#queue.write();
  }

  /** Whether the host has written anything since it started. */
  get hasWritten(): boolean {
    return this.#store.position > this.#startedAt || this.#storage.pendingSnapshot !== undefined;
  }

  /** True if the disk has pending operations. */
  get isBusy(): boolean {
    return this.#flushes.length > 0 || this.#storage.hasWork;
  }

  /** Completes the oldest pending flush, or else writes a chunk of the snapshot. */
  work(): void {
    const flush = this.#flushes.shift();
    if (flush !== undefined) {
      flush();
      // Write the next part of a long record immediately.
      if (!this.isReady) this.endTurn();
    } else
      this.#storage.hasWork = this.#store.writeSnapshot(this.#settings.chunkBytes ?? CHUNK_BYTES);
  }

  get pendingSnapshot(): SnapshotWrite | undefined {
    return this.#storage.pendingSnapshot;
  }

  /** Returns the snapshot that has become durable since the last call, if any. */
  takeCompletedSnapshot(): SnapshotWrite | undefined {
    const { completedSnapshot } = this.#storage;
    this.#storage.completedSnapshot = undefined;
    return completedSnapshot;
  }

  /** True if the disk holds so little data that recovery is fast. */
  get isSmall(): boolean {
    return this.#disk.list().reduce((sum, name) => sum + this.#disk.size(name), 0) <= SMALL_BYTES;
  }

  /** True if the host has taken the step of every record, so that its disk must match its state. */
  get isQuiet(): boolean {
    return (
      this.stopped === undefined
      && this.#storage.isQuiet
      && this.#logged.length === 0
      && !this.host.isBusy
    );
  }

  /** Loads into `host` a state that could be recovered after a power cut now. Does not change the disk. */
  readInto(host: DurableHost): void {
    recoverAfterPowerCut(this.#disk, host, new Random(this.#store.position));
  }

  get #identity(): StoreIdentity {
    return { service: 'simulated', host: this.#name, parameters: {} };
  }

  /** An exception here would count as a failure of the disk, so it is kept for later. */
  #readBeforeFolderFlush(): void {
    try {
      if (this.#trialRandom) checkUnflushedFolder(this.#disk, this.#identity, this.#trialRandom);
    } catch (error) {
      this.unreadable ??= error;
    }
  }

  /** Injects a fault, immediately or at a later disk operation. */
  injectFault({ kind, after, seed }: MachineFault): void {
    this.#seed = seed;
    if (after === 0) this.stopped = kind;
    else this.#fault = { kind, operationsLeft: after };
  }

  /** Clears all faults. Packets that are not yet in the write-ahead queue are lost. */
  heal(): void {
    this.#backlog = [];
    this.#fault = undefined;
    this.#disk.capacity = Number.POSITIVE_INFINITY;
  }

  /** Replaces the stopped `host` with one recovered from disk. Throws if recovery does. */
  restart(): RestartResult {
    const { position: written } = this.#store;
    const interruptedBatch = this.#storage.tornPosition;
    this.#storage.hasStopped = true;
    const wasSaving = this.#storage.pendingSnapshot !== undefined;
    if (this.stopped === 'power' && wasSaving) {
      this.#goals['the power went while a whole state was being saved'] = true;
    }
    const random = new Random(this.#seed);
    const logged = this.#logged;
    const wasPowerCut = this.stopped === 'power';
    // Each attempt starts with empty queues. After a power cut, another may interrupt the recovery.
    do {
      if (this.stopped === 'power') this.#disk = this.#diskWith(this.#disk.afterPowerCut(random));
      this.heal();
      this.stopped = undefined;
      this.#flushes = [];
      this.#logged = [];
      this.#deferred = undefined;
      this.#queued = 0;
      if (wasPowerCut && random.happens(RECOVERY_CUT_RATE))
        this.#fault = { kind: 'power', operationsLeft: 1 + random.below(MAX_RECOVERY_CUT_DELAY) };
    } while (!this.#tryRecover());
    this.heal(); // Cancels a power cut that the recovery did not reach.
    const { position: kept, savedUpTo } = this.#store;
    this.#startedAt = kept;
    const packets = logged.filter(({ batch }) => batch <= kept).map(({ packet }) => packet);
    const hasStep = interruptedBatch !== undefined && interruptedBatch <= kept;
    if (packets.length > 0) {
      this.#goals[PACKET_KEPT] = true;
    }
    if (hasStep) this.#goals['a host stopped in a step whose record was kept'] = true;
    if (kept < written) this.#goals['what was not flushed was lost'] = true;
    return { packets, hasStep, written, kept, savedUpTo, wasSaving };
  }

  /** Returns false if the power fails during recovery. */
  #tryRecover(): boolean {
    try {
      [this.host, this.#store, this.#storage, this.#queue] = this.#start();
      return true;
    } catch (error) {
      if (this.stopped === undefined) throw error;
      this.#goals['the power went during recovery'] = true;
      return false;
    }
  }

  #start(): [Impl, DurableStore, HostStorage, WriteAheadQueue] {
    const store = DurableStore.open(this.#disk, this.#identity, this.#name, {
      longLogBytes: this.#settings.snapshotAfterBytes ?? SNAPSHOT_AFTER_BYTES,
    });
    const storage = new HostStorage(store, this.#onWrite);
    const host = this.#create(storage);
    store.onWork = () => {
      storage.hasWork = true;
    };
    store.onFailure = () => {
      this.stopped ??= this.#disk.capacity === 0 ? 'full' : 'flush';
    };
    store.recover(host);
    const queue = new WriteAheadQueue(host, store, LONG_RECORD_BYTES);
    queue.onWrite = (packets) => {
      const batch = store.position + 1; // The store is about to append this batch.
      this.#logged.push(...packets.map((packet) => ({ packet, batch })));
    };
    return [host, store, storage, queue];
  }

  #diskWith(files: ReadonlyMap<string, Uint8Array>): SimulatedDisk {
    return new SimulatedDisk(
      {
        before: (operation) => this.#beforeDiskOperation(operation),
        flushing: (complete) => this.#flushes.push(complete),
      },
      files,
    );
  }

  #beforeDiskOperation(operation: DiskOperation): void {
    if (operation === 'flushNames') this.#readBeforeFolderFlush();
    const fault = this.#fault;
    if (fault === undefined || this.stopped !== undefined || --fault.operationsLeft > 0) return;
    // A flush fault waits for a flush, and a full disk for an append.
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
    throw MACHINE_STOPPED;
  }
}

/** Thrown to unwind the host's step at a crash. Preallocated, because it is thrown very often. */
export const MACHINE_STOPPED = new Error('the machine stops');

/** The probability of another power cut during recovery, and its maximum delay in disk operations. */
const RECOVERY_CUT_RATE = 0.15;
const MAX_RECOVERY_CUT_DELAY = 20;
