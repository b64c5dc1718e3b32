/** # The command `ironfleet backup` */
import { randomBytes } from 'node:crypto';
import {
  accessSync,
  constants,
  createWriteStream,
  existsSync,
  readdirSync,
  renameSync,
  type WriteStream,
} from 'node:fs';
import type { Socket } from 'node:net';
import { basename, dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import {
  BACKUP_REQUEST,
  NO_MAJORITY,
  UNCONFIRMED_REQUEST,
} from '../../../impl/server/backupRequests.ts';
import { Backup, type BackupHeader, verifyBackupStream } from '../../../impl/storage/backup.ts';
import { manifestIn } from '../../../impl/storage/dataFolder.ts';
import { connectToHolder } from '../../../impl/storage/folderLock.ts';
import { flushDirectory } from '../../../impl/storage/nodeDisk.ts';
import { prepareFile } from '../../../impl/storage/outputFile.ts';
import { unlinkIfExists } from '../../../impl/storage/removePath.ts';
import { plural } from '../../../impl/support/counts.ts';
import { retryWhileHeld } from '../../../impl/support/heldFile.ts';
import { terminalLine } from '../../../impl/support/terminalText.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import { DatedBackup, type PrunedFile } from '../../tools/data/backupSeries.ts';
import { isFolder } from '../../traces/folders.ts';

interface Options {
  readonly overwrite?: boolean;
  readonly keep?: number;
  readonly unconfirmed?: boolean;
  readonly json?: boolean;
}

interface BackupReport extends Omit<BackupHeader, 'format' | 'version'> {
  readonly bytes: number;
  /** With `--keep`: the new file, and what happened to older ones. */
  readonly file?: string;
  readonly deleted?: readonly string[];
  readonly unusable?: readonly string[];
}

/** Returns the exit code. Throws a {@link UsageError} if no server uses `data`, or `target` cannot be written. */
export async function saveBackup(data: string, target: string, options: Options): Promise<0 | 1> {
  if (options.keep !== undefined) return saveDated(data, target, options.keep, options);
  if (target !== '-') requireWritableTarget(target, options);
  // Two backups to one target may overlap, so each has its own temporary file.
  const tempFile = `${target}.${randomBytes(4).toString('hex')}.unfinished`;
  const report = await save(data, target, tempFile, options);
  if (report === undefined) return 1;
  if (target !== '-') deleteUnfinished(target);
  printResult(report, target, options);
  return 0;
}

/** Deletes the temporary files that interrupted backups to `target` have left. */
function deleteUnfinished(target: string): void {
  const folder = dirname(target);
  try {
    for (const name of readdirSync(folder)) {
      const [, finalName] = /^(.*)\.[0-9a-f]{8}\.unfinished$/.exec(name) ?? [];
      if (finalName === basename(target)) unlinkIfExists(join(folder, name));
    }
  } catch (error) {
    process.stderr.write(`WARNING - Could not delete an unfinished backup: ${reasonOf(error)}\n`);
  }
}

/** Saves the next backup of a series, and only then deletes old ones. */
async function saveDated(
  data: string,
  folder: string,
  keep: number,
  options: Options,
): Promise<0 | 1> {
  requireFolder(folder);
  requireDataFolder(data);
  const manifest = manifestIn(data);
  if (manifest === undefined) throw noServerError(data);
  const dated = new DatedBackup(folder, manifest);
  const report = await save(data, dated.file, dated.tempFile, options);
  if (report === undefined) return 1;
  const files: Record<PrunedFile['outcome'], string[]> = { deleted: [], unusable: [] };
  let failure: string | undefined;
  try {
    for (const { file, outcome } of dated.deleteOlder(keep)) files[outcome].push(file);
  } catch (error) {
    failure = `The backup is complete, but old ones could not be deleted: ${reasonOf(error)}`;
  }
  printResult({ ...report, file: dated.file, ...files }, dated.file, options);
  if (failure === undefined) return 0;
  process.stderr.write(`ERROR - ${failure}\n`);
  return 1;
}

/** Streams a backup from the server to `file`. If it is incomplete, prints the reason and returns `undefined`. */
async function save(
  data: string,
  file: string,
  tempFile: string,
  { unconfirmed }: Options,
): Promise<BackupReport | undefined> {
  const server = await connectTo(data);
  server.write(unconfirmed ? UNCONFIRMED_REQUEST : BACKUP_REQUEST);
  let report: BackupReport | undefined;
  const extractBackup = (reply: AsyncIterable<Buffer>) =>
    verifyBackupStream(reply, ({ format: _, version: _version, ...header }, bytes) => {
      report = { ...header, bytes };
    });
  try {
    if (file === '-') await pipeline(server, extractBackup, process.stdout, { end: false });
    else await writeAtomically(file, tempFile, (output) => pipeline(server, extractBackup, output));
  } catch (error) {
    if (error instanceof UsageError && error.message !== NO_MAJORITY) throw error;
    process.stderr.write(`ERROR - The backup is not complete: ${reasonOf(error)}\n`);
    return undefined;
  }
  return report;
}

const reasonOf = (error: unknown): string =>
  terminalLine(error instanceof Error ? error.message : String(error));

function requireWritableTarget(file: string, { overwrite }: Options): void {
  if (isFolder(file)) {
    throw new UsageError(`${file} is a folder; give a file, or --keep for dated backups in it`);
  }
  if (existsSync(file) && !overwrite) {
    throw new UsageError(`${file} already exists; choose another name, or add --overwrite`);
  }
  if (!isFolder(dirname(file))) throw missingFolderError(dirname(file));
  prepareFile(file, 'the backup');
}

function requireFolder(folder: string): void {
  if (!isFolder(folder)) throw missingFolderError(folder);
  try {
    accessSync(folder, constants.R_OK | constants.W_OK | constants.X_OK);
  } catch (error) {
    throw new UsageError(`Could not keep backups in ${folder}: ${reasonOf(error)}`);
  }
}

/** A missing folder is never created, because it may be on a disk that is not mounted. */
const missingFolderError = (folder: string): UsageError =>
  new UsageError(
    `There is no folder ${folder} for the backup; create it, or mount the disk that it is on`,
  );

/** Writes to a temporary file, and renames it to `file` only after the backup is flushed and verified. */
async function writeAtomically(
  file: string,
  tempFile: string,
  write: (output: WriteStream) => Promise<void>,
): Promise<void> {
  try {
    await write(createWriteStream(tempFile, { mode: 0o600, flush: true }));
    for (const _ of Backup.open(tempFile).chunks());
    retryWhileHeld(() => renameSync(tempFile, file));
    flushDirectory(dirname(file));
  } finally {
    unlinkIfExists(tempFile);
  }
}

function requireDataFolder(data: string): void {
  try {
    accessSync(`${data}/.`, constants.R_OK | constants.X_OK);
    if (isFolder(data)) return;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EACCES') {
      throw new UsageError(
        `This user has no permission to read ${data}; run the backup as the user that runs the server`,
      );
    }
  }
  throw new UsageError(
    `${data} is not a folder; specify the data folder, which the server prints at its start`,
  );
}

async function connectTo(data: string): Promise<Socket> {
  requireDataFolder(data);
  const server = await connectToHolder(data);
  if (server === undefined) throw noServerError(data);
  return server;
}

const noServerError = (data: string): UsageError =>
  new UsageError(
    `No server on this machine uses ${data}, or this user cannot connect to it. If all servers are stopped, copy their `
      + 'folders instead',
  );

function printResult(report: BackupReport, file: string, { json }: Options): void {
  const { service, serviceType, operation, bytes, deleted = [], unusable = [] } = report;
  if (file === '-') {
    if (json) process.stderr.write(`${JSON.stringify(report)}\n`);
    return;
  }
  const saved =
    `${file} has the state of ${service} (${serviceType}) after ${plural(operation, 'operation')}: `
    + `${plural(bytes, 'byte')}\n`;
  const lines = [saved, ...deleted.map((old) => `Deleted ${old}\n`)];
  process.stdout.write(json ? `${JSON.stringify(report)}\n` : lines.join(''));
  for (const old of unusable) {
    process.stderr.write(
      `WARNING - ${old} is damaged, unreadable or not a backup of ${service}, and does not count as kept; check the `
        + 'disk, and remove the file\n',
    );
  }
}
