/**
 * Two-phase commit (Gray and Lamport, "Consensus on Transaction Commit", 2006).
 * For `transaction_commit/TwoPhase` of the TLA+ Examples, TLC counts 288 states.
 */
import { defineSystem } from 'ironfleet/harness';

type Phase = 'working' | 'prepared' | 'committed' | 'aborted';

export default defineSystem({
  name: 'two-phase commit',
  hosts: { coordinator: 1, manager: 3 },
  settings: { wrong: { none: 'the correct protocol', majority: 'a majority is enough to commit' } },
  onlyIfAsked: ['wrong'],
  messages: { prepared: {}, decision: { phase: ['committed', 'aborted'] } },
  roles: (role) => ({
    coordinator: role({
      initial: () => ({ phase: 'working' as Phase, prepared: new Set<string>() }),
      actions: {
        decide({ state, settings, roles, choose, send, update }) {
          const needed = settings.wrong === 'majority' ? 2 : roles.manager.length;
          const phase = choose(['committed', 'aborted'] as const);
          if (state.phase !== 'working') return;
          if (phase === 'committed' && state.prepared.size < needed) return;
          update({ phase });
          send(roles.manager, { type: 'decision', phase });
        },
      },
      on: {
        prepared({ state, from, update }) {
          if (state.phase === 'working') update({ prepared: new Set(state.prepared).add(from) });
        },
      },
    }),
    manager: role({
      initial: () => ({ phase: 'working' as Phase }),
      actions: {
        vote({ state, roles, choose, send, update }) {
          if (state.phase !== 'working') return;
          const phase = choose(['prepared', 'aborted'] as const);
          update({ phase });
          if (phase === 'prepared') send(roles.coordinator, { type: 'prepared' });
        },
      },
      on: { decision: ({ message, update }) => update({ phase: message.phase }) },
    }),
  }),
  invariants: {
    'no manager commits if another aborts': ({ roles: { manager } }) =>
      !['committed', 'aborted'].every((outcome) =>
        manager.some(({ state }) => state.phase === outcome),
      ),
  },
});
