/**
 * # Stores in random runs
 *
 * Packets come, the host receives them and writes records of its own and whole states, in any order;
 * the power goes, the process is killed, flushes fail. The run keeps account of what the host was
 * based on, and refuses a recovery that lacks any of it.
 */
import { UsageError } from '../../impl/commandLine/usageError.ts';
import type { Disk } from '../../impl/storage/disk.ts';
import { DurableStore } from '../../impl/storage/durableStore.ts';
import { WriteAhead } from '../../impl/storage/writeAhead.ts';
import { RecoveryViolation } from '../../refinement/framework/violation.ts';
import { Random } from '../simulation/random.ts';
import { type DiskHooks, SimulatedDisk } from '../simulation/simulatedDisk.ts';
import { Ledger } from './ledger.ts';

export const IDENTITY = { service: 'IronLedger', host: 'server1', parameters: { size: 3 } };

/** What a recovery is refused for. */
export const CLAUSES = {
  lost: 'all that the host was based on is recovered',
  changed: 'records are recovered as they were written, in their order',
  refused: 'an undamaged store can be opened',
  stalled: 'the store goes on when a flush ends',
};

/** Records of this length are written in parts. */
const LONG_BYTES = 48;

export type Files = ReadonlyMap<string, Uint8Array>;

/** A disk on which stores are tried. */
export interface RunDisk extends Disk {
  readonly files: Files;
  /** The files that are found after a power cut now. */
  afterPowerCut(random: Random): Files;
}

type MakeDisk = (events: DiskHooks, files: Files) => RunDisk;

export class StoreRun {
  readonly random: Random;
  readonly #ledger = new Ledger();
  readonly #makeDisk: MakeDisk;
  disk: RunDisk;
  store: DurableStore;
  #queue: WriteAhead;
  /** Records of packets that are about to be written, and all that have been. */
  #writing: readonly string[] = [];
  #written: string[] = [];
  readonly #received = new Set<string>();
  /** How many of the written records the host was based on. */
  known = 0;
  /** The most records that were written together. */
  longestBatch = 1;
  /** The files at some earlier times. */
  readonly snapshots: Files[] = [];
  #completions: (() => void)[] = [];
  #count = 0;
  #steps = 0;
  #hasFailed = false;
  /** How likely a flush fails. */
  failures = 0;
  /** How likely the power goes before an operation of the disk, and what is found then. */
  powerCuts = 0;
  #found: Files | undefined;

  constructor(
    seed: number,
    makeDisk: MakeDisk = (events, files) => new SimulatedDisk(events, files),
  ) {
    this.random = new Random(seed);
    this.#makeDisk = makeDisk;
    this.disk = this.#diskOf(new Map());
    [this.store, this.#queue] = this.#open();
  }

  /** Many steps, and some restarts among them: after kills, failures and power cuts. */
  wander(): number {
    for (let restarts = this.random.below(6); restarts >= 0; restarts--) {
      const steps = this.random.below(80);
      for (let count = 0; count < steps && !this.#hasFailed; count++) this.#step();
      if (restarts > 0)
        this.restart(this.random.happens(0.5) ? 'after a kill' : 'after a power cut');
    }
    return this.#steps;
  }

  /** Starts again. Throws a {@link RecoveryViolation} if the host is not as it was. */
  restart(how: 'after a kill' | 'after a power cut'): void {
    if (how === 'after a power cut') this.#found ??= this.disk.afterPowerCut(this.random);
    try {
      [this.store, this.#queue] = this.#open();
    } catch (error) {
      if (error instanceof UsageError) throw this.#refusal(CLAUSES.refused);
      if (this.#found === undefined) throw error;
      this.restart('after a power cut'); // The power went again meanwhile.
      return;
    }
    const { records } = this.#ledger;
    this.#check(records, 0);
    this.#written = [...records];
    for (const record of records) this.#received.add(record);
    this.known = records.length;
  }

  /**
   * Whether the store would open with these files. Throws a {@link RecoveryViolation} if the host would
   * then have forgotten more than this many records.
   */
  opensWith(files: Files, mayForget = 0): boolean {
    const ledger = new Ledger();
    try {
      DurableStore.open(new SimulatedDisk({}, files), IDENTITY, 'new').recover(ledger);
    } catch (error) {
      if (error instanceof UsageError) return false;
      throw error;
    }
    this.#check(ledger.records, mayForget);
    return true;
  }

  #check(records: readonly string[], mayForget: number): void {
    const isPrefix = records.every((record, index) => record === this.#written[index]);
    if (!isPrefix) throw this.#refusal(CLAUSES.changed);
    if (records.length < this.known - mayForget) throw this.#refusal(CLAUSES.lost);
  }

  /**
   * Saves a whole state and writes a batch, in a store that has just started. Throws a {@link RecoveryViolation} unless both
   * are done when the last flush has ended. A store that does nothing loses nothing, so it would pass all other checks.
   */
  requireProgress(): void {
    let isSaved = false;
    this.store.save(this.#ledger.chunks(), () => {
      isSaved = true;
    });
    this.#queue.push({ src: 'client', bytes: Buffer.from(`${++this.#count}`) });
    this.#endTurn();
    this.store.work(Number.POSITIVE_INFINITY);
    while (this.#completions.length > 0) this.#completions.shift()?.();
    if (!isSaved || this.#queue.ready === 0) throw this.#refusal(CLAUSES.stalled);
  }

  /** The end of a turn in which nothing came. */
  rest(): void {
    this.store.rest();
  }

  #diskOf(files: Files): RunDisk {
    const before = (operation: string): void => {
      if (operation === 'flush' && this.random.happens(this.failures)) throw new Error('EIO');
      if (this.#found === undefined && !this.random.happens(this.powerCuts)) return;
      this.#found ??= disk.afterPowerCut(this.random);
      throw new Error('The power is gone');
    };
    const disk = this.#makeDisk({ before, flushing: (end) => this.#completions.push(end) }, files);
    return disk;
  }

  #open(): [DurableStore, WriteAhead] {
    if (this.#found !== undefined) this.disk = this.#diskOf(this.#found);
    this.#found = undefined;
    this.#ledger.records = [];
    this.#completions = [];
    this.#hasFailed = false;
    const { failures } = this;
    this.failures = 0;
    const id = `id${this.random.below(1e9)}`;
    const store = DurableStore.open(this.disk, IDENTITY, id, { longLogBytes: 2000 });
    store.onFailure = () => {
      this.#hasFailed = true;
    };
    store.recover(this.#ledger);
    this.failures = failures;
    const queue = new WriteAhead(this.#ledger, store, LONG_BYTES);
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
    else if (choice < 11) this.store.work(1 + this.random.below(900));
    else this.#save();
  }

  #arrive(): void {
    this.#queue.push({ src: 'client', bytes: Buffer.from(this.#record()) });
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
    this.known = Math.max(this.known, this.#written.indexOf(record) + 1);
  }

  /** A record of the host's own, which may come while a batch is on its way. */
  #write(): void {
    const record = this.#record();
    this.#written.push(record);
    try {
      this.store.write([Buffer.from(record.slice(0, 2)), Buffer.from(record.slice(2))]);
    } catch {
      this.#hasFailed = true;
      return;
    }
    this.#received.add(record);
    this.known = this.#written.length;
  }

  #save(): void {
    if (this.random.happens(0.5)) this.snapshots.push(this.disk.files);
    if (!this.store.isQuiet || !(this.store.isLong || this.random.happens(0.4))) return;
    this.#ledger.records = this.#written.filter((record) => this.#received.has(record));
    this.store.save(this.#ledger.chunks());
  }

  #record(): string {
    return `${++this.#count}:${'x'.repeat(this.random.below(60))}`;
  }

  #refusal(failed: string): RecoveryViolation {
    return new RecoveryViolation(
      { host: IDENTITY.host, step: this.#steps, action: 'starts again' },
      { failed },
    );
  }
}

/** What may happen to a file while nothing runs; gives nothing where the file is gone. */
type Damage = (run: StoreRun, bytes: Uint8Array, name: string) => Uint8Array | undefined;

const DAMAGES = {
  'cut off': ({ random }, bytes) => bytes.subarray(0, random.below(bytes.length)),
  'with a flipped bit': ({ random }, bytes) => {
    const flipped = bytes.slice();
    const at = random.below(flipped.length);
    flipped[at] = (flipped[at] ?? 0) ^ (1 << random.below(8));
    return flipped;
  },
  removed: () => undefined,
  'as it was earlier': ({ snapshots, random }, bytes, name) =>
    snapshots[random.below(snapshots.length + 1)]?.get(name) ?? bytes,
  'of another store': (run, bytes, name) => {
    const other = new StoreRun(run.random.below(1e9));
    other.wander();
    return other.disk.files.get(name) ?? bytes;
  },
} satisfies Record<string, Damage>;

export type DamageName = keyof typeof DAMAGES;
export const DAMAGE_NAMES = Object.keys(DAMAGES) as readonly DamageName[];

/** The files, one of them damaged. */
export function damaged(run: StoreRun, files: Files, damage: DamageName): Files {
  const name = run.random.pick([...files.keys()]);
  const bytes = DAMAGES[damage](run, files.get(name) ?? new Uint8Array(), name);
  const changed = new Map(files);
  if (bytes === undefined) changed.delete(name);
  else changed.set(name, bytes);
  return changed;
}
