/** # The replicated service, as the harness simulates it: replicas of the protocol, and ones that run. */
import { CounterService } from '../../../impl/apps/counter.ts';
import { KeyValueService } from '../../../impl/apps/keyValue.ts';
import type { ServiceClass } from '../../../impl/apps/service.ts';
import { StoreService } from '../../../impl/apps/store.ts';
import type { Storage } from '../../../impl/framework/durable.ts';
import { NO_FLOW_CONTROL } from '../../../impl/framework/io.ts';
import { NO_BUDGET } from '../../../impl/rsl/parameters.ts';
import { Replica } from '../../../impl/rsl/replica.ts';
import { isSupply } from '../../../impl/rsl/stateTransfer.ts';
import { receivePassed, receiveRequest } from '../../../protocol/rsl/clients.ts';
import { hearChosen, learnAccepted } from '../../../protocol/rsl/learner.ts';
import type { Message } from '../../../protocol/rsl/messages.ts';
import { tellChosen } from '../../../protocol/rsl/proposal.ts';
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
import { askForState } from '../../../protocol/rsl/retry.ts';
import { ignore, RECEIVED_BY } from '../../../protocol/rsl/rsl.ts';
import { adoptState, requestState, supplyState } from '../../../protocol/rsl/stateTransfer.ts';
import { type CheckedClass, checkedService } from '../../../refinement/apps/checkedService.ts';
import type { Ghost } from '../../../refinement/rsl/ghost.ts';
import { limitedTo, type Replicated, replicaRefinement } from '../../../refinement/rsl/host.ts';
import { wireOf } from '../../../refinement/rsl/wire.ts';
import { counter } from '../../../spec/apps/counter.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import type { State } from '../../../spec/replication/service.ts';
import { disabledKey } from '../../search/campaign/coverage.ts';
import { watchGoals } from '../../search/campaign/goals.ts';
import { LINK_FAULTS } from '../../simulation/faults.ts';
import { clientInBytes, hostsInBytes, STRANGERS_IN_BYTES } from '../../simulation/names.ts';
import { runningHosts } from '../../simulation/runningHosts.ts';
import type { SimulatedSystem } from '../../simulation/service.ts';
import type { Level } from '../../simulation/simulatedLevel.ts';
import { checkApplication } from '../apps/guidedTrials.ts';
import { administratorsOf } from './administrator.ts';
import { arbitraryReplicas } from './arbitraryReplicas.ts';
import { rslCallers } from './callers.ts';
import { clausesFor, isNeverRead } from './clauses.ts';
import { type RslConfig, replicasOf } from './configuration.ts';
import { forgedMessage } from './forgedMessages.ts';
import { goalsOf, ofRecords } from './goals.ts';
import { RslHistoryRecorder } from './historyRecorder.ts';
import { leaderRules } from './leaderRules.ts';
import { expectReply, RUNNING } from './liveness.ts';
import { type ApplicationName, ASKED, clientsOf, isEachFull } from './requests.ts';

const RECEIVERS = Object.fromEntries(
  Object.entries(RECEIVED_BY).map(([type, actions]) => [
    type,
    [...(type === 'request' ? [receiveRead(counter)] : []), ...actions, ignore].map(
      ({ name }) => name,
    ),
  ]),
);
const ONLY_IGNORED = [ignore.name];

/** One in this many behaviours begins with steps from arbitrary states, which are slow to draw. */
const ANY_STATES_EVERY = 12;

/** Of this many forged messages, one is at the limits and one is a host's with another number. */
const FORGED_EVERY = 3;

/** What runs in arbitrary states. */
const COUNTER: Replicated = { service: CounterService, application: counter };

const ADMINISTRATORS: Readonly<Record<'impl' | 'protocol', readonly EndPoint[]>> = {
  impl: ['ad', 'ae'],
  protocol: ['admin', 'admin2'],
};

const SERVICES: Readonly<Record<ApplicationName, ServiceClass>> = {
  counter: CounterService,
  // A state in pieces has one for each key.
  kv: KeyValueService.within(undefined, 1),
  store: StoreService,
};

/**
 * Whether no request is ever executed twice, as all clients are remembered. Otherwise it may take
 * effect again long after it was answered, and no single machine does that.
 */
export function executesOnce({ parameters, clients, founders }: RslConfig): boolean {
  const others =
    STRANGERS_IN_BYTES.length + (founders === undefined ? 0 : ADMINISTRATORS.impl.length);
  return !parameters.compatible && parameters.maxCachedReplies >= clients + others;
}

/** The replicated service at both levels, which differ in names, and in how fast replicas are. */
function simulated(
  config: RslConfig,
  level: Level,
): SimulatedSystem<Replica, ProtocolReplica, Message, Ghost, State> {
  const { application: name, parameters, stateBytes = NO_BUDGET, clientLibrary, founders } = config;
  const runs = level === 'impl';
  const replicated = limitedTo(stateBytes, {
    service: SERVICES[name],
    application: ASKED[name].application,
  });
  const { service, application } = replicated;
  const replicas = runs ? hostsInBytes(config.replicas) : replicasOf(config.replicas);
  const clientNamed = runs ? clientInBytes : (place: number) => `client${place}`;
  const administrators = ADMINISTRATORS[level === 'protocol' ? level : 'impl'];
  const members = founders === undefined ? undefined : { founders, administrators };
  const isPromised = parameters.maxInteger === Number.MAX_SAFE_INTEGER;
  const scenery = runs
    ? { clients: [clientInBytes(1), clientInBytes(2), ...STRANGERS_IN_BYTES], inBytes: true }
    : {};
  const createReplica = (me: EndPoint, flow = NO_FLOW_CONTROL, storage?: Storage): Replica => {
    // A checked class keeps its first refusal, so there is one for each replica.
    const checked = checkedService(service, application);
    return new Replica(me, replicas, parameters, checked, { flow, storage, members });
  };
  return {
    name: 'rsl',
    refinement: replicaRefinement(replicated, replicas, parameters, members),
    isMessage: (value): value is Message => `${Object(value).type}` in RECEIVERS,
    receivers: ({ type }) => RECEIVERS[type] ?? ONLY_IGNORED,
    nextDeadline,
    createHost: createReplica,
    ...(parameters.durable && { createDurable: createReplica }),
    isWholeState: isSupply,
    stepRules: leaderRules,
    arbitraryStates: (random) =>
      random.below(ANY_STATES_EVERY) === 0 ? arbitraryReplicas(COUNTER, random) : undefined,
    checkApplication: (random) => checkApplication(name, random),
    requestsOf: (hosts) =>
      hosts.reduce((sum, { service }) => sum + (service as CheckedClass).requests, 0),
    clients: (random) => [
      ...(clientLibrary ? [] : clientsOf(config, clientNamed, replicas, random)),
      ...(founders === undefined
        ? []
        : administratorsOf(administrators, replicas, founders, random)),
    ],
    ...(clientLibrary && { callers: () => rslCallers(config, clientLibrary, replicas) }),
    ...(runs && { strangers: STRANGERS_IN_BYTES }),
    // Replicas that are like the original do not read all of what others write.
    encode: wireOf(application, false).write,
    lie: (random) => forgedMessage({ replicas, application, ...scenery }, random),
    atLimits: { every: FORGED_EVERY, grammar: wireOf(application, false).grammar },
    watch: () => watchGoals({ ...goalsOf(config), ...(runs && ofRecords(config)) }),
    boundaries: [
      'B6',
      ...(executesOnce(config) ? (['B7'] as const) : []),
      ...(isPromised ? (['liveness'] as const) : []),
    ],
    ...(executesOnce(config) && {
      historyRecorder: (reported) =>
        new RslHistoryRecorder(name, reported, members?.administrators),
    }),
    // Where counters come to their end, the theorem promises nothing.
    ...(isPromised && {
      expect: (states: readonly ProtocolReplica[]) =>
        expectReply(name, clientNamed(1), states, runs ? RUNNING : {}),
    }),
    never: impossible(config),
    clauses: clausesFor(config),
    showSpec: ({ executed }) => `${executed.length} executed`,
  };
}

/** Replicas of the protocol. */
export const rslProtocol = (config: RslConfig) => simulated(config, 'protocol');

/** Replicas that run; durable ones on machines that lose power. */
export const rslHosts = (config: RslConfig) => runningHosts(simulated(config, 'impl'));

/** The actions that need a request that only reads. */
const READS = [
  receiveRead(counter),
  startRound,
  confirm,
  collectConfirmation,
  answerReads(counter),
  giveUpReads,
];

/** The actions that need votes that go to the leader only. */
const TOLD = [learnAccepted, hearChosen, tellChosen].map(({ name }) => name);

/** What this configuration cannot have. */
export function impossible(config: RslConfig): readonly string[] {
  const { replicas, parameters } = config;
  const { compatible, maxLogLength } = parameters;
  return [
    // One replica needs no state transfer, and counts the only vote.
    ...(replicas === 1
      ? [
          ...LINK_FAULTS,
          ...TOLD,
          supplyState.name,
          adoptState.name,
          askForState.name,
          receivePassed.name,
        ]
      : []),
    // Only the original asks all others. And a quorum of two is both, so no leader begins where the
    // other has not come yet.
    ...(replicas <= 2 || !compatible ? [requestState.name] : []),
    // In a window of one there is no operation before another.
    ...(maxLogLength === 1 ? [fillGap.name] : []),
    ...(isEachFull(parameters) ? [startBatchTimer.name] : []),
    ...(isNeverRead(config) ? READS.map(({ name }) => name) : []),
    // Only a request of more than 128 MiB is refused there, which would take too long.
    ...(compatible ? [disabledKey(receiveRequest.name)] : []),
  ];
}

/** The earliest of a replica's timers that is still to come. */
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
