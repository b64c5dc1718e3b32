/**
 * The heart of the sharded hash table: any number of keys move between servers over a lossy network. Each key is always
 * in exactly one place, with its latest value: at a server, or in a transfer that has not arrived.
 *
 *     npx ironfleet prove harness/examples/provedHashTable.ts
 *     npx ironfleet prove harness/examples/provedHashTable.ts --wrong duplicates
 *
 * Sequence numbers and retransmission deliver each transfer exactly once. Unlike protocol/sht, this moves single keys
 * instead of ranges, has one transfer in flight on each link, and does not forward requests.
 */
import { defineSystem } from 'ironfleet/harness';

interface Transfer {
  readonly sequence: number;
  readonly key: number;
  readonly value: string;
}

interface State {
  /** The keys that the server owns. The first server also owns all keys that it has never moved. */
  readonly table: ReadonlyMap<number, string>;
  readonly moved: ReadonlySet<number>;
  /** The latest transfer to each server, and the servers that have yet to acknowledge theirs. */
  readonly sent: ReadonlyMap<string, Transfer>;
  readonly unacknowledged: ReadonlySet<string>;
  /** The number of transfers received from each server. */
  readonly received: ReadonlyMap<string, number>;
}

const EMPTY: State = {
  table: new Map(),
  moved: new Set(),
  sent: new Map(),
  unacknowledged: new Set(),
  received: new Map(),
};

type Servers = readonly { readonly name: string; readonly state: State }[];

const lastSent = ({ sent }: State, to: string) =>
  sent.get(to) ?? { sequence: 0, key: 0, value: '' };
const receivedFrom = ({ received }: State, from: string) => received.get(from) ?? 0;

/** Each link, as both of its ends know it. */
const linksOf = (servers: Servers) =>
  servers.flatMap((from) =>
    servers.map((to) => ({
      from: from.name,
      to: to.name,
      last: lastSent(from.state, to.name),
      isRetransmitted: from.state.unacknowledged.has(to.name),
      received: receivedFrom(to.state, from.name),
    })),
  );

const inTransit = (servers: Servers) =>
  linksOf(servers)
    .filter(({ last, received }) => last.sequence > received)
    .map(({ last }) => last);

export default defineSystem({
  name: 'proved hash table',
  about: 'keys move between servers, and each has exactly one owner',
  hosts: { user: 1, server: [2, 3] },

  settings: {
    wrong: {
      none: 'the right rules',
      'kept-key': 'a server keeps a key that it has sent',
      duplicates: 'a server accepts a retransmission as a new transfer',
      'old-ack': 'an acknowledgement of an earlier transfer ends the retransmission',
    },
  },
  onlyIfAsked: ['wrong'],

  messages: {
    put: { key: 'number', value: 'string' },
    stored: { key: 'number', value: 'string' },
    move: { key: 'number' },
    transfer: { sequence: 'number', key: 'number', value: 'string' },
    ack: { sequence: 'number' },
  },

  roles: (role) => ({
    // No invariant restricts requests, so the proof covers all of them, in any order.
    user: role({
      initial: () => ({ key: 0 }),
      actions: {
        request: {
          after: 300,
          do({ roles, state: { key }, send }) {
            for (const value of ['blue', 'red']) send(roles.server, { type: 'put', key, value });
            send(roles.server, { type: 'move', key });
          },
        },
      },
      on: {
        stored({ state: { key }, message, update }) {
          if (message.key === key) update({ key: key + 1 });
        },
      },
    }),
    server: role({
      initial: () => EMPTY,
      actions: {
        retransmit: {
          after: 100,
          do({ roles, state, send }) {
            for (const to of roles.server) {
              if (state.unacknowledged.has(to))
                send(to, { type: 'transfer', ...lastSent(state, to) });
            }
          },
        },
      },
      on: {
        put({ me, roles, state: { table, moved }, message: { key, value }, from, send, update }) {
          const owns = table.has(key) || (me === roles.server[0] && !moved.has(key));
          if (!owns) return;
          update({ table: new Map(table).set(key, value) });
          send(from, { type: 'stored', key, value });
        },
        move({ me, roles, settings: { wrong }, state, message: { key }, choose, send, update }) {
          const to = choose(roles.server);
          const value = state.table.get(key);
          if (to === me || value === undefined || state.unacknowledged.has(to)) return;
          const transfer = { sequence: lastSent(state, to).sequence + 1, key, value };
          const table = new Map(state.table);
          if (wrong !== 'kept-key') table.delete(key);
          update({
            table,
            moved: new Set(state.moved).add(key),
            sent: new Map(state.sent).set(to, transfer),
            unacknowledged: new Set(state.unacknowledged).add(to),
          });
          send(to, { type: 'transfer', ...transfer });
        },
        transfer({
          settings: { wrong },
          state,
          message: { sequence, key, value },
          from,
          send,
          update,
        }) {
          send(from, { type: 'ack', sequence });
          if (sequence <= receivedFrom(state, from) && wrong !== 'duplicates') return;
          update({
            table: new Map(state.table).set(key, value),
            received: new Map(state.received).set(from, sequence),
          });
        },
        ack({ settings: { wrong }, state, message: { sequence }, from, update }) {
          if (sequence !== lastSent(state, from).sequence && wrong !== 'old-ack') return;
          const unacknowledged = new Set(state.unacknowledged);
          unacknowledged.delete(from);
          update({ unacknowledged });
        },
      },
    }),
  }),

  // The single table that the user believes in: for each key, the value that was confirmed last.
  ghost: {
    initial: (): ReadonlyMap<number, string> => new Map(),
    sent: (table, { msg }) =>
      msg.type === 'stored' ? new Map(table).set(msg.key, msg.value) : table,
  },

  invariants: {
    // These two are the guarantee.
    'each key has exactly one owner: a server or a transfer': ({ roles, ghost }) =>
      [...ghost.keys()].every((key) => {
        const servers = roles.server.filter(({ state }) => state.table.has(key));
        const transfers = inTransit(roles.server).filter((transfer) => transfer.key === key);
        return servers.length + transfers.length === 1;
      }),
    'the owner of a key has its latest value': ({ roles, ghost }) =>
      roles.server.every(({ state }) =>
        [...state.table].every(([key, value]) => ghost.get(key) === value),
      ) && inTransit(roles.server).every(({ key, value }) => ghost.get(key) === value),
    // So it never creates a key a second time.
    'the first server has each key, or has moved it': ({
      roles: {
        server: [{ state }],
      },
      ghost,
    }) => [...ghost.keys()].every((key) => state.table.has(key) || state.moved.has(key)),
    'all transfers have arrived, except one that is still retransmitted': ({ roles }) =>
      linksOf(roles.server).every(
        ({ last, received, isRetransmitted }) =>
          last.sequence === received || (last.sequence === received + 1 && isRetransmitted),
      ),
  },
  packetInvariants: {
    'a transfer is a duplicate, or the latest of its link': ({ src, dst, msg }, { roles }) =>
      msg.type !== 'transfer'
      || linksOf(roles.server).some(
        ({ from, to, last, received }) =>
          from === src
          && to === dst
          && (msg.sequence <= received
            || (msg.sequence === last.sequence
              && msg.key === last.key
              && msg.value === last.value)),
      ),
    'an acknowledged transfer has arrived': ({ src, dst, msg }, { roles }) =>
      msg.type !== 'ack'
      || linksOf(roles.server).some(
        ({ from, to, received }) => from === dst && to === src && msg.sequence <= received,
      ),
  },

  sometimes: {
    'a key returns to a server': ({ roles }) =>
      roles.server.some(({ state }) => [...state.moved].some((key) => state.table.has(key))),
  },
  exploreWhile: ({ roles }) =>
    roles.user[0].state.key <= 1
    && linksOf(roles.server).reduce((sum, { last }) => sum + last.sequence, 0) <= 2,
});
