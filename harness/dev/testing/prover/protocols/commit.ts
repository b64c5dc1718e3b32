/** One round of two-phase commit, with roles and restarts. */
import { defineSystem } from '../../../../models/defineSystem.ts';

export const commit = defineSystem({
  name: 'commit',
  hosts: { coordinator: 1, worker: [2, 3] },
  settings: {
    wrong: {
      none: 'the right rules',
      'ten-votes': 'ten votes always suffice, which is wrong only from 11 workers on',
      forgetful: 'a worker that restarts forgets its vote',
    },
  },
  onlyIfAsked: ['wrong'],
  messages: { yes: {}, commit: {} },
  roles: (role) => ({
    coordinator: role({
      initial: () => ({ yes: new Set<string>() as ReadonlySet<string> }),
      actions: {
        decide: {
          after: 100,
          do({ state: { yes }, roles, settings, send }) {
            const isEnough =
              yes.size === roles.worker.length
              || (settings.wrong === 'ten-votes' && yes.size >= 10);
            if (isEnough) send(roles.worker, { type: 'commit' });
          },
        },
      },
      on: { yes: ({ state, from, update }) => update({ yes: new Set([...state.yes, from]) }) },
    }),
    worker: role({
      initial: () => ({ vote: 'none', hasCommitted: false }),
      durable: ({ settings }) => (settings.wrong === 'forgetful' ? [] : ['vote']),
      actions: {
        vote({ state, roles, choose, send, update }) {
          if (state.vote !== 'none') return;
          const vote = choose(['yes', 'no']);
          update({ vote });
          if (vote === 'yes') send(roles.coordinator, { type: 'yes' });
        },
      },
      on: { commit: ({ update }) => update({ hasCommitted: true }) },
    }),
  }),
  invariants: {
    'no worker commits if one has voted no': ({ roles }) =>
      roles.worker.every(({ state }) => !state.hasCommitted)
      || roles.worker.every(({ state }) => state.vote !== 'no'),
  },
});
