/**
 * # The process that prepares a database
 *
 * It reads its job from its working folder, and writes the outcome there. Its process group is killed when it exits.
 */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { UsageError } from '../../../../impl/support/usageError.ts';
import { FILES, type PreparationJob, type PreparationOutcome } from './job.ts';
import { makeSnapshot } from './snapshot.ts';

// Standard input closes when the parent exits or is interrupted.
process.stdin.on('close', () => process.exit(1)).resume();

// The user's variables arrive as data, so that NODE_OPTIONS does not apply to this process.
const { job, env }: { job: PreparationJob; env: NodeJS.ProcessEnv } = JSON.parse(
  readFileSync(FILES.job, 'utf8'),
);
Object.assign(process.env, env);
rmSync(FILES.job);

const outcome: PreparationOutcome = await makeSnapshot(job).then(
  (prepared) => ({ prepared }),
  (error) => {
    if (error instanceof UsageError)
      return { usageError: `cannot prepare ${job.name}: ${error.message}` };
    throw error;
  },
);
writeFileSync(FILES.outcome, JSON.stringify(outcome));
process.exit(0);
