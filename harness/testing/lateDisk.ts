/**
 * # The real disk, with flushes that come back late
 *
 * A folder of the file system in which a flush ends when the test says so. If the power goes, nothing is
 * left of what was not flushed to the end, but for the names of files.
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
import { NodeDisk } from '../../impl/storage/nodeDisk.ts';
import type { Random } from '../simulation/random.ts';
import type { DiskHooks } from '../simulation/simulatedDisk.ts';
import { type Files, type RunDisk, StoreRun } from './storeRuns.ts';

type Names = ReadonlyMap<string, number>;

/** A random run of a store on such disks, and a power cut; gives how many steps it had. */
export function wanderOnLateDisks(seed: number): number {
  const disks: LateDisk[] = [];
  try {
    const run = new StoreRun(seed, (events, files) => {
      const disk = new LateDisk(events, files);
      disks.push(disk);
      return disk;
    });
    const steps = run.wander();
    run.restart('after a power cut');
    run.requireProgress();
    return steps;
  } finally {
    for (const disk of disks) disk.end();
  }
}

class LateDisk extends NodeDisk implements RunDisk {
  readonly #root: string;
  /** What is on disk: the names of files with their numbers, and the bytes of each number. */
  readonly #names: Latest<Names>;
  readonly #bytes: Map<number, Latest<Uint8Array>>;

  constructor({ before, flushing }: DiskHooks, files: Files) {
    const root = mkdtempSync(join(tmpdir(), 'disk-'));
    const folder = join(root, 'data');
    mkdirSync(folder);
    for (const [name, bytes] of files) writeFileSync(join(folder, name), bytes);
    const flushedNames = new Latest(numbersIn(root));
    const flushedBytes = new Map<number, Latest<Uint8Array>>();
    const bytesOf = (number: number): Uint8Array => readFileSync(join(root, `${number}`));
    for (const number of flushedNames.value.values()) {
      flushedBytes.set(number, new Latest(bytesOf(number)));
    }
    /** Begins a flush; gives what ends it. */
    const flush = (file: number): (() => void) => {
      const { ino } = fstatSync(file);
      const names = numbersIn(root);
      if (ino === statSync(folder).ino) return flushedNames.next(names);
      const flushed = flushedBytes.get(ino) ?? new Latest<Uint8Array>(new Uint8Array(0));
      flushedBytes.set(ino, flushed);
      return flushed.next(bytesOf(ino));
    };
    super(folder, {
      calls: {
        fdatasyncSync(file) {
          before?.('flush', '');
          flush(file)();
        },
        fdatasync(file, done) {
          const end = flush(file);
          flushing?.(() => {
            end();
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

  /** Each name may be the flushed one or that of now; of the bytes only the flushed ones are left. */
  afterPowerCut(random: Random): Files {
    const [flushed, now] = [this.#names.value, numbersIn(this.#root)];
    const found = new Map<string, Uint8Array>();
    for (const name of new Set([...flushed.keys(), ...now.keys()])) {
      const number = (random.happens(0.5) ? flushed : now).get(name);
      if (number === undefined) continue;
      found.set(name, this.#bytes.get(number)?.value ?? new Uint8Array(0));
    }
    return found;
  }

  /** Removes the folder. */
  end(): void {
    rmSync(this.#root, { recursive: true });
  }
}

/** A value that flushes replace, which may end in another order than they began. */
class Latest<T> {
  value: T;
  #begun = 0;
  #ended = 0;

  constructor(value: T) {
    this.value = value;
  }

  /** Gives what ends the flush. */
  next(value: T): () => void {
    const number = ++this.#begun;
    return () => {
      if (number < this.#ended) return;
      this.#ended = number;
      this.value = value;
    };
  }
}

/**
 * The numbers of all files in the folder. Each gets its number as another name outside: so the number of a
 * file that was removed is not given to a new one, and its bytes can still be read.
 */
function numbersIn(root: string): Names {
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
