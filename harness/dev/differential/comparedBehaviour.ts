/** # A behaviour that one tool has found, and that the others must repeat */
import type { BoundaryViolation } from '../../../refinement/framework/violation.ts';
import { explain, type Violation } from '../../../spec/framework/verdict.ts';
import type { BehaviourOutcome } from '../../campaign/behaviour/outcome.ts';
import type { Schedule } from '../../campaign/behaviour/schedule.ts';
import type { BehaviourRecord } from '../../record/record.ts';
import type { Level } from '../../simulator/simulatedLevel.ts';
import { Disagreement } from './disagreement.ts';
import type { Untyped } from './naiveHost.ts';

export interface ComparedBehaviour {
  readonly config: Untyped;
  readonly level: Level;
  readonly schedule: Schedule;
  readonly record: BehaviourRecord;
  readonly violation: BoundaryViolation | undefined;
}

/** The options of a run whose outcome is compared. */
export const OBSERVED = { schedule: true, record: true };

export function comparedBehaviour(
  config: unknown,
  level: Level,
  { schedule, record, violation, undecidedAction }: BehaviourOutcome,
): ComparedBehaviour {
  if (undecidedAction !== undefined) throw new Disagreement(`B1 gives up: at ${undecidedAction}`);
  if (schedule === undefined || record === undefined)
    throw new TypeError('the behaviour was not observed');
  return { config, level, schedule, record, violation };
}

/** The description's state of each host, after the last step. */
export const finalStatesOf = ({ participants, steps }: BehaviourRecord): readonly unknown[] =>
  participants.flatMap(({ kind, initial }, index) => {
    const last = steps.findLast(({ participant, after }) => participant === index && after);
    return kind === 'host' ? [Object(last?.after ?? initial).state] : [];
  });

/** Campaigns check these properties only in some states, and the explorer's model in all. */
export const isOfPacketInvariant = (
  { packetInvariants, pairInvariants }: Untyped,
  violation: Violation,
): boolean =>
  Object.keys({ ...packetInvariants, ...pairInvariants }).some((name) =>
    explain(violation).includes(`✗ ${name}`),
  );
