/**
 * # Tells a race from background work that `settle` has cut short
 *
 * A poller may be in the middle of its work when the outcome is read. So a behaviour that has background work, and
 * whose stored data or calls match no serial order, runs again with the same steps and a later reading. That comparison
 * decides.
 */
import type { BoundaryViolation } from '../../refinement/framework/violation.ts';
import type { DeploymentScenario } from './scenario.ts';
import type { RequestChecker } from './serial/requestChecker.ts';
import type { WorldConfig } from './worldMessages.ts';

const EXTRA_SETTLES = 4;
/** Shifts the reading against work with a round period. */
const SHIFT_MS = 337;

/** Returns how much later to read, or `undefined` if unfinished work cannot explain the difference. */
export function extraWaitFor(
  checker: RequestChecker,
  { machines }: WorldConfig,
  { burst }: DeploymentScenario,
  settleMs: number,
): number | undefined {
  const programs = machines.flatMap(({ name, client, database }) =>
    client || database ? [] : name,
  );
  const lastResponse = Math.max(...checker.exchanges('concurrent').map(({ lastStep }) => lastStep));
  const hasWork = checker.steps
    .slice(lastResponse)
    .some(({ program, action }) => action === 'timer' && programs.includes(program));
  const expiring = checker.effects?.tables.flatMap(({ name, lifetimes }) =>
    lifetimes ? name : [],
  );
  const hasWrongExpiringValue = checker.differing?.some(
    ({ table, columns }) => columns.length > 0 && expiring?.includes(table),
  );
  // With equal data and calls, a wrong response comes from a program's memory, where a stale entry may expire too.
  if (checker.differsOnlyInResponses) return undefined;
  // A burst already waits for its backlog, and a wrong value must not get the time to expire.
  return hasWork && !burst && !hasWrongExpiringValue
    ? EXTRA_SETTLES * settleMs + SHIFT_MS
    : undefined;
}

interface Reading {
  readonly checker: RequestChecker;
  readonly violation: BoundaryViolation | undefined;
}

/** Returns the first reading's violation if the later one has a violation too, and then shows the differences that last. */
export function combineReadings(
  first: Reading,
  later: Reading,
  waitMs: number,
): BoundaryViolation | undefined {
  const { checker, violation } = first;
  if (violation && later.violation) {
    const { story } = later.violation;
    if (String(story) !== String(violation.story))
      violation.story = [
        `    Work continued, so this is the outcome after ${waitMs} ms.`,
        ...story,
      ];
    return violation;
  }
  checker.warnings.clear();
  for (const [warning, difference] of later.checker.warnings)
    checker.warnings.set(warning, difference);
  for (const key of later.checker.uncompared) checker.uncompared.add(key);
  checker.warnings.set(
    `some outcomes matched a serial order only after ${waitMs} ms; if background work may take that long, raise \`requests.settle\``,
    '',
  );
  return undefined;
}
