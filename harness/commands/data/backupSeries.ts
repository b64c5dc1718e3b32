/**
 * # Dated backups in a folder
 *
 * A series has the backups of one data folder, in files named `SERVER.ID.NUMBER.TIME.backup`. The id is that of the
 * data, so other servers, services of the same name, and a server that began again without data each have their own
 * series. The number gives the order. The time is for people only, because clocks can be set.
 */
import { randomBytes } from 'node:crypto';
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import { Backup, type BackupHeader } from '../../../impl/storage/backup.ts';
import type { Manifest } from '../../../impl/storage/manifest.ts';

const NAME = /^[\w.-]+\.(\w+)\.(\d{6,15})\.[\d-]+T\d{6}Z\.backup(?:\.\w+\.unfinished)?$/;

/** What happens to an older file. Those that are kept are not reported. */
export interface Pruned {
  readonly file: string;
  readonly outcome: 'deleted' | 'unusable';
}

/** The next backup of a series. */
export class DatedBackup {
  readonly file: string;
  /** Its name until it is verified. Two runs that start at once do not share it. */
  readonly unfinished: string;
  /** The files that the series had before, latest first. */
  readonly #older: readonly string[];

  constructor(folder: string, data: Pick<Manifest, 'id' | 'name'>, now = new Date()) {
    const id = data.id.replace(/\W/g, '').slice(0, 12);
    const older = readdirSync(folder, { withFileTypes: true })
      .flatMap((entry) => {
        const [, series, number] = NAME.exec(entry.name) ?? [];
        if (series !== id || !entry.isFile()) return [];
        return [{ file: join(folder, entry.name), number: Number(number) }];
      })
      .sort((a, b) => b.number - a.number);
    const server = (data.name ?? 'server').replace(/[^\w.-]/g, '_');
    const number = String((older[0]?.number ?? 0) + 1).padStart(6, '0');
    const time = now.toISOString().replace(/:|\.\d+/g, '');
    this.file = join(folder, `${server}.${id}.${number}.${time}.backup`);
    this.unfinished = `${this.file}.${randomBytes(4).toString('hex')}.unfinished`;
    this.#older = older.map(({ file }) => file);
  }

  /**
   * Keeps the latest `keep` good backups, this one included, and deletes older ones and unfinished files. Call it when
   * this backup is verified and on disk. A file that is not recognised as a backup of this service is never deleted.
   */
  *deleteOlder(keep: number): Generator<Pruned> {
    const { header } = Backup.open(this.file);
    let kept = 1;
    for (const file of this.#older) {
      if (file.endsWith('.unfinished') || (kept >= keep && backupOf(header, file))) {
        rmSync(file, { force: true });
        yield { file, outcome: 'deleted' };
      } else if (isWhole(backupOf(header, file))) kept++;
      // Another run may have deleted it meanwhile.
      else if (existsSync(file)) yield { file, outcome: 'unusable' };
    }
  }
}

/** The backup in a file, if its first line names this service. */
function backupOf({ service, serviceType }: BackupHeader, file: string): Backup | undefined {
  try {
    const backup = Backup.open(file);
    const { header } = backup;
    return header.service === service && header.serviceType === serviceType ? backup : undefined;
  } catch (error) {
    if (error instanceof UsageError) return undefined;
    throw error;
  }
}

function isWhole(backup: Backup | undefined): boolean {
  if (backup === undefined) return false;
  try {
    for (const _ of backup.pieces());
    return true;
  } catch {
    return false; // A wrong checksum, or an error of the disk.
  }
}
