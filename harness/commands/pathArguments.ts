/** # Expands `~` in path arguments and flags, which are recognised by their placeholder names */
import type { Command } from 'commander';
import { expandPath } from '../../impl/support/typedPath.ts';

const PATH_ARGUMENTS = ['file', 'folder', 'data', 'service', 'system', 'trace'];
const PATH_FLAG = /<(?:file|folder|path|module)\b/;

export function expandPaths(command: Command): void {
  for (const option of command.options.filter(({ flags }) => PATH_FLAG.test(flags))) {
    const name = option.attributeName();
    const value: unknown = command.getOptionValue(name);
    if (typeof value === 'string') command.setOptionValue(name, expandPath(value));
    if (Array.isArray(value))
      command.setOptionValue(
        name,
        value.map((each) => expandPath(each)),
      );
  }
  const declared = command.registeredArguments;
  const names = declared.map((argument) => argument.name());
  // Only server commands have the argument `private`. They expand paths themselves, to warn in their log's format.
  if (names.includes('private')) return;
  const isPath = (arg: string, index: number): boolean =>
    names.includes('key=value')
      ? !arg.includes('=')
      : PATH_ARGUMENTS.includes(names[Math.min(index, names.length - 1)] ?? '');
  const rawArgs = command.args;
  const args = rawArgs.map((arg, index) => (isPath(arg, index) ? expandPath(arg) : arg));
  command.args = args;
  // Commander has already copied the arguments to `processedArgs`, which it passes to the action.
  for (const [index, { variadic }] of declared.entries()) {
    if (variadic && index < args.length) command.processedArgs[index] = args.slice(index);
    else if (args[index] !== rawArgs[index]) command.processedArgs[index] = args[index];
  }
}
