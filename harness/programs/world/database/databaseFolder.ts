/** # A server's copy of the prepared data. Each behaviour restores only the files that the previous one changed. */

import fs from 'node:fs';
import { join } from 'node:path';
import { unlinkIfExists } from '../../../../impl/storage/removePath.ts';
import type { PreparedDatabase } from '../../databases/definitions.ts';

/** Yields `[relative path, isFolder]` for each entry, with folders before their contents. */
function* entriesOf(root: string, folder = ''): Generator<readonly [string, boolean]> {
  for (const entry of fs.readdirSync(`${root}/${folder}`, { withFileTypes: true })) {
    yield [folder + entry.name, entry.isDirectory()];
    if (entry.isDirectory()) yield* entriesOf(root, `${folder}${entry.name}/`);
  }
}

export class DatabaseFolder {
  readonly path: string;
  readonly #snapshot: string;
  readonly #owner: PreparedDatabase['owner'];
  /**
   * The artificial modification time of each copied file, or 0 for a folder. A real write never produces such a time.
   */
  readonly #mtimes = new Map<string, number>();

  constructor(path: string, snapshot: string, owner: PreparedDatabase['owner']) {
    this.path = path;
    this.#snapshot = snapshot;
    this.#owner = owner;
    // Each file gets a distinct time, to detect a file that was renamed over another.
    for (const [name, isFolder] of entriesOf(snapshot))
      this.#mtimes.set(name, isFolder ? 0 : this.#mtimes.size + 1);
    fs.mkdirSync(path, 0o700);
    this.#chown(path);
  }

  restore(): void {
    const missing = new Map(this.#mtimes);
    for (const [name, isFolder] of [...entriesOf(this.path)].reverse()) {
      const path = `${this.path}/${name}`;
      const mtime = missing.get(name);
      if (mtime !== undefined && mtime === (isFolder ? 0 : fs.lstatSync(path).mtimeMs / 1_000))
        missing.delete(name);
      else if (isFolder) fs.rmdirSync(path);
      else fs.unlinkSync(path);
    }
    for (const [name, mtime] of missing) {
      const path = join(this.path, name);
      if (mtime === 0) fs.mkdirSync(path, 0o700);
      else fs.copyFileSync(join(this.#snapshot, name), path, fs.constants.COPYFILE_FICLONE);
      this.#chown(path);
      fs.utimesSync(path, mtime, mtime);
    }
  }

  create(name: string): void {
    fs.writeFileSync(join(this.path, name), '', { mode: 0o600 });
    this.#chown(join(this.path, name));
  }

  remove(name: string): void {
    unlinkIfExists(join(this.path, name));
  }

  #chown(path: string): void {
    if (this.#owner) fs.chownSync(path, this.#owner.uid, this.#owner.gid);
  }
}
