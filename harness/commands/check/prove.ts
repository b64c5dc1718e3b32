import { availableParallelism } from 'node:os';
import { type Command, Option } from 'commander';
import type { SettingDefinitions } from '../../campaign/generation/settings.ts';
import { campaignAt, type System } from '../../models/system.ts';
import { wholeNumber } from '../keyValueArguments.ts';
import { VERBOSE_OPTION } from '../output/brief.ts';
import { withStrictOption } from '../strictOption.ts';
import { inThread } from '../thread.ts';
import { COMPATIBLE_SETTING } from './campaign.ts';
import type { ProveFlags } from './proveCommand.ts';
import { addSystemCommand } from './systemCommand.ts';

/** Each solver process needs a few hundred megabytes. */
const MAX_DEFAULT_JOBS = 4;

const HELP = `
Proves that the invariants hold at first, that every step and restart keeps them,
that no handler throws, and that B3 and B4 hold. For a description it covers each
combination of settings, and stops at the first that fails. It tries any number of
hosts, and falls back to the listed numbers unless --hosts is given. If the invariants
do not suffice, it infers more. It needs the package z3-solver, or --solver.

The protocols of lock, rsl and sht are proved for any number of hosts and any
parameters. The verdict lists what is proved, what is assumed and what is only
tested. For them, --hosts only sets the sizes at which a failed proof is followed
by a search for a reachable violation (default: 3), and --suggest is an error.

Their liveness is proved after their safety, and relies on it. So with --property
liveness the verdict is PARTIAL. --only also takes a theorem of liveness, or the
sentence of a line in its proof.

Examples:
  $ ironfleet prove rsl
  $ ironfleet prove rsl --only vote --only restart
  $ ironfleet prove lock --durable
  $ ironfleet prove sht --property safety
  $ ironfleet prove ./inductiveRing.ts --hosts 2,3 --smt conditions

The exit code is 0 for a proof; 1 for a counterexample, or for NOT GREEN: the proof
is undecided, or leaves out \`eventually\` or the linearizability of \`clients\`; and 2
for wrong usage. After PARTIAL, 0 means that those parts hold.`;

/** The options that a system adds. Only the lock and systems from `defineSystem` add any. */
function settingsOf(system: System): SettingDefinitions {
  const { compiled } = system;
  if (!compiled && !(system.exploration && system.name === 'lock')) return {};
  const { settings } = campaignAt(system, 'protocol');
  if (compiled) {
    // A proof covers all behaviours, so the options that restrict a campaign do not apply.
    return Object.fromEntries(
      Object.entries(settings).filter(([name]) => Object.hasOwn(compiled.settings, name)),
    );
  }
  // The lock's proof plants no bug and covers all faults, so `--wrong` and `--faults` do not apply.
  const { wrong: _wrong, faults: _faults, ...modes } = settings;
  return { ...modes, ...(system.hasOriginal && COMPATIBLE_SETTING) };
}

const hostCounts = (text: string, earlier: ProveFlags['hosts'] = []): ProveFlags['hosts'] =>
  text === 'any' || earlier === 'any'
    ? 'any'
    : [...earlier, ...text.split(',').map((count) => wholeNumber(1)(count))];

export function register(program: Command): void {
  const command = addSystemCommand(program, {
    name: 'prove',
    description: 'prove the invariants and the specification, for behaviours of any length',
    settings: settingsOf,
    onlyBuiltIn: ['lock', 'rsl', 'sht'],
    preload: () => import('./proveCommand.ts'),
    inThread: true,
  });
  withStrictOption(command)
    .option('--hosts <counts>', 'numbers of hosts, such as 3 or 2,3,5, or any', hostCounts)
    .addOption(
      new Option(
        '--property <name>',
        'prove only this; invariants is safety without linearizability',
      ).choices(['safety', 'liveness', 'invariants']),
    )
    .option(
      '--only <part>',
      'check only this action, invariant or other part; repeatable',
      (name, earlier: readonly string[] = []) => [...earlier, name],
    )
    .option('--effort <factor>', "multiply the solver's limit of steps", wholeNumber(1, 1_000), 1)
    .option('--seed <number>', "the solver's random seed", wholeNumber(0))
    .option('--solver <path>', 'a Z3 executable, such as z3, instead of z3-solver')
    .addOption(
      new Option('--jobs <count>', 'solver processes')
        .argParser(wholeNumber(1, 64))
        .default(
          Math.min(availableParallelism(), MAX_DEFAULT_JOBS),
          `cores, at most ${MAX_DEFAULT_JOBS}`,
        ),
    )
    .option('--no-infer', "use only the description's own invariants")
    .option('--suggest', 'print a small set of inferred invariants as code')
    .option('--show-types', 'list the inferred types of a proved system')
    .option(
      '--smt <folder>',
      'write the non-trivial conditions as SMT-LIB, replacing earlier ones; *.unsat.smt2 hold',
    )
    .option(...VERBOSE_OPTION)
    .option('--report <folder>', 'write an HTML report of the counterexample')
    .option('--failure-file <path>', 'where to write a reachable counterexample')
    .option('--json', 'print the result as one line of JSON')
    .addHelpText('after', HELP)
    .action(async (system: string, flags: ProveFlags) => {
      process.exitCode = await inThread(async () => {
        const { proveCommand } = await import('./proveCommand.ts');
        return proveCommand(system, flags, settingsOf);
      });
    });
}
