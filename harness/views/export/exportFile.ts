/**
 * # Exported files
 *
 * Writes a behaviour for other tools to read. The end of the file's name says for which.
 */
import { closeSync, openSync, rmSync, writeSync } from 'node:fs';
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import type { BehaviourRecord } from '../../evidence/record/record.ts';
import type { CampaignFailure } from '../../search/campaign/failure.ts';
import { linesOfItf, toItf } from './itf.ts';
import { toMermaid } from './mermaid.ts';
import { toShiviz } from './shiviz.ts';

type Export = (record: BehaviourRecord, replay?: CampaignFailure) => Iterable<string>;

const FORMATS: Readonly<Record<string, Export>> = {
  '.itf.json': (record, replay) => linesOfItf(toItf(record, replay)),
  '.mmd': toMermaid,
  '.log': toShiviz,
};

/** The format of a file. Throws a UsageError if there is none for its name: ask before long work. */
export function formatOf(path: string): Export {
  const found = Object.entries(FORMATS).find(([ending]) => path.endsWith(ending))?.[1];
  if (found !== undefined) return found;
  throw new UsageError(
    `the name ${path} does not say in which format to write; end it with .itf.json (for TLA+ and `
      + 'Quint tools), .mmd (a Mermaid diagram) or .log (for ShiViz)',
  );
}

/** `replay` is the failure of which this is the record, if it is of one. */
export function writeExport(path: string, record: BehaviourRecord, replay?: CampaignFailure): void {
  const format = formatOf(path);
  let file: number | undefined;
  try {
    file = openSync(path, 'w');
    for (const line of format(record, replay)) writeSync(file, `${line}\n`);
  } catch (error) {
    if (!(error instanceof Error && 'code' in error)) throw error;
    if (file !== undefined) rmSync(path, { force: true }); // On a full disk it is there in part.
    throw new UsageError(`could not write ${path}: ${error.message}`);
  } finally {
    if (file !== undefined) closeSync(file);
  }
}
