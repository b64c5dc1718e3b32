/**
 * Raft that adds or removes one server at a time, as in chapter 4 of Ongaro's dissertation. A host uses the latest
 * configuration in its log, committed or not. Majorities of neighbouring configurations overlap, so that seems safe.
 *
 * In 2015 Ongaro reported that it is not. Two leaders can each begin a different change from the same configuration,
 * and the majorities of those two need not overlap. So a leader must commit an entry of its own term first.
 *
 *     npx ironfleet campaign harness/examples/raftMembers.ts                        the repaired rules
 *     npx ironfleet campaign harness/examples/raftMembers.ts --wrong early-change   the published rules
 */
import { defineMessages, defineSystem, type Turn } from 'ironfleet/harness';

/** An entry without members is the no-op with which a leader begins its term. */
interface Entry {
  readonly term: number;
  readonly members: readonly string[];
}
type Log = readonly Entry[];

interface State {
  readonly term: number;
  readonly votedFor: string | undefined;
  readonly log: Log;
  readonly commit: number;
  readonly role: 'follower' | 'candidate' | 'leader';
  readonly votes: ReadonlySet<string>;
  /** How many entries of this leader's log each follower has acknowledged. */
  readonly match: ReadonlyMap<string, number>;
}

const messages = defineMessages({
  requestVote: { term: 'number', length: 'number', lastTerm: 'number' },
  vote: { term: 'number' },
  append: {
    term: 'number',
    prev: 'number',
    entries: { list: { term: 'number', members: { list: 'string' } } },
    commit: 'number',
  },
  appended: { term: 'number', length: 'number' },
});

const settings = {
  wrong: {
    none: 'the right rules',
    'early-change': 'a leader changes the members before it has committed an entry of its term',
  },
} as const;

const ELECTION = [400, 800] as const;
const HEARTBEAT = 150;
const RECONFIGURE = [100, 1500] as const;
const MIN_MEMBERS = 3;

const FOLLOWER = { role: 'follower', votes: new Set<string>(), match: new Map() } as const;

const termAt = (log: Log, length: number) => log[length - 1]?.term ?? 0;

const lastChange = (log: Log) => log.findLastIndex(({ members }) => members.length > 0);

/** At first, the last host is a spare. */
const membersOf = (log: Log, hosts: readonly string[]) =>
  log[lastChange(log)]?.members ?? hosts.slice(0, -1);

const inTerm = (term: number, state: State): State =>
  term > state.term ? { ...state, ...FOLLOWER, term, votedFor: undefined } : state;

/** The leader takes on `state`, and sends each member the entries that it has not acknowledged. */
function replicate(turn: Turn<typeof messages, State, typeof settings>, state: State): void {
  const { term, log, commit, match } = state;
  turn.update(state);
  for (const host of membersOf(log, turn.hosts)) {
    const prev = match.get(host) ?? 0;
    if (host !== turn.me)
      turn.send(host, { type: 'append', term, prev, entries: log.slice(prev), commit });
  }
}

export default defineSystem({
  name: 'raft members',
  about: 'a leader adds or removes one server at a time',
  hosts: 5,
  settings,
  onlyIfAsked: ['wrong'],
  messages,

  initial({ set }): State {
    set('election', ELECTION);
    return { term: 0, votedFor: undefined, log: [], commit: 0, ...FOLLOWER };
  },
  durable: ['term', 'votedFor', 'log'],

  timers: {
    election({ state: { role, term, log }, me, hosts, set, send, update }) {
      set('election', ELECTION);
      const members = membersOf(log, hosts);
      if (role === 'leader' || !members.includes(me)) return;
      update({ term: term + 1, role: 'candidate', votedFor: me, votes: new Set([me]) });
      const { length } = log;
      const voters = members.filter((host) => host !== me);
      send(voters, { type: 'requestVote', term: term + 1, length, lastTerm: termAt(log, length) });
    },
    heartbeat(turn) {
      if (turn.state.role !== 'leader') return;
      turn.set('heartbeat', HEARTBEAT);
      replicate(turn, turn.state);
    },
    // An operator asks the leader to add or remove a server. The previous change must be committed.
    reconfigure(turn) {
      const { state, hosts, others, settings, set, choose } = turn;
      const { role, term, log, commit } = state;
      if (role !== 'leader') return;
      set('reconfigure', RECONFIGURE);
      if (lastChange(log) >= commit) return;
      // The repair.
      if (termAt(log, commit) !== term && settings.wrong !== 'early-change') return;
      const before = membersOf(log, hosts);
      const changed = choose(others);
      const members = hosts.filter((host) => before.includes(host) !== (host === changed));
      if (members.length >= MIN_MEMBERS)
        replicate(turn, { ...state, log: [...log, { term, members }] });
    },
  },

  on: {
    requestVote({ state, message: { term, length, lastTerm }, from, set, send, update }) {
      const now = inTerm(term, state);
      const mine = termAt(now.log, now.log.length);
      const isUpToDate = lastTerm > mine || (lastTerm === mine && length >= now.log.length);
      const votes = term === now.term && (now.votedFor ?? from) === from && isUpToDate;
      update(votes ? { ...now, votedFor: from } : now);
      if (!votes) return;
      set('election', ELECTION);
      send(from, { type: 'vote', term });
    },
    vote(turn) {
      const { state, message, from, hosts, set, update } = turn;
      const { role, term, log } = state;
      if (role !== 'candidate' || message.term !== term) return;
      const votes = new Set(state.votes).add(from);
      if (2 * votes.size <= membersOf(log, hosts).length) return update({ votes });
      set('heartbeat', HEARTBEAT);
      set('reconfigure', RECONFIGURE);
      const noop = { term, members: [] };
      replicate(turn, { ...state, ...FOLLOWER, role: 'leader', log: [...log, noop] });
    },
    // This host has acknowledged `prev` entries in this term, so the logs agree up to there.
    append({ state, message: { term, prev, entries, commit }, from, set, send, update }) {
      if (term < state.term) return send(from, { type: 'appended', term: state.term, length: 0 });
      set('election', ELECTION);
      const length = prev + entries.length;
      const differs = entries.some((entry, i) => termAt(state.log, prev + i + 1) !== entry.term);
      update({
        ...inTerm(term, state),
        ...FOLLOWER,
        log: differs ? [...state.log.slice(0, prev), ...entries] : state.log,
        commit: Math.max(state.commit, Math.min(commit, length)),
      });
      send(from, { type: 'appended', term, length });
    },
    appended({ state, message: { term, length }, from, me, hosts, update }) {
      const { role, log, commit } = state;
      if (term > state.term) return update(inTerm(term, state));
      if (role !== 'leader' || term < state.term || length <= (state.match.get(from) ?? 0)) return;
      const match = new Map(state.match).set(from, length);
      const lengths = membersOf(log, hosts)
        .map((host) => (host === me ? log.length : (match.get(host) ?? 0)))
        .sort((a, b) => b - a);
      const replicated = lengths[Math.floor(lengths.length / 2)] ?? 0;
      const canCommit = termAt(log, replicated) === term;
      update({ match, commit: canCommit ? Math.max(commit, replicated) : commit });
    },
  },

  spec: {
    // The abstract state is the longest log that any host knows, or ever knew, to be committed.
    view: ({ hosts }, before: Log = []) =>
      hosts.reduce(
        (longest, { state: { log, commit } }) =>
          Math.min(commit, log.length) > longest.length ? log.slice(0, commit) : longest,
        before,
      ),
    next: {
      'a committed entry stays': (before, after) =>
        before.every(({ term }, i) => after[i]?.term === term),
    },
    show: (log) => log.map(({ term, members }) => term + members.join('')).join(' ') || 'nothing',
  },
  invariants: {
    'a term has at most one leader': ({ hosts }) => {
      const leaders = hosts.filter(({ state }) => state.role === 'leader');
      return new Set(leaders.map(({ state }) => state.term)).size === leaders.length;
    },
    'hosts agree on committed entries': ({ hosts }) =>
      hosts.every(({ state: a }) =>
        hosts.every(({ state: b }) => {
          const both = Math.min(a.commit, b.commit);
          return termAt(a.log, both) === termAt(b.log, both);
        }),
      ),
  },
  exploreWhile: ({ hosts }) => hosts.every(({ state }) => state.term < 5 && state.log.length < 5),
});
