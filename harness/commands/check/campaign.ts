import { type Command, Option } from 'commander';
import { byteCount, seconds } from '../../../impl/support/quantity.ts';
import type { SettingDefinitions } from '../../campaign/generation/settings.ts';
import type { System } from '../../models/system.ts';
import type { Level } from '../../simulator/simulatedLevel.ts';
import { optionValue, wholeNumber } from '../keyValueArguments.ts';
import { VERBOSE_OPTION } from '../output/brief.ts';
import type { CampaignCommandOptions } from './campaignPlan.ts';
import { addSystemCommand } from './systemCommand.ts';

/** Duplicates the campaign's list of levels, because that code is loaded only when a campaign starts. */
const LEVELS = ['impl', 'protocol', 'program'] as const satisfies readonly Level[];

const MAX_CORPUS_BYTES = 1e12;

const NOT_WITH_ONCE = [
  'runs',
  'time',
  'queue',
  'corpus',
  'report',
  'ci',
  'junit',
  'json',
  'faults',
  'strict',
];

const HELP = `
Without a system, runs all built-in ones for a minute. A model is also explored
and, from 300 runs on, searched for deep bugs. Services take --faults, --wrong.

The exit code is 0 if GREEN, 1 for a violation or NOT GREEN, 2 for wrong usage.`;

const CLASS_HELP = `A class that is passed to defineServer runs without servers, on requests from
the generator that its module exports as \`request\`. It must be deterministic,
never throw, and have all its state in its snapshot. --runs counts sequences,
and --steps limits their length. Options for hosts, coverage, corpora, queues
and HTML reports do not apply.`;

const CLASS_SETTINGS: SettingDefinitions = {
  previous: { takes: 'name', about: 'the deployed module: check an upgrade and a rollback' },
};

export function register(program: Command): void {
  addSystemCommand(program, {
    name: 'campaign',
    description: 'simulate many random behaviours of a system and check every step',
    settings: settingsOf,
    help: async ({ userClass }) => userClass && CLASS_HELP,
    preload: () => import('./campaignCommand.ts'),
    inThread: false,
    forAll: true,
  })
    .addOption(new Option('--level <level>', 'what to run').choices(LEVELS))
    .option('--runs <count>', 'number of behaviours to run', wholeNumber(1))
    .option('--time <time>', 'run for this long instead, such as 10m', optionValue(seconds(1)))
    .option(
      '--seed <number>',
      'random seed, to repeat a campaign',
      wholeNumber(-(2 ** 31), 2 ** 32),
    )
    .addOption(
      new Option('--once', 'send each of `requests` once, and show what happens').conflicts(
        NOT_WITH_ONCE,
      ),
    )
    .option('--jobs <count>', 'threads (default: one for each core)', wholeNumber(1, 1_024))
    .addOption(new Option('--queue [url]', 'run on workers, through this Redis').conflicts('jobs'))
    .option('--hosts <count>', 'hosts (default: a few, at random)', wholeNumber(1, 26))
    .addOption(
      new Option('--replicas <count>', 'the same as --hosts')
        .argParser(wholeNumber(1, 26))
        .hideHelp(),
    )
    .option('--steps <count>', 'maximum steps with faults (default: mostly 1000)', wholeNumber(1))
    .option('--require-coverage', 'fail on any missed goal, however short the run')
    .addOption(new Option('--strict', 'fail if something was not checked (default)').hideHelp())
    .option('--no-strict', 'make NOT GREEN a note, with exit code 0')
    .option('--allow-deadlock', 'accept a state in which messages wait for ever')
    .option('--wrong-steps', 'mutate steps, and list invariants that catch none')
    .option('--failure-file <path>', 'where to write a counterexample')
    .option('--keep-going', 'continue after a violation (default with --corpus)')
    .addOption(
      new Option('--no-keep-going', 'stop at the first violation, even with --corpus').hideHelp(),
    )
    .option('--guided', 'favour rare states (no effect on a model)')
    .option('--corpus <folder>', 'keep behaviours and failures for later campaigns')
    .option(
      '--corpus-size <bytes>',
      'size limit of the corpus (default: 16MB)',
      optionValue(byteCount(0, MAX_CORPUS_BYTES)),
    )
    .option(...VERBOSE_OPTION)
    .option('--report <folder>', 'write an HTML report of the result')
    .option('--ci', 'print annotations for GitHub, and write a JUnit file')
    .option('--junit <path>', 'where to write the JUnit file')
    .option('--json', 'print the result as one line of JSON')
    .addHelpText('after', HELP)
    .action(async (system: string | undefined, options: CampaignCommandOptions) => {
      process.exitCode = await run(system, options);
    });
}

async function run(system: string | undefined, options: CampaignCommandOptions): Promise<number> {
  if (options.once) return (await import('./onceCommand.ts')).onceCommand(system, options.seed);
  if (system === undefined) return (await import('./campaignAll.ts')).campaignAll(options);
  return (await import('./campaignCommand.ts')).campaignCommand(system, options);
}

export const COMPATIBLE_SETTING: SettingDefinitions = {
  compatible: {
    takes: 'nothing',
    about: 'hosts behave as in the original IronFleet',
    otherwise: 'hosts are not restricted to that',
  },
};

/** Merges the settings of all levels of a system. The first level that has a setting describes it. */
function settingsOf({ hasOriginal, campaigns, userClass }: System): SettingDefinitions {
  if (userClass !== undefined) return CLASS_SETTINGS;
  let merged = hasOriginal ? COMPATIBLE_SETTING : {};
  for (const { settings } of campaigns) {
    const added = Object.entries(settings).filter(([name]) => !Object.hasOwn(merged, name));
    merged = { ...merged, ...Object.fromEntries(added) };
  }
  return merged;
}
