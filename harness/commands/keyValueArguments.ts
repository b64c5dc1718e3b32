/** # Arguments of commands: `key=value` options, and parsers for the values of flags */
import { type Command, InvalidArgumentError } from 'commander';
import { isConfigured } from '../../impl/server/optionSources.ts';
import type { ValueKind } from '../../impl/support/keyValue.ts';

/**
 * Declares the arguments of a command that accepts `key=value` options, as the original's programs do. `positionals`
 * maps each required argument to its description. Options may appear anywhere among them, so `run` receives all
 * arguments unchanged. Without arguments, the command prints its help.
 */
export function addKeyValueArguments<Flags extends object>(
  command: Command,
  positionals: Readonly<Record<string, string>>,
  run: (args: readonly string[], flags: Flags) => Promise<void>,
): Command {
  for (const [name, description] of Object.entries(positionals))
    command.argument(`[${name}]`, description);
  const usage = Object.keys(positionals).map((name) => `<${name}>`);
  return command
    .argument('[key=value...]', 'options, listed below')
    .usage(['[options]', ...usage, '[key=value...]'].join(' '))
    .action(async () => {
      // A built-in server, recognised by its positionals, needs no arguments if the environment has its options.
      // `serve` always needs the path of its system.
      const mayBeEmpty = Object.keys(positionals).join() === 'service,private' && isConfigured();
      if (command.args.length === 0 && !mayBeEmpty) command.help({ error: true });
      await run(command.args, command.opts<Flags>());
    });
}

/** Returns an option parser for one kind of value. */
export const optionValue =
  <Value>(kind: ValueKind<Value>) =>
  (text: string): Value => {
    const value = kind.read(text);
    if (value === undefined) throw new InvalidArgumentError(`It ${kind.mustBe}.`);
    return value;
  };

/** Returns an option parser for integers from `min` to `max`. */
export const wholeNumber =
  (min: number, max: number = Number.MAX_SAFE_INTEGER) =>
  (text: string): number => {
    const value = Number(text);
    if (/^-?\d+$/.test(text) && value >= min && value <= max) return value;
    const range = max === Number.MAX_SAFE_INTEGER ? `of at least ${min}` : `from ${min} to ${max}`;
    throw new InvalidArgumentError(`It must be a whole number ${range}.`);
  };
