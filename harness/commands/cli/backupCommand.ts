/** # The command `ironfleet backup` */
import {
  accessSync,
  constants,
  createWriteStream,
  existsSync,
  renameSync,
  rmSync,
  statSync,
  type WriteStream,
} from 'node:fs';
import type { Socket } from 'node:net';
import { dirname } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { plural } from '../../../impl/commandLine/counts.ts';
import { prepareFile } from '../../../impl/commandLine/outputFile.ts';
import { terminalLine } from '../../../impl/commandLine/terminalText.ts';
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import { BACKUP_REQUEST } from '../../../impl/server/backupRequests.ts';
import { Backup, type BackupHeader, received } from '../../../impl/storage/backup.ts';
import { manifestIn } from '../../../impl/storage/dataFolder.ts';
import { connectToUser } from '../../../impl/storage/folderLock.ts';
import { flushNames } from '../../../impl/storage/nodeDisk.ts';
import { DatedBackup, type Pruned } from '../data/backupSeries.ts';

interface Options {
  readonly overwrite?: boolean;
  readonly keep?: number;
  readonly json?: boolean;
}

/** What was saved. */
interface Report extends Omit<BackupHeader, 'format' | 'version'> {
  readonly bytes: number;
  /** With `--keep`: the new file, and what happened to older ones. */
  readonly file?: string;
  readonly deleted?: readonly string[];
  readonly unusable?: readonly string[];
}

/**
 * Gives the exit code. Throws a {@link UsageError} if there is no server that makes a backup, or no place for the file.
 */
export async function saveBackup(data: string, target: string, options: Options): Promise<0 | 1> {
  if (options.keep !== undefined) return saveDated(data, target, options.keep, options);
  if (target !== '-') requirePlace(target, options);
  const report = await save(data, target, `${target}.unfinished`);
  if (report === undefined) return 1;
  tell(report, target, options);
  return 0;
}

/** Saves the next backup of a series, and only then deletes old ones. */
async function saveDated(
  data: string,
  folder: string,
  keep: number,
  options: Options,
): Promise<0 | 1> {
  requireFolder(folder);
  requireData(data);
  const manifest = manifestIn(data);
  if (manifest === undefined) throw unused(data);
  const dated = new DatedBackup(folder, manifest);
  const report = await save(data, dated.file, dated.unfinished);
  if (report === undefined) return 1;
  const files: Record<Pruned['outcome'], string[]> = { deleted: [], unusable: [] };
  let failure: string | undefined;
  try {
    for (const { file, outcome } of dated.deleteOlder(keep)) files[outcome].push(file);
  } catch (error) {
    failure = `The backup is complete, but old ones could not be deleted: ${reasonOf(error)}`;
  }
  tell({ ...report, file: dated.file, ...files }, dated.file, options);
  if (failure === undefined) return 0;
  process.stderr.write(`ERROR - ${failure}\n`);
  return 1;
}

/** Gives nothing if the backup is not complete, and says why. */
async function save(data: string, file: string, unfinished: string): Promise<Report | undefined> {
  const server = await connectTo(data);
  server.write(BACKUP_REQUEST);
  let report: Report | undefined;
  const whole = (answer: AsyncIterable<Buffer>) =>
    received(answer, ({ format: _, version: _version, ...header }, bytes) => {
      report = { ...header, bytes };
    });
  try {
    if (file === '-') await pipeline(server, whole, process.stdout, { end: false });
    else await writeFile(file, unfinished, (output) => pipeline(server, whole, output));
  } catch (error) {
    if (error instanceof UsageError) throw error;
    process.stderr.write(`ERROR - The backup is not complete: ${reasonOf(error)}\n`);
    return undefined;
  }
  return report;
}

const reasonOf = (error: unknown): string =>
  terminalLine(error instanceof Error ? error.message : String(error));

function requirePlace(file: string, { overwrite }: Options): void {
  if (isFolder(file)) {
    throw new UsageError(`${file} is a folder; give a file, or --keep for dated backups in it`);
  }
  if (existsSync(file) && !overwrite) {
    throw new UsageError(`${file} exists already; give another name, or --overwrite`);
  }
  if (!isFolder(dirname(file))) throw noFolder(dirname(file));
  prepareFile(file, 'the backup');
}

function requireFolder(folder: string): void {
  if (!isFolder(folder)) throw noFolder(folder);
  try {
    accessSync(folder, constants.R_OK | constants.W_OK | constants.X_OK);
  } catch (error) {
    throw new UsageError(`Could not keep backups in ${folder}: ${reasonOf(error)}`);
  }
}

const isFolder = (path: string): boolean => existsSync(path) && statSync(path).isDirectory();

/** A folder that is missing may be that of a disk that is not mounted, so none is made. */
const noFolder = (folder: string): UsageError =>
  new UsageError(
    `There is no folder ${folder} for the backup; make it, or mount the disk that it is on`,
  );

/** Writes a backup that is in its place only when it is whole and on disk. */
async function writeFile(
  file: string,
  unfinished: string,
  write: (output: WriteStream) => Promise<void>,
): Promise<void> {
  try {
    await write(createWriteStream(unfinished, { mode: 0o600, flush: true }));
    for (const _ of Backup.open(unfinished).pieces());
    renameSync(unfinished, file);
    flushNames(dirname(file));
  } finally {
    rmSync(unfinished, { force: true });
  }
}

function requireData(data: string): void {
  try {
    accessSync(`${data}/.`, constants.R_OK | constants.X_OK);
    return;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EACCES') {
      throw new UsageError(
        `This user has no permission to read ${data}; run the backup as the user that runs the server`,
      );
    }
  }
  throw new UsageError(
    `${data} is no folder; give the one that the server was started with as data=`,
  );
}

async function connectTo(data: string): Promise<Socket> {
  requireData(data);
  const server = await connectToUser(data);
  if (server === undefined) throw unused(data);
  return server;
}

const unused = (data: string): UsageError =>
  new UsageError(
    `No server on this machine uses ${data}, or this user may not ask it. While all servers are stopped, copy their `
      + 'folders instead',
  );

function tell(report: Report, file: string, { json }: Options): void {
  const {
    service,
    serviceType,
    server,
    operation,
    leads,
    bytes,
    deleted = [],
    unusable = [],
  } = report;
  const late =
    `${server} does not lead: what was acknowledged in the last moments may be missing. \`ironfleet status\` `
    + 'shows which server leads\n';
  if (file === '-') {
    process.stderr.write(json ? `${JSON.stringify(report)}\n` : leads ? '' : late);
    return;
  }
  const saved =
    `${file} has the state of ${service} (${serviceType}) after ${plural(operation, 'operation')}: `
    + `${plural(bytes, 'byte')}\n`;
  const lines = [saved, leads ? '' : late, ...deleted.map((old) => `Deleted ${old}\n`)];
  process.stdout.write(json ? `${JSON.stringify(report)}\n` : lines.join(''));
  for (const old of unusable) {
    process.stderr.write(
      `WARNING - ${old} is damaged, unreadable or no backup of ${service}, and does not count as kept; check the `
        + 'disk, and remove the file\n',
    );
  }
}
