/**
 * Paxos: hosts agree on one value, though the network loses messages and hosts restart. Here three hosts
 * agree on a colour.
 *
 * They vote in *ballots*, which are numbered. The leader of a ballot proposes one value, and each host may
 * vote for it. A value is *chosen* when a *quorum* has voted for it in one ballot: more than half of the
 * hosts. Leaders do not wait for each other, so there may be several ballots at a time. All must choose the
 * same value. So a leader first collects promises:
 *
 *     leader of ballot 2                 another host
 *       lead      ---- prepare 2 ---->     promises to vote in no ballot below 2,
 *                 <---- promise 2 ----     and reports its last vote
 *       propose   ---- accept 2 ----->     votes, unless it has promised a higher ballot
 *
 * Any two quorums have a host in common. So if an earlier ballot has chosen a value, one of the promises
 * reports a vote for it, and the leader proposes that value again. If no promise reports a vote, no earlier
 * ballot can choose a value any more: too many hosts have promised not to vote there.
 *
 * Here each host leads one ballot. Real ones try higher and higher ballots until a value is chosen.
 *
 *     npx ironfleet explore harness/examples/paxos.ts                       all behaviours
 *     npx ironfleet explore harness/examples/paxos.ts --wrong lowest-vote   what happens with a wrong rule
 *     npx ironfleet explore harness/examples/paxos.ts --help                all wrong rules
 */
import { defineSystem } from 'ironfleet/harness';

interface Vote {
  readonly ballot: number;
  readonly value: string;
}

interface State {
  /** The ballot that this host leads, and the value that it proposes if it may choose. */
  readonly leads: number;
  readonly wants: string;
  /** It has promised to vote in no ballot below this one. */
  readonly promised: number;
  readonly votes: readonly Vote[];
  /** The hosts that have promised this host's ballot, each with its last vote. */
  readonly promises: ReadonlyMap<string, Vote>;
}

const NO_VOTE: Vote = { ballot: 0, value: 'nothing' };

/** Any two quorums have a host in common. */
const isQuorum = (count: number, hosts: readonly unknown[]) => 2 * count > hosts.length;

/** The values that are chosen. */
function chosen(hosts: readonly { readonly state: State }[]): readonly string[] {
  const votes = hosts.flatMap(({ state }) => state.votes);
  const votesIn = (ballot: number) => votes.filter((vote) => vote.ballot === ballot);
  const winning = votes.filter(({ ballot }) => isQuorum(votesIn(ballot).length, hosts));
  return [...new Set(winning.map(({ value }) => value))].sort();
}

export default defineSystem({
  name: 'paxos',
  about: 'three hosts agree on one value',

  // With `--wrong`, one rule is broken, to show why it is needed.
  settings: {
    wrong: {
      none: 'the right rules',
      'forgotten-promise': 'a host that restarts forgets its promise',
      'broken-promise': 'a host votes in a ballot below its promise',
      'lowest-vote': 'a leader adopts the vote of the lowest ballot, not of the highest',
      minority: 'a leader proposes without a quorum of promises',
    },
  },
  onlyIfAsked: ['wrong'],

  messages: {
    prepare: { ballot: 'number' },
    promise: { ballot: 'number', votedIn: 'number', votedFor: 'string' },
    accept: { ballot: 'number', value: 'string' },
  },

  // There are no votes before ballot 1. So its leader skips phase 1, and starts with all promises.
  initial: ({ me, hosts }): State => ({
    leads: hosts.indexOf(me) + 1,
    wants: ['blue', 'red', 'green'][hosts.indexOf(me)] ?? me,
    promised: 1,
    votes: [],
    promises: new Map(me === hosts[0] ? hosts.map((host) => [host, NO_VOTE]) : []),
  }),

  // Others rely on a host's promise and votes, so it keeps them on disk.
  durable: ({ settings: { wrong } }) =>
    wrong === 'forgotten-promise' ? ['votes'] : ['promised', 'votes'],

  actions: {
    // Phase 1a: a host starts its ballot. It promises first, and requests promises from the others.
    lead({ me, others, state: { leads, promised, votes }, send, update }) {
      if (leads <= promised) return;
      update({ promised: leads, promises: new Map([[me, votes.at(-1) ?? NO_VOTE]]) });
      send(others, { type: 'prepare', ballot: leads });
    },

    // Phase 2a: with the promises of a quorum, the leader proposes a value and votes for it. If the quorum
    // has reported votes, the leader adopts the one of the highest ballot. No other value can be chosen:
    //   - between that ballot and this one, because the quorum has not voted there and never will,
    //   - in that ballot, because its leader proposed only one value,
    //   - below that ballot, because its leader followed this rule, too.
    propose({ hosts, others, settings: { wrong }, state, send, update }) {
      const { leads: ballot, wants, promised, votes, promises } = state;
      if (promised !== ballot || votes.some((vote) => vote.ballot === ballot)) return;
      if (!isQuorum(promises.size, hosts) && wrong !== 'minority') return;
      const reported = [...promises.values()]
        .filter((vote) => vote.ballot > 0)
        .sort((a, b) => a.ballot - b.ballot);
      const adopted = wrong === 'lowest-vote' ? reported[0] : reported.at(-1);
      const value = adopted?.value ?? wants;
      update({ votes: [...votes, { ballot, value }] });
      send(others, { type: 'accept', ballot, value });
    },
  },

  on: {
    // Phase 1b: a host promises a higher ballot than before, and reports its last vote.
    prepare({ state: { promised, votes }, message: { ballot }, from, send, update }) {
      if (ballot <= promised) return;
      const { ballot: votedIn, value: votedFor } = votes.at(-1) ?? NO_VOTE;
      update({ promised: ballot });
      send(from, { type: 'promise', ballot, votedIn, votedFor });
    },

    // The leader collects promises. All are for the one ballot that it leads.
    promise({ state: { promises }, message: { votedIn, votedFor }, from, update }) {
      const vote = { ballot: votedIn, value: votedFor };
      update({ promises: new Map([...promises, [from, vote]]) });
    },

    // Phase 2b: a host votes, unless it has promised a higher ballot. It votes in no lower ballot afterwards.
    accept({ settings: { wrong }, state: { promised, votes }, message, update }) {
      const { ballot, value } = message;
      if (ballot < promised && wrong !== 'broken-promise') return;
      if (votes.some((vote) => vote.ballot === ballot)) return;
      update({ promised: ballot, votes: [...votes, { ballot, value }] });
    },
  },

  spec: {
    view: ({ hosts }) => chosen(hosts),
    next: {
      'at most one value is chosen': (_, after) => after.length <= 1,
      'a value that is chosen stays chosen': (before, after) =>
        before.every((value) => after.includes(value)),
    },
    show: (values) => values.join(' and ') || 'nothing',
  },

  // Coverage goals: a campaign that never reaches them has not tested much.
  sometimes: {
    'a value is chosen': ({ hosts }) => chosen(hosts).length > 0,
    'hosts vote for different values': ({ hosts }) =>
      new Set(hosts.flatMap(({ state }) => state.votes.map(({ value }) => value))).size > 1,
    'a leader adopts the value of another': ({ hosts }) =>
      hosts.some(({ state: { leads, wants, votes } }) =>
        votes.some(({ ballot, value }) => ballot === leads && value !== wants),
      ),
  },
});
