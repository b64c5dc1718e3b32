/**
 * # Real copies of SQLite's database files
 *
 * SQLite makes its own system calls, so it works on a copy of each database in the world's scratch folder. The copy is
 * written back to the simulated disk when the program accesses the file, and when the program terminates. The database
 * is not closed first: the next start recovers from the journal, as after a real crash.
 */

import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { removeTree } from '../../../../impl/storage/removePath.ts';
import { asSimulator } from '../core/caller.ts';
import { FILE, type Inode } from '../core/inode.ts';
import { requireChildProcess } from '../core/reply.ts';
import type { SimProgram } from '../core/simProgram.ts';

const JOURNAL_SUFFIXES = ['-wal', '-journal'];

interface Copy {
  readonly real: string;
  /** The simulated file, and its bytes when the two were last equal. */
  inode: Inode | undefined;
  bytes: Uint8Array;
}

let folderCount = 0;

export class SqliteFiles {
  readonly #program: SimProgram;
  readonly #folder = join(requireChildProcess(), `${++folderCount}`);
  /** By simulated path. */
  readonly #copies = new Map<string, Copy>();
  #copyCount = 0;
  #isBusy = false;

  constructor(program: SimProgram) {
    this.#program = program;
    asSimulator(() => mkdirSync(this.#folder));
    program.onEnd.push(() => {
      this.writeBack();
      program.machine.disk.beforeLookup.clear();
      asSimulator(() => removeTree(this.#folder));
    });
  }

  /** Returns the real path that SQLite should open for a simulated path. */
  realPathOf(programPath: string): string {
    const { machine, folder, isTerminated } = this.#program;
    const path = resolve(folder, programPath);
    // SQLite reports its own error for a folder that does not exist.
    if (isTerminated || !this.#find(dirname(path))?.entries || this.#find(path)?.entries)
      return join(this.#folder, 'missing', 'database');
    const existing = this.#copies.get(path);
    if (existing !== undefined && this.#isCurrent(path, existing)) return existing.real;
    const real = join(this.#folder, `${++this.#copyCount}.db`);
    for (const suffix of ['', ...JOURNAL_SUFFIXES]) {
      const inode = this.#find(path + suffix);
      const bytes = Uint8Array.from(inode?.bytes ?? []);
      if (inode !== undefined) asSimulator(() => writeFileSync(real + suffix, bytes));
      if (suffix === '') this.#copies.set(path, { real, inode, bytes });
      machine.disk.beforeLookup.set(basename(path) + suffix, () => this.writeBack());
    }
    // A new file has no directory entry yet, so a listing would miss it. Write it back when its folder is looked up.
    const { beforeLookup } = machine.disk;
    if (!beforeLookup.has(basename(dirname(path))))
      beforeLookup.set(basename(dirname(path)), () => this.writeBack('new'));
    return real;
  }

  simulatedPathOf(real: unknown): unknown {
    return [...this.#copies].find(([, copy]) => copy.real === real)?.[0] ?? real;
  }

  writeBack(only?: 'new'): void {
    if (this.#isBusy) return;
    this.#isBusy = true;
    try {
      for (const [path, copy] of this.#copies)
        if (!only || copy.inode === undefined) this.#writeBackFile(path, copy);
    } finally {
      this.#isBusy = false;
    }
  }

  /** Looks a file up without writing it back. */
  #find(path: string): Inode | undefined {
    const wasBusy = this.#isBusy;
    this.#isBusy = true;
    try {
      return this.#program.machine.disk.find(path);
    } catch {
      return undefined;
    } finally {
      this.#isBusy = wasBusy;
    }
  }

  /** False if the program has deleted, replaced or changed the file through `fs`. */
  #isCurrent(path: string, { inode, bytes }: Copy): boolean {
    return this.#find(path) === inode && (!inode || Buffer.compare(inode.bytes, bytes) === 0);
  }

  #writeBackFile(path: string, copy: Copy): void {
    if (!this.#isCurrent(path, copy) || !this.#find(dirname(path))?.entries) return;
    for (const suffix of JOURNAL_SUFFIXES) this.#store(path + suffix, copy.real + suffix);
    copy.inode = this.#store(path, copy.real);
    copy.bytes = Uint8Array.from(copy.inode?.bytes ?? []);
  }

  /** Copies a real file to the simulated disk, and makes it and its parent folders durable. */
  #store(path: string, real: string): Inode | undefined {
    const { disk } = this.#program.machine;
    const bytes = asSimulator(() => (existsSync(real) ? readFileSync(real) : undefined));
    const old = this.#find(path);
    if (bytes && old ? Buffer.compare(bytes, old.bytes) === 0 : !bytes && !old) return old;
    if (bytes === undefined) disk.set(path, undefined);
    else if (old === undefined) disk.put(path, new Uint8Array(0), FILE | 0o644);
    const inode = this.#find(path);
    if (bytes && inode) {
      inode.resize(bytes.length);
      inode.write(bytes, 0);
      inode.modified = this.#program.now();
    }
    for (let ancestor = path; ; ancestor = dirname(ancestor)) {
      const flushed = this.#find(ancestor);
      if (flushed) disk.beginFlush(flushed)();
      if (ancestor === dirname(ancestor)) return inode;
    }
  }
}
