/**
 * Single-decree Paxos. Lamport has a proposer keep its highest round on disk. One that keeps it in memory reuses a
 * ballot after a restart, and the promises for its earlier attempt count again.
 */
import { defineSystem } from 'ironfleet/harness';

interface State {
  readonly promised: number;
  readonly votedIn: number;
  readonly vote: string;
  readonly decided: string;
  readonly round: number;
  readonly phase: 'idle' | 'prepare' | 'accept';
  readonly replies: ReadonlySet<string>;
  /** The highest vote among the promises so far. */
  readonly bestIn: number;
  readonly value: string;
}

const RETRY = [300, 900] as const;
const NO_REPLIES: State['replies'] = new Set();

const ballotOf = (
  round: number,
  { me, hosts }: { readonly me: string; readonly hosts: readonly string[] },
): number => round * hosts.length + hosts.indexOf(me);

// biome-ignore lint/style/noDefaultExport: a campaign loads its module's default export.
export default defineSystem({
  name: 'paxos with rounds',
  hosts: [3, 5],
  settings: {
    wrong: {
      none: 'the right rules',
      'reused-ballot': 'a proposer that restarts forgets its round',
    },
  },
  onlyIfAsked: ['wrong'],
  messages: {
    prepare: { ballot: 'number' },
    promise: { ballot: 'number', votedIn: 'number', vote: 'string' },
    accept: { ballot: 'number', value: 'string' },
    accepted: { ballot: 'number' },
    decide: { value: 'string' },
  },
  initial({ set }): State {
    set('retry', RETRY);
    const acceptor = { promised: 0, votedIn: 0, vote: '', decided: '' };
    return { ...acceptor, round: 0, phase: 'idle', replies: NO_REPLIES, bestIn: 0, value: '' };
  },
  durable: ({ settings: { wrong } }) =>
    wrong === 'reused-ballot'
      ? ['promised', 'votedIn', 'vote', 'decided']
      : ['promised', 'votedIn', 'vote', 'decided', 'round'],

  timers: {
    retry(turn) {
      const { state, hosts, choose, set, send, update } = turn;
      if (state.decided !== '') return;
      set('retry', RETRY);
      const round = state.round + 1;
      const value = choose(['tea', 'coffee']);
      update({ round, phase: 'prepare', replies: NO_REPLIES, bestIn: 0, value });
      send(hosts, { type: 'prepare', ballot: ballotOf(round, turn) });
    },
  },

  on: {
    prepare({ state: { promised, votedIn, vote }, message: { ballot }, from, send, update }) {
      if (ballot <= promised) return;
      update({ promised: ballot });
      send(from, { type: 'promise', ballot, votedIn, vote });
    },
    promise(turn) {
      const { state, message, from, hosts, send, update } = turn;
      const { ballot, votedIn, vote } = message;
      if (state.phase !== 'prepare' || ballot !== ballotOf(state.round, turn)) return;
      const replies = new Set(state.replies).add(from);
      const value = votedIn > state.bestIn ? vote : state.value;
      if (2 * replies.size <= hosts.length)
        return update({ replies, value, bestIn: Math.max(votedIn, state.bestIn) });
      update({ phase: 'accept', replies: NO_REPLIES, value });
      send(hosts, { type: 'accept', ballot, value });
    },
    accept({ state, message: { ballot, value }, from, send, update }) {
      if (ballot < state.promised) return;
      update({ promised: ballot, votedIn: ballot, vote: value });
      send(from, { type: 'accepted', ballot });
    },
    accepted(turn) {
      const { state, message, from, hosts, send, update } = turn;
      if (state.phase !== 'accept' || message.ballot !== ballotOf(state.round, turn)) return;
      const replies = new Set(state.replies).add(from);
      if (2 * replies.size <= hosts.length) return update({ replies });
      update({ phase: 'idle', replies: NO_REPLIES });
      send(hosts, { type: 'decide', value: state.value });
    },
    decide: ({ state, message: { value }, update }) => update({ decided: state.decided || value }),
  },

  invariants: {
    'hosts decide the same value': ({ hosts }) =>
      new Set(hosts.map(({ state }) => state.decided).filter(Boolean)).size <= 1,
  },
  exploreWhile: ({ hosts }) => hosts.every(({ state }) => state.round <= 2),
});
