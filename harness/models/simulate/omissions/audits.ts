/**
 * # The omissions of an implementation are bounded
 *
 * B1 allows a host to omit packets and to delay timers for ever. Unless a goal needs them, no liveness property shows
 * that. So a behaviour ends with audits: of first attempts (`firstAttempts.ts`), and of timers (`overdueTimers.ts`).
 * The last one cuts all links, because a timer that messages keep restarting is never due otherwise.
 */

import { actionOfHandler } from '../../../../protocol/framework/described/names.ts';
import type { Auditor } from '../../../simulator/fairness/healedPhase.ts';
import { type CompiledSystem, eagerActionsOf } from '../../compile/compiledSystem.ts';
import type { AuditedSystem, HostState, Message } from './auditedSystem.ts';
import { FirstAttempts } from './firstAttempts.ts';
import { OverdueTimers, PromptActions, timedActionsOf } from './overdueTimers.ts';

/** First attempts are audited in one of this many behaviours, because they take the most steps. */
const FIRST_ATTEMPTS_EVERY = 4;

/** Returns a function that creates the auditor of one behaviour, unless there is nothing to audit. */
export function auditorOf(
  compiled: CompiledSystem,
  protocol: AuditedSystem['protocol'],
): (() => Auditor<HostState, Message>) | undefined {
  const { clients } = compiled;
  const timed = timedActionsOf(compiled);
  if (timed.length === 0 && clients === undefined) return undefined;
  const eager = eagerActionsOf(compiled).map(actionOfHandler);
  const system = { compiled, protocol };
  return () => {
    const prompt = new PromptActions();
    return {
      step: (step) => prompt.step(step),
      audits: [
        (phase) =>
          clients && (phase.seed ?? 0) % FIRST_ATTEMPTS_EVERY === 0
            ? new FirstAttempts(system, phase, clients, eager)
            : undefined,
        (phase) => new OverdueTimers(system, phase, timed, prompt, false),
        (phase) =>
          phase.live.length > 1 ? new OverdueTimers(system, phase, timed, prompt, true) : undefined,
      ],
    };
  };
}
