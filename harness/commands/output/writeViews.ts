import { prepareFile } from '../../../impl/storage/outputFile.ts';
import { terminalLine } from '../../../impl/support/terminalText.ts';
import type { CampaignFailure } from '../../campaign/behaviour/failure.ts';
import type { HistoryRecord } from '../../record/history.ts';
import type { BehaviourRecord } from '../../record/record.ts';
import { formatOf, isScenarioFile, writeExport } from '../../reports/export/exportFile.ts';
import { makeReportFolder, writeReport } from '../../reports/report/writeReport.ts';
import { printReportPath } from './printReport.ts';

interface ViewOptions {
  /** The folder for the HTML report. */
  readonly report?: string;
  /** The file to export for another tool. */
  readonly export?: string | undefined;
}

/**
 * Creates the output folders. Throws a UsageError if that fails or the export format is unknown, so call it before any
 * long work.
 */
export function prepareViews({ report, export: path }: ViewOptions): void {
  if (report !== undefined) makeReportFolder(report);
  if (path === undefined) return;
  if (!isScenarioFile(path)) formatOf(path);
  prepareFile(path, 'the behaviour');
}

/**
 * Writes the requested report and export of a behaviour. `replay` is the failure that it comes from, if any. `history`
 * is the client history, if the violation is in that.
 */
export function writeViews(
  record: BehaviourRecord,
  { report, export: path }: ViewOptions,
  replay?: CampaignFailure,
  history?: HistoryRecord,
): void {
  if (report !== undefined) printReportPath(writeReport(report, { behaviour: record, history }));
  if (path === undefined) return;
  writeExport(path, record, replay);
  process.stderr.write(`Written to ${terminalLine(path)}\n`);
}
