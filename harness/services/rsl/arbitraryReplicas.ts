/**
 * # Implementation replicas in arbitrary states
 *
 * Puts replicas into states that satisfy all invariants but need not be reachable. The states come from the search for
 * counterexamples to induction. A replica then receives a packet that was sent in that state, receives a synthetic
 * packet, or takes a spontaneous step. States that the implementation cannot represent are skipped.
 *
 * Independent steps all start from the same state. Consecutive steps check that a replica's derived data stays
 * consistent with its state. They use only packets that were really sent, because a synthetic packet may break the
 * invariants.
 */

import type { ReceivedPacket } from '../../../impl/framework/io.ts';
import type * as batch from '../../../impl/rsl/batch.ts';
import { batchOf } from '../../../impl/rsl/batch.ts';
import type * as impl from '../../../impl/rsl/messages.ts';
import type { Parameters } from '../../../impl/rsl/parameters.ts';
import { Replica } from '../../../impl/rsl/replica.ts';
import { EncodedReply } from '../../../impl/rsl/replyCache.ts';
import type { Decision } from '../../../protocol/rsl/catchUp.ts';
import type { Batch, Message, Promise1b, Request, Votes } from '../../../protocol/rsl/messages.ts';
import type { Replica as State } from '../../../protocol/rsl/replica.ts';
import { ofBytes } from '../../../refinement/framework/byteStrings.ts';
import type { HostRefinement } from '../../../refinement/framework/hostStep.ts';
import type { RslGhost } from '../../../refinement/rsl/ghost.ts';
import { type ReplicatedApplication, replicaRefinement } from '../../../refinement/rsl/host.ts';
import { type RslWireFormat, wireOf } from '../../../refinement/rsl/wire.ts';
import type { Application } from '../../../spec/apps/application.ts';
import type { EndPoint, Packet } from '../../../spec/framework/environment.ts';
import type { State as Spec } from '../../../spec/replication/service.ts';
import { Induction } from '../../induction/induction.ts';
import type { InductionState } from '../../induction/systemState.ts';
import { walk } from '../../induction/walk.ts';
import type { ArbitraryStates, StepSetup } from '../../simulator/hosts/arbitraryStates.ts';
import { contentsOf } from '../../simulator/mutation/contents.ts';
import { HEX_STRANGERS, hexClientName } from '../../simulator/names.ts';
import type { Random } from '../../simulator/random.ts';
import { forgedMessage } from './forgedMessages.ts';
import { MEMBERSHIP_CONFIG, rslModel, SMALL_CONFIGS, type SmallConfig } from './induction/model.ts';

/** The number of steps of each kind from one global state. */
const INDEPENDENT_STEPS = 24;
const CONSECUTIVE_STEPS = 32;
/** The probabilities that a step receives a packet, and that the packet of an independent step is synthetic. */
const RECEIVE_RATE = 0.7;
const SYNTHETIC_RATE = 0.5;
/**
 * The share of synthetic packets that are forged. The rest are altered packets, of the types that short behaviours
 * send.
 */
const FORGED_RATE = 0.5;
/** For consecutive steps: the probabilities of delivering a newly sent packet, and of switching to another replica. */
const FRESH_PACKET_RATE = 0.6;
const SWITCH_HOST_RATE = 0.1;
/** The possible clock readings. */
const CLOCKS = [0, 1, 2, 4, 20] as const;

interface SmallSystem {
  readonly config: SmallConfig;
  readonly induction: Induction<State, Message, RslGhost, Spec>;
}

const systemCache = new Map<Application, readonly SmallSystem[]>();

/** The small systems that supply the states, cached per application. */
function systemsOf(application: Application): readonly SmallSystem[] {
  const cached = systemCache.get(application);
  if (cached !== undefined) return cached;
  const systems = [...SMALL_CONFIGS, MEMBERSHIP_CONFIG].map((small) => {
    const parameters = { ...small.parameters, durable: false };
    const config = { ...small, application, parameters };
    return { config, induction: new Induction(rslModel(config)) };
  });
  systemCache.set(application, systems);
  return systems;
}

const CLIENTS = [hexClientName(1), hexClientName(2)] as const;

/** Maps the model's participant names to the hexadecimal names that the implementation uses. */
const NAMES: ReadonlyMap<EndPoint, EndPoint> = new Map([
  ['a', 'a0'],
  ['b', 'b0'],
  ['c', 'c0'],
  ['x', CLIENTS[0]],
  ['y', CLIENTS[1]],
  ['mallory', HEX_STRANGERS[0] ?? ''],
]);

/** Generates steps of implementation replicas from one arbitrary global state. */
export function arbitraryReplicas(
  service: ReplicatedApplication,
  random: Random,
): ArbitraryStates<Replica, State, Message> {
  const { config, induction } = random.pick(systemsOf(service.application));
  const states = walk(induction, random);
  // Skip the first state, which a behaviour has reached.
  states.next();
  const system = withByteNames(states.next().value);
  const parameters: Parameters = config.parameters;
  const replicas = config.replicas.map(nameInBytes);
  const refinement = replicaRefinement(
    service,
    replicas,
    parameters,
    withByteNames(config.members),
  );
  // The compatible wire format cannot represent every message.
  const wire = wireOf(service.application, false);
  const start = { system, refinement, service, parameters, names: replicas, wire };
  const syntheticPacket = () => {
    const { mutator } = induction;
    const packet = withByteNames(mutator.mutatePacket(mutator.randomPacket(random), random));
    if (!random.happens(FORGED_RATE)) return packet;
    const context = { replicas, application: service.application, clients: CLIENTS, inBytes: true };
    return { ...packet, src: random.pick(replicas), msg: forgedMessage(context, random) };
  };
  return { refinement, situations: situationsIn(start, syntheticPacket, random) };
}

interface StartState {
  readonly system: InductionState<State, Message>;
  readonly refinement: HostRefinement<Replica, State, Message>;
  readonly service: ReplicatedApplication;
  readonly parameters: Parameters;
  readonly names: readonly EndPoint[];
  readonly wire: RslWireFormat;
}

function* situationsIn(
  start: StartState,
  syntheticPacket: () => Packet<Message>,
  random: Random,
): Iterable<StepSetup<Replica, State, Message>> {
  const { system, names } = start;
  for (let step = 0; step < INDEPENDENT_STEPS; step++) {
    const steps = new Continuation(start);
    const index = random.below(system.hosts.length);
    const candidates = random.happens(SYNTHETIC_RATE)
      ? [syntheticPacket()]
      : steps.sentTo(names[index]);
    yield* steps.step(index, candidates, random);
  }
  const steps = new Continuation(start);
  let index = random.below(system.hosts.length);
  for (let step = 0; step < CONSECUTIVE_STEPS; step++) {
    if (random.happens(SWITCH_HOST_RATE)) index = random.below(system.hosts.length);
    const fresh = random.happens(FRESH_PACKET_RATE) ? steps.takeFresh(random) : undefined;
    if (fresh === undefined) yield* steps.step(index, steps.sentTo(names[index]), random);
    else yield* steps.step(names.indexOf(fresh.dst), [fresh], random);
  }
}

interface ReplicaPair {
  readonly impl: Replica;
  readonly state: State;
}

/** A sequence of steps from one global state. */
class Continuation {
  readonly #start: StartState;
  readonly #fresh: Packet<Message>[] = [];
  /** The replicas instantiated so far; `undefined` if the implementation cannot represent the state. */
  readonly #replicas = new Map<number, ReplicaPair | undefined>();

  constructor(start: StartState) {
    this.#start = start;
  }

  sentTo(name: EndPoint | undefined): readonly Packet<Message>[] {
    return this.#start.system.sent.filter(({ dst }) => dst === name);
  }

  /** Removes and returns one of the packets that replicas sent to each other during this sequence. */
  takeFresh(random: Random): Packet<Message> | undefined {
    return this.#fresh.splice(random.below(this.#fresh.length), 1)[0];
  }

  /** Yields a step of a replica, if it can be instantiated. The step may receive one of the candidates. */
  *step(
    index: number,
    candidates: readonly Packet<Message>[],
    random: Random,
  ): Iterable<StepSetup<Replica, State, Message>> {
    if (!this.#replicas.has(index)) this.#replicas.set(index, this.#instantiate(index));
    const replica = this.#replicas.get(index);
    if (replica === undefined) return;
    const valid = candidates.filter(({ msg }) => msg.type !== 'invalid');
    const packet = random.happens(RECEIVE_RATE) ? pickPacket(valid, random) : undefined;
    yield {
      ...replica,
      host: index,
      packet: packet && this.#encode(packet),
      clock: random.pick(CLOCKS),
      passed: ({ state, sends }) => {
        this.#replicas.set(index, { ...replica, state });
        this.#fresh.push(...sends.filter(({ dst }) => this.#start.names.includes(dst)));
      },
    };
  }

  /** Returns `undefined` for a synthetic packet that cannot be encoded. */
  #encode({ src, msg }: Packet<Message>): ReceivedPacket | undefined {
    try {
      return { src, bytes: this.#start.wire.write(msg) };
    } catch {
      return undefined;
    }
  }

  #instantiate(index: number): ReplicaPair | undefined {
    const { system, refinement, service, parameters } = this.#start;
    const state = system.hosts[index] as State;
    const impl = replicaFromState(state, service, parameters);
    return refinement.compare(impl, state) === undefined ? { impl, state } : undefined;
  }
}

/** Picks a packet, with equal probability for each message type. */
function pickPacket(
  packets: readonly Packet<Message>[],
  random: Random,
): Packet<Message> | undefined {
  if (packets.length === 0) return undefined;
  const type = random.pick([...new Set(packets.map(({ msg }) => msg.type))]);
  return random.pick(packets.filter(({ msg }) => msg.type === type));
}

const nameInBytes = (name: EndPoint): EndPoint => NAMES.get(name) ?? name;

/** Deeply copies the data, translating participant names with `NAMES`. */
function withByteNames<T>(data: T): T {
  if (typeof data === 'string') return nameInBytes(data) as T;
  const contents = contentsOf(data);
  if (contents === undefined) return data;
  return contents.make(
    contents.entries.map(([key, part]) => [withByteNames(key), withByteNames(part)]),
  ) as T;
}

/**
 * Builds an implementation replica whose abstraction is the given protocol state. If that state is unreachable, the
 * replica's derived data may be inconsistent.
 */
export function replicaFromState(
  state: State,
  { service, application }: ReplicatedApplication,
  parameters: Parameters,
): Replica {
  const { me, replicas, members } = state.constants;
  const r = new Replica(me, replicas, parameters, service, { members });
  r.nextHeartbeat = state.nextHeartbeat;
  Object.assign(r.retry, state.retry);
  loadProposer(r, state);
  loadElection(r, state);
  loadAcceptor(r, state);
  const { learner, executor } = state;
  r.learner.maxBallotSeen = learner.maxBallotSeen;
  r.learner.chosen = learner.chosen;
  for (const [operation, { voters, batch }] of learner.tallies) {
    // The implementation drops the tallies of executed operations and never reads them again.
    if (operation < executor.operationsComplete) continue;
    r.learner.tallies.set(operation, { voters: new Set(voters), batch: toImplBatch(batch) });
  }
  r.executor.app = service.deserialize(ofBytes(application.serialize(executor.app)));
  r.executor.operationsComplete = executor.operationsComplete;
  r.executor.maxBallotReflected = executor.maxBallotReflected;
  if (executor.configurations !== undefined) {
    r.membership.adopt(
      executor.configurations.map((configuration) => ({
        ...configuration,
        file: ofBytes(configuration.file),
      })),
    );
    r.noteProgress();
  }
  for (const [client, { seqno, reply }] of executor.replyCache) {
    const cached = typeof reply === 'number' ? reply : ofBytes(reply);
    r.executor.replyCache.set(client, new EncodedReply(seqno, cached));
  }
  loadReads(r, state);
  loadCatchUp(r, state);
  const { decided } = executor;
  r.executor.decided = decided && { ballot: decided.ballot, batch: toImplBatch(decided.batch) };
  return r;
}

function loadProposer({ proposer: p }: Replica, { constants, proposer, executor }: State): void {
  p.phase = proposer.phase;
  p.maxBallotSent1a = proposer.maxBallotSent1a;
  p.nextOperation = proposer.nextOperation;
  p.batchDeadline = proposer.batchDeadline;
  p.toldChosen = proposer.toldChosen;
  p.usesDirectVotes = !constants.parameters.compatible;
  for (const request of proposer.requestQueue) p.requestQueue.push(toImplRequest(request));
  for (const [src, msg] of proposer.received1bs) {
    p.recordPromise(src, constants.replicas.indexOf(src), toImplPromise(msg));
  }
  for (const [client, seqno] of proposer.highestRequested) p.highestRequested.set(client, seqno);
  for (const [operation, batch] of proposer.proposed) {
    p.onProposed(operation, toImplBatch(batch), executor.operationsComplete);
  }
}

function loadElection({ election: e }: Replica, { election, constants }: State): void {
  e.isOverdue = election.suspectors.has(constants.index);
  e.view = election.view;
  e.epochEnd = election.epochEnd;
  e.epochLength = election.epochLength;
  for (const suspector of election.suspectors) e.suspectors.add(suspector);
  for (const request of election.receivedEarlier) e.waiting.add(toImplRequest(request));
  e.waiting.startEpoch();
  for (const request of election.receivedThisEpoch) e.waiting.add(toImplRequest(request));
}

function loadAcceptor({ acceptor: a }: Replica, { acceptor }: State): void {
  a.truncateLog(acceptor.logTruncationPoint);
  for (const [operation, { ballot, batch }] of acceptor.votes) {
    a.recordVote(operation, ballot, toImplBatch(batch));
  }
  a.maxBallot = acceptor.maxBallot;
  for (const [index, checkpoint] of acceptor.lastCheckpointed.entries()) {
    a.recordCheckpoint(index, checkpoint);
  }
}

function loadCatchUp(
  { catchUp: c, forwarding }: Replica,
  { catchUp, executor, forwarded }: State,
): void {
  const toImpl = (decision: Decision) => ({ ...decision, batch: toImplBatch(decision.batch) });
  // The implementation's log has no gaps, and ends with the last executed operation.
  const first = executor.operationsComplete - catchUp.log.length;
  for (const [offset, decision] of catchUp.log.entries()) {
    if (decision.operation === first + offset) c.onExecuted(toImpl(decision), 0);
  }
  c.onFetched(catchUp.fetched.map(toImpl));
  c.graceBytes = catchUp.graceBytes;
  for (const [client, seqno] of forwarded) forwarding.forwarded.set(client, seqno);
}

function loadReads({ reads: r }: Replica, { reads }: State): void {
  const { round, waiting, rounds } = reads;
  for (const read of round?.reads ?? []) r.add(toImplRequest(read));
  if (round !== undefined) {
    const { ballot, operation, deadline, confirmedBy } = round;
    r.start({ ballot, operation, deadline });
    for (const index of confirmedBy) r.round?.confirmedBy.add(index);
  }
  for (const read of waiting) r.add(toImplRequest(read));
  r.rounds = rounds;
}

const toImplRequest = ({ client, seqno, request }: Request): batch.Request => ({
  client,
  seqno,
  request: ofBytes(request),
});

const toImplBatch = (batch: Batch): batch.Batch => batchOf(batch.map(toImplRequest));

const toImplPromise = ({ ballot, logTruncationPoint, votes }: Promise1b): impl.Promise1b => ({
  type: '1b',
  ballot,
  logTruncationPoint,
  votes: toImplVotes(votes),
});

const toImplVotes = (votes: Votes): impl.Promise1b['votes'] =>
  [...votes]
    .sort(([a], [b]) => a - b)
    .map(([operation, { ballot, batch }]) => [operation, { ballot, batch: toImplBatch(batch) }]);
