/**
 * # The simulated replicated service, at the protocol and implementation levels
 *
 * Start at `simulatedSystem`. It assembles the replicas, clients, forged messages, coverage goals and checks
 * of one configuration. `SimulatedSystem` documents the fields.
 */

import { CounterService } from '../../../impl/apps/counter.ts';
import { KeyValueService } from '../../../impl/apps/keyValue.ts';
import type { ServiceClass } from '../../../impl/apps/service.ts';
import type { Storage } from '../../../impl/framework/durable.ts';
import { NO_FLOW_CONTROL } from '../../../impl/framework/io.ts';
import { NO_BUDGET } from '../../../impl/rsl/parameters.ts';
import type { Replica } from '../../../impl/rsl/replica.ts';
import { isSupply } from '../../../impl/rsl/stateTransfer.ts';
import { StoreService } from '../../../impl/store/machine/store.ts';
import type { Protocol } from '../../../protocol/framework/action.ts';
import { truncateLog } from '../../../protocol/rsl/acceptor.ts';
import { completeCheckpoint, completeTruncation } from '../../../protocol/rsl/backgroundWrites.ts';
import {
  receiveDecisions,
  requestDecisions,
  supplyDecisions,
} from '../../../protocol/rsl/catchUp.ts';
import { receivePassed, receiveRequest } from '../../../protocol/rsl/clients.ts';
import { takeCheckpoint } from '../../../protocol/rsl/executor.ts';
import { followPromise, nominate } from '../../../protocol/rsl/failover.ts';
import { forwardPending } from '../../../protocol/rsl/forwarding.ts';
import { learnAccepted, onChosen } from '../../../protocol/rsl/learner.ts';
import type { Message } from '../../../protocol/rsl/messages.ts';
import { announceChosen } from '../../../protocol/rsl/proposal.ts';
import { fillGap, startBatchTimer } from '../../../protocol/rsl/proposer.ts';
import {
  answerReads,
  collectConfirmation,
  confirm,
  giveUpReads,
  receiveRead,
  startRound,
} from '../../../protocol/rsl/reads.ts';
import type { Replica as ProtocolReplica } from '../../../protocol/rsl/replica.ts';
import { requestSnapshot } from '../../../protocol/rsl/retry.ts';
import { ignore, RECEIVED_BY } from '../../../protocol/rsl/rsl.ts';
import { adoptState, requestState, supplyState } from '../../../protocol/rsl/stateTransfer.ts';
import { type CheckedClass, checkedService } from '../../../refinement/apps/checkedService.ts';
import type { Boundary } from '../../../refinement/framework/violation.ts';
import type { RslGhost } from '../../../refinement/rsl/ghost.ts';
import {
  limitedTo,
  type ReplicatedApplication,
  replicaRefinement,
} from '../../../refinement/rsl/host.ts';
import type { Setting } from '../../../refinement/rsl/statement.ts';
import { wireOf } from '../../../refinement/rsl/wire.ts';
import { counter } from '../../../spec/apps/counter.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import type { State } from '../../../spec/replication/service.ts';
import { CATCH_UP_COST } from '../../../spec/rsl/parameters.ts';
import { disabledKey } from '../../campaign/coverage/coverage.ts';
import { watchGoals } from '../../campaign/coverage/goals.ts';
import { LINK_FAULTS } from '../../simulator/faults/faults.ts';
import { HEX_STRANGERS, hexClientName, hexHostNames } from '../../simulator/names.ts';
import type { Random } from '../../simulator/random.ts';
import { runningHosts } from '../../simulator/runningHosts.ts';
import type { SimulatedSystem } from '../../simulator/service.ts';
import type { Level } from '../../simulator/simulatedLevel.ts';
import { checkApplication, checkFillAndDrain } from '../apps/guidedTrials.ts';
import { administratorsOf } from './administrator.ts';
import { arbitraryReplicas } from './arbitraryReplicas.ts';
import { backlogOf, watchViews, withAudit } from './audit.ts';
import { withAvailability } from './availability.ts';
import { rslCallers } from './callers.ts';
import { clausesFor, hasNoReads } from './clauses.ts';
import { type ApplicationName, type RslConfig, replicasOf } from './configuration.ts';
import { rslFairness } from './fairness.ts';
import { forgedMessage } from './forgedMessages.ts';
import { goalsOf, implementationGoals } from './goals.ts';
import { RslHistoryRecorder } from './historyRecorder.ts';
import { leaderRules } from './leaderRules.ts';
import { expectReply, IMPL_TIMING } from './liveness.ts';
import { rslProofCheck } from './proofCheck.ts';
import { withRejoining } from './rejoining.ts';
import { clientsOf, oneRequestFillsBatch, WORKLOADS } from './requests.ts';
import { simulatedReplica } from './simulatedReplica.ts';
import { RSL_WAIVERS } from './waivers.ts';
import { countWork } from './work.ts';

/** By message type, the names of the actions that may receive it. They are the same for all applications. */
const RECEIVERS = Object.fromEntries(
  Object.entries(RECEIVED_BY).map(([type, actions]) => [
    type,
    [...(type === 'request' ? [receiveRead(counter)] : []), ...actions, ignore].map(
      ({ name }) => name,
    ),
  ]),
);
const ONLY_IGNORED = [ignore.name];

/** One in this many behaviours starts with steps from arbitrary states, which are slow to generate. */
const ARBITRARY_STATES_EVERY = 12;

/**
 * Out of this many forged messages, one is at the format's limits and one is a host's message with an altered number.
 */
const FORGED_EVERY = 3;

/** The application used for arbitrary states. */
const COUNTER: ReplicatedApplication = { service: CounterService, application: counter };

const ADMINISTRATORS: Readonly<Record<'impl' | 'protocol', readonly EndPoint[]>> = {
  impl: ['ad', 'ae'],
  protocol: ['admin', 'admin2'],
};

const SERVICES: Readonly<Record<ApplicationName, ServiceClass>> = {
  counter: CounterService,
  // One snapshot chunk per key.
  kv: KeyValueService.within(undefined, 1),
  store: StoreService,
};

/**
 * True if all requests are tracked, or the reply cache holds all clients. Otherwise a request may take effect again long
 * after its reply, which is not linearizable.
 */
export function executesOnce(config: RslConfig): boolean {
  const { parameters, clients, founders, audit, quietPhases = 0 } = config;
  if (config.tracked && config.clientLibrary) return true;
  const auditors = audit === undefined ? 0 : 1 + quietPhases;
  const others = HEX_STRANGERS.length + (founders === undefined ? 0 : ADMINISTRATORS.impl.length);
  return !parameters.compatible && parameters.maxCachedReplies >= clients + others + auditors;
}

/** The proof that `ironfleet prove rsl` checks, if the configuration evaluates it. */
const proofFor = ({ proofSteps: steps }: RslConfig, setting: Setting) =>
  steps !== undefined && {
    proof: {
      steps,
      begin: (protocol: Protocol<ProtocolReplica, Message>) => rslProofCheck(setting, protocol),
    },
  };

type RslSystem = SimulatedSystem<Replica, ProtocolReplica, Message, RslGhost, State>;

/** The checks that depend on the configuration. */
function checksOf(
  config: RslConfig,
  isImpl: boolean,
  clientName: (index: number) => EndPoint,
): Pick<
  RslSystem,
  'boundaries' | 'waivable' | 'waived' | 'expect' | 'quietPhases' | 'watchLivelock' | 'steadyDelays'
> {
  const { application, availability, audit, quietPhases, steadyDelays, parameters } = config;
  // B6: the application refines its specification. B7: linearizability.
  const boundaries: readonly Boundary[] = executesOnce(config) ? ['B6', 'B7'] : ['B6'];
  const waived = isImpl && !executesOnce(config) ? [RSL_WAIVERS.repeatedRequests] : [];
  const waivable = isImpl ? [RSL_WAIVERS.repeatedRequests] : [];
  if (parameters.maxInteger < Number.MAX_SAFE_INTEGER)
    return { boundaries, waivable, waived: [...waived, RSL_WAIVERS.boundedCounters] };
  return {
    boundaries: [...boundaries, 'liveness'],
    waivable,
    waived: isImpl && parameters.compatible ? [...waived, RSL_WAIVERS.compatibleReplicas] : waived,
    quietPhases,
    steadyDelays,
    ...(audit && { watchLivelock: watchViews }),
    expect: (states, _clock, monitor) => {
      const reply = expectReply(application, clientName(1), states, isImpl ? IMPL_TIMING : {});
      const progress = availability ? withAvailability(reply, clientName(2), states) : reply;
      const audited =
        audit && monitor ? withAudit(progress, { config, states, monitor }) : progress;
      return withRejoining(audited, config, states);
    },
  };
}

export const hasPendingRequest = ({ election }: ProtocolReplica, name: EndPoint): boolean =>
  [...election.receivedEarlier, ...election.receivedThisEpoch].some(
    ({ client }) => client === name,
  );

/** Logs checksums of replies, as for a user's service. The code never changes here, so a replay must match them. */
const CHECKED_REPLAY = { hasChecksums: true, warn() {} };

/** Forged messages of the implementation are bytes, and name these clients. */
const IMPL_FORGERIES = {
  clients: [hexClientName(1), hexClientName(2), ...HEX_STRANGERS],
  inBytes: true,
};

const arbitraryStates: NonNullable<RslSystem['arbitraryStates']> = (random) =>
  random.below(ARBITRARY_STATES_EVERY) === 0 ? arbitraryReplicas(COUNTER, random) : undefined;

/** Checks the application by itself, without replicas. Returns which coverage goals were met. */
function checkAlone(name: ApplicationName, random: Random): Record<string, boolean> {
  const goals = checkApplication(name, random);
  if (name !== 'counter') checkFillAndDrain(name, random);
  return goals;
}

/** The two levels differ in the names of participants and in the timing of replicas. */
function simulatedSystem(config: RslConfig, level: Level): RslSystem {
  const { application: name, parameters, stateBytes = NO_BUDGET, clientLibrary, founders } = config;
  const isImpl = level === 'impl';
  const replicated = limitedTo(stateBytes, {
    // Sweeps fill many keys, and use snapshot chunks of the default size instead of one per key.
    service: name === 'kv' && config.sweptKeys ? KeyValueService : SERVICES[name],
    application: WORKLOADS[name].application,
  });
  const { service, application } = replicated;
  const replicas = isImpl ? hexHostNames(config.replicas) : replicasOf(config.replicas);
  const clientName = isImpl ? hexClientName : (index: number) => `client${index}`;
  const administrators = ADMINISTRATORS[level === 'protocol' ? level : 'impl'];
  const members = founders === undefined ? undefined : { founders, administrators };
  const forgeryContext = isImpl ? IMPL_FORGERIES : {};
  const replay = config.checksums ? CHECKED_REPLAY : undefined;
  const createReplica = (me: EndPoint, flow = NO_FLOW_CONTROL, storage?: Storage): Replica => {
    // A checked class remembers its first violation, so each replica gets its own.
    const checked = checkedService(service, application);
    return simulatedReplica(me, replicas, parameters, checked, { flow, storage, members, replay });
  };
  const setting = { replicas, parameters, members, application };
  const refinement = replicaRefinement(replicated, replicas, parameters, members);
  return {
    name: 'rsl',
    refinement: { ...refinement, ...proofFor(config, setting) },
    isMessage: (value): value is Message => `${Object(value).type}` in RECEIVERS,
    receivers: ({ type }) => RECEIVERS[type] ?? ONLY_IGNORED,
    nextDeadline,
    createHost: createReplica,
    ...(parameters.durable && { createDurable: createReplica }),
    isWholeState: isSupply,
    hasPendingRequest,
    recoversAfter: [completeCheckpoint.name, completeTruncation.name, adoptState.name],
    handOvers: ['startPhase2', 'handOver', adoptState.name],
    followUpRate: config.followUpRate,
    disks: config.disks,
    overloadedHost: config.overloadedHost,
    backlogOf,
    stepRules: leaderRules,
    observeHealed: (phase, hosts) => rslFairness(setting, refinement.protocol, phase, hosts),
    stopEveryMs: config.handOverEveryMs,
    arbitraryStates,
    checkApplication: (random) => checkAlone(name, random),
    requestsOf: (hosts) =>
      hosts.reduce((sum, { service }) => sum + (service as CheckedClass).requests, 0),
    clients: (random) => [
      ...(clientLibrary ? [] : clientsOf(config, clientName, replicas, random)),
      ...(founders === undefined || config.availability
        ? []
        : administratorsOf(administrators, replicas, founders, random)),
    ],
    ...(clientLibrary && { callers: () => rslCallers(config, clientLibrary, replicas) }),
    ...(isImpl && { strangers: HEX_STRANGERS }),
    // The compatible wire format cannot represent every message.
    encode: wireOf(application, false).write,
    forge: (random) => forgedMessage({ replicas, application, ...forgeryContext }, random),
    atLimits: { every: FORGED_EVERY, grammar: wireOf(application, false).grammar },
    watch: () => watchGoals({ ...goalsOf(config), ...(isImpl && implementationGoals(config)) }),
    countWork,
    ...checksOf(config, isImpl, clientName),
    ...(executesOnce(config) && {
      historyRecorder: (reported) =>
        new RslHistoryRecorder(name, reported, members?.administrators),
    }),
    never: [...impossible(config), ...(isImpl ? blockingWrites(config) : [])],
    clauses: clausesFor(config),
    showSpec: ({ executed }) => `${executed.length} executed`,
  };
}

/** The service at the protocol level. */
export const rslProtocol = (config: RslConfig) => simulatedSystem(config, 'protocol');

/** The service at the implementation level. Durable replicas run on machines that can lose power. */
export const rslHosts = (config: RslConfig) => runningHosts(simulatedSystem(config, 'impl'));

/** The actions that require a read-only request. */
const READ_ACTIONS = [
  receiveRead(counter),
  startRound,
  confirm,
  collectConfirmation,
  answerReads(counter),
  giveUpReads,
];

/** The actions that require votes sent only to the leader. */
const LEADER_VOTE_ACTIONS = [learnAccepted, onChosen, announceChosen].map(({ name }) => name);

/** The actions that running replicas replace with writes in the background. */
const blockingWrites = ({ parameters }: RslConfig): readonly string[] =>
  parameters.durable ? [takeCheckpoint.name, truncateLog.name] : [];

/** The actions that need another replica. */
const NEED_PEERS = [
  requestDecisions,
  supplyDecisions,
  receiveDecisions,
  forwardPending,
  followPromise,
  nominate,
];

/** The actions and faults that cannot occur in this configuration. */
export function impossible(config: RslConfig): readonly string[] {
  const { replicas, parameters } = config;
  const { compatible, maxLogLength } = parameters;
  return [
    // One replica needs no state transfer, and counts the only vote.
    ...(replicas === 1
      ? [
          ...LINK_FAULTS,
          ...LEADER_VOTE_ACTIONS,
          supplyState.name,
          adoptState.name,
          requestSnapshot.name,
          receivePassed.name,
          ...NEED_PEERS.map(({ name }) => name),
        ]
      : []),
    // Only the original broadcasts state requests. With two replicas a quorum needs both, so a leader never starts
    // ahead of the other.
    ...(replicas <= 2 || !compatible ? [requestState.name] : []),
    ...(parameters.maxCatchUpBytes < CATCH_UP_COST.decision
      ? [supplyDecisions.name, receiveDecisions.name]
      : []),
    // A window of one operation has no gaps.
    ...(maxLogLength === 1 ? [fillGap.name] : []),
    ...(oneRequestFillsBatch(parameters) ? [startBatchTimer.name] : []),
    ...(hasNoReads(config) ? READ_ACTIONS.map(({ name }) => name) : []),
    // In compatible mode only requests over 128 MiB are rejected, and these are too slow to simulate.
    ...(compatible ? [disabledKey(receiveRequest.name)] : []),
  ];
}

/** The replica's earliest deadline after `clock`. */
function nextDeadline(r: ProtocolReplica, clock: number): number {
  const { compatible } = r.constants.parameters;
  let next = Number.POSITIVE_INFINITY;
  const consider = (time: number): void => {
    if (time > clock && time < next) next = time;
  };
  consider(r.nextHeartbeat);
  consider(r.election.epochEnd);
  if (!compatible) consider(r.retry.time);
  if (r.proposer.batchDeadline !== undefined) consider(r.proposer.batchDeadline);
  if (r.reads.round !== undefined) consider(r.reads.round.deadline);
  return next;
}
