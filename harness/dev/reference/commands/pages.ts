/** # The reference of commands, from the command line's own definitions */
import type { Command } from 'commander';
import { UNITS_HELP } from '../../../../impl/support/quantity.ts';
import { newProgram } from '../../../commands/allCommands.ts';
import { optionsFor, systemCommands } from '../../../commands/check/systemCommand.ts';
import { NAMED_SYSTEMS } from '../../../registry/registry.ts';
import { blocks, code, fence, section, table } from '../markdown.ts';
import { headerOf } from '../source/modules.ts';
import { blockMarkdown, helpProse, rowOf, rowTable } from './helpMarkdown.ts';
import { addedHelp, type HelpBlock, type HelpRow, parseHelp } from './helpText.ts';

const FOLDER = 'harness/docs/reference/commands';

const SERVER_NOTE = `It also takes the [options of all servers](../commands.md#options-of-all-servers), and reads options from
[the environment and a configuration file](../commands.md#environment-and-configuration-file).`;

const EXIT_NOTE = '[Exit codes](../errors.md#exit-codes) lists those that all commands share.';

export async function commandPages(): Promise<ReadonlyMap<string, string>> {
  const { commands } = newProgram();
  const [first = [], ...others] = commands.filter(isServer).map(rowsOf);
  const shared = first.filter((row) => others.every((rows) => hasRow(rows, row)));
  const pages = new Map([[`${FOLDER}.md`, indexPage(commands, shared)]]);
  for (const command of commands) {
    const page = await commandPage(command, isServer(command) ? shared : []);
    pages.set(`${FOLDER}/${command.name()}.md`, withLinks(page));
  }
  return pages;
}

const helpOf = (command: Command): readonly HelpBlock[] => parseHelp(addedHelp(command));

const rowsOf = (command: Command): readonly HelpRow[] =>
  helpOf(command).flatMap(({ rows }) => rows);

const isServer = (command: Command): boolean =>
  rowsOf(command).some(({ term }) => term.startsWith('config='));

const hasRow = (rows: readonly HelpRow[], row: HelpRow): boolean =>
  rows.some((other) => JSON.stringify(other) === JSON.stringify(row));

const fullName = (command: Command): string =>
  command.parent === null ? command.name() : `${fullName(command.parent)} ${command.name()}`;

const summaryOf = (command: Command): string =>
  helpProse(
    command
      .description()
      .replace(/^./, (letter) => letter.toUpperCase())
      .replace(/\.?$/, '.'),
  );

/** Links the commands and the pages of the manual that a help text names. */
const withLinks = (page: string): string =>
  page
    .replace(/`ironfleet ([a-z-]+)(?: --help)?`/g, '[`ironfleet $1`]($1.md)')
    .replace(/`harness\/docs\/(\S+\.md)` in the package/g, '[the manual](../../$1)');

const synopsis = (command: Command): string =>
  blocks(summaryOf(command), fence('text', `${fullName(command)} ${command.usage()}`));

const argumentTable = ({ registeredArguments }: Command): string =>
  rowTable(
    'Argument',
    registeredArguments
      .map(rowOf)
      .filter(({ term, meaning }) => term !== 'key=value' && meaning !== ''),
  );

const commandTable = (commands: readonly Command[], linkTo: (command: Command) => string): string =>
  table(
    ['Command', 'What it does'],
    commands.map((command) => [
      `[${code(command.name())}](${linkTo(command)})`,
      summaryOf(command),
    ]),
  );

async function commandPage(command: Command, shared: readonly HelpRow[]): Promise<string> {
  const help = helpOf(command).flatMap((block) => {
    const rows = block.rows.filter((row) => !hasRow(shared, row));
    return rows.length === 0 && block.rows.length > 0 ? [] : [{ ...block, rows }];
  });
  const about = (topic: HelpBlock['topic']) =>
    help.filter((block) => block.topic === topic).map(blockMarkdown);
  const flags = rowTable('Option', command.options.map(rowOf));
  return blocks(
    `# ${fullName(command)}`,
    synopsis(command),
    argumentTable(command),
    ...about('arguments'),
    commandTable(command.commands, (each) => `#${fullName(each).replaceAll(' ', '-')}`),
    section('## Description', ...about('description')),
    section('## Examples', ...about('examples')),
    section('## Options', flags, ...about('options'), shared.length > 0 ? SERVER_NOTE : ''),
    ...(await systemSections(command)),
    ...command.commands.map(subcommandSection),
    section('## Exit codes', ...about('exit codes'), EXIT_NOTE),
  );
}

const subcommandSection = (command: Command): string =>
  blocks(
    `## ${fullName(command)}`,
    synopsis(command),
    argumentTable(command),
    rowTable('Option', command.options.map(rowOf)),
    ...helpOf(command).map(blockMarkdown),
  );

/** The options and the help that each built-in system adds to a command. */
async function systemSections(command: Command): Promise<readonly string[]> {
  const { settings, help } = systemCommands.get(command) ?? {};
  if (settings === undefined) return [];
  const sections: string[] = [];
  for (const [name, { load }] of Object.entries(NAMED_SYSTEMS)) {
    const { system } = await load();
    const options = rowTable('Option', optionsFor(await settings(system)).map(rowOf));
    const text = parseHelp((await help?.(system)) ?? '').map(blockMarkdown);
    sections.push(section(`## Options of ${name}`, options, ...text));
  }
  return sections;
}

const INTRODUCTION = `Run a command as \`npx ironfleet COMMAND\`. With \`--help\` or \`-h\` it prints its usage and options, and
\`ironfleet --version\` prints the version. [Errors](errors.md) explains exit codes and verdicts. In the names of
commands, RSL is the replicated state machine library, and SHT is the sharded hash table.`;

const SYNTAX = `Servers and the tools around them take options as \`key=value\`, before, between or after their arguments. Keys are
case-insensitive, and the last occurrence of a key wins.`;

const PATHS = `\`~/\` and \`$HOME/\` at the start of a path mean the home folder. No other variable is expanded. If a path exists as
it was typed, that one is used, with a warning.`;

const OTHER_VARIABLES = `Of the other commands, \`campaign --queue\` and [\`worker\`](commands/worker.md) read \`REDIS_URL\`, and \`campaign --ci\`
names files relative to \`GITHUB_WORKSPACE\`.`;

function indexPage(commands: readonly Command[], shared: readonly HelpRow[]): string {
  const linkTo = (command: Command) => `commands/${command.name()}.md`;
  const servers = commands.filter(isServer).map((command) => code(command.name()));
  return blocks(
    '# Commands',
    INTRODUCTION,
    ...[...new Set(commands.map((command) => command.helpGroup()))].map((group) =>
      section(
        `## ${group.replace(/:$/, '')}`,
        commandTable(
          commands.filter((command) => command.helpGroup() === group),
          linkTo,
        ),
      ),
    ),
    section('## Options, units and paths', SYNTAX, UNITS_HELP, PATHS),
    section(
      '## Options of all servers',
      `These apply to ${servers.join(', ')}.`,
      rowTable('Option', shared),
    ),
    section(
      '## Environment and configuration file',
      headerOf('impl/server/optionSources.ts'),
      OTHER_VARIABLES,
    ),
  );
}
