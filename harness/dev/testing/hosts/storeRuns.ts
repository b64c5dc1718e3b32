/**
 * # Random runs of a durable store
 *
 * Packets arrive, and the host receives them and writes its own records and snapshots, in random order. Meanwhile the
 * power is cut, the process is killed and flushes fail. The run tracks the records that the host has acted on, and
 * reports a violation if a recovery loses any of them.
 */

import type { Disk } from '../../../../impl/storage/disk.ts';
import { DurableStore } from '../../../../impl/storage/durableStore.ts';
import { WriteAheadQueue } from '../../../../impl/storage/writeAhead.ts';
import { UsageError } from '../../../../impl/support/usageError.ts';
import { RecoveryViolation } from '../../../../refinement/framework/violation.ts';
import { type DiskHooks, SimulatedDisk } from '../../../simulator/hosts/simulatedDisk.ts';
import { Random } from '../../../simulator/random.ts';
import { Ledger } from './ledger.ts';

export const IDENTITY = { service: 'IronLedger', host: 'server1', parameters: { size: 3 } };

/** The clauses that a recovery can violate. */
export const CLAUSES = {
  lost: 'all that the host was based on is recovered',
  changed: 'records are recovered as they were written, in their order',
  opens: 'an undamaged store can be opened',
  stalled: 'the store goes on when a flush ends',
};

/** Records of this length are written in parts. */
const LONG_BYTES = 48;

export type Files = ReadonlyMap<string, Uint8Array>;

/** A disk that can simulate a power cut. */
export interface RunDisk extends Disk {
  readonly files: Files;
  /** Returns the files that would survive a power cut now. */
  afterPowerCut(random: Random): Files;
}

type MakeDisk = (events: DiskHooks, files: Files) => RunDisk;

export class StoreRun {
  readonly random: Random;
  readonly #ledger = new Ledger();
  readonly #makeDisk: MakeDisk;
  disk: RunDisk;
  store: DurableStore;
  #queue: WriteAheadQueue;
  /** The records of the batch that is about to be written. */
  #writing: readonly string[] = [];
  /** All records written so far, in order. A recovery must return a prefix of them. */
  #written: string[] = [];
  readonly #received = new Set<string>();
  /** The number of written records that the host has acted on, and that must therefore be recovered. */
  requiredRecords = 0;
  /** The largest number of records written together. */
  longestBatch = 1;
  /** Copies of the files at some earlier times. */
  readonly earlierFiles: Files[] = [];
  /** The callbacks that complete the flushes in progress, oldest first. */
  #completions: (() => void)[] = [];
  #count = 0;
  #steps = 0;
  #hasFailed = false;
  /** The probability that a flush fails. */
  flushFailureRate = 0;
  /** The probability of a power cut before each disk operation. */
  powerCutRate = 0;
  /**
   * The files that survived a power cut. While this is set, every disk operation throws, until the store is reopened.
   */
  #filesAfterPowerCut: Files | undefined;

  constructor(
    seed: number,
    makeDisk: MakeDisk = (events, files) => new SimulatedDisk(events, files),
  ) {
    this.random = new Random(seed);
    this.#makeDisk = makeDisk;
    this.disk = this.#createDisk(new Map());
    [this.store, this.#queue] = this.#open();
  }

  /** Takes random steps, with restarts after kills, failures and power cuts. Returns the total number of steps. */
  runRandomly(): number {
    for (let restarts = this.random.below(6); restarts >= 0; restarts--) {
      const steps = this.random.below(80);
      for (let count = 0; count < steps && !this.#hasFailed; count++) this.#step();
      if (restarts > 0)
        this.restart(this.random.happens(0.5) ? 'after a kill' : 'after a power cut');
    }
    return this.#steps;
  }

  /** Reopens the store. Throws a {@link RecoveryViolation} if the host's records are not recovered. */
  restart(how: 'after a kill' | 'after a power cut'): void {
    if (how === 'after a power cut')
      this.#filesAfterPowerCut ??= this.disk.afterPowerCut(this.random);
    try {
      [this.store, this.#queue] = this.#open();
    } catch (error) {
      if (error instanceof UsageError) throw this.#violation(CLAUSES.opens);
      if (this.#filesAfterPowerCut === undefined) throw error;
      this.restart('after a power cut'); // The power was cut again during recovery.
      return;
    }
    const { records } = this.#ledger;
    this.#check(records, 0);
    this.#written = [...records];
    for (const record of records) this.#received.add(record);
    this.requiredRecords = records.length;
  }

  /**
   * Returns whether the store opens with these files. Throws a {@link RecoveryViolation} if it opens but has lost more
   * than `maxLost` records.
   */
  opensWith(files: Files, maxLost = 0): boolean {
    const ledger = new Ledger();
    try {
      DurableStore.open(new SimulatedDisk({}, files), IDENTITY, 'new').recover(ledger);
    } catch (error) {
      if (error instanceof UsageError) return false;
      throw error;
    }
    this.#check(ledger.records, maxLost);
    return true;
  }

  #check(records: readonly string[], maxLost: number): void {
    const isPrefix = records.every((record, index) => record === this.#written[index]);
    if (!isPrefix) throw this.#violation(CLAUSES.changed);
    if (records.length < this.requiredRecords - maxLost) throw this.#violation(CLAUSES.lost);
  }

  /**
   * Saves a snapshot and writes a batch in a freshly opened store. Throws a {@link RecoveryViolation} unless both are
   * done after the last flush. A store that does nothing loses nothing, so it would pass all other checks.
   */
  requireProgress(): void {
    let isSaved = false;
    this.store.save(this.#ledger.chunks(), () => {
      isSaved = true;
    });
    this.#queue.push({ src: 'client', bytes: Buffer.from(`${++this.#count}`) });
    this.#endTurn();
    this.store.writeSnapshot(Number.POSITIVE_INFINITY);
    while (this.#completions.length > 0) this.#completions.shift()?.();
    if (!isSaved || this.#queue.ready === 0) throw this.#violation(CLAUSES.stalled);
  }

  /** Ends an event loop turn in which no packet arrived. */
  idle(): void {
    this.store.markFlushed();
  }

  #createDisk(files: Files): RunDisk {
    const before = (operation: string): void => {
      if (operation === 'flush' && this.random.happens(this.flushFailureRate))
        throw new Error('EIO');
      if (this.#filesAfterPowerCut === undefined && !this.random.happens(this.powerCutRate)) return;
      this.#filesAfterPowerCut ??= disk.afterPowerCut(this.random);
      throw new Error('Simulated power cut');
    };
    const disk = this.#makeDisk(
      { before, flushing: (complete) => this.#completions.push(complete) },
      files,
    );
    return disk;
  }

  #open(): [DurableStore, WriteAheadQueue] {
    if (this.#filesAfterPowerCut !== undefined)
      this.disk = this.#createDisk(this.#filesAfterPowerCut);
    this.#filesAfterPowerCut = undefined;
    this.#ledger.records = [];
    this.#completions = [];
    this.#hasFailed = false;
    const { flushFailureRate } = this;
    this.flushFailureRate = 0;
    const id = `id${this.random.below(1e9)}`;
    const store = DurableStore.open(this.disk, IDENTITY, id, { longLogBytes: 2000 });
    store.onFailure = () => {
      this.#hasFailed = true;
    };
    store.recover(this.#ledger);
    this.flushFailureRate = flushFailureRate;
    const queue = new WriteAheadQueue(this.#ledger, store, LONG_BYTES);
    queue.onWrite = (packets) => {
      this.#writing = packets.map(({ bytes }) => Buffer.from(bytes).toString());
    };
    return [store, queue];
  }

  #step(): void {
    this.#steps++;
    const choice = this.random.below(12);
    if (choice < 3) this.#arrive();
    else if (choice < 5) this.#endTurn();
    else if (choice < 6) this.#write();
    else if (choice < 8) this.#completions.shift()?.();
    else if (choice < 10)
      for (let count = this.random.below(4); count > 0; count--) this.#receive();
    else if (choice < 11) this.store.writeSnapshot(1 + this.random.below(900));
    else this.#save();
  }

  #arrive(): void {
    this.#queue.push({ src: 'client', bytes: Buffer.from(this.#nextRecord()) });
  }

  #endTurn(): void {
    const { position } = this.store;
    this.#queue.write();
    if (this.store.position === position) return;
    this.longestBatch = Math.max(this.longestBatch, this.#writing.length);
    this.#written.push(...this.#writing);
  }

  #receive(): void {
    const packet = this.#queue.shift();
    if (packet === undefined) return;
    const record = Buffer.from(packet.bytes).toString();
    this.#received.add(record);
    this.requiredRecords = Math.max(this.requiredRecords, this.#written.indexOf(record) + 1);
  }

  /** Writes one of the host's own records, possibly while a batch is being flushed. */
  #write(): void {
    const record = this.#nextRecord();
    this.#written.push(record);
    try {
      this.store.write([Buffer.from(record.slice(0, 2)), Buffer.from(record.slice(2))]);
    } catch {
      this.#hasFailed = true;
      return;
    }
    this.#received.add(record);
    this.requiredRecords = this.#written.length;
  }

  #save(): void {
    if (this.random.happens(0.5)) this.earlierFiles.push(this.disk.files);
    if (!this.store.isQuiet || !(this.store.isLong || this.random.happens(0.4))) return;
    this.#ledger.records = this.#written.filter((record) => this.#received.has(record));
    this.store.save(this.#ledger.chunks());
  }

  #nextRecord(): string {
    return `${++this.#count}:${'x'.repeat(this.random.below(60))}`;
  }

  #violation(failed: string): RecoveryViolation {
    return new RecoveryViolation(
      { host: IDENTITY.host, step: this.#steps, action: 'starts again' },
      { failed },
    );
  }
}

/** Corrupts a file while the server is down. Returns `undefined` if the file is deleted. */
type Damage = (run: StoreRun, bytes: Uint8Array, name: string) => Uint8Array | undefined;

const DAMAGES = {
  'cut off': ({ random }, bytes) => bytes.subarray(0, random.below(bytes.length)),
  'with a flipped bit': ({ random }, bytes) => {
    const flipped = bytes.slice();
    const offset = random.below(flipped.length);
    flipped[offset] = (flipped[offset] ?? 0) ^ (1 << random.below(8));
    return flipped;
  },
  removed: () => undefined,
  'as it was earlier': ({ earlierFiles, random }, bytes, name) =>
    earlierFiles[random.below(earlierFiles.length + 1)]?.get(name) ?? bytes,
  'of another store': (run, bytes, name) => {
    const other = new StoreRun(run.random.below(1e9));
    other.runRandomly();
    return other.disk.files.get(name) ?? bytes;
  },
} satisfies Record<string, Damage>;

export type DamageName = keyof typeof DAMAGES;
export const DAMAGE_NAMES = Object.keys(DAMAGES) as readonly DamageName[];

/** Returns a copy of `files` with one random file damaged. */
export function damaged(run: StoreRun, files: Files, damage: DamageName): Files {
  const name = run.random.pick([...files.keys()]);
  const bytes = DAMAGES[damage](run, files.get(name) ?? new Uint8Array(), name);
  const changed = new Map(files);
  if (bytes === undefined) changed.delete(name);
  else changed.set(name, bytes);
  return changed;
}
