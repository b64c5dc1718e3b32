/**
 * # Reading the data folders of servers
 *
 * `inspectData` reports the contents of each folder. `verifyData` checks every checksum of each store, and then checks
 * the stores of one service together against the specification. The servers are stopped, so their stores form one
 * global state.
 */

import { DamagedStore } from '../../../impl/storage/manifest.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import type { System } from '../../models/system.ts';
import {
  DataFolderReader,
  type FolderOutline,
  type FolderReport,
} from '../../traces/data/dataFolderReader.ts';
import type { StoredService } from '../../traces/data/storedService.ts';

/** A damaged folder, with a description of the damage. */
export interface DamagedFolder {
  readonly folder: string;
  readonly problems: readonly string[];
}

export type InspectedFolder = FolderReport | FolderOutline | DamagedFolder;

/** Throws a {@link UsageError} if a folder is not a server's data folder. Calls `log` if opening one is slow. */
export async function inspectData(
  systems: readonly System[],
  folders: readonly string[],
  log: (line: string) => void = console.error,
): Promise<readonly InspectedFolder[]> {
  const reports: InspectedFolder[] = [];
  for (const { folder, opening } of openAll(folders, log)) {
    try {
      const reader = await opening;
      reports.push(
        reader.isRunning ? reader.outline() : reader.inspect(serviceOf(systems, reader)),
      );
    } catch (error) {
      if (!(error instanceof DamagedStore)) throw error;
      reports.push({ folder, problems: [error.message] });
    }
  }
  return reports;
}

export interface DataReport {
  /** The undamaged stores. */
  readonly stores: readonly FolderReport[];
  /** One line for each case of damage or violation of the specification. */
  readonly problems: readonly string[];
  /** True if the stores were compared. The system must define the comparison, which may need every server's store. */
  readonly isCompared: boolean;
  /** One line for each comparison that the data did not allow. */
  readonly unchecked?: readonly string[];
}

/** Throws a {@link UsageError} if a folder is not a data folder, or is in use. Calls `log` if opening one is slow. */
export async function verifyData(
  systems: readonly System[],
  folders: readonly string[],
  log: (line: string) => void = console.error,
): Promise<DataReport> {
  const readers: DataFolderReader[] = [];
  const stores: FolderReport[] = [];
  const problems: string[] = [];
  for (const { folder, opening } of openAll(folders, log)) {
    try {
      const reader = await opening;
      if (reader.isRunning) {
        throw new UsageError(
          `A server uses ${folder}; stop it first, because its data is changing`,
        );
      }
      readers.push(reader);
      reader.requireNotOutdated();
      stores.push(reader.inspect());
    } catch (error) {
      if (!(error instanceof DamagedStore)) throw error;
      problems.push(`${folder}: ${error.message}`);
    }
  }
  requireOneService(readers);
  const [first] = readers;
  const service = first && serviceOf(systems, first);
  const unchecked: string[] = [];
  const violations =
    problems.length === 0
      ? service?.compare(
          readers.map((reader) => reader.stored()),
          (line) => unchecked.push(line),
        )
      : undefined;
  return {
    stores,
    problems: [...problems, ...(violations ?? [])],
    isCompared: violations !== undefined,
    unchecked,
  };
}

interface PendingReader {
  readonly folder: string;
  readonly opening: Promise<DataFolderReader>;
}

/** Opens all folders concurrently, because checking whether one is in use can take seconds. */
function openAll(
  folders: readonly string[],
  log: (line: string) => void,
): readonly PendingReader[] {
  const openings = folders.map((folder) => ({
    folder,
    opening: DataFolderReader.open(folder, log),
  }));
  // Avoid unhandled rejections: the caller awaits these in turn, and may throw before the last.
  for (const { opening } of openings) opening.catch(() => {});
  return openings;
}

const serviceOf = (
  systems: readonly System[],
  { serviceType }: DataFolderReader,
): StoredService | undefined =>
  systems.map(({ stores }) => stores?.[serviceType]).find((each) => each !== undefined);

function requireOneService(readers: readonly DataFolderReader[]): void {
  const [first] = readers;
  for (const [index, { folder, name, manifest }] of readers.entries()) {
    if (manifest.service !== first?.manifest.service) {
      throw new UsageError(
        `${folder} belongs to a different service than ${first?.folder}; check the stores of one service`,
      );
    }
    const duplicate = readers
      .slice(0, index)
      .find((other) => other.manifest.host === manifest.host);
    if (duplicate === undefined) continue;
    throw new UsageError(
      `${duplicate.folder} and ${folder} both belong to ${name}; give one of them`,
    );
  }
}
