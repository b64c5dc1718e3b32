/**
 * A lock with a time to live, and a resource that only its holder should write to. A holder can pause for any time, and
 * its write can be late. So each lock has a number, the *fencing token*, and the resource rejects old ones.
 *
 * Host `a` is the store, `b` and `c` take the lock once each, and `d` is the resource. No host reads a clock: the lock
 * may expire at any step, which is how a pause or a slow network looks to its holder.
 *
 *     npx ironfleet explore harness/examples/fencing.ts                    all behaviours
 *     npx ironfleet explore harness/examples/fencing.ts --wrong no-token   what happens with a wrong rule
 *     npx ironfleet explore harness/examples/fencing.ts --help             all wrong rules
 */
import { defineSystem } from 'ironfleet/harness';

interface State {
  /** Store: its revision, whether the lock is held, and all holders in order. */
  readonly revision: number;
  readonly isLocked: boolean;
  readonly holders: readonly string[];
  /** Client: the token of its lock, or 0. */
  readonly token: number;
  /** Resource: the highest token that it has accepted, and the last writer. */
  readonly highest: number;
  readonly writer: string;
}

export default defineSystem({
  name: 'fencing',
  about: 'a resource refuses the former holder of a lock',
  hosts: 4,

  settings: {
    wrong: {
      none: 'the right rules',
      'no-token': 'the resource accepts every write',
      'key-version':
        "the token is the version of the lock's key, which begins anew when the key expires",
    },
  },
  onlyIfAsked: ['wrong'],

  messages: { acquire: {}, granted: { token: 'number' }, write: { token: 'number' } },
  initial: (): State => ({
    revision: 0,
    isLocked: false,
    holders: [],
    token: 0,
    highest: 0,
    writer: '',
  }),

  actions: {
    ask: {
      after: 50,
      do({ me, hosts, state: { token }, send }) {
        if (hosts.slice(1, -1).includes(me) && token === 0) send(hosts[0], { type: 'acquire' });
      },
    },
    // The store cannot distinguish a crashed holder from a paused one.
    expire: {
      after: 100,
      do({ state: { revision, isLocked }, update }) {
        if (isLocked) update({ revision: revision + 1, isLocked: false });
      },
    },
    // Checking that it still holds the lock would not help: the client can pause right after the check.
    work: {
      after: 100,
      do({ hosts, state: { token }, send }) {
        if (token > 0) send(hosts.slice(-1), { type: 'write', token });
      },
    },
  },

  on: {
    acquire({ settings: { wrong }, state: { revision, isLocked, holders }, from, send, update }) {
      if (isLocked || holders.includes(from)) return;
      update({ revision: revision + 1, isLocked: true, holders: [...holders, from] });
      send(from, { type: 'granted', token: wrong === 'key-version' ? 1 : revision + 1 });
    },
    granted({ message: { token }, update }) {
      update({ token });
    },
    // The resource compares the token and writes atomically. An equal token belongs to the same holder.
    write({ settings: { wrong }, state: { highest }, message: { token }, from, update }) {
      if (token < highest && wrong !== 'no-token') return;
      update({ highest: token, writer: from });
    },
  },

  spec: {
    // The abstract state: the last writer, and its position among the holders, counted from 1.
    view({ hosts }) {
      const writer = hosts.at(-1)?.state.writer ?? '';
      return { writer, place: hosts[0].state.holders.indexOf(writer) + 1 };
    },
    next: {
      'a former holder does not overwrite a later one': (before, after) =>
        after.place > before.place,
    },
    show: ({ writer, place }) =>
      place === 0 ? 'nothing written' : `written by ${writer}, holder ${place}`,
  },
  sometimes: {
    'the second holder writes': ({ hosts }) => hosts.some(({ state }) => state.highest > 1),
  },
});
