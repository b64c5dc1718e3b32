/** # `npm run differential`: compares the checkers on many random descriptions */

import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Command } from 'commander';
import { showCount } from '../../../impl/support/counts.ts';
import { wholeNumber } from '../../commands/keyValueArguments.ts';
import { openSolver } from '../../prover/smt/solver.ts';
import { Random } from '../../simulator/random.ts';
import {
  compareRandomCombination,
  programOf,
  randomCombination,
} from '../testing/prover/layered/collectionPrograms.ts';
import { compareRandomProgram } from '../testing/prover/layered/comparePrograms.ts';
import { randomProgram } from '../testing/prover/layered/loopPrograms.ts';
import { killServers } from '../testing/serverProcess.ts';
import { compareCheckers } from './compare.ts';
import { compareProver, UNPROVABLE } from './compareProver.ts';
import { builtUrl, moduleOf } from './compile.ts';
import { composedDescription, composeExample, composeGenerated, EXAMPLES } from './compose.ts';
import { generate } from './generate.ts';
import { compareVariants, variantsOf } from './metamorphic.ts';
import { compareRealServers, servedSource } from './realServers.ts';

type Flag =
  'print' | 'prover' | 'loops' | 'collections' | 'variants' | 'tools' | 'examples' | 'servers';

const {
  seed: first,
  count,
  print,
  prover,
  loops,
  collections,
  variants,
  tools,
  examples,
  servers,
} = new Command('npm run differential --')
  .description(
    'compare the explorer with a naive search and with campaigns, on random descriptions',
  )
  .option('--seed <number>', 'the seed of the first description', wholeNumber(0), 0)
  .option('--count <number>', 'how many descriptions', wholeNumber(1), 2_000)
  .option('--print', 'print the first description as a module and exit')
  .option('--prover', 'compare the prover with the explorer instead')
  .option('--loops', "compare the prover's approximations with Node instead, on random programs")
  .option(
    '--collections',
    'compare the prover with Node instead, on programs that build and consume collections',
  )
  .option('--variants', 'compare each checker with itself instead, on variants of a description')
  .option(
    '--tools',
    'compare all tools instead, on descriptions that use every part; with --prover, that too',
  )
  .option('--examples', 'compare all tools instead, on the examples in turn')
  .option(
    '--servers',
    'run real servers of the descriptions instead, under `check-trace` and `crash`',
  )
  .parse()
  .opts<{ seed: number; count: number } & Partial<Record<Flag, true>>>();

async function runRealServers(seed: number) {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'ironfleet-differential-'));
  return await compareRealServers(seed, directory.path).finally(killServers);
}

const exampleOf = (seed: number): string => EXAMPLES[seed % EXAMPLES.length] as string;

if (print && examples) {
  process.stdout.write(
    `export { default } from '${builtUrl(`examples/${exampleOf(first)}.js`)}';\n`,
  );
} else if (print && collections) {
  process.stdout.write(`${programOf(randomCombination(new Random(first)))}\n`);
} else if (print && loops) {
  const { source, invariant = '' } = randomProgram(new Random(first));
  process.stdout.write(`${source}\n${invariant}\n`);
} else if (print && variants) {
  const { original, variant } = variantsOf(first, prover);
  process.stdout.write(moduleOf({ default: original, variant }));
} else if (print) {
  const { source } = tools
    ? composedDescription(first, prover === true)
    : generate(first, prover && UNPROVABLE);
  process.stdout.write(moduleOf({ default: servers ? servedSource(first) : source }));
} else {
  const solver = (prover ?? loops ?? collections) && (await openSolver());
  const compare = (seed: number) => {
    if (tools) return composeGenerated(seed, solver);
    if (servers) return runRealServers(seed);
    if (examples) return composeExample(exampleOf(seed), Math.floor(seed / EXAMPLES.length));
    if (variants) return compareVariants(seed, solver);
    if (collections && solver) return compareRandomCombination(seed, solver);
    return solver
      ? (loops ? compareRandomProgram : compareProver)(seed, solver)
      : compareCheckers(seed);
  };
  const counts = new Map<string, number>();
  for (let seed = first; seed < first + count; seed++) {
    const { outcomes, disagreement } = await compare(seed);
    const kind = disagreement && `DISAGREEMENT: ${disagreement.split(':')[0]}`;
    for (const name of kind ? [kind] : outcomes) counts.set(name, (counts.get(name) ?? 0) + 1);
    if (disagreement === undefined) continue;
    process.stdout.write(`seed ${seed}: ${disagreement}\n`);
    process.exitCode = 1;
  }
  solver?.close();
  for (const name of [...counts.keys()].sort()) {
    process.stdout.write(`${showCount(counts.get(name) ?? 0).padStart(8)}  ${name}\n`);
  }
}
