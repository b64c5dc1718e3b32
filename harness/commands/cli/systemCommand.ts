/**
 * # Commands that take a system
 *
 * Such as `ironfleet campaign sht` or `ironfleet campaign ./ring.ts`. What the command's help shows
 * by itself all systems share; with a system, also the options that only this one has.
 */
import { type Command, InvalidArgumentError, Option } from 'commander';
import { byteCount, milliseconds } from '../../../impl/commandLine/quantity.ts';
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import { flagOf, type SettingDefinitions } from '../../search/campaign/settings.ts';
import { builtInSystems, isModule, NAMED_SYSTEMS, SYSTEMS } from '../../system/registry.ts';
import type { System } from '../../system/system.ts';
import { optionValue } from './keyValueArguments.ts';
import { isHandedOver } from './thread.ts';

export interface SystemCommand {
  readonly name: string;
  readonly description: string;
  /** The options that a system adds. */
  settings?(system: System): SettingDefinitions | Promise<SettingDefinitions>;
  /** What its help says of a system. */
  help?(system: System): Promise<string | undefined>;
  /**
   * Whether it runs in a thread of its own. Then only that one loads the system and knows its
   * options; the main thread hands over all arguments.
   */
  readonly inThread: boolean;
  /** Whether it can do without a system, and is for all built-in ones then. */
  readonly forAll?: boolean;
}

/** Adds the command. Its action gets the system's name or path, and the options. */
export function addSystemCommand(program: Command, described: SystemCommand): Command {
  const { name, description, inThread, forAll = false } = described;
  const command = program
    .command(name)
    .description(description)
    .argument(forAll ? '[system]' : '<system>');
  command.addHelpText('after', `\n${listOfSystems(described)}`);
  program.hook('preSubcommand', async (_, called) => {
    if (called !== command) return;
    const args = process.argv.slice(process.argv.indexOf(name) + 1);
    const given = systemAmong(command, args);
    if (given === undefined) return;
    if (inThread && isHandedOver()) {
      command.allowUnknownOption().allowExcessArguments().helpOption(false);
    } else {
      const { loadSystem } = await import('../../system/load.ts');
      await addOwnOptions(command, described, await loadSystem(given), args);
    }
  });
  return command;
}

const STORES = [
  'rsl, kv, store',
  'Multi-Paxos, and the servers of its stores as whole programs',
] as const;

function listOfSystems({ name: command, settings }: SystemCommand): string {
  const rows = [
    ...Object.entries(SYSTEMS).map(([name, { about }]) =>
      command === 'campaign' && name === 'rsl' ? STORES : ([name, about] as const),
    ),
    ['./ring.ts', 'your own: a module that exports a system'] as const,
  ];
  const width = Math.max(...rows.map(([name]) => name.length));
  return [
    'Systems:',
    ...rows.map(([name, about]) => `  ${name.padEnd(width)}  ${about}`),
    ...(settings ? [`For the options of one: ironfleet ${command} rsl --help`] : []),
  ].join('\n');
}

const isNamed = ({ long, short }: Option, flag: string | undefined): boolean =>
  flag !== undefined && (flag === long || flag === short);

/** The system among the arguments, which may stand between options that only the system knows. */
function systemAmong(command: Command, args: readonly string[]): string | undefined {
  const words = args.filter((arg, at) => {
    const before = command.options.find((option) => isNamed(option, args[at - 1]));
    return !arg.startsWith('-') && !before?.required && !before?.optional;
  });
  return words.find((word) => Object.hasOwn(NAMED_SYSTEMS, word) || isModule(word)) ?? words[0];
}

async function addOwnOptions(
  command: Command,
  { settings = () => ({}), help }: SystemCommand,
  system: System,
  args: readonly string[],
): Promise<void> {
  const group = `Options of ${system.name}:`;
  for (const option of optionsFor(await settings(system))) {
    if (command.options.some((other) => isNamed(other, option.long))) {
      throw new UsageError(
        `${system.name} has a setting with the flag ${option.long}, which \`${command.name()}\` has already; rename the setting`,
      );
    }
    command.addOption(option.helpGroup(group));
  }
  const ownHelp = await help?.(system);
  if (ownHelp !== undefined) command.addHelpText('after', `\n${ownHelp}`);
  const unknown = args
    .filter((arg) => arg.startsWith('--'))
    .map((arg) => arg.split('=', 1)[0] ?? '')
    .find((flag) => flag !== '--help' && !command.options.some((option) => isNamed(option, flag)));
  if (unknown === undefined) return;
  for (const other of await builtInSystems()) {
    if (!optionsFor(await settings(other)).some((option) => isNamed(option, unknown))) continue;
    throw new UsageError(
      `${unknown} is an option of ${other.name}; ${system.name} does not have it`,
    );
  }
}

/** Plain numbers are refused later, with the system's own reason, if they will not do for it. */
const numberOr =
  (read: (text: string) => number) =>
  (text: string): number =>
    /^-?\d+$/.test(text) ? Number(text) : read(text);

const NUMBERS = {
  count: numberOr(() => {
    throw new InvalidArgumentError('It must be a whole number.');
  }),
  ms: numberOr(optionValue(milliseconds(0))),
  bytes: numberOr(optionValue(byteCount(0, Number.MAX_SAFE_INTEGER))),
};

const optionsFor = (settings: SettingDefinitions): readonly Option[] =>
  Object.entries(settings).flatMap(([name, { takes, about, otherwise }]) => {
    const flag = flagOf(name);
    if (takes === 'nothing') {
      const no = flag.replace('--', '--no-');
      return [
        new Option(flag, about),
        ...(otherwise === undefined ? [] : [new Option(no, otherwise)]),
      ];
    }
    const option = new Option(`${flag} <${takes}>`, about);
    return [takes === 'name' ? option : option.argParser(NUMBERS[takes])];
  });
