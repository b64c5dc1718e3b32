import { terminalText } from '../../../impl/support/terminalText.ts';

/** Prints a report or a line of JSON. Escapes control characters, since it may quote untrusted files and hosts. */
export const printReport = (text: string): void =>
  void process.stdout.write(`${terminalText(text)}\n`);

/** Prints the path of an HTML report. Uses standard error, because a program may be parsing standard output. */
export const printReportPath = (path: string): void =>
  void process.stderr.write(`Open ${terminalText(path)} in a browser to see it\n`);
