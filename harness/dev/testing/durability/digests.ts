/** # Behaviours of a database server with all faults, as hashes that processes and threads can compare */
import { createHash } from 'node:crypto';
import { run } from '../../../programs/behaviour.ts';
import type { DatabaseKind } from '../../../programs/databases/definitions.ts';
import { formatStep } from '../../../programs/difference.ts';
import { Random } from '../../../simulator/random.ts';
import { deploymentOf } from './systems.ts';

/** Returns one hash for each seed. Throws if a behaviour has a violation. */
export function digestsOf(kind: DatabaseKind, seeds: readonly number[]): readonly string[] {
  const deployment = deploymentOf(kind);
  return seeds.map((seed) => {
    const scenario = deployment.generateScenario(new Random(seed), undefined);
    const { checker, violation } = run(deployment, scenario, seed, undefined);
    if (violation) throw violation;
    return createHash('sha256').update(checker.steps.map(formatStep).join('\n')).digest('hex');
  });
}
