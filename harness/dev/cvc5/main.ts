/** # Proves a system with Z3, and checks a sample of its conditions with cvc5 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Command } from 'commander';
import { wholeNumber } from '../../commands/keyValueArguments.ts';
import { prove } from '../../prover/prove.ts';
import { tuneCompiler } from '../../prover/tuneCompiler.ts';
import { loadSystem } from '../../registry/load.ts';
import { confirmSample } from './confirmSample.ts';

const DEFAULT_COUNT = 25;

await new Command('node dist/harness/dev/cvc5/main.js')
  .argument('<system>', 'lock, rsl, sht, or the path of a description')
  .option('--seed <number>', 'selects the sample', wholeNumber(0), 0)
  .option('--count <number>', 'how many conditions', wholeNumber(1), DEFAULT_COUNT)
  .action(async (name: string, { seed, count }: { seed: number; count: number }) => {
    const system = await loadSystem(name, { hostsOnly: true });
    const smt = mkdtempSync(join(tmpdir(), 'ironfleet-conditions-'));
    tuneCompiler();
    await prove(system, { solver: 'z3', smt });
    const { sampled, confirmed, failures } = confirmSample(smt, seed, count);
    console.log(`cvc5 confirmed ${confirmed} of ${sampled} sampled conditions of ${name}.`);
    for (const failure of failures) console.log(`ERROR: cvc5: ${failure}`);
    // A failure names its file, so that is kept.
    if (failures.length > 0) process.exitCode = 1;
    else rmSync(smt, { recursive: true });
  })
  .parseAsync();
