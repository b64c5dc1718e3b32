import { terminalLine } from '../../../impl/support/terminalText.ts';
import { UsageError } from '../../../impl/support/usageError.ts';

/**
 * Writes a command's output files, and returns its final exit code. A failed write is reported, and the remaining files
 * are still written. It turns a `code` of 0 into 2, but leaves others, such as 1 for a violation, unchanged.
 */
export function writeResults(code: number, ...writes: readonly (() => void)[]): number {
  let allWritten = true;
  for (const write of writes) {
    try {
      write();
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      process.stderr.write(`ERROR - ${terminalLine(error.message)}\n`);
      allWritten = false;
    }
  }
  return code === 0 && !allWritten ? 2 : code;
}
