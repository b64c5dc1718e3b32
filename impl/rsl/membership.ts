/**
 * # Members
 *
 * The members whose votes count, to which a replica listens, and to which it sends. Where members may
 * change, this follows from the configurations that the executor has come to: the one in force and the
 * next. An order that is executed as operation k counts from operation k + `maxLogLength` on, so the
 * members for an operation are known a window before. All of it is worked out when the configurations
 * change, or another one comes into force, and not for each message.
 *
 * A replica that is joining knows no configuration until it takes over a state. Until then it hears
 * those that joined before it, sends nothing, and counts nothing.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { FlowControl } from '../framework/io.ts';
import { successorOf } from './ballot.ts';
import type { Request } from './batch.ts';
import {
  ANSWERS,
  type Answer,
  type Configuration,
  type Order,
  readOrder,
} from './configuration.ts';
import type { Constants } from './constants.ts';
import type { Ballot } from './messages.ts';

/** How the members of a service may change, where they may. */
export interface Members {
  /** How many of the replicas the service began with; the others may join later. */
  readonly founders: number;
  /** The clients whose orders change the members. */
  readonly administrators: readonly EndPoint[];
}

/** What the executor has come to. */
interface Progress {
  readonly operationsComplete: number;
  /** The last two configurations, or the only one; absent where replicas are fixed. */
  configurations?: readonly Configuration[] | undefined;
}

/** The configurations with which a replica begins. */
export function firstConfigurations({ index }: Constants, { founders }: Members) {
  if (index >= founders) return [];
  const voters = Array.from({ length: founders }, (_, place) => place);
  return [{ number: 0, from: 0, voters, learners: [], next: founders, file: new Uint8Array(0) }];
}

export class Membership {
  /** Every replica that is known, by its place; empty where it is not known. */
  readonly replicas: EndPoint[];
  /** The place of each replica that is known. */
  readonly places: Map<EndPoint, number>;
  /** The replicas to which this one sends, itself included, in the order of their places. */
  spokenTo: readonly EndPoint[];
  /** The replicas to which it listens, itself included, and their places. */
  heard: ReadonlyMap<EndPoint, number>;
  /** All of these but itself, beginning with the next, so that not all ask the same one. */
  others: readonly EndPoint[];
  readonly #constants: Constants;
  readonly #progress: Progress;
  readonly #administrators: ReadonlySet<EndPoint>;
  readonly #flow: FlowControl;
  /** The places of the members, of now and soon. */
  #members: ReadonlySet<number> = new Set();
  #inForce: Configuration | undefined;
  /** The operation from which on the next configuration is in force. */
  #nextFrom = Number.POSITIVE_INFINITY;

  constructor(constants: Constants, progress: Progress, flow: FlowControl, members?: Members) {
    this.#constants = constants;
    this.#progress = progress;
    this.#flow = flow;
    this.#administrators = new Set(members?.administrators);
    this.replicas = [...constants.replicas];
    this.places = new Map(constants.places);
    this.spokenTo = this.replicas;
    this.heard = this.places;
    this.others = this.#othersOf(this.places);
    if (members === undefined) return;
    this.adopt(firstConfigurations(constants, members));
    this.noteProgress();
  }

  /** Whether members may change. */
  get mayChange(): boolean {
    return this.#progress.configurations !== undefined;
  }

  /** Whether this replica knows the members: it may lead and answer. */
  get hasJoined(): boolean {
    return this.#progress.configurations?.length !== 0;
  }

  /** Votes and promises are counted, and operations proposed, only for operations before this one. */
  get horizon(): number {
    return this.#progress.operationsComplete + this.#constants.parameters.maxLogLength;
  }

  /** The last configuration; it may not be in force yet. */
  get last(): Configuration | undefined {
    return this.#progress.configurations?.at(-1);
  }

  /** The configuration that counts for an operation, if that is known. */
  of(operation: number): Configuration | undefined {
    if (operation >= this.horizon) return undefined;
    const { configurations = [] } = this.#progress;
    // The last one nearly always is it.
    for (let index = configurations.length - 1; index >= 0; index--) {
      const configuration = configurations[index];
      if (configuration !== undefined && configuration.from <= operation) return configuration;
    }
    return undefined;
  }

  /** Whether the replicas at these places are a quorum for an operation, as far as is known. */
  isQuorum(operation: number, places: ReadonlySet<number>): boolean {
    if (this.#progress.configurations === undefined) return places.size >= this.#constants.quorum;
    const { voters } = this.of(operation) ?? NO_VOTERS;
    if (2 * places.size <= voters.length) return false;
    let count = 0;
    for (const voter of voters) if (places.has(voter)) count++;
    return 2 * count > voters.length;
  }

  /** The latest operation up to which a quorum has come, when each has come so far, by place. */
  quorumCheckpoint(checkpoints: readonly number[]): number {
    const latestFirst = [...checkpoints].sort((a, b) => b - a);
    if (!this.mayChange) return latestFirst[this.#constants.quorum - 1] ?? 0;
    const isReached = (operation: number): boolean => {
      const places = [...checkpoints.keys()];
      return this.isQuorum(
        operation,
        new Set(places.filter((place) => (checkpoints[place] ?? 0) >= operation)),
      );
    };
    return latestFirst.find(isReached) ?? 0;
  }

  /** Whether the replica at a place was a member and is none any more. */
  isRemoved(place: number): boolean {
    return place < (this.last?.next ?? 0) && !this.#members.has(place);
  }

  /** Whether an operation comes before a configuration that is not in force yet. */
  isBeforeChange(operation: number): boolean {
    return operation < (this.last?.from ?? 0);
  }

  /** The view after one, as far as this replica knows the members. */
  nextView(view: Ballot): Ballot {
    const inForce = this.of(this.#progress.operationsComplete);
    if (inForce === undefined) return successorOf(view, this.#constants.replicas.length);
    const { seqno, proposer } = view;
    const later = inForce.voters.filter((place) => place > proposer);
    return later.length > 0
      ? { seqno, proposer: Math.min(...later) }
      : { seqno: seqno + 1, proposer: Math.min(...inForce.voters) };
  }

  /** The order in a request, if its client is an administrator and it is one. */
  orderIn({ client, request }: Request): Order | undefined {
    return this.#administrators.has(client) ? readOrder(request) : undefined;
  }

  /** Executes an order as the next operation, and gives the answer to it. */
  change(order: Order): Answer {
    const { last } = this;
    const answer = last === undefined ? ANSWERS.impossible : this.#judge(last, order);
    if (last === undefined || answer !== ANSWERS.accepted) return answer;
    const { voters, learners, file } = order;
    const changed: Configuration = {
      number: last.number + 1,
      from: this.horizon,
      voters,
      learners,
      next: learners.reduce((next, place) => Math.max(next, place + 1), last.next),
      file: file.slice(), // A copy, for the request is a part of all that came with it.
    };
    this.adopt([last, changed]);
    return answer;
  }

  #judge(last: Configuration, { after, voters, learners }: Order): Answer {
    const { operationsComplete } = this.#progress;
    if (after !== last.number) return ANSWERS.outdated;
    if (operationsComplete < last.from) return ANSWERS.tooSoon;
    // Where new replicas are met, there may be more than are known.
    const most = this.#flow.meet === undefined ? this.replicas.length : Number.POSITIVE_INFINITY;
    const before = new Set([...last.voters, ...last.learners]);
    const joining = learners.filter((place) => place >= last.next);
    const isPossible =
      voters.length > 0
      && new Set([...voters, ...learners]).size === voters.length + learners.length
      && voters.every((place) => before.has(place))
      && learners.every((place) => place >= last.next || last.learners.includes(place))
      && joining.every((place, index) => place === last.next + index && place < most)
      && this.horizon <= this.#constants.parameters.maxInteger;
    return isPossible ? ANSWERS.accepted : ANSWERS.impossible;
  }

  /**
   * These are the configurations now: executed, taken over or recovered. Others are heard and spoken to
   * from the next {@link noteProgress} on.
   */
  adopt(configurations: readonly Configuration[]): void {
    const known = this.last?.number ?? -1;
    this.#progress.configurations = configurations;
    for (const { number, file } of configurations) if (number > known) this.#learnFrom(file, false);
    this.#nextFrom = 0;
  }

  /** More is executed. Says whether others count from now on, or are known to count soon. */
  noteProgress(): boolean {
    if (this.#progress.operationsComplete < this.#nextFrom) return false;
    this.#workOut();
    return true;
  }

  /** Learns from a service file where new replicas are, and has it known once it is in force. */
  #learnFrom(file: Uint8Array, isInForce: boolean): void {
    for (const [place, replica] of this.#flow.meet?.(file, isInForce) ?? []) {
      while (this.replicas.length <= place) this.replicas.push('');
      this.replicas[place] = replica;
      this.places.set(replica, place);
    }
  }

  #workOut(): void {
    const { operationsComplete, configurations = [] } = this.#progress;
    const { index } = this.#constants;
    const later = configurations.find(({ from }) => from > operationsComplete);
    this.#nextFrom = later?.from ?? Number.POSITIVE_INFINITY;
    const current = configurations.slice(later === undefined ? -1 : 0);
    const [inForce] = current;
    if (inForce !== undefined && inForce !== this.#inForce) this.#learnFrom(inForce.file, true);
    this.#inForce = inForce;
    this.#members = new Set(current.flatMap(({ voters, learners }) => [...voters, ...learners]));
    const known = [...this.places].sort(([, a], [, b]) => a - b);
    const members = known.filter(([, place]) => this.#members.has(place));
    this.spokenTo = members.map(([replica]) => replica);
    this.heard = new Map(this.hasJoined ? members : known.filter(([, place]) => place <= index));
    this.others = this.#othersOf(this.heard);
  }

  #othersOf(heard: ReadonlyMap<EndPoint, number>): readonly EndPoint[] {
    const { index } = this.#constants;
    const isLater = ([, place]: readonly [EndPoint, number]): boolean => place > index;
    const isEarlier = ([, place]: readonly [EndPoint, number]): boolean => place < index;
    const all = [...heard];
    return [...all.filter(isLater), ...all.filter(isEarlier)].map(([replica]) => replica);
  }
}

const NO_VOTERS: Pick<Configuration, 'voters'> = { voters: [] };
