/**
 * Fencing tokens as in fencing.ts, but workers take the lock any number of times, the store and the resource restart,
 * and strangers forge messages. The lock's timer may fire at any time, so the proof assumes nothing about clocks.
 *
 *     npx ironfleet prove harness/examples/provedFencing.ts
 *     npx ironfleet prove harness/examples/provedFencing.ts --wrong forgotten-revision
 *
 * The argument has two parts: tokens are ordered like the grants, and a token is used only by the worker that got it.
 */
import { defineSystem } from 'ironfleet/harness';

/** Ghost state: the number of grants, and each one by its token, with its position counted from 1. */
interface History {
  readonly count: number;
  readonly grants: ReadonlyMap<number, { readonly holder: string; readonly position: number }>;
}

const wasGranted = ({ grants }: History, token: number, holder: string) =>
  grants.get(token)?.holder === holder;

export default defineSystem({
  name: 'proved fencing',
  about: 'a resource rejects all former holders of a lock',
  hosts: { store: 1, resource: 1, worker: 2 },
  strangers: true,

  settings: {
    wrong: {
      none: 'the right rules',
      'no-token': 'the resource accepts writes with any token',
      'forgotten-revision': 'a store that restarts counts its revisions from 0',
      'any-sender': 'a worker accepts a grant from a stranger',
    },
  },
  onlyIfAsked: ['wrong'],

  messages: { acquire: {}, granted: { token: 'number' }, write: { token: 'number' } },

  roles: (role) => ({
    store: role({
      initial: () => ({ revision: 0, isLocked: false }),
      durable: ({ settings: { wrong } }) =>
        wrong === 'forgotten-revision' ? [] : (['revision'] as const),
      timers: {
        expire: ({ state, update }) => update({ revision: state.revision + 1, isLocked: false }),
      },
      on: {
        acquire({ roles, state: { revision, isLocked }, from, send, set, update }) {
          if (isLocked || !roles.worker.includes(from)) return;
          update({ revision: revision + 1, isLocked: true });
          set('expire', 500);
          send(from, { type: 'granted', token: revision + 1 });
        },
      },
    }),
    resource: role({
      initial: () => ({ highest: 0, writer: '' }),
      durable: ['highest', 'writer'],
      on: {
        write({ roles, settings: { wrong }, state, message: { token }, from, update }) {
          if (!roles.worker.includes(from)) return;
          if (token >= state.highest || wrong === 'no-token')
            update({ highest: token, writer: from });
        },
      },
    }),
    worker: role({
      initial: () => ({ token: 0 }),
      actions: {
        // The lock may have expired long before the write.
        work: {
          after: 50,
          do({ roles, state: { token }, send }) {
            if (token > 0) send(roles.resource, { type: 'write', token });
            send(roles.store, { type: 'acquire' });
          },
        },
      },
      on: {
        granted({ roles, settings: { wrong }, message: { token }, from, update }) {
          if (!Number.isSafeInteger(token)) return;
          if (roles.store.includes(from) || wrong === 'any-sender') update({ token });
        },
      },
    }),
  }),

  ghost: {
    initial: (): History => ({ count: 0, grants: new Map() }),
    sent(ghost, { dst, msg }) {
      if (msg.type !== 'granted') return ghost;
      const count = ghost.count + 1;
      return {
        count,
        grants: new Map(ghost.grants).set(msg.token, { holder: dst, position: count }),
      };
    },
  },

  spec: {
    // The abstract state: the last writer, and the position of its grant.
    view({ roles, ghost }) {
      const { writer, highest } = roles.resource[0].state;
      return { writer, position: ghost.grants.get(highest)?.position ?? 0 };
    },
    next: {
      'a former holder does not overwrite a later one': (before, after) =>
        after.position > before.position,
    },
  },

  invariants: {
    'the next grant will have the highest token and position': ({ roles, ghost }) =>
      [...ghost.grants].every(
        ([token, { position }]) =>
          token > 0
          && token <= roles.store[0].state.revision
          && position > 0
          && position <= ghost.count,
      ),
    'a higher token was granted later': ({ ghost: { grants } }) =>
      [...grants].every(([low, earlier]) =>
        [...grants].every(([high, later]) => low >= high || earlier.position < later.position),
      ),
    'a worker has its own token': ({ roles, ghost }) =>
      roles.worker.every(
        ({ name, state: { token } }) => token === 0 || wasGranted(ghost, token, name),
      ),
    'the resource has the token of its last writer': ({ roles, ghost }) =>
      roles.resource.every(
        ({ state: { highest, writer } }) => highest === 0 || wasGranted(ghost, highest, writer),
      ),
  },
  // Strangers may send anything, so these speak only of the packets of hosts.
  packetInvariants: {
    "a grant of the store has its receiver's token": ({ src, dst, msg }, { roles, ghost }) =>
      msg.type !== 'granted' || src !== roles.store[0].name || wasGranted(ghost, msg.token, dst),
    "a write of a worker has that worker's token": ({ src, msg }, { roles, ghost }) =>
      msg.type !== 'write'
      || roles.worker.every(({ name }) => name !== src)
      || wasGranted(ghost, msg.token, src),
  },

  sometimes: { 'a later holder writes': ({ roles }) => roles.resource[0].state.highest > 1 },
  exploreWhile: ({ ghost }) => ghost.count <= 3,
});
