/** # `npm run differential`: compares the checkers on many random descriptions */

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
import { compareCheckers } from './compare.ts';
import { compareProver, UNPROVABLE } from './compareProver.ts';
import { generate } from './generate.ts';
import { compareVariants, variantsOf } from './metamorphic.ts';

type Flag = 'print' | 'prover' | 'loops' | 'collections' | 'variants';

const {
  seed: first,
  count,
  print,
  prover,
  loops,
  collections,
  variants,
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
  .parse()
  .opts<{ seed: number; count: number } & Partial<Record<Flag, true>>>();

if (print && collections) {
  process.stdout.write(`${programOf(randomCombination(new Random(first)))}\n`);
} else if (print && loops) {
  const { source, invariant = '' } = randomProgram(new Random(first));
  process.stdout.write(`${source}\n${invariant}\n`);
} else if (print) {
  const head = "import { defineSystem } from 'ironfleet/harness';\nconst observe = () => true;";
  const system = (source: string): string => `defineSystem((() => {\n${source}\n})());\n`;
  const pair = variants && variantsOf(first, prover);
  const original = pair?.original ?? generate(first, prover && UNPROVABLE).source;
  process.stdout.write(`${head}\nexport default ${system(original)}`);
  if (pair) process.stdout.write(`export const variant = ${system(pair.variant)}`);
} else {
  const solver = (prover ?? loops ?? collections) && (await openSolver());
  const compare = (seed: number) => {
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
