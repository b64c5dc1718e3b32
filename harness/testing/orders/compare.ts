/** # Compares the orders of callbacks in the simulated world with those of a real process */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { run } from '../../programs/behaviour.ts';
import { Deployment } from '../../programs/deployment.ts';
import { Random } from '../../simulation/random.ts';
import { drawProgram, formatTask, sourceOf } from './program.ts';
import { violatedRule } from './rules.ts';

export interface Comparison {
  readonly source: string;
  /** How many different orders there were. */
  readonly real: number;
  readonly simulated: number;
  readonly disagreements: readonly string[];
}

export interface Effort {
  readonly tasks: number;
  readonly realRepeats: number;
  /** Seeds are tried until each real order was seen. */
  readonly minSeeds: number;
  readonly maxSeeds: number;
}

const REPEATS_PER_SEED = 40;

function simulatedOrders(file: string, seed: number): readonly string[] {
  const program = { run: file, args: [`${REPEATS_PER_SEED}`], exit: 'done' } as const;
  const deployment = new Deployment({ name: 'orders', programs: { program } }, file);
  const times = { latency: 1, healsAt: 0, endsAt: 2_000 };
  const scenario = { counts: {}, leftOut: [], faults: [], calls: [], ...times };
  const { judge, refusal } = run(deployment, scenario, seed, undefined);
  if (refusal) throw refusal;
  const output = judge.steps.flatMap((step) => step.output);
  if (!output.some(({ type }) => type === 'exit')) throw new Error(`${file} does not end`);
  return output.flatMap((each) => (each.type === 'line' ? [each.text] : []));
}

/** Draws a program from the seed, and writes it into the folder. */
export function compareOrders(folder: string, seed: number, effort: Effort): Comparison {
  const tasks = drawProgram(new Random(seed), effort.tasks);
  const file = join(folder, `orders${seed}.mjs`);
  writeFileSync(file, sourceOf(tasks));
  const args = [file, `${effort.realRepeats}`, 'with stalls'];
  const real = execFileSync(process.execPath, args, { cwd: folder, encoding: 'utf8', env: {} })
    .trim()
    .split('\n');
  const simulated = new Set<string>();
  const missing = (): string[] => real.filter((order) => !simulated.has(order));
  for (let next = 0; next < (missing().length > 0 ? effort.maxSeeds : effort.minSeeds); next++)
    for (const order of simulatedOrders(file, next)) simulated.add(order);
  // A real order that violates a rule shows that the rule is wrong.
  const violations = (where: string, orders: Iterable<string>): string[] =>
    [...orders].flatMap((order) => {
      const rule = violatedRule(tasks, order.split(' ').map(Number));
      return rule === undefined ? [] : [`${where} order ${order} violates "${rule}"`];
    });
  const disagreements = [
    ...missing().map((order) => `no seed shows the real order ${order}`),
    ...violations('the simulated', simulated),
    ...violations('the real', real),
  ];
  return { source: formatTask(tasks), real: real.length, simulated: simulated.size, disagreements };
}
