/** # Behaviours that report an impure function as a violation of determinism */
import { SystemViolation } from '../../../refinement/framework/violation.ts';
import type { Behaviours } from '../../campaign/behaviour/behaviour.ts';
import { determinismViolationWith } from '../../campaign/behaviour/determinism.ts';
import { endOf } from '../../campaign/behaviour/outcome.ts';
import type { PurityCheck } from '../compile/purityCheck.ts';

export function withPurityCheck(behaviours: Behaviours, purity: PurityCheck): Behaviours {
  const run: Behaviours['run'] = (plan, keep) => {
    purity.start();
    const outcome = behaviours.run(plan, keep);
    const failed = outcome.violation === undefined ? purity.recheck() : undefined;
    if (failed === undefined) return outcome;
    const location = { host: 'the system', step: outcome.seen.steps, action: 'is checked' };
    const violation = new SystemViolation(location, { failed });
    return { ...outcome, ...endOf(violation, outcome.liveness, outcome.endedAfter) };
  };
  return {
    ...behaviours,
    run,
    impurity: () =>
      purity.violation === undefined ? undefined : determinismViolationWith([], purity.violation),
  };
}
