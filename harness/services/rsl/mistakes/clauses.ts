/**
 * # Mutations that delete one clause of a guard
 *
 * Generates one mutation for each clause that can be false, except those of `RETRY_ACTIONS`. A campaign must find a
 * violation in each, unless it is in `SURVIVORS`. R1, R2 and so on are in `harness/docs/invariants.md`.
 */
import { clauseDeletions } from '../../../campaign/generation/mutation.ts';
import type { CampaignOptions } from '../../../campaign/generation/settings.ts';
import { type Exemption, falsifiableClauses } from '../../../simulator/goals/guardClauses.ts';
import { CLAUSES, EXEMPT } from '../clauses.ts';
import type { RslConfig } from '../configuration.ts';
import {
  type RslMutation,
  STALE_READ,
  STUCK,
  TWO_REPLICAS,
  VARIED,
  WRONG_REPLY,
} from './builders.ts';
import { RAPID_ELECTIONS } from './chosen.ts';
import { UNSTABLE_MEMBERSHIP } from './membership.ts';
import { READ_CAMPAIGN } from './reads.ts';

/** Violations that the deletion of any clause may cause. */
const COMMON_VIOLATIONS = [
  ...STUCK.clauses,
  ...WRONG_REPLY.clauses,
  'a step ends without an exception',
  STALE_READ,
];

/** The invariants that may be violated when an action lacks one of its clauses. */
const INVARIANTS_BY_ACTION: Readonly<Record<string, string>> = {
  promise: 'R11 R19 R28',
  repeatPromise: 'R11',
  vote: 'R7 R8 R9 R12 R19 R28',
  receiveRequest: 'R33',
  receivePassed: 'R27 R33',
  startPhase1: 'R4 R18 R20 R36',
  collectPromise: 'R21 R34',
  startPhase2: 'R4',
  proposeVoted: 'R4 R5 R15 R35',
  proposeBatch: 'R4 R5 R15 R35',
  fillGap: 'R4 R5 R15 R35',
  learn: 'R23 R28 R30',
  learnAccepted: 'R23 R28 R30',
  onChosen: 'R38',
  announceChosen: 'R20 R38',
  onHeartbeat: 'R17 R28 R29',
  adoptState: 'R20 R22 R28',
  decide: 'R24',
  execute: 'R22',
  startEpoch: 'R29',
  suspect: 'R29',
  changeView: 'R29 R30',
  leadAnew: 'R29 R30',
  handOver: 'R29 R30',
  nominate: 'R29 R30',
  followPromise: 'R28 R29',
  resetEpoch: 'R29',
  receiveDecisions: 'R24',
  beginCheckpoint: 'R22',
  completeCheckpoint: 'R17 R28',
  completeTruncation: 'R15 R30',
  receiveRead: 'R26 R30',
  startRound: 'R30 R37',
  confirm: 'R37',
  collectConfirmation: 'R37',
  answerReads: 'R37',
};

const READ_ACTIONS =
  /^(receiveRead|startRound|confirm|collectConfirmation|answerReads|giveUpReads)$/;

/** Without some clauses a leader proposes until its log is full, so a long log would take minutes. */
const SHORT_LOG: CampaignOptions = { settings: { window: 7 } };

/** Few operations are executed, so that the small numbers in forged messages matter. */
const STALLED: CampaignOptions = {
  hosts: 2,
  steps: 200,
  compatible: false,
  settings: { members: false, durable: true, clients: 1 },
};

/** Campaign options that expose a deletion which is otherwise rarely seen, or that cheaply confirm a survivor. */
const OPTIONS_BY_CLAUSE: Readonly<Record<string, CampaignOptions>> = {
  'collectPromise the sender is a replica': TWO_REPLICAS,
  'proposeVoted a quorum has promised': UNSTABLE_MEMBERSHIP,
  'proposeBatch a quorum has promised': UNSTABLE_MEMBERSHIP,
  'proposeBatch requests are queued': SHORT_LOG,
  'fillGap a later operation waits': SHORT_LOG,
  'learnAccepted the sender is a replica': {
    hosts: 2,
    steps: 200,
    compatible: false,
    settings: { members: false, viewTimeout: 1_000, clients: 6, window: 7, batch: 1 },
  },
  'learnAccepted its ballot is not below the highest seen': RAPID_ELECTIONS,
  'completeTruncation the sender is a replica': STALLED,
  'receiveDecisions the sender is a replica': STALLED,
  'nominate there is a next view': {
    hosts: 2,
    compatible: false,
    settings: { members: false, maxInteger: 2, viewTimeout: 5 },
  },
  'handOver there is a next view': {
    hosts: 2,
    compatible: false,
    settings: { members: false, maxInteger: 2, viewTimeout: 5 },
  },
};

/** Actions that only resend a message or request one. No invariant limits how often they happen. */
const RETRY_ACTIONS =
  /^(repeatVotes|startBatchTimer|requestState|supplyState|repeat1a|repeat2a|requestVotes|requestSnapshot|requestDecisions|supplyDecisions|forwardPending|takeOverReplies|expediteHeartbeat)$/;

/** Clauses whose deletion causes no violation. */
const SURVIVORS: readonly Exemption<RslConfig>[] = [
  {
    clause: 'the sender is a replica',
    action: 'repeatPromise',
    because: 'an existing promise may be sent to anyone',
  },
  { clause: 'its ballot is the one promised', because: 'it repeats the promise that it has made' },
  {
    clause: 'there is a next view',
    action: 'leadAnew',
    because: 'members change long before there is no next view',
  },
  {
    clause: 'it is a voter of the next operation',
    action: 'leadAnew',
    because: 'a removed leader then leads the new members, and any proposer is safe',
  },
  {
    clause: 'it has executed all earlier operations',
    action: 'leadAnew',
    because: 'random delays end the livelock; its mutant of both levels runs with steady ones',
  },
  ...['proposeVoted', 'fillGap'].map((action) => ({
    clause: 'the operation is in the window',
    action,
    because: 'the votes reported in promises are in the window',
  })),
  ...[
    { clause: 'requests are queued', action: 'proposeBatch' },
    { clause: 'no request is queued', action: 'fillGap' },
    { clause: 'a later operation waits', action: 'fillGap' },
  ].map((each) => ({ ...each, because: 'an operation without requests changes nothing' })),
  {
    clause:
      'the batch is full or timed out, or a later operation waits, or as many wait as are in flight',
    because: 'requests are only proposed sooner',
  },
  {
    clause: 'it is the first promise from its sender',
    action: 'collectPromise',
    because: 'a repeated promise reports all votes that still matter',
  },
  {
    clause: 'the proposer is in phase 2',
    action: 'fillGap',
    because: 'phase 2 begins as soon as a quorum has promised',
  },
  {
    clause: 'a quorum has promised',
    action: 'fillGap',
    because: 'gaps are seldom filled while members change',
  },
  {
    clause: 'it does not suspect the leader yet',
    because: 'it only announces its suspicion again',
  },
  { clause: 'that replica suspects the leader', because: 'it removes nothing' },
  { clause: 'the candidate is a voter', because: 'a leader that does not vote only costs time' },
  { clause: 'the epoch is longer than the first', because: 'it keeps the length that it has' },
  { clause: 'the log begins before this operation', because: 'a log never grows backwards' },
  { clause: 'one of them is for the next operation', because: 'it executes only the next one' },
  {
    clause: 'the sender is a replica',
    action: 'completeCheckpoint',
    because: 'any packet may complete a checkpoint, since the step waits for the disk',
  },
  {
    clause: 'a quorum has executed operations that the log still has',
    action: 'beginTruncation',
    because: 'the packet then truncates nothing',
  },
  { clause: 'the previous operation is executed', because: 'it decides the same again' },
  { clause: 'more is chosen than this replica knows', because: 'it records only increases' },
  { clause: 'its operation is undecided', because: 'it forgets the count when it executes' },
  { clause: 'the vote is not yet counted', because: 'it counts the same voter once' },
  {
    clause: 'the proposer is in phase 2',
    action: 'receiveRead',
    because: 'a replica that does not lead makes reads ordinary requests',
  },
  {
    clause: 'the proposer is in phase 2',
    action: 'startRound',
    because: 'reads seldom wait where a replica begins to lead',
  },
  { clause: 'no other round is under way', because: 'clients retry lost reads' },
  {
    clause: 'the sender is a replica',
    action: 'confirm',
    because: 'a confirmation may be sent to anyone',
  },
  {
    clause: 'the sender is a replica',
    action: 'collectConfirmation',
    because: 'strangers seldom know the ballot and the round',
  },
  {
    clause: 'a round is under way',
    action: 'collectConfirmation',
    because: 'without a round, no ballot matches',
  },
  { clause: 'it is not yet counted', because: 'it counts the same member once' },
  {
    clause: 'it confirms the ballot of the round',
    because: 'rounds have the same number in two ballots only after a restart, which is seldom so',
  },
  {
    clause: 'a round is under way',
    action: 'answerReads',
    because: 'without a round there is nothing to answer',
  },
  {
    clause: 'this replica still leads in its ballot',
    because: 'what was confirmed is true under any leader, unless members have changed since',
  },
  {
    clause: 'a quorum has promised',
    action: 'answerReads',
    because: 'members seldom change while reads wait',
  },
  {
    clause: 'this replica no longer leads, or the round takes too long',
    because: 'any read may become an ordinary request',
  },
];

const needed = Object.fromEntries(
  Object.entries(falsifiableClauses(CLAUSES, EXEMPT)).filter(
    ([action]) => !RETRY_ACTIONS.test(action),
  ),
);

export const clauseMutations: readonly RslMutation[] = clauseDeletions(needed, (action, clause) => {
  const survivor = SURVIVORS.find(
    (each) => each.clause === clause && (each.action ?? action) === action,
  );
  const tuned = OPTIONS_BY_CLAUSE[`${action} ${clause}`];
  if (survivor !== undefined) {
    const survives = { class: 'masked', reason: survivor.because } as const;
    return { clauses: [], options: tuned ?? VARIED, survives };
  }
  const invariants = INVARIANTS_BY_ACTION[action]?.split(' ') ?? [];
  const options = tuned ?? (READ_ACTIONS.test(action) ? READ_CAMPAIGN : VARIED);
  return { clauses: [...invariants, ...COMMON_VIOLATIONS], options };
});
