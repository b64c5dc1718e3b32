/** # A server's copy of the prepared data. Each behaviour restores only what the one before has changed. */
import fs from 'node:fs';
import { join } from 'node:path';
import type { PreparedDatabase } from '../messages.ts';

/** Paths within the folder, each folder before its contents, with whether it is one. */
function* entriesOf(root: string, folder = ''): Generator<readonly [string, boolean]> {
  for (const entry of fs.readdirSync(`${root}/${folder}`, { withFileTypes: true })) {
    yield [folder + entry.name, entry.isDirectory()];
    if (entry.isDirectory()) yield* entriesOf(root, `${folder}${entry.name}/`);
  }
}

export class DataFolder {
  readonly path: string;
  readonly #snapshot: string;
  readonly #owner: PreparedDatabase['owner'];
  /** For each path of the snapshot the modification time of its copy, or 0 for a folder. No write leaves such a time. */
  readonly #stamps = new Map<string, number>();

  constructor(path: string, snapshot: string, owner: PreparedDatabase['owner']) {
    [this.path, this.#snapshot, this.#owner] = [path, snapshot, owner];
    // Each file has its own, so that one that was renamed over another is noticed.
    for (const [name, isFolder] of entriesOf(snapshot))
      this.#stamps.set(name, isFolder ? 0 : this.#stamps.size + 1);
    fs.mkdirSync(path, 0o700);
    this.#own(path);
  }

  restore(): void {
    const missing = new Map(this.#stamps);
    for (const [name, isFolder] of [...entriesOf(this.path)].reverse()) {
      const path = `${this.path}/${name}`;
      const stamp = missing.get(name);
      if (stamp !== undefined && stamp === (isFolder ? 0 : fs.lstatSync(path).mtimeMs / 1_000))
        missing.delete(name);
      else if (isFolder) fs.rmdirSync(path);
      else fs.unlinkSync(path);
    }
    for (const [name, stamp] of missing) {
      const path = join(this.path, name);
      if (stamp === 0) fs.mkdirSync(path, 0o700);
      else fs.copyFileSync(join(this.#snapshot, name), path, fs.constants.COPYFILE_FICLONE);
      this.#own(path);
      fs.utimesSync(path, stamp, stamp);
    }
  }

  create(name: string): void {
    fs.writeFileSync(join(this.path, name), '', { mode: 0o600 });
    this.#own(join(this.path, name));
  }

  remove(name: string): void {
    fs.rmSync(join(this.path, name), { force: true });
  }

  #own(path: string): void {
    if (this.#owner) fs.chownSync(path, this.#owner.uid, this.#owner.gid);
  }
}
