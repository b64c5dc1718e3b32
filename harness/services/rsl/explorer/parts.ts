/**
 * # The parts of a replicated service that are explored
 *
 * The full protocol has too many states, because many independent events interleave. So each instance covers one part
 * of the protocol, and omits the actions that are irrelevant to it. The omissions and their reasons are listed here and
 * in every report.
 */

import type { MembershipOptions, Parameters } from '../../../../protocol/rsl/configuration.ts';
import type { Message } from '../../../../protocol/rsl/messages.ts';
import type { VoteRouting } from '../../../../protocol/rsl/proposal.ts';
import type { Replica } from '../../../../protocol/rsl/replica.ts';
import type { Packet } from '../../../../spec/framework/environment.ts';
import type { RslInitialState, RslSetupRun } from './initialStates.ts';
import * as initialStates from './initialStates.ts';
import { type InstanceSize, sizeOf } from './instance.ts';

/** Actions that an instance leaves out, and why. */
export interface OmittedActions {
  readonly actions: readonly string[];
  readonly because: string;
  /** The indexes of the replicas that keep these actions. */
  readonly except?: (size: InstanceSize) => readonly number[];
}

export interface RslPart {
  readonly name: string;
  /** A short description for help and reports. */
  readonly about: string;
  /** The sizes explored by default, written as `sizeOf(replicas, operations, ballots, restarts)`. */
  readonly sizes: readonly [InstanceSize, ...InstanceSize[]];
  /** The minimum and maximum supported sizes. */
  readonly least?: Partial<InstanceSize>;
  readonly most?: Partial<InstanceSize>;
  readonly parameters?: Partial<Parameters>;
  /** Where votes go; by default to all replicas. */
  readonly votesTo?: VoteRouting['votesTo'];
  /** Enables membership changes. By default all replicas are founders. */
  readonly members?: Partial<MembershipOptions>;
  readonly without: readonly OmittedActions[];
  /** The indexes of permanently stopped replicas. */
  readonly stopped?: readonly number[];
  /** Describes the initial state that `begin` builds. */
  readonly before: string;
  begin(run: RslSetupRun, size: InstanceSize): RslInitialState;
  /**
   * The symmetry group: all acceptors, the replicas that lead in no ballot, or all replicas. `symmetryCheck.ts` checks
   * that it is sound.
   */
  readonly alike: 'acceptors' | 'followers' | 'replicas';
  /**
   * Further packets that clients may send in a state. Each packet must be sent only when the same operations are
   * chosen, so that the packets determine the ghost state.
   */
  later?(states: readonly Replica[]): readonly Packet<Message>[];
  /** If set, liveness is checked under this assumption. */
  readonly network?: NetworkAssumption;
}

/**
 * A lossy network eventually delivers a packet that is sent infinitely often. A reliable one delivers every packet,
 * infinitely often.
 */
export type NetworkAssumption = 'lossy' | 'reliable';

const VIEW_CHANGE_ACTIONS = ['startEpoch', 'suspect', 'suspectEarly', 'changeView', 'handOver'];

const FIXED_VIEWS: OmittedActions = {
  actions: [...VIEW_CHANGE_ACTIONS, 'sendHeartbeat'],
  because: 'each leader starts in its view, and may be arbitrarily slow',
};
const NO_RETRIES: OmittedActions = {
  actions: ['noteProgress', 'repeat1a', 'repeat2a', 'requestVotes', 'requestSnapshot'],
  because: 'a sent packet may arrive at any time, so resending it adds nothing',
};
const NO_CHECKPOINTS: OmittedActions = {
  actions: ['takeCheckpoint'],
  because: 'no replica crashes, so checkpoints are not needed',
};
const LAST_LEARNS: OmittedActions = {
  actions: ['learn', 'decide', 'execute'],
  because: 'execution does not affect other replicas here, so one executor is enough',
  except: ({ replicas }) => [replicas - 1],
};
const FIRST_LEARNS: OmittedActions = { ...LAST_LEARNS, except: () => [0] };
const NO_VIEW_CHANGES: OmittedActions = {
  actions: VIEW_CHANGE_ACTIONS,
  because: 'the leader is never replaced',
};

/** Left out of every part. */
export const NO_OPTIMISATIONS: OmittedActions = {
  actions: [
    'withdrawSuspicion',
    'nominate',
    'followPromise',
    'resetEpoch',
    'expediteHeartbeat',
    'forwardPending',
    'takeOverReplies',
    'dropRequests',
    'requestDecisions',
    'supplyDecisions',
    'receiveDecisions',
    'beginCheckpoint',
    'completeCheckpoint',
    'beginTruncation',
    'completeTruncation',
  ],
  because: 'they only save time, and are left to campaigns and the proof',
};

const CORE_PARTS: readonly RslPart[] = [
  {
    name: 'agreement',
    about: 'leaders that know nothing of one another propose different values',
    sizes: [sizeOf(3, 1, 3), sizeOf(2, 1, 3)],
    most: { restarts: 0 },
    without: [FIXED_VIEWS, NO_RETRIES, NO_CHECKPOINTS, LAST_LEARNS],
    before: 'each leader is in its first view and has requests of its own',
    begin: initialStates.leadersWithRequests,
    alike: 'acceptors',
  },
  {
    name: 'log',
    about: 'leaders take over a log with gaps',
    sizes: [sizeOf(3, 2, 2), sizeOf(2, 2, 3)],
    most: { restarts: 0 },
    without: [
      FIXED_VIEWS,
      NO_RETRIES,
      NO_CHECKPOINTS,
      {
        actions: ['learn', 'decide', 'execute'],
        because: 'a value is chosen whether or not a replica learns it',
      },
    ],
    before:
      'each leader is in its first view, and the first has requests; others may receive theirs late',
    begin: initialStates.leadersWithLateRequests,
    alike: 'acceptors',
  },
  {
    name: 'execution',
    about: 'a replica executes a log that two leaders have made, with a request in it twice',
    sizes: [sizeOf(3, 2, 2), sizeOf(2, 2, 3)],
    most: { restarts: 0 },
    without: [FIXED_VIEWS, NO_RETRIES, NO_CHECKPOINTS, LAST_LEARNS],
    before: 'the first leader has proposed everything, and no replica has voted',
    begin: initialStates.leaderHasProposed,
    alike: 'acceptors',
  },
  {
    name: 'restart',
    about: 'replicas crash and restart during agreement',
    sizes: [sizeOf(3, 1, 2, 1), sizeOf(2, 1, 2, 2)],
    without: [FIXED_VIEWS, NO_RETRIES, FIRST_LEARNS],
    before: 'each leader is in its first view and has requests of its own',
    begin: initialStates.leadersToRestart,
    alike: 'followers',
  },
  {
    name: 'told',
    about: 'only leaders count votes and announce chosen operations, during a leader change',
    sizes: [sizeOf(3, 1, 2), sizeOf(3, 2, 1)],
    least: { replicas: 3 },
    most: { ballots: 2, restarts: 0 },
    parameters: { durable: false },
    votesTo: 'leader',
    without: [
      FIXED_VIEWS,
      NO_RETRIES,
      {
        actions: ['learn', 'decide', 'execute'],
        because: 'the last leader and one follower are enough',
        except: ({ replicas, ballots }) => [ballots - 1, replicas - 1],
      },
    ],
    before:
      'all have promised the first leader, which has requests; the next one, if any, is about to lead',
    begin: initialStates.leaderWithPromises,
    alike: 'followers',
  },
  {
    name: 'told-restart',
    about: 'only leaders count votes, which must be on disk, and replicas crash and restart',
    sizes: [sizeOf(2, 1, 2, 1)],
    votesTo: 'leader',
    without: [FIXED_VIEWS, NO_RETRIES],
    before: 'each leader is in its first view and has requests of its own',
    begin: initialStates.leadersToRestart,
    alike: 'followers',
  },
  {
    name: 'catch-up',
    about: 'logs are truncated, and a lagging replica catches up',
    sizes: [sizeOf(3, 2, 1)],
    least: { replicas: 3 },
    most: { ballots: 1, restarts: 0 },
    parameters: { maxLogLength: 1, durable: false },
    without: [
      NO_VIEW_CHANGES,
      NO_RETRIES,
      {
        actions: ['sendHeartbeat'],
        because: 'no other replica needs the checkpoint of the last one',
        except: ({ replicas }) => [...Array(replicas - 1).keys()],
      },
      {
        actions: ['learn', 'decide', 'execute'],
        because: 'one replica that is ahead and the lagging one are enough',
        except: ({ replicas }) => [0, replicas - 1],
      },
    ],
    before: 'all but the last replica have executed operation 0, and the last has requested it',
    begin: initialStates.laggingReplica,
    alike: 'followers',
  },
  {
    name: 'takeover',
    about: 'a new leader finds that logs are truncated, and one replica behind',
    // With three ballots, the new leader is the one that is behind.
    sizes: [sizeOf(3, 2, 2), sizeOf(3, 1, 3)],
    least: { replicas: 3, ballots: 2 },
    most: { ballots: 3, restarts: 0 },
    parameters: { maxLogLength: 1, durable: false },
    without: [
      {
        ...FIXED_VIEWS,
        because: 'the new leader is in its view, and all checkpoints have been announced',
      },
      { ...NO_RETRIES, actions: [...NO_RETRIES.actions, 'repeatPromise'] },
      {
        actions: ['learn', 'decide', 'execute'],
        because: 'one executor is enough',
        except: () => [0],
      },
    ],
    before:
      'all but the last replica have executed operation 0, and the last leader is about to start',
    begin: initialStates.laggingReplica,
    alike: 'followers',
  },
  {
    name: 'original',
    about: 'compatible mode: any reply may be evicted, and requests may be executed twice',
    sizes: [sizeOf(3, 2, 2)],
    least: { replicas: 3, operations: 2, ballots: 2 },
    most: { operations: 7, ballots: 2, restarts: 0 },
    parameters: { compatible: true, durable: false, maxCachedReplies: 1, maxBatchSize: 2 },
    without: [
      {
        ...FIXED_VIEWS,
        because: 'the new leader is in its view, and all checkpoints have been announced',
      },
      {
        actions: ['learn', 'decide', 'execute'],
        because: 'the new leader and one that is behind are enough',
        except: ({ replicas }) => [1, replicas - 1],
      },
    ],
    before:
      'all but the last replica have executed operation 0 and truncated their logs, and the second'
      + ' is about to lead; the client may repeat its request, and another client has one too',
    begin: initialStates.compatibleAfterTruncation,
    alike: 'followers',
  },
  {
    name: 'members',
    about: 'one of two replicas is replaced, and either of two leaders may not know it yet',
    sizes: [sizeOf(3, 3, 2)],
    least: { replicas: 3, operations: 2, ballots: 2 },
    most: { replicas: 3, ballots: 2, restarts: 0 },
    parameters: { maxLogLength: 1, durable: false },
    members: initialStates.MEMBERS,
    without: [
      { ...FIXED_VIEWS, actions: VIEW_CHANGE_ACTIONS },
      {
        actions: ['sendHeartbeat', 'learn', 'decide', 'execute'],
        because: 'only the final members need to make progress',
        except: () => [1, 2],
      },
      { ...NO_RETRIES, actions: [...NO_RETRIES.actions, 'repeatPromise'] },
    ],
    before:
      'the third replica has joined and learned, and the others have voted that it replaces'
      + ' the first; no replica knows it yet, and the second is about to lead',
    begin: initialStates.pendingReplacement,
    alike: 'followers',
  },
  {
    name: 'reads',
    about: 'a leader answers reads while another replica takes over and writes',
    sizes: [sizeOf(3, 1, 2), sizeOf(2, 1, 2)],
    least: { replicas: 2, ballots: 2 },
    most: { operations: 1, ballots: 2, restarts: 0 },
    without: [
      FIXED_VIEWS,
      { ...NO_RETRIES, actions: [...NO_RETRIES.actions, 'repeatPromise'] },
      NO_CHECKPOINTS,
      {
        actions: ['receiveRequest', 'answerFromCache'],
        because: 'reads in the log are like other requests',
      },
      {
        actions: ['giveUpReads'],
        because: 'reads that are given up are like other requests',
        except: ({ replicas }) => (replicas === 2 ? [1] : []),
      },
      {
        actions: ['learn', 'decide', 'execute'],
        because: 'it is enough that the new leader executes its own write',
        except: () => [1],
      },
    ],
    before:
      'the first replica leads and a client reads from it; the second is about to lead and has a request.'
      + ' Once that is chosen, the client reads from both',
    begin: initialStates.leaderWithRead,
    later: initialStates.readsAfterWrite,
    alike: 'acceptors',
  },
  {
    name: 'election',
    about: 'replicas suspect one leader after the other',
    sizes: [sizeOf(3, 1, 2), sizeOf(2, 1, 4)],
    most: { restarts: 0 },
    without: [
      NO_RETRIES,
      NO_CHECKPOINTS,
      {
        actions: ['startPhase1'],
        because: 'no leader acts, so all replicas are symmetric',
      },
    ],
    before: 'every replica has waited long for a request',
    begin: initialStates.allRequestsOverdue,
    alike: 'replicas',
  },
  {
    name: 'service',
    about: 'all that replicas do while one of them leads, on a network that loses packets',
    sizes: [sizeOf(2, 1, 1)],
    most: { ballots: 1 },
    parameters: { maxBatchSize: 2 },
    without: [NO_VIEW_CHANGES],
    before: 'a client has sent its requests to all replicas, and keeps repeating them',
    begin: initialStates.requestsSent,
    alike: 'followers',
    network: 'lossy',
  },
  {
    name: 'gap',
    about: 'a new leader fills a gap in the log, on a network that loses packets',
    sizes: [sizeOf(2, 2, 2)],
    least: { ballots: 2 },
    most: { ballots: 2, restarts: 0 },
    without: [
      NO_VIEW_CHANGES,
      NO_CHECKPOINTS,
      { actions: ['sendHeartbeat'], because: 'all are in the new view' },
    ],
    before: 'the first leader’s first proposal is lost, its others are not, and it leads no more',
    begin: initialStates.logWithGap,
    alike: 'followers',
    network: 'lossy',
  },
  {
    name: 'succession',
    about: 'the first leader has stopped, and the others do without it, on a reliable network',
    sizes: [sizeOf(3, 1, 2)],
    least: { replicas: 3, ballots: 2 },
    most: { restarts: 0 },
    // With this, requests are forwarded to the leader immediately, and may be lost with it.
    members: {},
    without: [
      NO_RETRIES,
      NO_CHECKPOINTS,
      { actions: ['suspectEarly', 'handOver'], because: 'the service makes progress without them' },
    ],
    stopped: [0],
    before: 'a client has sent its requests to all replicas, and keeps repeating them',
    begin: initialStates.requestsSent,
    alike: 'followers',
    network: 'reliable',
  },
  {
    name: 'hand-over',
    about: 'a leader hands over at any time, on a reliable network',
    sizes: [sizeOf(2, 1, 2)],
    least: { ballots: 2 },
    most: { restarts: 0 },
    without: [
      NO_RETRIES,
      NO_CHECKPOINTS,
      {
        ...NO_VIEW_CHANGES,
        actions: VIEW_CHANGE_ACTIONS.filter((action) => action !== 'handOver'),
      },
    ],
    before: 'a client has sent its requests to all replicas, and keeps repeating them',
    begin: initialStates.requestsSent,
    alike: 'followers',
    network: 'reliable',
  },
];

export const PARTS: readonly RslPart[] = CORE_PARTS.map((part) => ({
  ...part,
  without: [...part.without, NO_OPTIMISATIONS],
}));

export const partOf = (name: string): RslPart | undefined =>
  PARTS.find((part) => part.name === name);
