/**
 * Multi-Paxos: a proposer runs the first phase once, for all slots of the log. Ballots and slots have no bound. The
 * invariants are inductive, and follow "Paxos Made EPR" by Padon, Losa, Sagiv and Shoham.
 *
 *     npx ironfleet prove harness/examples/provedMultiPaxos.ts
 *     npx ironfleet prove harness/examples/provedMultiPaxos.ts --wrong reuse-slots
 *
 * An acceptor remembers only its last vote in each slot, so ghost state records all votes and proposals.
 */
import { defineSystem } from 'ironfleet/harness';

interface Vote {
  readonly ballot: number;
  readonly value: number;
}

interface Acceptor {
  readonly name: string;
  readonly state: { readonly promised: number; readonly votes: ReadonlyMap<number, Vote> };
}

interface History {
  /** For each slot, the value that was proposed in each ballot. */
  readonly proposals: ReadonlyMap<number, ReadonlyMap<number, number>>;
  /** For each acceptor and slot, the ballots in which it has voted. */
  readonly voted: ReadonlyMap<string, ReadonlyMap<number, ReadonlySet<number>>>;
}

const MAJORITY = 2;

const holdsForMajority = (acceptors: readonly Acceptor[], holds: (acceptor: Acceptor) => boolean) =>
  acceptors.filter(holds).length >= MAJORITY;

const proposalIn = ({ proposals }: History, slot: number, ballot: number) =>
  proposals.get(slot)?.get(ballot);

const hasVoted = ({ voted }: History, name: string, slot: number, ballot: number) =>
  voted.get(name)?.get(slot)?.has(ballot) === true;

const everyProposal = (
  { proposals }: History,
  holds: (slot: number, ballot: number, value: number) => boolean,
) =>
  [...proposals].every(([slot, values]) =>
    [...values].every(([ballot, value]) => holds(slot, ballot, value)),
  );

const everyVote = (
  { voted }: History,
  name: string,
  holds: (slot: number, ballot: number) => boolean,
) =>
  [...(voted.get(name) ?? [])].every(([slot, ballots]) =>
    [...ballots].every((ballot) => holds(slot, ballot)),
  );

export default defineSystem({
  name: 'multi-paxos',
  about: 'proposers agree on a value for each slot of a log',
  hosts: { proposer: 2, acceptor: 3 },
  settings: {
    wrong: {
      none: 'Multi-Paxos',
      'reuse-slots': 'a new leader proposes its own values from the first slot on',
    },
  },
  onlyIfAsked: ['wrong'],
  messages: {
    prepare: { ballot: 'number' },
    promise: {
      ballot: 'number',
      votes: { map: ['number', { ballot: 'number', value: 'number' }] },
    },
    accept: { ballot: 'number', slot: 'number', value: 'number' },
  },
  roles: (role) => ({
    // One proposer has the even ballots, and the other the odd ones.
    proposer: role({
      initial: ({ me, roles }) => ({
        ballot: roles.proposer.indexOf(me),
        leads: false,
        nextSlot: 0,
      }),
      actions: {
        start: {
          after: 500,
          do({ state, roles, send, update }) {
            update({ ballot: state.ballot + 2, leads: false });
            send(roles.acceptor, { type: 'prepare', ballot: state.ballot + 2 });
          },
        },
        lead({ state: { ballot, leads }, roles, settings, quorum, send, update }) {
          if (leads) return;
          const highest = new Map<number, Vote>();
          for (const { message } of quorum(MAJORITY, { type: 'promise', ballot })) {
            for (const [slot, vote] of message.votes)
              if (vote.ballot > (highest.get(slot)?.ballot ?? -1)) highest.set(slot, vote);
          }
          for (const [slot, { value }] of highest)
            send(roles.acceptor, { type: 'accept', ballot, slot, value });
          const nextSlot =
            settings.wrong === 'reuse-slots' ? 0 : Math.max(-1, ...highest.keys()) + 1;
          update({ leads: true, nextSlot });
        },
        propose: {
          after: 500,
          do({ state: { ballot, leads, nextSlot }, roles, choose, send, update }) {
            if (!leads) return;
            update({ nextSlot: nextSlot + 1 });
            send(roles.acceptor, { type: 'accept', ballot, slot: nextSlot, value: choose([1, 2]) });
          },
        },
      },
      collects: ['promise'],
    }),
    acceptor: role({
      initial: (): Acceptor['state'] => ({ promised: 0, votes: new Map() }),
      on: {
        prepare({ state, message: { ballot }, from, send, update }) {
          if (ballot <= state.promised) return;
          update({ promised: ballot });
          send(from, { type: 'promise', ballot, votes: state.votes });
        },
        accept({ state, message: { ballot, slot, value }, update }) {
          if (ballot < state.promised) return;
          update({ promised: ballot, votes: new Map(state.votes).set(slot, { ballot, value }) });
        },
      },
    }),
  }),
  ghost: {
    initial: (): History => ({ proposals: new Map(), voted: new Map() }),
    changed(ghost, { name, after }) {
      if (!('votes' in after)) return ghost;
      const voted = new Map(ghost.voted.get(name));
      for (const [slot, { ballot }] of after.votes)
        voted.set(slot, new Set(voted.get(slot)).add(ballot));
      return { ...ghost, voted: new Map(ghost.voted).set(name, voted) };
    },
    sent(ghost, { msg }) {
      if (msg.type !== 'accept') return ghost;
      const values = new Map(ghost.proposals.get(msg.slot)).set(msg.ballot, msg.value);
      return { ...ghost, proposals: new Map(ghost.proposals).set(msg.slot, values) };
    },
  },
  invariants: {
    'later proposals keep a chosen value': ({ roles, ghost }) =>
      everyProposal(
        ghost,
        (slot, ballot, value) =>
          !holdsForMajority(roles.acceptor, ({ name }) => hasVoted(ghost, name, slot, ballot))
          || [...(ghost.proposals.get(slot) ?? [])].every(
            ([later, other]) => later < ballot || other === value,
          ),
      ),
    'no earlier ballot can choose another value than a proposal': ({ roles, ghost }) =>
      everyProposal(ghost, (slot, ballot, value) => {
        for (let earlier = 0; earlier < ballot; earlier++) {
          const hasLeft = ({ name, state }: Acceptor) =>
            state.promised > earlier && !hasVoted(ghost, name, slot, earlier);
          if (
            proposalIn(ghost, slot, earlier) !== value
            && !holdsForMajority(roles.acceptor, hasLeft)
          )
            return false;
        }
        return true;
      }),
    'a proposer has its own ballots': ({ roles }) =>
      roles.proposer.every(({ state }, index) => state.ballot % 2 === index),
    'a proposer has not proposed beyond its ballot and slot': ({ roles, ghost }) =>
      roles.proposer.every(({ state }, index) =>
        everyProposal(
          ghost,
          (slot, ballot) =>
            ballot % 2 !== index
            || ballot < state.ballot
            || (ballot === state.ballot && state.leads && slot < state.nextSlot),
        ),
      ),
    "a majority has no earlier vote in a leader's free slots": ({ roles, ghost }) =>
      roles.proposer.every(
        ({ state: { ballot, leads, nextSlot } }) =>
          !leads
          || holdsForMajority(
            roles.acceptor,
            ({ name, state }) =>
              state.promised >= ballot
              && everyVote(ghost, name, (slot, earlier) => slot < nextSlot || earlier >= ballot),
          ),
      ),
    'a last vote is for a proposal': ({ roles, ghost }) =>
      roles.acceptor.every(({ name, state }) =>
        [...state.votes].every(
          ([slot, { ballot, value }]) =>
            ballot <= state.promised
            && proposalIn(ghost, slot, ballot) === value
            && hasVoted(ghost, name, slot, ballot),
        ),
      ),
    'no vote is later than the last': ({ roles, ghost }) =>
      roles.acceptor.every(({ name, state }) =>
        everyVote(ghost, name, (slot, ballot) => ballot <= (state.votes.get(slot)?.ballot ?? -1)),
      ),
  },
  packetInvariants: {
    'a proposal is on record': ({ msg }, { ghost }) =>
      msg.type !== 'accept' || proposalIn(ghost, msg.slot, msg.ballot) === msg.value,
    'a promise is kept': ({ src, msg }, { roles }) =>
      msg.type !== 'promise'
      || roles.acceptor.some(({ name, state }) => name === src && state.promised >= msg.ballot),
    'a promise reports earlier proposals': ({ msg }, { ghost }) =>
      msg.type !== 'promise'
      || [...msg.votes].every(
        ([slot, { ballot, value }]) =>
          ballot < msg.ballot && proposalIn(ghost, slot, ballot) === value,
      ),
    'a promise reports the last votes before it': ({ src, msg }, { ghost }) =>
      msg.type !== 'promise'
      || everyVote(
        ghost,
        src,
        (slot, ballot) => ballot >= msg.ballot || ballot <= (msg.votes.get(slot)?.ballot ?? -1),
      ),
  },
  sometimes: {
    'a slot has proposals in two ballots': ({ ghost }) =>
      [...ghost.proposals.values()].some(({ size }) => size > 1),
  },
  exploreWhile: ({ roles }) =>
    roles.proposer.every(({ state }) => state.ballot < 4 && state.nextSlot < 2),
});
