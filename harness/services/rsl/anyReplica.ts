/**
 * # Running replicas in any state
 *
 * Puts running replicas into states that no behaviour need lead to: those of the systems in which
 * counterexamples to induction are looked for, which satisfy all laws. There they receive packets
 * that were sent in the same system, or that no participant sent, or act of their own accord. Of states that
 * satisfy the laws some cannot be a running replica's; those are left out.
 *
 * Most steps are taken alone, each from the same states. Others are taken in a row, for what a
 * running replica keeps besides its state must follow its state; but these only with packets that
 * were sent, since after others no law need hold.
 */

import { FREE_FLOW, type Received } from '../../../impl/framework/io.ts';
import type * as batch from '../../../impl/rsl/batch.ts';
import { batchOf } from '../../../impl/rsl/batch.ts';
import type * as impl from '../../../impl/rsl/messages.ts';
import type { Parameters } from '../../../impl/rsl/parameters.ts';
import { Replica } from '../../../impl/rsl/replica.ts';
import { RememberedReply } from '../../../impl/rsl/replyCache.ts';
import type { Batch, Message, Promise1b, Request, Votes } from '../../../protocol/rsl/messages.ts';
import type { Replica as State } from '../../../protocol/rsl/replica.ts';
import { ofBytes } from '../../../refinement/framework/byteStrings.ts';
import type { HostRefinement } from '../../../refinement/framework/hostStep.ts';
import type { Ghost } from '../../../refinement/rsl/ghost.ts';
import { type Replicated, replicaRefinement } from '../../../refinement/rsl/host.ts';
import { type Wire, wireOf } from '../../../refinement/rsl/wire.ts';
import type { Application } from '../../../spec/apps/application.ts';
import type { EndPoint, Packet } from '../../../spec/framework/environment.ts';
import type { State as Spec } from '../../../spec/replication/service.ts';
import { Induction } from '../../search/induction/induction.ts';
import type { SystemState } from '../../search/induction/systemState.ts';
import { walk } from '../../search/induction/walk.ts';
import type { ArbitraryStates, Situation } from '../../simulation/arbitraryStates.ts';
import { contentsOf } from '../../simulation/contents.ts';
import { clientInBytes, STRANGERS_IN_BYTES } from '../../simulation/names.ts';
import type { Random } from '../../simulation/random.ts';
import { forgedMessage } from './forgedMessages.ts';
import { CHANGING, rslModel, SMALL_CONFIGS, type SmallConfig } from './induction/model.ts';

/** How many steps are taken from one system, each alone, and then how many in a row. */
const ALONE = 24;
const IN_A_ROW = 32;
/** What share of the steps is with a packet; and of those that are taken alone, a made-up one. */
const RECEIVES = 0.7;
const MADE_UP = 0.5;
/** What share of made-up packets is forged. Altered ones have only the types that short behaviours send. */
const FORGED = 0.5;
/** How often, in a row, a packet arrives that was sent in it, and how often another one goes on. */
const FRESH = 0.6;
const OTHERS = 0.1;
/** What clocks read. */
const CLOCKS = [0, 1, 2, 4, 20] as const;

/** All others take proposals that say what is chosen. */
const OF_THIS_RELEASE = { ...FREE_FLOW, takesChosen: () => true };

interface SmallSystem {
  readonly config: SmallConfig;
  readonly induction: Induction<State, Message, Ghost, Spec>;
}

const known = new Map<Application, readonly SmallSystem[]>();

/** The small systems from which states are taken, as running replicas know them. */
function systemsOf(application: Application): readonly SmallSystem[] {
  const found = known.get(application);
  if (found !== undefined) return found;
  const systems = [...SMALL_CONFIGS, CHANGING].map((small) => {
    const parameters = { ...small.parameters, durable: false };
    const config = { ...small, application, parameters };
    return { config, induction: new Induction(rslModel(config)) };
  });
  known.set(application, systems);
  return systems;
}

const CLIENTS = [clientInBytes(1), clientInBytes(2)] as const;

/** The names of participants where names are bytes. */
const NAMES: ReadonlyMap<EndPoint, EndPoint> = new Map([
  ['a', 'a0'],
  ['b', 'b0'],
  ['c', 'c0'],
  ['x', CLIENTS[0]],
  ['y', CLIENTS[1]],
  ['mallory', STRANGERS_IN_BYTES[0] ?? ''],
]);

/** Some steps of running replicas of one of those systems, from one system. */
export function anyReplicas(
  service: Replicated,
  random: Random,
): ArbitraryStates<Replica, State, Message> {
  const { config, induction } = random.pick(systemsOf(service.application));
  const states = walk(induction, random);
  // The first one was reached by a behaviour.
  states.next();
  const system = renamed(states.next().value);
  const parameters: Parameters = config.parameters;
  const replicas = config.replicas.map(nameInBytes);
  const refinement = replicaRefinement(service, replicas, parameters, renamed(config.members));
  // Replicas that are like the original do not read all of what others write.
  const wire = wireOf(service.application, false);
  const start = { system, refinement, service, parameters, names: replicas, wire };
  const anything = () => {
    const { altered } = induction;
    const packet = renamed(altered.packet(altered.draw(random), random));
    if (!random.happens(FORGED)) return packet;
    const scenery = { replicas, application: service.application, clients: CLIENTS, inBytes: true };
    return { ...packet, src: random.pick(replicas), msg: forgedMessage(scenery, random) };
  };
  return { refinement, situations: situationsIn(start, anything, random) };
}

interface Start {
  readonly system: SystemState<State, Message>;
  readonly refinement: HostRefinement<Replica, State, Message>;
  readonly service: Replicated;
  readonly parameters: Parameters;
  readonly names: readonly EndPoint[];
  readonly wire: Wire;
}

function* situationsIn(
  start: Start,
  anything: () => Packet<Message>,
  random: Random,
): Iterable<Situation<Replica, State, Message>> {
  const { system, names } = start;
  for (let step = 0; step < ALONE; step++) {
    const steps = new Continuation(start);
    const place = random.below(system.hosts.length);
    const arriving = random.happens(MADE_UP) ? [anything()] : steps.sentTo(names[place]);
    yield* steps.go(place, arriving, random);
  }
  const steps = new Continuation(start);
  let place = random.below(system.hosts.length);
  for (let step = 0; step < IN_A_ROW; step++) {
    if (random.happens(OTHERS)) place = random.below(system.hosts.length);
    const fresh = random.happens(FRESH) ? steps.takeFresh(random) : undefined;
    if (fresh === undefined) yield* steps.go(place, steps.sentTo(names[place]), random);
    else yield* steps.go(names.indexOf(fresh.dst), [fresh], random);
  }
}

interface RunningState {
  readonly impl: Replica;
  readonly state: State;
}

/** Steps from one system. */
class Continuation {
  readonly #start: Start;
  readonly #fresh: Packet<Message>[] = [];
  /** Those that have come on; nothing for a state that cannot be a running replica's. */
  readonly #replicas = new Map<number, RunningState | undefined>();

  constructor(start: Start) {
    this.#start = start;
  }

  sentTo(name: EndPoint | undefined): readonly Packet<Message>[] {
    return this.#start.system.sent.filter(({ dst }) => dst === name);
  }

  /** One of the packets that replicas have sent one another since, which comes only once. */
  takeFresh(random: Random): Packet<Message> | undefined {
    return this.#fresh.splice(random.below(this.#fresh.length), 1)[0];
  }

  /** A replica takes a step, if it can be one that runs: perhaps with one of these packets. */
  *go(
    place: number,
    arriving: readonly Packet<Message>[],
    random: Random,
  ): Iterable<Situation<Replica, State, Message>> {
    if (!this.#replicas.has(place)) this.#replicas.set(place, this.#enter(place));
    const found = this.#replicas.get(place);
    if (found === undefined) return;
    const said = arriving.filter(({ msg }) => msg.type !== 'invalid');
    const packet = random.happens(RECEIVES) ? someOf(said, random) : undefined;
    yield {
      ...found,
      host: place,
      packet: packet && this.#written(packet),
      clock: random.pick(CLOCKS),
      passed: ({ state, sends }) => {
        this.#replicas.set(place, { ...found, state });
        this.#fresh.push(...sends.filter(({ dst }) => this.#start.names.includes(dst)));
      },
    };
  }

  /** Nothing for a made-up packet that cannot be written. */
  #written({ src, msg }: Packet<Message>): Received | undefined {
    try {
      return { src, bytes: this.#start.wire.write(msg) };
    } catch {
      return undefined;
    }
  }

  #enter(place: number): RunningState | undefined {
    const { system, refinement, service, parameters } = this.#start;
    const state = system.hosts[place] as State;
    const impl = replicaIn(state, service, parameters);
    return refinement.compare(impl, state) === undefined ? { impl, state } : undefined;
  }
}

/** One of these packets, if there is one, of each type as often as of any other. */
function someOf(packets: readonly Packet<Message>[], random: Random): Packet<Message> | undefined {
  if (packets.length === 0) return undefined;
  const type = random.pick([...new Set(packets.map(({ msg }) => msg.type))]);
  return random.pick(packets.filter(({ msg }) => msg.type === type));
}

const nameInBytes = (name: EndPoint): EndPoint => NAMES.get(name) ?? name;

/** The same data, with names that are bytes. */
function renamed<T>(data: T): T {
  if (typeof data === 'string') return nameInBytes(data) as T;
  const contents = contentsOf(data);
  if (contents === undefined) return data;
  return contents.make(contents.entries.map(([key, part]) => [renamed(key), renamed(part)])) as T;
}

/**
 * A replica that runs, of which a state of the protocol is the abstraction. It is what a replica could be
 * that has come there; of one that could not, what a running replica derives may not fit.
 */
export function replicaIn(
  state: State,
  { service, application }: Replicated,
  parameters: Parameters,
): Replica {
  const { me, replicas, members } = state.constants;
  const r = new Replica(me, replicas, parameters, service, { flow: OF_THIS_RELEASE, members });
  r.nextHeartbeat = state.nextHeartbeat;
  Object.assign(r.retry, state.retry);
  putProposer(r, state);
  putElection(r, state);
  putAcceptor(r, state);
  const { learner, executor } = state;
  r.learner.maxBallotSeen = learner.maxBallotSeen;
  r.learner.chosen = learner.chosen;
  for (const [operation, { voters, batch }] of learner.tallies) {
    // A running replica forgets what is executed, and does not look for it any more.
    if (operation < executor.operationsComplete) continue;
    r.learner.tallies.set(operation, { voters: new Set(voters), batch: running(batch) });
  }
  r.executor.app = service.deserialize(ofBytes(application.serialize(executor.app)));
  r.executor.operationsComplete = executor.operationsComplete;
  r.executor.maxBallotReflected = executor.maxBallotReflected;
  if (executor.configurations !== undefined) {
    r.membership.adopt(executor.configurations.map((one) => ({ ...one, file: ofBytes(one.file) })));
    r.noteProgress();
  }
  for (const [client, { seqno, reply }] of executor.replyCache) {
    const told = typeof reply === 'number' ? reply : ofBytes(reply);
    r.executor.replyCache.set(client, new RememberedReply(seqno, told));
  }
  putReads(r, state);
  const { decided } = executor;
  r.executor.decided = decided && { ballot: decided.ballot, batch: running(decided.batch) };
  return r;
}

function putProposer({ proposer: p }: Replica, { constants, proposer, executor }: State): void {
  p.phase = proposer.phase;
  p.maxBallotSent1a = proposer.maxBallotSent1a;
  p.nextOperation = proposer.nextOperation;
  p.batchDeadline = proposer.batchDeadline;
  p.toldChosen = proposer.toldChosen;
  p.isBrief = !constants.parameters.compatible;
  for (const request of proposer.requestQueue) p.requestQueue.push(asked(request));
  for (const [src, msg] of proposer.received1bs) {
    p.keepPromise(src, constants.replicas.indexOf(src), promised(msg));
  }
  for (const [client, seqno] of proposer.highestRequested) p.highestRequested.set(client, seqno);
  for (const [operation, batch] of proposer.proposed) {
    p.noteProposed(operation, running(batch), executor.operationsComplete);
  }
}

function putElection({ election: e }: Replica, { election }: State): void {
  e.view = election.view;
  e.epochEnd = election.epochEnd;
  e.epochLength = election.epochLength;
  for (const suspector of election.suspectors) e.suspectors.add(suspector);
  for (const request of election.receivedEarlier) e.waiting.add(asked(request));
  e.waiting.startEpoch();
  for (const request of election.receivedThisEpoch) e.waiting.add(asked(request));
}

function putAcceptor({ acceptor: a }: Replica, { acceptor }: State): void {
  a.truncateLog(acceptor.logTruncationPoint);
  for (const [operation, { ballot, batch }] of acceptor.votes) {
    a.record(operation, ballot, running(batch));
  }
  a.maxBallot = acceptor.maxBallot;
  for (const [place, checkpoint] of acceptor.lastCheckpointed.entries()) {
    a.noteCheckpoint(place, checkpoint);
  }
}

function putReads({ reads: r }: Replica, { reads }: State): void {
  const { round, waiting, rounds } = reads;
  for (const read of round?.reads ?? []) r.add(asked(read));
  if (round !== undefined) {
    const { ballot, operation, deadline, confirmedBy } = round;
    r.start({ ballot, operation, deadline });
    for (const place of confirmedBy) r.round?.confirmedBy.add(place);
  }
  for (const read of waiting) r.add(asked(read));
  r.rounds = rounds;
}

const asked = ({ client, seqno, request }: Request): batch.Request => ({
  client,
  seqno,
  request: ofBytes(request),
});

const running = (batch: Batch): batch.Batch => batchOf(batch.map(asked));

const promised = ({ ballot, logTruncationPoint, votes }: Promise1b): impl.Promise1b => ({
  type: '1b',
  ballot,
  logTruncationPoint,
  votes: runningVotes(votes),
});

const runningVotes = (votes: Votes): impl.Promise1b['votes'] =>
  [...votes]
    .sort(([a], [b]) => a - b)
    .map(([operation, { ballot, batch }]) => [operation, { ballot, batch: running(batch) }]);
