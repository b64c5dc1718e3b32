/**
 * Single-value Paxos in which hosts try higher and higher ballots, without bound. The invariants are the reason why it
 * is safe, and they are inductive. They follow Lamport's "Paxos Made Simple".
 *
 *     npx ironfleet prove harness/examples/provedPaxos.ts
 *     npx ironfleet prove harness/examples/provedPaxos.ts --wrong ballot-1000    a bug that campaigns do not reach
 *
 * A host remembers only its last vote. The argument is about all votes and proposals, so ghost state records them.
 */
import { defineSystem } from 'ironfleet/harness';

interface State {
  /** As an acceptor: it votes in no ballot below `promised`. Its last vote has ballot 0 if there was none. */
  readonly promised: number;
  readonly votedIn: number;
  readonly votedFor: string;
  /** As a leader: its latest ballot, and whether it has yet to propose in it. */
  readonly leads: number;
  readonly mayPropose: boolean;
}

interface History {
  /** The value that was proposed in each ballot. */
  readonly proposals: ReadonlyMap<number, string>;
  /** For each host, the value of its vote in each ballot. */
  readonly votes: ReadonlyMap<string, ReadonlyMap<number, string>>;
}

interface Host {
  readonly name: string;
  readonly state: State;
}

const VALUES = ['blue', 'red'];

const majorityOf = (hosts: readonly unknown[]) => Math.floor(hosts.length / 2) + 1;
const holdsForMajority = (hosts: readonly Host[], holds: (host: Host) => boolean) =>
  hosts.filter(holds).length >= majorityOf(hosts);
const votesOf = ({ votes }: History, name: string) => votes.get(name) ?? new Map<number, string>();

/** A value is chosen once a majority has voted for it in one ballot. */
const isChosen = (value: string, hosts: readonly Host[], ghost: History) =>
  [...ghost.proposals.keys()].some((ballot) =>
    holdsForMajority(hosts, ({ name }) => votesOf(ghost, name).get(ballot) === value),
  );

export default defineSystem({
  name: 'proved paxos',
  about: 'hosts choose one value, in any number of ballots',
  hosts: 3,

  settings: {
    wrong: {
      none: 'the right rules',
      'forgotten-promise': 'a host that restarts forgets its promise',
      'broken-promise': 'a host votes in a ballot below its promise',
      minority: 'a leader proposes after one promise',
      'ballot-1000': 'from ballot 1,000 on, a leader ignores the votes that promises report',
    },
  },
  onlyIfAsked: ['wrong'],

  messages: {
    prepare: { ballot: 'number' },
    promise: { ballot: 'number', votedIn: 'number', votedFor: 'string' },
    accept: { ballot: 'number', value: 'string' },
  },

  initial: (): State => ({ promised: 0, votedIn: 0, votedFor: '', leads: 0, mayPropose: false }),
  durable: ({ settings: { wrong } }) =>
    wrong === 'forgotten-promise'
      ? ['votedIn', 'votedFor', 'leads']
      : ['promised', 'votedIn', 'votedFor', 'leads'],

  actions: {
    // Phase 1a. Of 3 hosts, the first has the ballots 1, 4, 7, and so on.
    lead: {
      after: 200,
      do({ me, hosts, state: { leads }, send, update }) {
        const ballot = leads === 0 ? hosts.indexOf(me) + 1 : leads + hosts.length;
        update({ leads: ballot, mayPropose: true });
        send(hosts, { type: 'prepare', ballot });
      },
    },
    // Phase 2a. The leader adopts the latest vote that a majority reports. If there is none, any value will do.
    propose({ hosts, settings: { wrong }, state, quorum, choose, send, update }) {
      if (!state.mayPropose) return;
      const ballot = state.leads;
      const promises = quorum(wrong === 'minority' ? 1 : majorityOf(hosts), {
        type: 'promise',
        ballot,
      });
      let latest = { votedIn: 0, votedFor: '' };
      for (const {
        message: { votedIn, votedFor },
      } of promises) {
        if (votedIn > latest.votedIn) latest = { votedIn, votedFor };
      }
      const isFree = latest.votedIn === 0 || (wrong === 'ballot-1000' && ballot >= 1000);
      update({ mayPropose: false });
      send(hosts, { type: 'accept', ballot, value: isFree ? choose(VALUES) : latest.votedFor });
    },
  },

  on: {
    // Phase 1b.
    prepare({ state: { promised, votedIn, votedFor }, message: { ballot }, from, send, update }) {
      if (ballot <= promised) return;
      update({ promised: ballot });
      send(from, { type: 'promise', ballot, votedIn, votedFor });
    },
    // Phase 2b.
    accept({ settings: { wrong }, state: { promised }, message: { ballot, value }, update }) {
      if (ballot < promised && wrong !== 'broken-promise') return;
      update({ promised: Math.max(promised, ballot), votedIn: ballot, votedFor: value });
    },
  },
  collects: ['promise'],

  ghost: {
    initial: ({ hosts }): History => ({
      proposals: new Map(),
      votes: new Map(hosts.map((name) => [name, new Map()])),
    }),
    changed(ghost, { name, before, after }) {
      if (after.votedIn === before.votedIn && after.votedFor === before.votedFor) return ghost;
      const votes = new Map(votesOf(ghost, name)).set(after.votedIn, after.votedFor);
      return { ...ghost, votes: new Map(ghost.votes).set(name, votes) };
    },
    sent: (ghost, { msg }) =>
      msg.type === 'accept'
        ? { ...ghost, proposals: new Map(ghost.proposals).set(msg.ballot, msg.value) }
        : ghost,
  },

  spec: {
    view: ({ hosts, ghost }) => VALUES.filter((value) => isChosen(value, hosts, ghost)),
    initial: { 'no value is chosen at first': (chosen) => chosen.length === 0 },
    next: {
      'one value is chosen, once and for all': (before, after) =>
        before.length === 0 && after.length === 1,
    },
  },

  invariants: {
    // These two give each ballot at most one proposal.
    'a host leads only its own ballots': ({ hosts }) =>
      hosts.every(({ state: { leads, mayPropose } }, index) =>
        leads === 0 ? !mayPropose : (leads - 1) % hosts.length === index,
      ),
    'the leader of a proposal is done with its ballot': ({ hosts, ghost }) =>
      [...ghost.proposals.keys()].every(
        (ballot) =>
          ballot > 0
          && hosts.every(
            ({ state: { leads, mayPropose } }, index) =>
              (ballot - 1) % hosts.length !== index
              || ballot < leads
              || (ballot === leads && !mayPropose),
          ),
      ),
    'a vote is for the proposal of its ballot': ({ hosts, ghost }) =>
      hosts.every(({ name }) =>
        [...votesOf(ghost, name)].every(([ballot, value]) => ghost.proposals.get(ballot) === value),
      ),
    'a host remembers its last vote, and has promised that ballot': ({ hosts, ghost }) =>
      hosts.every(
        ({ name, state: { promised, votedIn, votedFor } }) =>
          votedIn <= promised
          && (votedIn === 0 || votesOf(ghost, name).get(votedIn) === votedFor)
          && [...votesOf(ghost, name).keys()].every((ballot) => ballot <= votedIn),
      ),
    // A slow leader may still propose in an earlier ballot, but no majority will vote in it.
    'a majority has promised the ballot of a proposal': ({ hosts, ghost }) =>
      [...ghost.proposals.keys()].every((ballot) =>
        holdsForMajority(hosts, ({ state }) => state.promised >= ballot),
      ),
    // The heart of Paxos. A majority has abandoned the earlier ballot without a vote, and any two majorities overlap.
    'no other value can be chosen in a ballot below a proposal': ({ hosts, ghost }) =>
      [...ghost.proposals].every(([later, value]) =>
        [...ghost.proposals].every(
          ([earlier, other]) =>
            earlier >= later
            || other === value
            || holdsForMajority(
              hosts,
              ({ name, state }) => state.promised > earlier && !votesOf(ghost, name).has(earlier),
            ),
        ),
      ),
  },
  packetInvariants: {
    'a host keeps its promise': ({ src, msg }, { hosts }) =>
      msg.type !== 'promise'
      || hosts.some(({ name, state }) => name === src && state.promised >= msg.ballot),
    "a promise reports its sender's last vote below its ballot": ({ src, msg }, { ghost }) =>
      msg.type !== 'promise'
      || (msg.votedIn < msg.ballot
        && (msg.votedIn === 0 || votesOf(ghost, src).get(msg.votedIn) === msg.votedFor)
        && [...votesOf(ghost, src).keys()].every(
          (ballot) => ballot <= msg.votedIn || ballot >= msg.ballot,
        )),
    'an accept carries the proposal of its ballot': ({ msg }, { ghost }) =>
      msg.type !== 'accept' || ghost.proposals.get(msg.ballot) === msg.value,
  },

  sometimes: {
    'a value is chosen': ({ hosts, ghost }) =>
      VALUES.some((value) => isChosen(value, hosts, ghost)),
  },
  // Only the explorer needs a bound.
  exploreWhile: ({ hosts }) => hosts.every(({ state }) => state.leads <= 2),
});
