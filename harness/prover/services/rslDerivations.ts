/** # For the verdict: the conditions of RSL's proof, named by table and some words, that imply numbered invariants */
import { invariants } from '../../../refinement/rsl/invariants.ts';
import {
  type Derivation,
  type NumberedInvariants,
  numbersOf,
  type Premise,
} from './numberedInvariants.ts';

const ONE_BATCH: Premise = ['lemmas', 'a ballot has one batch'];
const SENT_PROPOSALS: Premise = ['packetInvariants', 'a `2a` or `2b` has a proposal'];
const SENT_VOTES: Premise = ['packetInvariants', 'is a vote of its sender'];
const SENT_PROMISES: Premise = ['packetInvariants', 'a promise reports the highest earlier votes'];
const HIGHEST_BALLOT: Premise = ['hostInvariants', 'remembers its highest promise and vote'];
const CAST_VOTES: Premise = ['hostInvariants', 'only votes that were cast (R12)'];
const DECIDED_IS_CHOSEN: Premise = ['invariants', 'a decided batch is chosen,'];
const KEPT_CHECKPOINTS: Premise = ['hostInvariants', 'keeps every checkpoint'];

const forRecordedVotes = (...from: readonly Premise[]): Derivation => ({
  from: [ONE_BATCH, SENT_PROPOSALS, SENT_VOTES, ...from],
  difference:
    'for the votes and proposals that the proof records, while campaigns infer them from packets alone',
});

export const rslNumbered: NumberedInvariants = {
  numbers: numbersOf(invariants),
  derivations: {
    R2: forRecordedVotes(['theorems', 'one batch is chosen']),
    R3: { from: [ONE_BATCH, SENT_PROPOSALS] },
    R6: forRecordedVotes(
      ['invariants', 'a proposal blocks all lower ones'],
      ['invariants', 'one set of voters'],
    ),
    R7: forRecordedVotes(['invariants', 'a vote is for a proposal']),
    R8: forRecordedVotes(HIGHEST_BALLOT, CAST_VOTES, ['hostInvariants', 'has the highest votes']),
    R10: forRecordedVotes(SENT_PROMISES),
    R11: { from: [SENT_PROMISES] },
    R12: forRecordedVotes(CAST_VOTES, SENT_PROMISES),
    R13: { from: [CAST_VOTES, HIGHEST_BALLOT] },
    R15: {
      from: [
        KEPT_CHECKPOINTS,
        ['hostInvariants', 'the log is truncated only where'],
        ['invariants', 'after all truncated operations'],
      ],
      difference:
        'for the logs of replicas that are not compatible, and the majority may be that of a later operation',
      omitsModes: true,
    },
    R17: {
      from: [
        KEPT_CHECKPOINTS,
        ['packetInvariants', 'a heartbeat reports a checkpoint'],
        ['hostInvariants', 'only checkpoints that were reported'],
        ['hostInvariants', 'a checkpoint for each replica'],
        ['hostInvariants', 'the state of the executor is in the history'],
        ['hostInvariants', 'the checkpoint is in the history'],
      ],
    },
    R24: forRecordedVotes(
      DECIDED_IS_CHOSEN,
      ['theorems', 'replicas decide no other'],
      ['hostInvariants', 'the executor holds a decision'],
      ['hostInvariants', 'the catch-up log has only decisions'],
      ['packetInvariants', 'supplies from its log is decided'],
    ),
    R27: {
      from: [
        SENT_PROPOSALS,
        SENT_PROMISES,
        ['lemmas', 'a proposal has only requests of clients'],
        ['hostInvariants', 'holds only requests of clients'],
        ['packetInvariants', 'a forwarded request'],
        ['invariants', 'all requests were received'],
        ['invariants', 'no request exceeds the limit'],
      ],
    },
    R38: forRecordedVotes(
      DECIDED_IS_CHOSEN,
      ['invariants', 'a state reflects decisions'],
      ['hostInvariants', 'announced to the learner is decided'],
      ['packetInvariants', 'what a leader announces is decided'],
    ),
  },
};
