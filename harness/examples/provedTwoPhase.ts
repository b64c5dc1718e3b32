/**
 * The protocol of twoPhase.ts, with the invariants that prove it for any number of transactions. They trace a commit
 * back to its cause: from a participant to the coordinator's decision, to the votes that it counted, to the voters.
 *
 *     npx ironfleet prove harness/examples/provedTwoPhase.ts --property safety
 *     npx ironfleet prove harness/examples/provedTwoPhase.ts --wrong old-vote
 */
import { defineSystem } from 'ironfleet/harness';
import twoPhase from './twoPhase.ts';

// The proof is about the protocol. Campaigns of twoPhase.ts test the implementation against it.
const { implementation: _, ...protocol } = twoPhase.description;

export default defineSystem({
  ...protocol,
  name: 'proved two-phase commit',

  settings: {
    wrong: {
      none: 'the right rules',
      'old-vote': 'the coordinator counts votes on earlier transactions',
      'no-veto': 'the coordinator counts every vote as a yes',
    },
  },
  onlyIfAsked: ['wrong'],
  on: {
    ...protocol.on,
    vote(delivery) {
      const {
        settings: { wrong },
        state,
        message,
      } = delivery;
      const txn = wrong === 'old-vote' ? state.txn : message.txn;
      const yes = wrong === 'no-veto' || message.yes;
      protocol.on?.vote?.({ ...delivery, message: { type: 'vote', txn, yes } });
    },
  },

  invariants: {
    ...protocol.invariants,
    'no participant is ahead of the coordinator': ({ hosts: [{ state }, ...participants] }) =>
      participants.every((p) => p.state.txn <= state.txn),
    'a commit has the yes of all participants': ({ hosts: [{ state }, ...participants] }) =>
      state.outcome !== 'commit' || participants.every((p) => state.yes.has(p.name)),
    'the coordinator counts only participants that voted yes': ({
      hosts: [{ name, state }, ...participants],
    }) =>
      !state.yes.has(name)
      && participants.every(
        (p) => !state.yes.has(p.name) || (p.state.txn === state.txn && p.state.vote === true),
      ),
    'no participant is done before the decision': ({ hosts: [{ state }] }) =>
      state.done.size === 0 || state.outcome !== undefined,
  },
  // Packets of earlier transactions may say anything.
  packetInvariants: {
    'the coordinator requests, and participants respond': (
      { src, dst, msg },
      { hosts: [{ name }] },
    ) =>
      msg.type === 'prepare' || msg.type === 'decide'
        ? src === name && dst !== name
        : src !== name && dst === name,
    'no packet is ahead of the coordinator': ({ msg }, { hosts: [{ state }] }) =>
      msg.txn <= state.txn,
    "a vote is its sender's": ({ src, msg }, { hosts }) =>
      msg.type !== 'vote'
      || msg.txn < hosts[0].state.txn
      || hosts.some(
        ({ name, state }) => name === src && state.txn === msg.txn && state.vote === msg.yes,
      ),
    "a decision is the coordinator's": ({ msg }, { hosts: [{ state }] }) =>
      msg.type !== 'decide' || msg.txn < state.txn || msg.outcome === state.outcome,
    'a participant reports `done` only after the decision': ({ msg }, { hosts: [{ state }] }) =>
      msg.type !== 'done' || msg.txn < state.txn || state.outcome !== undefined,
  },
});
