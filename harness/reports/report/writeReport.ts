/**
 * # Writing HTML reports
 *
 * A report is one self-contained file. It opens from disk in any browser, without a network.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { makeFolder } from '../../../impl/storage/makeFolder.ts';
import { PRIVATE_MODE } from '../../../impl/storage/privateFile.ts';
import { unlinkIfExists } from '../../../impl/storage/removePath.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import { type ReportContent, renderPage } from './page.ts';

/** Creates the report folder. Throws a UsageError on failure, so call it before any long work. */
export function makeReportFolder(directory: string): void {
  try {
    makeFolder(directory);
  } catch (error) {
    throw new UsageError(
      `could not make the folder ${directory} for the report: ${(error as Error).message}`,
    );
  }
}

/**
 * Writes a report to a new file and returns its path. Creates the folder if needed, and never overwrites an earlier
 * report. Throws a UsageError on failure.
 */
export function writeReport(directory: string, report: ReportContent): string {
  makeReportFolder(directory);
  const content = renderPage(report);
  // Only traces and recorded histories have the values of real users.
  const { behaviour, campaign } = report;
  const hasRealValues = behaviour ? behaviour.source === 'trace' : campaign === undefined;
  for (let number = 1; ; number++) {
    const path = join(directory, number === 1 ? 'report.html' : `report-${number}.html`);
    try {
      writeFileSync(path, content, { flag: 'wx', ...(hasRealValues && { mode: PRIVATE_MODE }) });
      return path;
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      if (code === 'EEXIST') continue;
      unlinkIfExists(path); // A full disk leaves a partial file.
      throw new UsageError(`could not write the report to ${path}: ${message}`);
    }
  }
}
