/**
 * # Errors as lines of a server's log
 *
 * With `log=json`, every line that a server prints is a JSON object, including start-up and fatal errors. The log style
 * is therefore determined before the options are validated, and errors that Node would print itself are intercepted
 * here.
 */

import { ProcessLocal } from '../framework/probes.ts';
import { findLogStyle, formatLogLine, type LogStyle } from '../support/logLine.ts';
import { terminalLine, terminalText } from '../support/terminalText.ts';
import { externalLogStyle } from './optionSources.ts';

/** Returns the log style from the arguments, the environment or the configuration file. */
export const serverLogStyle = (args: readonly string[]): LogStyle =>
  findLogStyle([...externalLogStyle(args), ...args]);

/** Formats an error, with a trailing newline. Only the plain style may use several lines. */
export function errorText(style: LogStyle, text: string): string {
  if (style === 'plain') return terminalText(text);
  const message = text.trim().replace(/^(?:ERROR - |INTERNAL ERROR - |error: )/, '');
  return `${formatLogLine(style, `ERROR - ${message}`)}\n`;
}

/** Formats a usage error as one line. In the plain style, indented lines of detail may follow. */
export function usageErrorText(style: LogStyle, message: string): string {
  if (style !== 'plain') return errorText(style, message);
  const lines = message.split(/\n(?= {2})/).map(terminalLine);
  return `ERROR - ${lines.join('\n')}\n`;
}

const HANDLERS = new ProcessLocal(() => ({ areInstalled: false }));

/** Installs handlers that print uncaught exceptions and Node's warnings in this style. */
export function logErrorsOfProcess(style: LogStyle): void {
  if (style === 'plain' || HANDLERS.value.areInstalled) return;
  HANDLERS.value.areInstalled = true;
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
