/**
 * The token ring of ring.ts, repaired, with invariants that are inductive: no step leads from a state in
 * which all of them hold to one in which one does not. So they hold for ever, however long the ring runs.
 *
 *     npx ironfleet prove ./inductiveRing.ts        proves that
 *     npx ironfleet induction ./inductiveRing.ts    tests it, without a solver
 *
 * Leave one of them out, and either command shows a step that only it rules out.
 */
import { defineSystem } from 'ironfleet/harness';
import ring from './ring.ts';

interface Hosts {
  readonly hosts: readonly {
    readonly name: string;
    readonly state: { readonly holds: boolean; readonly passing: boolean; readonly round: number };
  }[];
}

/** The host that receives the token in a round. */
const receiver = ({ hosts }: Hosts, round: number) =>
  hosts[(round + hosts.length - 1) % hosts.length];
/** The current round: the highest that any host has reached. */
const current = ({ hosts }: Hosts) => Math.max(...hosts.map(({ state }) => state.round));

export default defineSystem({
  ...ring.description,
  settings: {
    wrong: {
      none: 'the right rules',
      'late-thanks': 'thanks for an earlier round end the current one, as in ring.ts',
    },
  },
  onlyIfAsked: ['wrong'],
  on: {
    ...ring.description.on,
    thanks({ settings: { wrong }, state, message, update }) {
      if (message.round === state.round + 1 || wrong === 'late-thanks') update({ passing: false });
    },
  },
  invariants: {
    'hosts take turns, and have no token before their first': (ring) =>
      ring.hosts.every((host) => {
        const { holds, passing, round } = host.state;
        return round === 0 ? !holds && !passing : receiver(ring, round) === host;
      }),
    'only the host of the current round has the token': (ring) =>
      ring.hosts.every(
        ({ state }) => !state.holds || (state.round === current(ring) && !state.passing),
      ),
    'if another host is passing the token on, the next one has received it': (ring) =>
      ring.hosts.every(
        ({ state }) =>
          !state.passing
          || state.round === current(ring)
          || receiver(ring, state.round + 1)?.state.round === state.round + 1,
      ),
  },
  packetInvariants: {
    'a token goes from the host of the last round to that of the next': ({ src, dst, msg }, ring) =>
      msg.type !== 'token'
      || (receiver(ring, msg.round - 1)?.name === src && receiver(ring, msg.round)?.name === dst),
    'a token was received, or is being passed on': ({ msg }, ring) => {
      if (msg.type !== 'token') return true;
      const from = receiver(ring, msg.round - 1)?.state;
      const to = receiver(ring, msg.round)?.state;
      return msg.round <= current(ring)
        ? to !== undefined && to.round >= msg.round
        : from?.passing === true && from.round === msg.round - 1;
    },
    'thanks come from a host that has received the token': ({ src, dst, msg }, ring) => {
      if (msg.type !== 'thanks') return true;
      const from = receiver(ring, msg.round);
      const isFor = receiver(ring, msg.round - 1)?.name === dst;
      return from !== undefined && from.name === src && isFor && from.state.round >= msg.round;
    },
  },
});
