/**
 * # Exported files
 *
 * Writes a behaviour for other tools to read. The file extension selects the format.
 */
import { closeSync, openSync, writeSync } from 'node:fs';
import { openPrivateFile } from '../../../impl/storage/privateFile.ts';
import { unlinkIfExists } from '../../../impl/storage/removePath.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import type { CampaignFailure } from '../../campaign/behaviour/failure.ts';
import type { BehaviourRecord } from '../../record/record.ts';
import { linesOfItf, toItf } from './itf.ts';
import { toMermaid } from './mermaid.ts';
import { toShiviz } from './shiviz.ts';

type Exporter = (record: BehaviourRecord, replay?: CampaignFailure) => Iterable<string>;

const FORMATS: Readonly<Record<string, Exporter>> = {
  '.itf.json': (record, replay) => linesOfItf(toItf(record, replay)),
  '.mmd': toMermaid,
  '.log': toShiviz,
};

export const isScenarioFile = (path: string): boolean => /\.scenario(?:\.txt)?$/i.test(path);

/**
 * Returns the exporter for a path. Throws a UsageError if the extension is unknown, so call it before any long work.
 */
export function formatOf(path: string): Exporter {
  const exporter = Object.entries(FORMATS).find(([extension]) => path.endsWith(extension))?.[1];
  if (exporter !== undefined) return exporter;
  if (isScenarioFile(path))
    throw new UsageError('only the counterexample of a description can be saved as a scenario');
  throw new UsageError(
    `the name ${path} has no known extension; end it with .itf.json (for TLA+ and `
      + 'Quint tools), .mmd (a Mermaid diagram) or .log (for ShiViz)',
  );
}

/** `replay` is the failure that produced the record, if any. */
export function writeExport(path: string, record: BehaviourRecord, replay?: CampaignFailure): void {
  const format = formatOf(path);
  let fd: number | undefined;
  try {
    // A trace has the values of real users.
    fd = record.source === 'trace' ? openPrivateFile(path, 'w') : openSync(path, 'w');
    for (const line of format(record, replay)) writeSync(fd, `${line}\n`);
  } catch (error) {
    if (!(error instanceof Error && 'code' in error)) throw error;
    if (fd !== undefined) unlinkIfExists(path); // A full disk leaves a partial file.
    throw new UsageError(`could not write ${path}: ${error.message}`);
  } finally {
    if (fd !== undefined) closeSync(fd);
  }
}
