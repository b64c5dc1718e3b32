import { formatCommand } from '../../../impl/support/shellQuote.ts';

interface OutputOptions {
  readonly verbose?: boolean;
  readonly json?: boolean;
  readonly report?: string;
}

export const VERBOSE_OPTION = ['--verbose', 'print the full report, also on a terminal'] as const;

export const isBrief = ({ verbose, json }: OutputOptions): boolean =>
  process.stdout.isTTY === true && !verbose && !json;

/** The last line of a violation that has no failure file, because the command repeats it. */
export function repeatHint({ report }: OutputOptions): string {
  const args = [...process.argv.slice(2), ...(report === undefined ? ['--report', 'report'] : [])];
  return `See it again, with a diagram: ${formatCommand(...args)}`;
}
