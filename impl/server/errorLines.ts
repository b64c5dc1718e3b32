/**
 * # Errors as lines of a server's log
 *
 * With `log=json` each line that a server prints is a JSON object, also the one that says why it does not start, or
 * why its process ends. So the style is looked for before the options are checked, and errors that Node would print
 * itself are printed here.
 */
import { findLogStyle, formatLogLine, type LogStyle } from '../commandLine/logLine.ts';
import { terminalLine, terminalText } from '../commandLine/terminalText.ts';
import { logStyleElsewhere } from './optionSources.ts';

/** How a server with these arguments prints lines, wherever that is said. */
export const styleOfServer = (args: readonly string[]): LogStyle =>
  findLogStyle([...logStyleElsewhere(args), ...args]);

/** An error as it is printed, with the end of its last line. Only in a plain log it may have several. */
export function errorText(style: LogStyle, text: string): string {
  if (style === 'plain') return terminalText(text);
  const message = text.trim().replace(/^(?:ERROR - |INTERNAL ERROR - |error: )/, '');
  return `${formatLogLine(style, `ERROR - ${message}`)}\n`;
}

/** The same of what a user can mend, which is one line. In a plain log, indented lines of detail may follow it. */
export function usageErrorText(style: LogStyle, message: string): string {
  if (style !== 'plain') return errorText(style, message);
  const lines = message.split(/\n(?= {2})/).map(terminalLine);
  return `ERROR - ${lines.join('\n')}\n`;
}

let isLogging = false;

/** Has errors that nothing catches, and warnings of Node, printed in this style from now on. */
export function logErrorsOfProcess(style: LogStyle): void {
  if (style === 'plain' || isLogging) return;
  isLogging = true;
  process.on('uncaughtException', (error) => {
    const text = error instanceof Error ? `${error.stack}` : String(error);
    process.stderr.write(errorText(style, text));
    process.exit(1); // As Node does.
  });
  process.removeAllListeners('warning');
  process.on('warning', ({ message }) => {
    process.stderr.write(`${formatLogLine(style, `WARNING - ${message}`)}\n`);
  });
}
