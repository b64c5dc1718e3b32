/** # Compares the orders of callbacks in the simulated world with those of a real process */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { run } from '../../programs/behaviour.ts';
import { Deployment } from '../../programs/deployment.ts';
import { Random } from '../../simulator/random.ts';
import { formatTask, generateProgram, sourceOf } from './program.ts';
import { violatedRule } from './rules.ts';

export interface OrderComparison {
  readonly source: string;
  /** The numbers of distinct orders observed. */
  readonly real: number;
  readonly simulated: number;
  readonly disagreements: readonly string[];
}

export interface ComparisonBudget {
  readonly tasks: number;
  readonly realRepeats: number;
  /** Within these bounds, seeds are tried until every real order has been seen. */
  readonly minSeeds: number;
  readonly maxSeeds: number;
}

const REPEATS_PER_SEED = 40;

function simulatedOrders(file: string, seed: number): readonly string[] {
  const program = { run: file, args: [`${REPEATS_PER_SEED}`], exit: 'done' } as const;
  const deployment = new Deployment({ name: 'orders', programs: { program } }, file);
  const times = { latency: 1, healsAt: 0, endsAt: 2_000 };
  const scenario = { counts: {}, leftOut: [], faults: [], calls: [], ...times };
  const { checker, violation } = run(deployment, scenario, seed, undefined);
  if (violation) throw violation;
  const output = checker.steps.flatMap((step) => step.output);
  if (!output.some(({ type }) => type === 'exit')) throw new Error(`${file} did not exit`);
  return output.flatMap((each) => (each.type === 'line' ? [each.text] : []));
}

/** Generates a program from `seed`, writes it into `folder`, and compares its real and simulated callback orders. */
export function compareOrders(
  folder: string,
  seed: number,
  budget: ComparisonBudget,
): OrderComparison {
  const tasks = generateProgram(new Random(seed), budget.tasks);
  const file = join(folder, `orders${seed}.mjs`);
  writeFileSync(file, sourceOf(tasks));
  const args = [file, `${budget.realRepeats}`, 'with stalls'];
  const real = execFileSync(process.execPath, args, { cwd: folder, encoding: 'utf8', env: {} })
    .trim()
    .split('\n');
  const simulated = new Set<string>();
  const missing = (): string[] => real.filter((order) => !simulated.has(order));
  for (let next = 0; next < (missing().length > 0 ? budget.maxSeeds : budget.minSeeds); next++)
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
