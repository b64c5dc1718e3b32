/** # The checks of `campaign store`, with the coverage goals of a coordination campaign */
import type { CheckSummary } from '../../programs/programChecker.ts';
import { REPLICA_STORES } from '../rsl/stores.ts';
import { REPLICA_TRACES } from '../rsl/trace.ts';
import { DEPLOYMENTS } from '../servers/deployments.ts';
import type { ServerScenario } from '../servers/scenario.ts';
import { ServerChecker } from '../servers/serverChecker.ts';
import { sessionHistoryOf } from '../servers/sessions/history.ts';
import { EARLY_WRITE, UNMET_GOALS } from './goals.ts';

export class SessionChecker extends ServerChecker {
  constructor(scenario: ServerScenario) {
    super(DEPLOYMENTS.store, scenario, { traces: REPLICA_TRACES, stores: REPLICA_STORES });
  }

  override summary(): CheckSummary {
    const summary = super.summary();
    const goals = Object.keys(UNMET_GOALS).map((goal) => [
      goal,
      summary.sometimes?.[goal] === true,
    ]);
    const { events } = sessionHistoryOf(this.steps, []);
    return {
      ...summary,
      sometimes: {
        ...Object.fromEntries(goals),
        [EARLY_WRITE]: events.some(({ type }) => type === 'unnumbered'),
      },
    };
  }
}
