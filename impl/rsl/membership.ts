/**
 * # Membership
 *
 * Determines whose votes count, whose messages a replica accepts, and where it broadcasts. With dynamic membership,
 * this follows from the executor's configurations: the one in force and the next. A command executed as operation k
 * takes effect at operation k + `maxLogLength`, so an operation's members are known one window in advance. The derived
 * lists are recomputed when a configuration is added or takes effect, not for each message.
 *
 * A joining replica has no configuration until it adopts a snapshot. Until then it accepts messages from the replicas
 * that joined before it, broadcasts nothing, and recognises no quorum.
 *
 * A *newcomer* has joined in a change that this replica has missed. It serves only to catch up from.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { FlowControl } from '../framework/io.ts';
import { successorOf } from './ballot.ts';
import type { Request } from './batch.ts';
import {
  COMMAND_RESULTS,
  type CommandResult,
  decodeCommand,
  type MemberConfiguration,
  type MembershipCommand,
} from './configuration.ts';
import type { Constants } from './constants.ts';
import type { Ballot } from './messages.ts';

/** Enables dynamic membership. */
export interface MembershipOptions {
  /** The number of initial members. The other replicas may join later. */
  readonly founders: number;
  /** The clients that may send membership commands. */
  readonly administrators: readonly EndPoint[];
}

interface ExecutorProgress {
  readonly operationsComplete: number;
  /** The last two configurations, or the only one. Absent if membership is fixed. */
  configurations?: readonly MemberConfiguration[] | undefined;
}

export function initialConfigurations({ index }: Constants, { founders }: MembershipOptions) {
  if (index >= founders) return [];
  const voters = Array.from({ length: founders }, (_, member) => member);
  return [{ number: 0, from: 0, voters, learners: [], next: founders, file: new Uint8Array(0) }];
}

export class Membership {
  /** Endpoints by replica index. An unknown replica is an empty string. */
  readonly replicas: EndPoint[];
  /** The index of each known replica. */
  readonly indices: Map<EndPoint, number>;
  /** The recipients of a broadcast, including this replica, in index order. */
  recipients: readonly EndPoint[];
  /** The replicas whose messages are accepted, including this one, with their indices. */
  sources: ReadonlyMap<EndPoint, number>;
  /** `sources` without this replica. Starts at the next index, so that replicas spread their requests. */
  others: readonly EndPoint[];
  /** The newcomers that have sent messages, with their indices. */
  readonly newcomers = new Map<EndPoint, number>();
  readonly #constants: Constants;
  readonly #progress: ExecutorProgress;
  readonly #administrators: ReadonlySet<EndPoint>;
  readonly #flow: FlowControl;
  #members: ReadonlySet<number>;
  #inForce: MemberConfiguration | undefined;
  /** The operation at which the next configuration takes effect. */
  #nextFrom = Number.POSITIVE_INFINITY;

  constructor(
    constants: Constants,
    progress: ExecutorProgress,
    flow: FlowControl,
    members?: MembershipOptions,
  ) {
    this.#constants = constants;
    this.#progress = progress;
    this.#flow = flow;
    this.#administrators = new Set(members?.administrators);
    this.replicas = [...constants.replicas];
    this.indices = new Map(constants.places);
    this.#members = new Set(constants.replicas.keys());
    this.recipients = this.replicas;
    this.sources = this.indices;
    this.others = this.#othersOf(this.indices);
    if (members === undefined) return;
    this.adopt(initialConfigurations(constants, members));
    this.refresh();
  }

  /** Indices of the members of the current and the next configuration. */
  get members(): ReadonlySet<number> {
    return this.#members;
  }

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
  get last(): MemberConfiguration | undefined {
    return this.#progress.configurations?.at(-1);
  }

  /** Returns the configuration for an operation, or `undefined` if it is not known. */
  configurationAt(operation: number): MemberConfiguration | undefined {
    if (operation >= this.horizon) return undefined;
    const { configurations = [] } = this.#progress;
    // Search backwards: it is almost always the last one.
    for (let index = configurations.length - 1; index >= 0; index--) {
      const configuration = configurations[index];
      if (configuration !== undefined && configuration.from <= operation) return configuration;
    }
    return undefined;
  }

  /** True if these replicas are known to be a quorum for the operation. */
  isQuorum(operation: number, indices: ReadonlySet<number>): boolean {
    if (this.#progress.configurations === undefined) return indices.size >= this.#constants.quorum;
    const { voters } = this.configurationAt(operation) ?? NO_VOTERS;
    if (2 * indices.size <= voters.length) return false;
    let count = 0;
    for (const voter of voters) if (indices.has(voter)) count++;
    return 2 * count > voters.length;
  }

  /** Returns the highest checkpoint that a quorum has reached. `checkpoints` is indexed by replica. */
  quorumCheckpoint(checkpoints: readonly number[]): number {
    const latestFirst = [...checkpoints].sort((a, b) => b - a);
    if (!this.mayChange) return latestFirst[this.#constants.quorum - 1] ?? 0;
    const isReached = (operation: number): boolean => {
      const indices = [...checkpoints.keys()];
      return this.isQuorum(
        operation,
        new Set(indices.filter((member) => (checkpoints[member] ?? 0) >= operation)),
      );
    };
    return latestFirst.find(isReached) ?? 0;
  }

  /** True if the replica with this index is a former member. */
  isRemoved(member: number): boolean {
    return member < (this.last?.next ?? 0) && !this.#members.has(member);
  }

  /** Returns the index of a member or a newcomer, and records the latter. Returns `undefined` for any other sender. */
  admitForCatchUp(src: EndPoint): number | undefined {
    const member = this.sources.get(src);
    if (member !== undefined || !this.mayChange) return member;
    const index =
      this.#flow.laterMemberIndex === undefined
        ? this.indices.get(src)
        : this.#flow.laterMemberIndex(src, this.last?.number ?? 0);
    if (index === undefined || !this.#isNewcomer(index)) return undefined;
    this.newcomers.set(src, index);
    return index;
  }

  #isNewcomer(index: number): boolean {
    return index >= (this.last?.next ?? this.#constants.index + 1);
  }

  /** True if the operation precedes a configuration that is not in force yet. */
  isBeforeChange(operation: number): boolean {
    return operation < (this.last?.from ?? 0);
  }

  /** Returns the view after `view`, based on the voters that this replica knows. */
  nextView(view: Ballot): Ballot {
    const inForce = this.configurationAt(this.#progress.operationsComplete);
    if (inForce === undefined) return successorOf(view, this.#constants.replicas.length);
    const { seqno, proposer } = view;
    const later = inForce.voters.filter((member) => member > proposer);
    return later.length > 0
      ? { seqno, proposer: Math.min(...later) }
      : { seqno: seqno + 1, proposer: Math.min(...inForce.voters) };
  }

  /** Returns `undefined` unless the request is a membership command from an administrator. */
  parseCommand({ client, request }: Request): MembershipCommand | undefined {
    return this.#administrators.has(client) ? decodeCommand(request) : undefined;
  }

  /** Executes a command as part of the next operation, and returns its result. */
  applyCommand(command: MembershipCommand): CommandResult {
    const { last } = this;
    const result = last === undefined ? COMMAND_RESULTS.impossible : this.#validate(last, command);
    if (last === undefined || result !== COMMAND_RESULTS.accepted) return result;
    const { voters, learners, file } = command;
    const changed: MemberConfiguration = {
      number: last.number + 1,
      from: this.horizon,
      voters,
      learners,
      next: learners.reduce((next, member) => Math.max(next, member + 1), last.next),
      file: file.slice(), // Copy: `file` is a view of a larger receive buffer.
    };
    this.adopt([last, changed]);
    return result;
  }

  #validate(
    last: MemberConfiguration,
    { after, voters, learners }: MembershipCommand,
  ): CommandResult {
    const { operationsComplete } = this.#progress;
    if (after !== last.number) return COMMAND_RESULTS.outdated;
    if (operationsComplete < last.from) return COMMAND_RESULTS.tooSoon;
    // If the network can add peers, a joining replica need not be known in advance.
    const maxReplicas =
      this.#flow.meet === undefined ? this.replicas.length : Number.POSITIVE_INFINITY;
    const previousMembers = new Set([...last.voters, ...last.learners]);
    const joining = learners.filter((member) => member >= last.next);
    const isValid =
      voters.length > 0
      && new Set([...voters, ...learners]).size === voters.length + learners.length
      && voters.every((member) => previousMembers.has(member))
      && learners.every((member) => member >= last.next || last.learners.includes(member))
      && joining.every((member, index) => member === last.next + index && member < maxReplicas)
      && this.horizon <= this.#constants.parameters.maxInteger;
    return isValid ? COMMAND_RESULTS.accepted : COMMAND_RESULTS.impossible;
  }

  /**
   * Installs configurations from a command, a snapshot or recovery. `sources` and `recipients` change at the next
   * {@link refresh}.
   */
  adopt(configurations: readonly MemberConfiguration[]): void {
    const known = this.last?.number ?? -1;
    this.#progress.configurations = configurations;
    for (const { number, file } of configurations)
      if (number > known) this.#loadServiceFile(file, false);
    this.#nextFrom = 0;
  }

  /** Call after execution advances. Returns true if a configuration was added or has taken effect. */
  refresh(): boolean {
    if (this.#progress.operationsComplete < this.#nextFrom) return false;
    this.#recompute();
    return true;
  }

  /** Passes a service file to the network, which publishes it once it is in force, and records new replicas. */
  #loadServiceFile(file: Uint8Array, isInForce: boolean): void {
    for (const [member, replica] of this.#flow.meet?.(file, isInForce) ?? []) {
      while (this.replicas.length <= member) this.replicas.push('');
      this.replicas[member] = replica;
      this.indices.set(replica, member);
    }
  }

  #recompute(): void {
    const { operationsComplete, configurations = [] } = this.#progress;
    const { index } = this.#constants;
    const later = configurations.find(({ from }) => from > operationsComplete);
    this.#nextFrom = later?.from ?? Number.POSITIVE_INFINITY;
    const current = configurations.slice(later === undefined ? -1 : 0);
    const [inForce] = current;
    if (inForce !== undefined && inForce !== this.#inForce)
      this.#loadServiceFile(inForce.file, true);
    this.#inForce = inForce;
    this.#members = new Set(current.flatMap(({ voters, learners }) => [...voters, ...learners]));
    const known = [...this.indices].sort(([, a], [, b]) => a - b);
    const members = known.filter(([, member]) => this.#members.has(member));
    this.recipients = members.map(([replica]) => replica);
    this.sources = new Map(
      this.hasJoined ? members : known.filter(([, member]) => member <= index),
    );
    this.others = this.#othersOf(this.sources);
    for (const [replica, newcomer] of this.newcomers) {
      if (!this.#isNewcomer(newcomer)) this.newcomers.delete(replica);
    }
  }

  #othersOf(sources: ReadonlyMap<EndPoint, number>): readonly EndPoint[] {
    const { index } = this.#constants;
    const isLater = ([, member]: readonly [EndPoint, number]): boolean => member > index;
    const isEarlier = ([, member]: readonly [EndPoint, number]): boolean => member < index;
    const all = [...sources];
    return [...all.filter(isLater), ...all.filter(isEarlier)].map(([replica]) => replica);
  }
}

const NO_VOTERS: Pick<MemberConfiguration, 'voters'> = { voters: [] };
