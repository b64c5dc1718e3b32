/**
 * # A burst of equal requests
 *
 * A handler that holds one connection of a pool and waits for a second works until the pool is exhausted. So the
 * requests of a burst must make progress. For their outcome, see `burstCheck.ts`.
 */
import { plural, showCount } from '../../../impl/support/counts.ts';
import { terminalLine } from '../../../impl/support/terminalText.ts';
import {
  type BoundaryViolation,
  LivenessViolation,
} from '../../../refinement/framework/violation.ts';
import type { ScenarioShrinker } from '../programSystem.ts';
import type { DeploymentScenario } from '../scenario.ts';
import { trafficOf } from '../statements.ts';
import type { ProgramStep } from '../worldMessages.ts';

const CLAUSE = 'the requests of a burst make progress';

/** If no response comes for this long and then a 5xx does, a timeout is assumed to have broken a deadlock. */
export const minStallMs = (aloneMs: number): number => Math.max(900, 4 * aloneMs);

export interface Stall {
  readonly name: string;
  readonly count: number;
  /** The number of requests without a response during the stall. */
  readonly pending: number;
  readonly durationMs: number;
  /** The status that ended it, if any. */
  readonly status?: number | undefined;
}

/** The number of connections that were idle within a transaction at this time. */
function idleTransactions(steps: readonly ProgramStep[], time: number): number {
  const open = new Set<number>();
  for (const { connection, text, step, result } of trafficOf(steps).statements) {
    if ((steps[step]?.time ?? 0) > time) break;
    if (/^\s*(?:begin|start transaction)\b/i.test(text)) open.add(connection);
    if (result === undefined || ['commit', 'rollback'].includes(result.outcome))
      open.delete(connection);
  }
  return open.size;
}

export function stallViolation(
  { name, count, pending, durationMs, status }: Stall,
  steps: readonly ProgramStep[],
  time: number,
): BoundaryViolation {
  const idle = idleTransactions(steps, time - durationMs / 2);
  const end = status === undefined ? '' : `, and then one got ${status}`;
  const lines = [
    `Of ${count} × ${name} at once, ${pending} got no response for ${showCount(durationMs)} ms${end}. Alone, it gets one.`,
    idle > 0
      ? `${plural(idle, 'connection')} stayed idle within a transaction. A handler may wait for a second connection of an exhausted pool: use that of its transaction.`
      : 'A handler may hold one connection or lock while it waits for a second, or never release it.',
  ];
  const location = { host: CLAUSE, step: steps.length, action: 'wait' };
  return new LivenessViolation(location, { failed: CLAUSE }).withDetails(
    lines.map((line) => `    ${terminalLine(line)}`),
  );
}

/** Searches for the smallest burst that fails, which is usually the size of the pool. */
export function shrinkBurst(shrinker: ScenarioShrinker<DeploymentScenario>): void {
  const { calls } = shrinker.scenario;
  let passing = 1;
  while (shrinker.scenario.calls.length > passing + 1) {
    const count = Math.floor((passing + shrinker.scenario.calls.length) / 2);
    if (!shrinker.try({ calls: calls.slice(0, count) })) passing = count;
  }
}
