/** # The test that features compose: all tools, on generated descriptions and on the examples */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { defineSystem } from '../../models/defineSystem.ts';
import { Random } from '../../simulator/random.ts';
import { ROOT } from '../testing/pages.ts';
import { compareTools, type Effort, type Subject } from './compareTools.ts';
import { builtUrl, compile } from './compile.ts';
import { type CheckerComparison, comparison } from './disagreement.ts';
import { generateWhole } from './generate.ts';

/** The deep search takes longer than all other tools together. */
const DEEP_SEARCH_EVERY = 5;

const effortOf = (seed: number, steps: number): Effort => ({
  behaviours: 2,
  steps,
  states: 300,
  searchesDeep: seed % DEEP_SEARCH_EVERY === 0,
});

const STEPS = { generated: 60, example: 150 };

export const composeGenerated = (seed: number): Promise<CheckerComparison> =>
  comparison(async (outcomes) => {
    const { source, features } = generateWhole(seed);
    const isWrong = features.has('wrong') && seed % 2 === 1;
    const subject = {
      system: defineSystem(compile(source)),
      settings: isWrong ? { wrong: 'careless' } : {},
      isSafe: features.has('safe') && !isWrong,
      hasHostBug: features.has('hostBug'),
    };
    await compareTools(subject, seed, effortOf(seed, STEPS.generated), outcomes);
  });

/** The names of the examples that are descriptions. */
export const EXAMPLES = readdirSync(join(ROOT, 'harness/examples'))
  .filter((file) => file.endsWith('.ts'))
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
