/** # What all commands share: the format of help and errors, and the expansion of paths */
import { Command } from 'commander';
import { errorText, serverLogStyle } from '../../impl/server/errorLines.ts';
import type { LogStyle } from '../../impl/support/logLine.ts';
import { forThisShell } from '../../impl/support/shellQuote.ts';
import { VERSION } from '../../impl/support/version.ts';
import { fitHelp, HELP_WIDTH } from './fitHelp.ts';
import { expandPaths } from './pathArguments.ts';

/** Servers print errors in the format of their log. */
export function errorLogStyle(): LogStyle {
  const [, , command = '', ...args] = process.argv;
  return /^(?:.+-server|serve)$/.test(command) ? serverLogStyle(args) : 'plain';
}

/** Prints an error. `text` must end with a newline. */
export const printError = (text: string): void =>
  void process.stderr.write(errorText(errorLogStyle(), text));

/** Creates the command line, without any command. */
export function emptyProgram(): Command {
  return new Command('ironfleet')
    .description('Refinement-checked distributed systems.')
    .version(VERSION)
    .configureHelp({ helpWidth: HELP_WIDTH })
    .configureOutput({
      writeOut: (help) => process.stdout.write(forThisShell(fitHelp(help))),
      writeErr: (help) => printError(forThisShell(fitHelp(help))),
      outputError: printError,
    })
    .showHelpAfterError('(add --help to see how to use this command)')
    .hook('preAction', (_, command) => expandPaths(command))
    .exitOverride();
}
