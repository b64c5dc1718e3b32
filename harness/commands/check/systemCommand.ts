/**
 * # Commands with a system argument
 *
 * Such as `ironfleet campaign sht` or `ironfleet campaign ./ring.ts`. Without a system, the help lists the options that
 * all systems share. With one, it also lists that system's options.
 */
import { type Command, InvalidArgumentError, Option } from 'commander';
import { byteCount, milliseconds } from '../../../impl/support/quantity.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import { VERSION } from '../../../impl/support/version.ts';
import { flagOf, type SettingDefinitions } from '../../campaign/generation/settings.ts';
import { isModule, type System } from '../../models/system.ts';
import { builtInSystems, NAMED_SYSTEMS, SYSTEMS } from '../../registry/registry.ts';
import { optionValue } from '../keyValueArguments.ts';
import { delegatesToWorker } from '../thread.ts';

export interface SystemCommand {
  readonly name: string;
  readonly description: string;
  /** The options that a system adds. */
  settings?(system: System): SettingDefinitions | Promise<SettingDefinitions>;
  /** Imports the command's code. That is slower once a description in TypeScript has registered its hooks. */
  preload?(): Promise<unknown>;
  /** Additional help text for a system. */
  help?(system: System): Promise<string | undefined>;
  /**
   * True if the command runs in a worker thread. Then only the worker loads the system and knows its options; the main
   * thread forwards all arguments.
   */
  readonly inThread: boolean;
  /** True if the system is optional. Without it, the command runs all built-in systems. */
  readonly forAll?: boolean;
  /** The only built-in systems that the help lists. */
  readonly onlyBuiltIn?: string | readonly string[];
}

/** The definition of each command, from which the manual lists the options of all systems. */
export const systemCommands = new WeakMap<Command, SystemCommand>();

/** Adds the command. Its action gets the system's name or path, and the options. */
export function addSystemCommand(program: Command, definition: SystemCommand): Command {
  const { name, description, inThread, forAll = false } = definition;
  const command = program
    .command(name)
    .description(description)
    .argument(forAll ? '[system]' : '<system>');
  systemCommands.set(command, definition);
  command.addHelpText('after', `\n${listOfSystems(definition)}`);
  // `--version` may be a setting of a user's system. Commander would print the version before that is loaded.
  const [, , invoked, ...rest] = process.argv;
  if (invoked === name && rest.includes('--version') && rest.some(isModule))
    program.enablePositionalOptions();
  program.hook('preSubcommand', async (_, subcommand) => {
    if (subcommand !== command) return;
    const args = process.argv.slice(process.argv.indexOf(name) + 1);
    const nameOrPath = findSystemArgument(command, args);
    if (nameOrPath === undefined) return;
    if (inThread && delegatesToWorker()) {
      command.allowUnknownOption().allowExcessArguments().helpOption(false);
    } else {
      await definition.preload?.();
      const system = await loadForArguments(command, definition, nameOrPath, args);
      await addSystemOptions(command, definition, system, args);
    }
  });
  return command;
}

/** Loads the level `program` only for help, or for a flag that the other levels do not have. */
async function loadForArguments(
  command: Command,
  { settings = () => ({}), inThread }: SystemCommand,
  nameOrPath: string,
  args: readonly string[],
): Promise<System> {
  const { loadSystem } = await import('../../registry/load.ts');
  const system = await loadSystem(nameOrPath, { hostsOnly: true, keepsThread: !inThread });
  const options = [...command.options, ...optionsFor(await settings(system))];
  const isKnown = (arg: string): boolean =>
    !arg.startsWith('-') || options.some((option) => hasFlag(option, arg.split('=', 1)[0]));
  return args.every(isKnown) ? system : loadSystem(nameOrPath);
}

const RSL_CAMPAIGN_ROW = [
  'rsl, kv, store',
  'Multi-Paxos; store includes coordination and availability',
] as const;

function listOfSystems({ name: command, settings, onlyBuiltIn }: SystemCommand): string {
  const builtIn = typeof onlyBuiltIn === 'string' ? [onlyBuiltIn] : onlyBuiltIn;
  const listed = Object.entries(SYSTEMS).filter(([name]) => builtIn?.includes(name) ?? true);
  const rows = [
    ...listed.map(([name, { about }]) =>
      command === 'campaign' && name === 'rsl' ? RSL_CAMPAIGN_ROW : ([name, about] as const),
    ),
    [
      './ring.ts',
      command === 'campaign'
        ? 'your own: a system, or a service (see its --previous)'
        : 'your own: a module that exports a system',
    ] as const,
  ];
  const width = Math.max(...rows.map(([name]) => name.length));
  return [
    'Systems:',
    ...rows.map(([name, about]) => `  ${name.padEnd(width)}  ${about}`),
    ...(settings
      ? [`For a system's own options: ironfleet ${command} ${builtIn?.[0] ?? 'rsl'} --help`]
      : []),
  ].join('\n');
}

const hasFlag = ({ long, short }: Option, flag: string | undefined): boolean =>
  flag !== undefined && (flag === long || flag === short);

/** Finds the system among the arguments. It may appear between options that are known only once it is loaded. */
function findSystemArgument(command: Command, args: readonly string[]): string | undefined {
  const positionals = args.filter((arg, index) => {
    const previousOption = command.options.find((option) => hasFlag(option, args[index - 1]));
    return !arg.startsWith('-') && !previousOption?.required && !previousOption?.optional;
  });
  return (
    positionals.find((word) => Object.hasOwn(NAMED_SYSTEMS, word) || isModule(word))
    ?? positionals[0]
  );
}

async function addSystemOptions(
  command: Command,
  { settings = () => ({}), help }: SystemCommand,
  system: System,
  args: readonly string[],
): Promise<void> {
  const group = `Options of ${system.name}:`;
  const flags = args.filter((arg) => arg.startsWith('--')).map((arg) => arg.split('=', 1)[0] ?? '');
  for (const option of optionsFor(await settings(system))) {
    // Unless its own flag is given, a setting `liveness` would get the default value of `--no-liveness`.
    const negation = command.options.find(({ long }) => long === `--no-${option.name()}`);
    if (negation !== undefined && !flags.some((flag) => hasFlag(option, flag))) {
      throw new UsageError(
        `${system.name} has a setting with the flag ${option.long}, and \`${command.name()}\` has ${negation.long}; rename the setting`,
      );
    }
    if (command.options.some((other) => hasFlag(other, option.long))) {
      throw new UsageError(
        `${system.name} has a setting with the flag ${option.long}, which \`${command.name()}\` has already; rename the setting`,
      );
    }
    command.addOption(option.helpGroup(group));
  }
  const systemHelp = await help?.(system);
  if (systemHelp !== undefined) command.addHelpText('after', `\n${systemHelp}`);
  const unknown = flags.find(
    (flag) => flag !== '--help' && !command.options.some((option) => hasFlag(option, flag)),
  );
  if (unknown === undefined) return;
  if (unknown === '--version') command.version(VERSION);
  for (const other of await builtInSystems()) {
    if (!optionsFor(await settings(other)).some((option) => hasFlag(option, unknown))) continue;
    throw new UsageError(
      `${unknown} is an option of ${other.name}; ${system.name} does not have it`,
    );
  }
}

/** Passes plain integers through unchecked, so that the system can reject them with its own message. */
const numberOr =
  (read: (text: string) => number) =>
  (text: string): number =>
    /^-?\d+$/.test(text) ? Number(text) : read(text);

const NUMBER_PARSERS = {
  count: numberOr(() => {
    throw new InvalidArgumentError('It must be a whole number.');
  }),
  ms: numberOr(optionValue(milliseconds(0))),
  bytes: numberOr(optionValue(byteCount(0, Number.MAX_SAFE_INTEGER))),
};

export const optionsFor = (settings: SettingDefinitions): readonly Option[] =>
  Object.entries(settings).flatMap(([name, { takes, about, otherwise }]) => {
    const flag = flagOf(name);
    if (takes === 'nothing') {
      const negatedFlag = flag.replace('--', '--no-');
      return [
        new Option(flag, about),
        ...(otherwise === undefined ? [] : [new Option(negatedFlag, otherwise)]),
      ];
    }
    const option = new Option(`${flag} <${takes}>`, about);
    return [takes === 'name' ? option : option.argParser(NUMBER_PARSERS[takes])];
  });
