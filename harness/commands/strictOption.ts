import { type Command, Option } from 'commander';

/** Adds `--no-strict` to a checker. It also accepts `--strict`, which is the default. */
export const withStrictOption = (command: Command): Command =>
  command
    .option('--no-strict', 'make NOT GREEN a note, with exit code 0')
    .addOption(new Option('--strict').hideHelp());
