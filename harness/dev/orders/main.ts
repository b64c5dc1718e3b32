/** # `npm run orders`: compares the simulated event loop with Node's, on many random programs */
import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Command } from 'commander';
import { wholeNumber } from '../../commands/keyValueArguments.ts';
import { compareOrders } from './compare.ts';

const {
  seed: first,
  count,
  tasks,
} = new Command('npm run orders --')
  .description('compare the orders of callbacks in the simulated world and in real processes')
  .option('--seed <number>', 'the seed of the first program', wholeNumber(0), 0)
  .option('--count <number>', 'how many programs', wholeNumber(1), 100)
  .option('--tasks <number>', 'how many callbacks each has', wholeNumber(2), 5)
  .parse()
  .opts<{ seed: number; count: number; tasks: number }>();

const folder = realpathSync(mkdtempSync(join(tmpdir(), 'ironfleet-orders-')));
process.on('exit', () => rmSync(folder, { recursive: true }));

const budget = { tasks, realRepeats: 200, minSeeds: 10, maxSeeds: 500 };
const total = { real: 0, simulated: 0, disagreements: 0 };
for (let seed = first; seed < first + count; seed++) {
  const { source, real, simulated, disagreements } = compareOrders(folder, seed, budget);
  total.real += real;
  total.simulated += simulated;
  total.disagreements += disagreements.length;
  if (disagreements.length > 0)
    process.stdout.write(`seed ${seed}: ${[source, ...disagreements].join('\n  ')}\n`);
}
process.stdout.write(
  `${count} programs: ${total.real} real orders, ${total.simulated} simulated, ${total.disagreements} disagreements\n`,
);
process.exitCode = total.disagreements > 0 ? 1 : 0;
