/** # Arguments of commands: `key=value` options, and parsers for the values of flags */
import { type Command, InvalidArgumentError } from 'commander';
import type { ValueKind } from '../../../impl/commandLine/keyValue.ts';
import { isConfigured } from '../../../impl/server/optionSources.ts';

/**
 * Declares the arguments of a command that takes `key=value` options, as the original's programs
 * do: `words` are the files and other words that it needs, with what to say of each. Options may
 * stand anywhere among them, so `run` gets all arguments as they were given. Without any the command
 * prints how to use it.
 */
export function takesKeyValues<Flags extends object>(
  command: Command,
  words: Readonly<Record<string, string>>,
  run: (args: readonly string[], flags: Flags) => Promise<void>,
): Command {
  for (const [name, about] of Object.entries(words)) command.argument(`[${name}]`, about);
  const usage = Object.keys(words).map((name) => `<${name}>`);
  return command
    .argument('[key=value...]', 'options, listed below')
    .usage(['[options]', ...usage, '[key=value...]'].join(' '))
    .action(async () => {
      // Only servers look for options elsewhere, and a system of a user's own must be named.
      const mayBeEmpty = Object.keys(words).join() === 'service,private' && isConfigured();
      if (command.args.length === 0 && !mayBeEmpty) command.help({ error: true });
      await run(command.args, command.opts<Flags>());
    });
}

/** A parser of options for one kind of value. */
export const optionValue =
  <Value>(kind: ValueKind<Value>) =>
  (text: string): Value => {
    const value = kind.read(text);
    if (value === undefined) throw new InvalidArgumentError(`It ${kind.mustBe}.`);
    return value;
  };

/** A parser of options for whole numbers from `min` to `max`. */
export const wholeNumber =
  (min: number, max: number = Number.MAX_SAFE_INTEGER) =>
  (text: string): number => {
    const value = Number(text);
    if (/^-?\d+$/.test(text) && value >= min && value <= max) return value;
    const range = max === Number.MAX_SAFE_INTEGER ? `of at least ${min}` : `from ${min} to ${max}`;
    throw new InvalidArgumentError(`It must be a whole number ${range}.`);
  };
