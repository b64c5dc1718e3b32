/**
 * # A real disk with delayed flushes
 *
 * A real folder in which the test decides when a flush completes. A power cut loses all data that was not completely
 * flushed; only file names may survive.
 */
import {
  fstatSync,
  linkSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { NodeDisk } from '../../../../impl/storage/nodeDisk.ts';
import type { DiskHooks } from '../../../simulator/hosts/simulatedDisk.ts';
import type { Random } from '../../../simulator/random.ts';
import { type Files, type RunDisk, StoreRun } from './storeRuns.ts';

type InodesByName = ReadonlyMap<string, number>;

/** Runs a durable store randomly on such disks, then cuts the power. Returns the number of steps. */
export function runOnDelayedFlushDisks(seed: number): number {
  const disks: DelayedFlushDisk[] = [];
  try {
    const run = new StoreRun(seed, (events, files) => {
      const disk = new DelayedFlushDisk(events, files);
      disks.push(disk);
      return disk;
    });
    const steps = run.runRandomly();
    run.restart('after a power cut');
    run.requireProgress();
    return steps;
  } finally {
    for (const disk of disks) disk.dispose();
  }
}

class DelayedFlushDisk extends NodeDisk implements RunDisk {
  readonly #root: string;
  /** The flushed state: the inode of each file name, and the bytes of each inode. */
  readonly #names: FlushedValue<InodesByName>;
  readonly #bytes: Map<number, FlushedValue<Uint8Array>>;

  constructor({ before, flushing }: DiskHooks, files: Files) {
    const root = mkdtempSync(join(tmpdir(), 'disk-'));
    const folder = join(root, 'data');
    mkdirSync(folder);
    for (const [name, bytes] of files) writeFileSync(join(folder, name), bytes);
    const flushedNames = new FlushedValue(inodesIn(root));
    const flushedBytes = new Map<number, FlushedValue<Uint8Array>>();
    const bytesOf = (inode: number): Uint8Array => readFileSync(join(root, `${inode}`));
    for (const inode of flushedNames.value.values()) {
      flushedBytes.set(inode, new FlushedValue(bytesOf(inode)));
    }
    /** Starts a flush. Returns a callback that completes it. */
    const flush = (file: number): (() => void) => {
      const { ino } = fstatSync(file);
      const names = inodesIn(root);
      if (ino === statSync(folder).ino) return flushedNames.beginFlush(names);
      const flushed = flushedBytes.get(ino) ?? new FlushedValue<Uint8Array>(new Uint8Array(0));
      flushedBytes.set(ino, flushed);
      return flushed.beginFlush(bytesOf(ino));
    };
    super(folder, {
      calls: {
        fdatasyncSync(file) {
          before?.('flush', '');
          flush(file)();
        },
        fdatasync(file, done) {
          const complete = flush(file);
          flushing?.(() => {
            complete();
            done(null);
          });
        },
      },
    });
    this.#root = root;
    this.#names = flushedNames;
    this.#bytes = flushedBytes;
  }

  get files(): Files {
    return new Map(this.list().map((name) => [name, this.read(name, 0, Number.MAX_SAFE_INTEGER)]));
  }

  /** Each directory entry is randomly the flushed or the current one. Only flushed bytes survive. */
  afterPowerCut(random: Random): Files {
    const flushed = this.#names.value;
    const now = inodesIn(this.#root);
    const surviving = new Map<string, Uint8Array>();
    for (const name of new Set([...flushed.keys(), ...now.keys()])) {
      const inode = (random.happens(0.5) ? flushed : now).get(name);
      if (inode === undefined) continue;
      surviving.set(name, this.#bytes.get(inode)?.value ?? new Uint8Array(0));
    }
    return surviving;
  }

  /** Removes the folder. */
  dispose(): void {
    rmSync(this.#root, { recursive: true });
  }
}

/** The value of the newest completed flush. Flushes may complete out of order. */
class FlushedValue<T> {
  value: T;
  #begun = 0;
  #completed = 0;

  constructor(value: T) {
    this.value = value;
  }

  /** Returns a callback that completes the flush. */
  beginFlush(value: T): () => void {
    const flushNumber = ++this.#begun;
    return () => {
      if (flushNumber < this.#completed) return;
      this.#completed = flushNumber;
      this.value = value;
    };
  }
}

/**
 * Returns the inodes of all files in the data folder. Each file gets a hard link outside the folder, named after its
 * inode, so that a deleted file's inode is not reused and its bytes stay readable.
 */
function inodesIn(root: string): InodesByName {
  const folder = join(root, 'data');
  const known = readdirSync(root);
  return new Map(
    readdirSync(folder).map((name) => {
      const { ino } = statSync(join(folder, name));
      if (!known.includes(`${ino}`)) linkSync(join(folder, name), join(root, `${ino}`));
      return [name, ino];
    }),
  );
}
