/**
 * # Mutants of the lock, for testing the explorer
 *
 * The mutations of `../mistakes.ts`, plus wrong specifications and initial states, each with its expected violation.
 * They show that the explorer finds bugs, and that its optimised model finds the same ones as the textbook model.
 */
import { type Host, type Message, restart } from '../../../../protocol/lock/host.ts';
import { editsState, type ProtocolChange } from '../../../simulator/mutation/protocolChanges.ts';
import { MUTATIONS, RESTART_MUTATIONS } from '../mistakes.ts';
import type { LockInstanceRefinement } from './model.ts';

export type RefinementMutation = (refinement: LockInstanceRefinement) => LockInstanceRefinement;

const mutateProtocol =
  (change: ProtocolChange<Host, Message>): RefinementMutation =>
  (refinement) => ({ ...refinement, protocol: change(refinement.protocol) });

export const restarts = (onRestart: (h: Host) => Host): RefinementMutation =>
  mutateProtocol((protocol) => ({ ...protocol, restart: onRestart }));

/** Each mutant, with the boundary and the innermost clause that it violates. */
export const LOCK_MUTANTS: readonly (readonly [
  what: string,
  mutation: RefinementMutation,
  violation: string,
])[] = [
  ...MUTATIONS.filter(({ caughtBy }) => caughtBy !== 'liveness').map((mutation) => {
    const { name, caughtBy = 'B3', clauses, change } = mutation;
    const mayRestart = RESTART_MUTATIONS.includes(mutation);
    return [
      `a host that ${name}`,
      mutateProtocol((protocol) => change(mayRestart ? { ...protocol, restart } : protocol)),
      `${caughtBy} ${clauses[0]?.split(': ').at(-1)}`,
    ] as const;
  }),
  [
    'a host that changes its configuration',
    mutateProtocol(editsState('accept', ({ constants }) => ({ constants: { ...constants } }))),
    'B3 the configuration never changes',
  ],
  [
    'a step of the service in which nothing happens',
    (refinement) => ({
      ...refinement,
      act: (s, step) => (step.action === 'ignore' ? { ...s } : refinement.act(s, step)),
    }),
    'B3 the lock changes hands exactly once',
  ],
  [
    'a step of the service when nothing happens in the system',
    (refinement) => ({
      ...refinement,
      act: (s, step) =>
        step.action === 'ignore'
          ? { ...s, history: s.history.append('a') }
          : refinement.act(s, step),
    }),
    'B3 the holder knows the current epoch',
  ],
  [
    'an initial state that the specification forbids',
    (refinement) => ({ ...refinement, init: () => ({ failed: 'no' }) }),
    'B3 no',
  ],
];
