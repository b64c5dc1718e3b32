/**
 * # The note beside a private key file
 *
 * A server must never start without what it has promised: neither with an empty folder nor with an
 * older copy of its own. So with each start it notes beside its key which store it uses, and the number
 * of the store's last log, which grows with each start.
 */
import { existsSync, readFileSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import { TransientUsageError, UsageError } from '../commandLine/usageError.ts';
import { replaceFile, takeNow } from './disk.ts';
import type { DurableStore } from './durableStore.ts';
import { REPLACEMENT } from './manifest.ts';
import { NodeDisk } from './nodeDisk.ts';

/** What to do with a server that lacks its latest data. */
export const LOST_DATA =
  'Without its latest data it would break what it promised to the others: give data= the folder that has '
  + `it. If it is lost, leave this server stopped; ${REPLACEMENT}`;

interface Noted {
  readonly id: string;
  readonly folder: string;
  readonly log: number;
}

export class DataNote {
  readonly #path: string;

  constructor(keyFile: string) {
    this.#path = resolve(`${keyFile}.data`);
  }

  /** Where the server has kept its data, if it has had any. */
  get folder(): string | undefined {
    return this.#read()?.folder;
  }

  /** Throws a {@link UsageError} if the server has had another store than this, or a later state of it. */
  requireLatest(store: DurableStore, folder: string): void {
    const noted = this.#read();
    if (noted === undefined || (noted.id === store.id && noted.log <= store.lastLog)) return;
    const isOlder = noted.id === store.id;
    const what = store.isNew ? 'is empty' : isOlder ? 'has an older copy' : 'has another store';
    throw new UsageError(this.#describe(noted, folder, `${what}.`));
  }

  /** Throws a {@link TransientUsageError} if the server has had a store. The folder has none, but its disk may come later. */
  requireSome(folder: string): void {
    const noted = this.#read();
    if (noted === undefined) return;
    const what = existsSync(folder) ? 'is empty' : 'does not exist';
    throw new TransientUsageError(this.#describe(noted, folder, `${what}: is its disk mounted?`));
  }

  #describe(noted: Noted, folder: string, what: string): string {
    return (
      `This server has kept its data in ${noted.folder}, and ${folder} ${what} ${LOST_DATA}. To begin anew `
      + 'with all servers, or to go back to copies of all that were made while all were stopped, delete the '
      + `notes beside their private key files, of this server ${this.#path}`
    );
  }

  /** Throws where it cannot be written. */
  write(store: DurableStore, folder: string): void {
    const noted: Noted = { id: store.id, folder, log: store.lastLog };
    const disk = new NodeDisk(dirname(this.#path));
    takeNow(replaceFile(disk, basename(this.#path), `${JSON.stringify(noted)}\n`));
  }

  /** Nothing if there is no note. One that makes no sense is taken for that of another store. */
  #read(): Noted | undefined {
    if (!existsSync(this.#path)) return undefined;
    try {
      const { id, folder, log = 0 } = JSON.parse(readFileSync(this.#path, 'utf8'));
      return { id: `${id}`, folder: `${folder}`, log: Number(log) };
    } catch {
      return { id: '', folder: 'a folder', log: 0 };
    }
  }
}
