/**
 * # The data folder of a server
 *
 * Reads the folder as the server would at its next start, without modifying it.
 */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { DurableHost } from '../../../impl/framework/durable.ts';
import { isLocked } from '../../../impl/storage/folderLock.ts';
import { type Manifest, readManifest } from '../../../impl/storage/manifest.ts';
import { DiskError, NodeDisk } from '../../../impl/storage/nodeDisk.ts';
import { PeerStarts } from '../../../impl/storage/peerStarts.ts';
import {
  openManifest,
  recoverHost,
  snapshotFile,
  storeFiles,
} from '../../../impl/storage/recovery.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import { pathsIn } from '../folders.ts';
import type { StoredHost, StoredService, StoreSummary } from './storedService.ts';

/** Metadata that can be read even while a server uses the folder. */
export interface FolderOutline {
  readonly folder: string;
  readonly service: string;
  readonly host: string;
  readonly format: number;
  readonly parameters: StoredHost['parameters'];
  readonly isRunning: boolean;
  readonly files: number;
  readonly bytes: number;
  /** The time of the last write. */
  readonly written: string;
  /** The latest snapshot: the last batch that it covers, its size, and when it was completed. */
  readonly state?: { readonly after: number; readonly bytes: number; readonly written: string };
}

export interface FolderReport extends FolderOutline {
  /** The number of the last batch. */
  readonly position: number;
  /** The numbers of batches and records after the snapshot. */
  readonly batches: number;
  readonly records: number;
  /** The service's summary of the data, if the service is known. `progress` names the entry that measures progress. */
  readonly contents?: StoreSummary;
  readonly progress?: string;
}

export class DataFolderReader {
  readonly folder: string;
  readonly manifest: Manifest;
  /** True if a server is using the folder. Only its {@link outline} can be read then. */
  readonly isRunning: boolean;
  readonly #disk: NodeDisk;

  private constructor(folder: string, disk: NodeDisk, manifest: Manifest, isRunning: boolean) {
    this.folder = folder;
    this.#disk = disk;
    this.manifest = manifest;
    this.isRunning = isRunning;
  }

  /**
   * Throws a {@link UsageError} if the folder has no store that this release can read, and a {@link DamagedStore} if
   * its manifest is damaged or missing. Calls `log` if checking for a running server takes long.
   */
  static async open(folder: string, log?: (line: string) => void): Promise<DataFolderReader> {
    return withUsageErrors(async () =>
      DataFolderReader.read(folder, isFolder(folder) && (await isLocked(folder, log))),
    );
  }

  /** Like `open`, for callers that already know whether a server is using the folder. */
  static read(folder: string, isRunning: boolean): DataFolderReader {
    const disk = new NodeDisk(folder);
    const read = isRunning ? readManifest : openManifest;
    const manifest = isFolder(folder) ? read(disk) : undefined;
    if (manifest === undefined) throw new UsageError(`${folder} ${explainMissingData(folder)}`);
    return new DataFolderReader(folder, disk, manifest, isRunning);
  }

  /** The service type, as in the service file. */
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
    const snapshotStat = state && statOf(snapshotFile(state.number));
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
      ...(snapshotStat && {
        state: {
          after: state?.after ?? 0,
          bytes: snapshotStat.size,
          written: snapshotStat.mtime.toISOString(),
        },
      }),
    };
  }

  /** Throws a {@link DamagedStore} if a checksum is wrong or anything is missing. */
  inspect(service?: StoredService): FolderReport {
    let recovered = { last: 0, records: 0 };
    const recover = (host?: DurableHost): void => {
      recovered = this.#recover(host);
    };
    const contents = service?.describe({ ...this.stored(), recover });
    if (service === undefined) recover();
    const { last: position, records } = recovered;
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

  /** Throws a {@link DamagedStore} if a peer has refused this data as outdated. */
  requireNotOutdated(): void {
    new PeerStarts(this.#disk, this.manifest.starts?.at(-1), () => {}).close();
  }

  stored(): StoredHost {
    const { host, hosts = [], members, parameters } = this.manifest;
    const recover = (durable: DurableHost): void => void this.#recover(durable);
    const common = { name: this.name, endPoint: host, hosts, parameters, recover };
    return { ...common, ...(members && { members }) };
  }

  /** Reads all data, which verifies every checksum, and replays it into `host` if given. */
  #recover(host?: DurableHost): { readonly last: number; readonly records: number } {
    let records = 0;
    const { last } = recoverHost(this.#disk, this.manifest, {
      restore(chunks) {
        if (host === undefined) for (const _ of chunks);
        else host.restore(chunks);
      },
      redo(record) {
        records++;
        host?.redo(record);
      },
      checkRecovered: () => host?.checkRecovered?.(),
    });
    host?.restarted();
    return { last, records };
  }
}

/** Replaces a folder that has no data itself by the data folders in it, including those that have lost their manifest. */
export function expandDataFolder(path: string): readonly string[] {
  const inner = isFolder(path) && !hasData(path) ? pathsIn(path).filter(hasData) : [];
  return inner.length > 0 ? inner : [path];
}

const hasData = (path: string): boolean =>
  isFolder(path)
  && (existsSync(join(path, 'manifest')) || storeFiles(new NodeDisk(path)).length > 0);

function isFolder(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? false;
}

/** Converts disk and permission errors to usage errors: they are not bugs in this program. */
async function withUsageErrors<T>(read: () => Promise<T>): Promise<T> {
  try {
    return await read();
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (error instanceof DiskError || code === 'EACCES') throw new UsageError(message);
    throw error;
  }
}

/** Explains why `path` is not a data folder, and suggests nearby ones. */
function explainMissingData(path: string): string {
  if (!existsSync(path)) return 'does not exist; give what data= was given';
  // The glob `*.data` may also match plain files next to the data folders.
  const [problem, parent] = isFolder(path)
    ? ['has no data of a server', path]
    : ['is not a folder', dirname(path)];
  const dataFolders = pathsIn(parent).filter((folder) => existsSync(join(folder, 'manifest')));
  return `${problem}; give ${dataFolders.join(' ') || 'what data= was given'}`;
}
