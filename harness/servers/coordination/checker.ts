/** # The checks of `campaign store`, with the deadlines and the coverage goals of a coordination campaign */
import { STORE_FULL } from '../../../impl/rsl/executor.ts';
import type { CheckSummary } from '../../programs/programChecker.ts';
import type { ProgramStep } from '../../programs/worldMessages.ts';
import { checkApplication } from '../../services/apps/guidedTrials.ts';
import { REPLICA_STORES } from '../../services/rsl/stores.ts';
import { REPLICA_TRACES } from '../../services/rsl/trace.ts';
import { Random } from '../../simulator/random.ts';
import { probeGoalsIn } from '../../simulator/smallLimits.ts';
import { DEPLOYMENTS } from '../cluster/deployments.ts';
import { scopesOf } from '../cluster/limits.ts';
import { LOCK_GOALS } from '../cluster/locks/goals.ts';
import { LOCK_FAULTS } from '../cluster/locks/workload.ts';
import { canLiveLong, LONG_LIFE_GOAL } from '../cluster/longLife.ts';
import type { ServerScenario } from '../cluster/scenario.ts';
import { SESSION_GOALS } from '../cluster/sessions/check.ts';
import { sessionHistoryOf } from '../cluster/sessions/history.ts';
import { StoreChecker } from '../cluster/storeChecker.ts';

/** Many times the steps of the longest correct behaviour. */
const MAX_STEPS = 100_000;

const EARLY_WRITE = 'a key is written before the store has revisions';
const SERVER_GOALS = [
  ...Object.keys(SESSION_GOALS),
  'requests are relayed',
  'bulk data is drained',
  'the report of a backup is confirmed',
  'a backup is restored',
  'an export is imported',
  'a server is replaced',
  LONG_LIFE_GOAL,
];

/** No checker here allows for a full store. */
export const PROBE_GOALS = probeGoalsIn([...scopesOf(DEPLOYMENTS.store), 'rejections']).filter(
  (goal) => goal !== STORE_FULL.goal,
);

/** Buffers fill and requests time out only with faults. */
export const unreachableGoals = (kinds = LOCK_FAULTS): readonly string[] => [
  ...Object.keys(LOCK_GOALS).filter((name) =>
    LOCK_GOALS[name]?.needs?.every((kind) => !kinds.includes(kind)),
  ),
  ...(kinds.includes('partition') ? [] : [EARLY_WRITE]),
  ...(canLiveLong(kinds) ? [] : [LONG_LIFE_GOAL]),
  ...(LOCK_FAULTS.every((kind) => kinds.includes(kind)) ? [] : PROBE_GOALS),
];

export class CoordinationChecker extends StoreChecker {
  constructor(scenario: ServerScenario) {
    const hasOnlyLocks =
      !scenario.setup.isBrief && scenario.calls.every(({ op }) => op === 'library');
    super(scenario, { traces: REPLICA_TRACES, stores: REPLICA_STORES }, undefined, hasOnlyLocks);
  }

  override checkStep(step: ProgramStep): void {
    super.checkStep(step);
    const { applicationSeed } = this.timeline.scenario;
    if (this.steps.length === 1 && applicationSeed !== undefined)
      checkApplication('store', new Random(applicationSeed));
    if (this.steps.length > MAX_STEPS)
      throw this.runtimeViolation('programs do not exchange messages in a busy loop', []);
  }

  override summary(): CheckSummary {
    const summary = super.summary();
    const { events } = sessionHistoryOf(this.steps, []);
    const sometimes = Object.fromEntries([
      ...Object.entries(LOCK_GOALS).map(([name, { isMet }]) => [name, isMet(this.timeline)]),
      ...SERVER_GOALS.map((goal) => [goal, summary.sometimes?.[goal] === true]),
      [EARLY_WRITE, events.some(({ type }) => type === 'unnumbered')],
    ]);
    return { ...summary, sometimes };
  }
}
