/** # The command `ironfleet kv export` */
import { randomUUID } from 'node:crypto';
import {
  createWriteStream,
  existsSync,
  openSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
} from 'node:fs';
import { dirname } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { plural, showCount } from '../../../../impl/commandLine/counts.ts';
import { printWarning } from '../../../../impl/commandLine/typedPath.ts';
import { UsageError } from '../../../../impl/commandLine/usageError.ts';
import { flushDirectory } from '../../../../impl/storage/nodeDisk.ts';
import { prepareFile } from '../../../../impl/storage/outputFile.ts';
import { inBatches } from '../../transfer/entry.ts';
import { exportLines } from '../../transfer/jsonLines.ts';
import { rollbackError, SnapshotReader } from '../../transfer/snapshot.ts';
import { type ServiceTarget, waitForDrain, warnOfPattern } from './storeCommand.ts';
import { runTransfer, URL_START } from './storeTransfer.ts';
import type { ExitCode } from './useService.ts';

export interface ExportFlags {
  readonly prefix?: string;
  readonly overwrite?: boolean;
  readonly quiet?: boolean;
}

/** Exports to `file`, or to standard output if that is `-`. */
export function exportKeys(
  target: ServiceTarget,
  file: string,
  { prefix = '', overwrite = false, quiet = false }: ExportFlags,
): Promise<ExitCode> {
  if (URL_START.test(target.service) || URL_START.test(file))
    throw new UsageError(
      'An export takes no URL; give the service file, and then the file to write',
    );
  if (file !== '-') requireWritable(file, overwrite);
  return runTransfer(
    target,
    'Could not export',
    quiet,
    async ({ requests, options, progress, stopProgress }) => {
      const { rollbacks } = requests.client;
      const { count } = rollbacks;
      const { revision, entries } = await new SnapshotReader(requests, prefix, options).read(
        (keys, total) =>
          progress(
            'Reading',
            prefix === '' && total > 0 ? keys / total : undefined,
            plural(keys, 'key'),
          ),
      );
      if (rollbacks.count !== count) throw rollbackError();
      stopProgress();
      function* chunks(): Generator<string> {
        let written = 0;
        for (const lines of inBatches(
          exportLines(revision, prefix, entries),
          ({ length }) => length,
        )) {
          options.signal?.throwIfAborted();
          // A bar would mix with the lines, or with the output of the pipe's reader.
          if (file !== '-')
            progress('Writing', written / (entries.length + 1), plural(written, 'line'));
          yield lines.join('');
          written += lines.length;
        }
      }
      await (file === '-' ? print(chunks()) : save(chunks(), file));
      stopProgress();
      if (entries.length === 0) warnOfPattern({ prefix });
      const unknown = entries.filter(({ ttl }) => ttl === 'unknown').length;
      if (unknown > 0)
        printWarning(
          `${showCount(unknown)} of the keys changed before their times to live could be read; an import needs --unknown-ttl`,
        );
      if (!quiet)
        process.stderr.write(`Exported ${plural(entries.length, 'key')} at revision ${revision}\n`);
    },
  );
}

function requireWritable(file: string, overwrite: boolean): void {
  if (file === '' || file.endsWith('/'))
    throw new UsageError(`'${file}' is not a file name; to export only some keys, use --prefix`);
  if (!existsSync(dirname(file)))
    throw new UsageError(`There is no folder ${dirname(file)} for the export; create it`);
  if (existsSync(file) && statSync(file).isFile() && !overwrite)
    throw new UsageError(`${file} already exists; choose another name, or add --overwrite`);
  prepareFile(file, 'the export');
}

async function print(chunks: Iterable<string>): Promise<void> {
  for (const chunk of chunks) {
    process.stdout.write(chunk);
    await waitForDrain();
  }
}

/** Replaces a file only once the export is complete and flushed. Writes directly to a named pipe or a device. */
async function save(chunks: Iterable<string>, file: string): Promise<void> {
  const existing = statSync(file, { throwIfNoEntry: false });
  if (existing && !existing.isFile()) return pipeline(chunks, createWriteStream(file));
  const path = existing ? realpathSync(file) : file;
  const tempFile = `${path}.${randomUUID().slice(0, 8)}.unfinished`;
  const fd = openSync(tempFile, 'wx', 0o600);
  try {
    await pipeline(chunks, createWriteStream(tempFile, { fd, flush: true }));
    renameSync(tempFile, path);
    flushDirectory(dirname(path));
  } finally {
    rmSync(tempFile, { force: true });
  }
}
