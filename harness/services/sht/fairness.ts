/** # The bounds within which running hosts must meet the conditions of `refinement/sht/liveness.ts` */
import type { Protocol } from '../../../protocol/framework/action.ts';
import type { Host } from '../../../protocol/sht/host.ts';
import { mayDelegate } from '../../../protocol/sht/host.ts';
import type { Message } from '../../../protocol/sht/messages.ts';
import { type ShtLiveness, shtLiveness } from '../../../refinement/sht/liveness.ts';
import { Duties } from '../../simulator/fairness/duties.ts';
import { FairGroups } from '../../simulator/fairness/fairGroups.ts';
import {
  type HealedPhase,
  type PhaseObserver,
  worldOf,
} from '../../simulator/fairness/healedPhase.ts';
import { connectDelayMs } from '../../simulator/hosts/simulatedFlow.ts';
import { SHT_WAIVERS } from './waivers.ts';

export function shtFairness(
  { hosts, actions }: Protocol<Host, Message>,
  phase: HealedPhase<Host>,
): readonly PhaseObserver<Host, Message>[] {
  const rules = { ...shtLiveness, actions, world: worldOf(undefined, hosts, phase.live) };
  // A host keeps the keys until it is connected to the recipient, which it checks once in each period.
  const periods = phase.states.map(({ constants }) => constants.parameters.resendPeriod);
  const delaysMs = () => ({ delegate: connectDelayMs(phase) + Math.max(...periods) });
  return [
    new FairGroups(phase, { ...rules, delaysMs }),
    new Duties<ShtLiveness>(phase, {
      ...rules,
      exceptions: [
        { waiver: SHT_WAIVERS.stuckMessage, holds: ({ before }) => !mayDelegate(before) },
      ],
    }),
  ];
}
