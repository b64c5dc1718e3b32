/**
 * # Opening the files of a history
 *
 * Detects the format of each file, and loads only the reader and the model that it needs. For most histories, loading
 * all of them would take longer than the check.
 */
import { statSync } from 'node:fs';
import { UsageError } from '../../impl/support/usageError.ts';
import type { CallModel } from '../../refinement/framework/linearizability.ts';
import type { InputFile } from '../traces/inputFile.ts';
import type { OpenHistory, Reader } from './checkHistories.ts';
import { isJepsenHistory } from './ednFile.ts';
import type { JepsenOptions } from './jepsen.ts';

/** Creates the model of each service's calls, keyed by the service name in the history's header. */
export type CallModels = Readonly<Record<string, () => CallModel | Promise<CallModel>>>;

/** Throws a {@link UsageError} if the files' services or clocks differ, or if one is unreadable or given twice. */
export async function openHistories(
  models: CallModels,
  files: readonly InputFile[],
  options: JepsenOptions,
): Promise<OpenHistory> {
  const readers: Reader[] = [];
  try {
    for (const file of files) readers.push(await openReader(file, options));
    const [first] = readers;
    if (first === undefined)
      throw new UsageError('No history file was given; specify at least one');
    requireCompatible(first, readers);
    return { readers, model: 'model' in first ? first.model : await modelOf(models, first) };
  } catch (error) {
    for (const reader of readers) reader.close();
    throw error;
  }
}

async function openReader(file: InputFile, options: JepsenOptions): Promise<Reader> {
  const { initial, ignoreNilReads } = options;
  const { path } = file;
  if (isJepsenHistory(file)) return (await import('./jepsen.ts')).JepsenReader.open(file, options);
  if (initial === undefined && !ignoreNilReads)
    return (await import('./reader.ts')).HistoryReader.open(file);
  file.close();
  if (ignoreNilReads)
    throw new UsageError(`${path} is not a Jepsen history; leave out --ignore-nil-reads`);
  throw new UsageError(
    `${path} is not a Jepsen history, so its initial state is known; leave out --initial`,
  );
}

function modelOf(models: CallModels, { path, header }: Reader): CallModel | Promise<CallModel> {
  const model = Object.hasOwn(models, header.service) ? models[header.service] : undefined;
  if (model !== undefined) return model();
  const known = Object.keys(models).join(', ');
  throw new UsageError(
    `${path} is for the service "${header.service}"; this can check: ${known || 'nothing'}; `
      + 'for a system of your own, give its module before the histories',
  );
}

/** Histories can only be merged if they share a service and a clock, and are distinct files. */
function requireCompatible(first: Reader, readers: readonly Reader[]): void {
  const pathByInode = new Map<string, string>();
  for (const { path, header } of readers) {
    for (const field of ['service', 'clock'] as const) {
      if (header[field] === first.header[field]) continue;
      const one = first.header[field] ?? 'unknown';
      const other = header[field] ?? 'unknown';
      throw new UsageError(
        `${first.path} and ${path} do not agree on ${field} (${one} and ${other}); `
          + 'histories can only be merged if they were recorded on one machine, for one service',
      );
    }
    if (readers.length > 1 && header.clock === undefined) {
      throw new UsageError(
        `${path} does not identify its clock; check each history alone, `
          + 'or have one program record all calls',
      );
    }
    const { dev, ino } = statSync(path);
    const duplicate = pathByInode.get(`${dev}:${ino}`);
    if (duplicate !== undefined) {
      throw new UsageError(`${duplicate} and ${path} are the same file; give every history once`);
    }
    pathByInode.set(`${dev}:${ino}`, path);
  }
}
