/** # Mutations of elections, heartbeats and retries */

import { recordCheckpoint } from '../../../../protocol/rsl/acceptor.ts';
import { isBelow, isSame, NO_BALLOT } from '../../../../protocol/rsl/ballot.ts';
import type { Message } from '../../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../../protocol/rsl/replica.ts';
import {
  disables,
  dropsSent,
  editsGuard,
  editsRestart,
  editsSent,
  editsState,
  editsStep,
  misreads,
  misreadsState,
  skipsUpdate,
} from '../../../simulator/mutation/protocolChanges.ts';
import { ELECTS } from '../audit.ts';
import type { RslSettings } from '../campaign.ts';
import {
  ANSWERED_VIA_ANY,
  CATCHING_UP,
  CAUGHT_UP,
  killedBy,
  mutationGroup,
  QUIESCENT,
  type RslChange,
  STUCK,
  withCampaign,
  withParameters,
  withQuorum,
} from './builders.ts';

const compatible = false;

const electionWith = (
  names: string,
  change: (after: Replica['election'], before: Replica, msg: Message | undefined) => object,
): RslChange =>
  editsState(names, ({ election }, before, packet) => ({
    election: { ...election, ...change(election, before, packet?.msg) },
  }));

// Each group pairs an expected violation with named mutations. `killedBy` lists invariants, which are explained in
// `harness/docs/invariants.md`. `edits…` alters the named actions' guards or results, and `misreads…` their inputs.
const views = [
  ...mutationGroup(killedBy('R29'), {
    'counts a suspicion each time that it hears of it': electionWith(
      'onHeartbeat',
      ({ view, suspectors }, { constants, election }, msg) =>
        msg?.type === 'heartbeat' && msg.suspicious && isSame(view, election.view)
          ? { suspectors: new Set([...suspectors, suspectors.size % constants.replicas.length]) }
          : {},
    ),
    'keeps its suspicions for the next view': skipsUpdate('changeView', 'election', 'suspectors'),
    'counts every heartbeat as a suspicion': misreads('onHeartbeat', ({ msg }) =>
      msg.type === 'heartbeat' ? { msg: { ...msg, suspicious: true } } : {},
    ),
    'ends a view that one fewer than a quorum suspect': misreadsState('changeView', (r) =>
      withQuorum(r, (quorum) => quorum - 1),
    ),
    'lets someone lead who is no replica': misreadsState('changeView', ({ constants }) => ({
      constants: { ...constants, replicas: [...constants.replicas, 'another'] },
    })),
  }),
  ...mutationGroup(killedBy('R28 R29'), {
    'goes back to an earlier view': misreadsState('onHeartbeat', ({ election }, packet) =>
      packet?.msg.type === 'heartbeat' && isBelow(packet.msg.view, election.view)
        ? { election: { ...election, view: NO_BALLOT } }
        : {},
    ),
  }),
  ...mutationGroup(STUCK, {
    'lets only the first replica lead': misreadsState('changeView', ({ constants }) => ({
      constants: { ...constants, replicas: constants.replicas.slice(0, 1) },
    })),
  }),
];

const earlySuspicion = mutationGroup(killedBy('R29', { compatible }), {
  'says that another replica suspects the leader': electionWith(
    'suspectEarly',
    ({ suspectors }, { constants: { index, replicas } }) => ({
      suspectors: new Set([...suspectors, (index + 1) % replicas.length]),
    }),
  ),
  'begins an epoch when it suspects a leader early': electionWith(
    'suspectEarly',
    ({ epochEnd }) => ({ epochEnd: epochEnd + 1 }),
  ),
});

const epochs = [
  ...mutationGroup(killedBy('R29'), {
    'never makes an epoch short again': skipsUpdate('startEpoch', 'election', 'epochLength'),
    'has epochs of no length': electionWith('startEpoch', () => ({ epochLength: 0 })),
    'doubles an epoch each time that it suspects a leader': electionWith(
      'suspect',
      ({ epochLength }) => ({ epochLength: 2 * epochLength }),
    ),
  }),
  ...mutationGroup(withCampaign(STUCK, { settings: { viewTimeout: 5, heartbeat: 20 } }), {
    'never doubles an epoch': misreadsState('changeView onHeartbeat', ({ election }) => ({
      election: { ...election, epochLength: election.epochLength / 2 },
    })),
  }),
  ...mutationGroup(STUCK, {
    'never suspects': disables('suspect'),
    'forgets at the end of an epoch who is waiting': electionWith('startEpoch', () => ({
      receivedEarlier: [],
    })),
  }),
];

const forwardsOnlyToLeader: RslChange = editsStep(
  'suspect',
  ({ state, sends: sent }, { constants, election }) => ({
    state,
    sends: sent.filter(({ dst }) => dst === constants.replicas[election.view.proposer]),
  }),
);

const forwardsNothingWhileBehind: RslChange = editsStep(
  'suspect',
  ({ state, sends: sent }, { acceptor, executor }) => {
    const isAhead = (checkpoint: number): boolean => checkpoint > executor.operationsComplete;
    return { state, sends: acceptor.lastCheckpointed.some(isAhead) ? [] : sent };
  },
);

const pendingRequests = [
  ...mutationGroup(killedBy('R33', { compatible }), {
    'waits on for what it has executed': skipsUpdate('execute', 'election'),
    'remembers for ever what it has queued': skipsUpdate('execute', 'proposer', 'highestRequested'),
  }),
  ...mutationGroup(killedBy('R33', CATCHING_UP), {
    'waits on for what a state that it takes over has settled': skipsUpdate(
      'adoptState',
      'election',
    ),
    'remembers what it has queued when a state settles it': skipsUpdate(
      'adoptState',
      'proposer',
      'highestRequested',
    ),
  }),
  ...mutationGroup(
    { ...STUCK, clauses: [ANSWERED_VIA_ANY, QUIESCENT, ELECTS], options: { hosts: 3, compatible } },
    {
      'passes no requests on': dropsSent('startEpoch suspect'),
      'tells only the leader of a request that waits too long': forwardsOnlyToLeader,
    },
  ),
  ...mutationGroup(
    {
      ...killedBy([], { hosts: 3, compatible }),
      survives: {
        class: 'masked',
        reason: 'a failed replica is seldom ahead of all that live; a unit test kills it',
      },
    },
    {
      'passes no requests on while it is behind a replica that has failed':
        forwardsNothingWhileBehind,
    },
  ),
  ...mutationGroup(
    {
      ...STUCK,
      clauses: [ANSWERED_VIA_ANY],
      // No other request may be pending, or it would make the other replicas suspect the leader.
      options: { hosts: 3, steps: 200, compatible, settings: { members: true, clients: 1 } },
    },
    { 'members: tells only the leader of a request that waits too long': forwardsOnlyToLeader },
  ),
];

const heartbeats = [
  ...mutationGroup(STUCK, {
    'sends no heartbeats': disables('sendHeartbeat'),
    'keeps its suspicions to itself': editsSent('sendHeartbeat', (msg) => ({
      ...msg,
      suspicious: false,
    })),
    'pays no heed to heartbeats': editsStep('onHeartbeat', (_, state) => ({ state, sends: [] })),
  }),
  ...mutationGroup(withCampaign(STUCK, { compatible }), {
    'tells its news again and again': skipsUpdate('sendHeartbeat', 'acceptor'),
    'always has news': editsGuard('sendHeartbeat', () => true),
  }),
  ...mutationGroup(killedBy('R15 R17', { compatible, settings: { durable: true } }), {
    'notes as its own checkpoint how far it has executed': editsState(
      'sendHeartbeat',
      ({ acceptor, constants, executor }) => ({
        acceptor: recordCheckpoint(acceptor, constants.index, executor.operationsComplete),
      }),
    ),
  }),
];

const retries = mutationGroup(
  { ...STUCK, clauses: [CAUGHT_UP, ANSWERED_VIA_ANY] },
  {
    'never tries again': disables('repeat1a repeat2a requestVotes requestSnapshot'),
    'never asks for a state': disables('requestSnapshot'),
  },
);

/** Mutations of the range of operations for which votes are counted. */
const tallyWindow = [
  ...mutationGroup(killedBy('R30', CATCHING_UP), {
    'counts votes for one operation too many': misreadsState('learn', (r) =>
      withParameters(r, ({ maxLogLength }) => ({ maxLogLength: maxLogLength + 0.5 })),
    ),
  }),
  ...mutationGroup(withCampaign(STUCK, { compatible }), {
    'counts no votes for what comes next': editsGuard(
      'learn',
      ({ executor }, packet, isEnabled) =>
        isEnabled
        && packet?.msg.type === '2b'
        && packet.msg.operation !== executor.operationsComplete,
    ),
  }),
];

const UNBOUNDED = { maxInteger: Number.POSITIVE_INFINITY };

/** Actions that increase a counter, with settings under which it quickly reaches `maxInteger`. */
const COUNTER_ACTIONS: readonly (readonly [actions: string, settings?: RslSettings])[] = [
  ['changeView', { viewTimeout: 5 }],
  ['onHeartbeat', { viewTimeout: 5 }],
  [`proposeVoted proposeBatch fillGap`, { window: 5 }],
  ['startBatchTimer', { maxInteger: 30, batch: 16 }],
  ['proposeBatch', { maxInteger: 30, batch: 1, clients: 6 }],
  ['sendHeartbeat'],
  ['noteProgress'],
  ['repeat1a repeat2a requestVotes requestSnapshot', { maxInteger: 60 }],
  ['startEpoch'],
  ['suspect', { viewTimeout: 5 }],
  ['receiveRequest', { clients: 6 }],
];

const overflowMutation = (name: string, change: RslChange, settings: RslSettings = {}) =>
  mutationGroup(killedBy('R30', { settings: { maxInteger: 3, ...settings } }), {
    [`counts beyond the greatest integer: ${name}`]: change,
  });

const overflows = [
  ...COUNTER_ACTIONS.flatMap(([actions, settings]) =>
    overflowMutation(
      actions,
      misreadsState(actions, (r) => withParameters(r, () => UNBOUNDED)),
      settings,
    ),
  ),
  ...overflowMutation(
    'the view after a restart',
    editsRestart(({ election }, { constants, proposer }) => ({
      election: {
        ...election,
        view:
          election.view.seqno === constants.parameters.maxInteger
          && isSame(election.view, proposer.maxBallotSent1a)
            ? { ...election.view, seqno: election.view.seqno + 1 }
            : election.view,
      },
    })),
    { viewTimeout: 5, durable: true },
  ),
];

export const election = [...views, ...earlySuspicion, ...epochs, ...pendingRequests, ...heartbeats];
export const limits = [...retries, ...tallyWindow, ...overflows];
