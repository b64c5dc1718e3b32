/** # The test that features compose: all tools, on generated descriptions and on the examples */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { defineSystem } from '../../models/defineSystem.ts';
import type { System } from '../../models/system.ts';
import { proveSubject } from '../../prover/proof/induction.ts';
import type { Solver } from '../../prover/smt/solver.ts';
import { claimOf, type ProofSelection } from '../../prover/verdict/claim.ts';
import { Random } from '../../simulator/random.ts';
import { ROOT } from '../testing/pages.ts';
import { UNPROVABLE } from './compareProver.ts';
import { compareTools, type Effort, type Subject } from './compareTools.ts';
import { builtUrl, compile } from './compile.ts';
import { type CheckerComparison, comparison, Disagreement } from './disagreement.ts';
import { type GeneratedDescription, generateWhole } from './generate.ts';

/** The deep search takes longer than all other tools together. */
const DEEP_SEARCH_EVERY = 5;

const effortOf = (seed: number, steps: number): Effort => ({
  behaviours: 2,
  steps,
  states: 300,
  searchesDeep: seed % DEEP_SEARCH_EVERY === 0,
});

const STEPS = { generated: 60, example: 150 };

/** With a solver, a proof also rules out violations. */
export const composeGenerated = (seed: number, solver?: Solver): Promise<CheckerComparison> =>
  comparison(async (outcomes) => {
    const { source, features } = composedDescription(seed, solver !== undefined);
    const system = defineSystem(compile(source));
    const isWrong = features.has('wrong') && seed % 2 === 1;
    const settings = isWrong ? { wrong: 'careless' } : {};
    const isProved = solver !== undefined && (await proves(system, settings, solver, outcomes));
    const subject = {
      system,
      settings,
      // A proof leaves out `clients.machine`, which only the feature `clients` may violate.
      isSafe: (features.has('safe') && !isWrong) || (isProved && !features.has('clients')),
      hasHostBug: features.has('hostBug'),
    };
    await compareTools(subject, seed, effortOf(seed, STEPS.generated), outcomes);
  });

/** For the prover, three of four descriptions leave out what it is known to refuse. */
export const composedDescription = (seed: number, isForProver: boolean): GeneratedDescription =>
  generateWhole(
    seed,
    isForProver && seed % 4 > 0 ? [...UNPROVABLE, 'register', 'sizes', 'settings'] : [],
  );

/** Whether all configurations are proved. The prover may refuse a description, but must say where and why. */
async function proves(
  system: System,
  settings: ProofSelection['settings'],
  solver: Solver,
  outcomes: string[],
): Promise<boolean> {
  for (const { subject } of claimOf(system, { settings }).configurations) {
    const outcome = await proveSubject(subject, { solver });
    if (outcome.verdict === 'undecided' && outcome.cause === 'mismatch')
      throw new Disagreement(`the prover's formulas differ from the code: ${outcome.message}`);
    const reason = outcome.verdict === 'undecided' ? `, ${outcome.cause}: ${outcome.message}` : '';
    outcomes.push(`the prover: ${outcome.verdict}${reason}`);
    if (outcome.verdict !== 'proved') return false;
  }
  return true;
}

const FOLDER = join(ROOT, 'harness/examples');

/** The names of the examples that are descriptions. */
export const EXAMPLES = readdirSync(FOLDER)
  .filter(
    (file) =>
      file.endsWith('.ts') && readFileSync(join(FOLDER, file), 'utf8').includes('defineSystem('),
  )
  .map((file) => file.slice(0, -'.ts'.length));

/** The examples that have a bug in some setting, other than `wrong`, that campaigns try. */
const UNSAFE_EXAMPLES = ['ring'];

/** With an even seed the example has its right rules, and with an odd one any value of `wrong`. */
export const composeExample = (name: string, seed: number): Promise<CheckerComparison> =>
  comparison(async (outcomes) => {
    const system: Subject['system'] = (await import(builtUrl(`examples/${name}.js`))).default;
    const [, ...mistakes] = system.compiled?.settings['wrong'] ?? [];
    const wrong =
      seed % 2 === 1 && mistakes.length > 0 ? new Random(seed).pick(mistakes) : undefined;
    const subject = {
      system,
      settings: wrong === undefined ? {} : { wrong },
      isSafe: wrong === undefined && !UNSAFE_EXAMPLES.includes(name),
      hasHostBug: wrong !== undefined,
    };
    await compareTools(subject, seed, effortOf(seed, STEPS.example), outcomes);
  });
