/**
 * # The data folder of a server
 *
 * Read as the server would read it at its next start, and left as it is.
 */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import type { DurableHost } from '../../../impl/framework/durable.ts';
import { isLocked } from '../../../impl/storage/folderLock.ts';
import { type Manifest, readManifest } from '../../../impl/storage/manifest.ts';
import { DiskError, NodeDisk } from '../../../impl/storage/nodeDisk.ts';
import { openManifest, recoverHost, snapshotFile } from '../../../impl/storage/recovery.ts';
import type { Contents, StoredHost, StoredService } from './storedService.ts';

/** What can be told even while a server uses the folder. */
export interface FolderOutline {
  readonly folder: string;
  readonly service: string;
  readonly host: string;
  readonly format: number;
  readonly parameters: StoredHost['parameters'];
  readonly isRunning: boolean;
  readonly files: number;
  readonly bytes: number;
  /** When anything was written last. */
  readonly written: string;
  /** The latest whole state: the last batch before it, its size, and when it was completed. */
  readonly state?: { readonly after: number; readonly bytes: number; readonly written: string };
}

export interface FolderReport extends FolderOutline {
  /** The number of the last batch. */
  readonly position: number;
  /** How many batches and records came after the whole state. */
  readonly batches: number;
  readonly records: number;
  /** What the service tells of it, if it is known, and which of that says how far it is. */
  readonly contents?: Contents;
  readonly progress?: string;
}

export class DataFolderReader {
  readonly folder: string;
  readonly manifest: Manifest;
  /** Whether a server uses the folder: then only its {@link outline} can be told. */
  readonly isRunning: boolean;
  readonly #disk: NodeDisk;

  private constructor(folder: string, disk: NodeDisk, manifest: Manifest, isRunning: boolean) {
    this.folder = folder;
    this.#disk = disk;
    this.manifest = manifest;
    this.isRunning = isRunning;
  }

  /**
   * Throws a {@link UsageError} if there is no store in the folder that this release can read, and a
   * {@link DamagedStore} if its manifest is damaged or missing. `tell` is told if it takes long to see
   * whether a server uses the folder.
   */
  static async open(folder: string, tell?: (line: string) => void): Promise<DataFolderReader> {
    return readable(async () =>
      DataFolderReader.read(folder, isFolder(folder) && (await isLocked(folder, tell))),
    );
  }

  /** The same where it is known whether a server uses the folder. */
  static read(folder: string, isRunning: boolean): DataFolderReader {
    const disk = new NodeDisk(folder);
    const read = isRunning ? readManifest : openManifest;
    const manifest = isFolder(folder) ? read(disk) : undefined;
    if (manifest === undefined) throw new UsageError(`${folder} ${whatIsWrongWith(folder)}`);
    return new DataFolderReader(folder, disk, manifest, isRunning);
  }

  /** The type that the service file has. */
  get serviceType(): string {
    return this.manifest.service.split(' ')[0] ?? '';
  }

  get name(): string {
    return this.manifest.name ?? this.manifest.host;
  }

  outline(): FolderOutline {
    const { folder, manifest, isRunning } = this;
    const { service, format, parameters, state } = manifest;
    // A running server may remove files meanwhile.
    const statOf = (name: string) => statSync(join(folder, name), { throwIfNoEntry: false });
    const files = readdirSync(folder)
      .filter((name) => /^(?:log-\d|state|manifest)/.test(name))
      .flatMap((name) => statOf(name) ?? []);
    const whole = state && statOf(snapshotFile(state.number));
    return {
      folder,
      service,
      host: this.name,
      format,
      parameters,
      isRunning,
      files: files.length,
      bytes: files.reduce((sum, { size }) => sum + size, 0),
      written: new Date(Math.max(...files.map(({ mtimeMs }) => mtimeMs))).toISOString(),
      ...(whole && {
        state: {
          after: state?.after ?? 0,
          bytes: whole.size,
          written: whole.mtime.toISOString(),
        },
      }),
    };
  }

  /** Throws a {@link DamagedStore} if a checksum is wrong or anything is missing. */
  inspect(service?: StoredService): FolderReport {
    let read = { last: 0, records: 0 };
    const recover = (host?: DurableHost): void => {
      read = this.#recover(host);
    };
    const contents = service?.describe({ ...this.stored(), recover });
    if (service === undefined) recover();
    const { last: position, records } = read;
    const batches = position - (this.manifest.state?.after ?? 0);
    const { progress } = service ?? {};
    return {
      ...this.outline(),
      position,
      batches,
      records,
      ...(contents && { contents }),
      ...(progress && { progress }),
    };
  }

  stored(): StoredHost {
    const { host, hosts = [], members, parameters } = this.manifest;
    const recover = (durable: DurableHost): void => void this.#recover(durable);
    const common = { name: this.name, endPoint: host, hosts, parameters, recover };
    return { ...common, ...(members && { members }) };
  }

  /** Reads everything, and so sees every checksum; gives it to a host if there is one. */
  #recover(host?: DurableHost): { readonly last: number; readonly records: number } {
    let records = 0;
    const { last } = recoverHost(this.#disk, this.manifest, {
      restore(pieces) {
        if (host === undefined) for (const _ of pieces);
        else host.restore(pieces);
      },
      redo(record) {
        records++;
        host?.redo(record);
      },
    });
    host?.restarted();
    return { last, records };
  }
}

function isFolder(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? false;
}

/** That this user may not read something is no fault of the program. */
async function readable<T>(read: () => Promise<T>): Promise<T> {
  try {
    return await read();
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (error instanceof DiskError || code === 'EACCES') throw new UsageError(message);
    throw error;
  }
}

/** Why a path has no data, and where there is some. */
function whatIsWrongWith(path: string): string {
  if (!existsSync(path)) return 'does not exist; give what data= was given';
  // Beside data folders there may be notes with the same ending, which `*.data` gives as well.
  const [what, parent] = isFolder(path)
    ? ['has no data of a server', path]
    : ['is not a folder', dirname(path)];
  const inside = readdirSync(parent)
    .map((name) => join(parent, name))
    .filter((folder) => existsSync(join(folder, 'manifest')));
  return `${what}; give ${inside.join(' ') || 'what data= was given'}`;
}
