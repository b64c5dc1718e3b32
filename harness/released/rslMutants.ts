/** # Helpers that define mutants (deliberate bugs) of the RSL protocol. Only deprecated import paths export them. */
import type { Step } from '../../protocol/framework/action.ts';
import type { Message } from '../../protocol/rsl/messages.ts';
import type { Replica } from '../../protocol/rsl/replica.ts';
import type { Verdict } from '../../spec/framework/verdict.ts';
import { MUTATIONS } from '../services/rsl/mistakes.ts';
import {
  changes,
  editsRestart,
  type ProtocolChange,
} from '../simulation/mutation/protocolChanges.ts';

export interface RslMutant {
  readonly name: string;
  readonly of: 'all' | 'durable' | 'ours';
  readonly change: ProtocolChange<Replica, Message>;
}

type RslStep = Step<Replica, Message>;

export const mutant = (
  name: string,
  action: string,
  change: Parameters<typeof changes<Replica, Message>>[1],
  of: RslMutant['of'] = 'all',
): RslMutant => ({ name, of, change: changes(action, change) });

export const restarting = (
  name: string,
  change: (state: Replica, before: Replica) => Partial<Replica>,
): RslMutant => ({ name, of: 'durable', change: editsRestart(change) });

/** Changes a guard, so that the action is enabled if this clause is the first to fail. */
export const unless =
  (clause: string) =>
  (_r: Replica, _input: unknown, original: Verdict): Verdict =>
    original?.failed === clause ? undefined : original;

/** Changes the state after a step. */
export const after =
  (change: (state: Replica, before: Replica) => Partial<Replica>) =>
  (before: Replica, _input: unknown, original: () => RslStep): RslStep => {
    const { state, sends } = original();
    return { state: { ...state, ...change(state, before) }, sends };
  };

/** Changes each message that a step sends. */
export const saying =
  (change: (msg: Message, r: Replica) => Message) =>
  (r: Replica, _input: unknown, original: () => RslStep): RslStep => {
    const { state, sends } = original();
    return { state, sends: sends.map((packet) => ({ ...packet, msg: change(packet.msg, r) })) };
  };

export const RSL_MUTANTS: readonly RslMutant[] = MUTATIONS.filter(
  ({ refusedBy }) => refusedBy === undefined,
).map(({ name, change }) => ({ name, of: 'all', change }));
