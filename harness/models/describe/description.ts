/**
 * # How to describe a system
 *
 * A system is a set of hosts that exchange messages, by default over a network that may lose, delay, duplicate and
 * reorder them. All hosts run the same program, or each runs the program of its role. The description holds everything
 * that is needed to check the system. `messages`, `initial`, `actions` and `on` define its behaviour; `spec`,
 * `invariants` or `clients` define its safety properties. All other parts are optional.
 *
 * Write the parts in the order in which they are declared here. The compiler infers the types of later parts from
 * earlier ones, so no annotations are needed.
 */
import type { RunningHost } from '../../../impl/framework/runningHost.ts';
import type {
  Chooser,
  Configuration,
  HostHandlers,
  InitialMustComeBeforeActions,
  Place,
  RoleNames,
  SettingsTable,
  SharedDefinition,
} from '../../../protocol/framework/described/handlers.ts';
import type { NetworkModel } from '../../../protocol/framework/described/network.ts';
import type { HistoryVariable } from '../../../refinement/framework/historyVariable.ts';
import type {
  Checks,
  HostSnapshot,
  SystemSnapshot,
  ViewSpec,
} from '../../../refinement/framework/viewRefinement.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import type { MessageOf, Messages } from '../../../spec/framework/support/messages.ts';

/**
 * The external users of the system. Each client has one request outstanding, and retries it until it is answered. A
 * call ends when its first reply is sent. If it has changed the machine's state, further replies must be the same.
 */
export interface Clients<M, Request extends MessageOf<M>, Register> {
  /** The number of clients. Default: 2. */
  readonly count?: number;
  /**
   * The message types that hosts accept from clients. Default: all. A client can then send messages meant only for
   * hosts to send, so handlers must check `from`.
   */
  readonly sends?: readonly (keyof M)[];
  /** Generates a client's next request from `{ id, choose }`. `id` is unique among the requests of that client. */
  request(client: {
    readonly id: number;
    choose<const Option>(options: readonly Option[]): Option;
  }): Request;
  /** Whether a message answers a request. */
  answers(message: MessageOf<M>, request: NoInfer<Request>): boolean;
  /**
   * The sequential specification: a single state machine that never fails. The clients' history must be linearizable
   * with respect to it.
   */
  readonly machine: {
    /** The machine's initial state. */
    readonly initial: Register;
    /** Returns the next `state` and the `reply`. */
    handle(
      state: NoInfer<Register>,
      request: NoInfer<Request>,
    ): { readonly state: NoInfer<Register>; readonly reply: MessageOf<M> };
  };
}

/** The state that an implementation exposes: its own kind, or else the description's. */
type OwnState<Own, State> = [Own] extends [never] ? State : Own;

/** A state that a function returns: any value until `initial` has been inferred. */
type Returned<State> = [State] extends [never] ? unknown : State;

/** The fields of all roles, where `keyof` has only those that they share. */
type FieldOfAny<State> = State extends unknown ? keyof State & string : never;

/**
 * Executable hosts. Each of their steps must refine the description: it has the effect of zero or more of its steps,
 * and differs from them only as the description's network and clocks allow. `--level protocol` checks the description
 * alone.
 */
export interface Implementation<
  M,
  State,
  S,
  Running extends RunningHost,
  RoleContext = unknown,
  Own = never,
> {
  /**
   * Maps the result of `state` to the description's state, if they differ. `before` is the description's state before
   * the step or the crash, from which it can take what the host has discarded, such as the start of a log. Only
   * checkers call it. Write it first, and declare the type of `state`.
   */
  toModel?(state: Own, before: NoInfer<State>): NoInfer<Returned<State>>;
  /**
   * Creates a host. `context` has `me`, `hosts`, `others`, `next`, `settings`, `roles` and `choose`, which returns the
   * choices that `initial` made; on real servers, the first options. After a restart, `recovered` holds the `durable`
   * fields. It is undefined at the first start, and if the host stopped before it had done anything.
   */
  create(
    context: Place<S> & Chooser & RoleContext,
    recovered?: Partial<NoInfer<OwnState<Own, State>>>,
  ): Running;
  /**
   * Returns a running host's state as plain data: that of the description, unless there is `toModel`. After each step
   * the `durable` fields are compared with those on disk. For a large collection this is much faster if its values are
   * deeply frozen (`Object.freeze`).
   */
  state(host: NoInfer<Running>): OwnState<NoInfer<Own>, Returned<State>>;
  /** The fields of `state` that a host stores. Default, without `toModel`: the description's `durable`. */
  readonly durable?: readonly NoInfer<
    FieldOfAny<OwnState<Own, State>> | (keyof OwnState<Own, State> & string)
  >[];
  /**
   * By message type, timer or action: `true` forbids omissions, and `false` accepts all. A list means `true` for each.
   * A host must send and handle an exact type when the description does, and fire an exact timer neither early nor
   * after twice its duration. By default a timer must not stay overdue, and no omission may force a client to retry.
   * For example, `{ commit: true, sweep: false }`.
   */
  readonly exact?: readonly string[] | Readonly<Record<string, boolean>>;
  /** Encodes a message in your own wire format, which clients then use too. Needs `decode`. */
  encode?(message: MessageOf<M>): Uint8Array;
  /**
   * Decodes a message, and returns `undefined` for invalid bytes. With `encode`, it defines the wire format, and may
   * also throw. Alone, it is the host's own parser for the format of {@link encode}, and is compared with ours.
   */
  decode?(bytes: Uint8Array): MessageOf<M> | undefined;
}

/**
 * The failures that a system is designed to survive. All checkers inject only those, and repeat the assumption in their
 * verdicts. With `mayCrash` or `restarts`, a check in which no host ever crashes is NOT GREEN.
 */
export interface FailureModel<State, Snapshot> {
  /**
   * Conditions on `(host, snapshot)`, each named by a sentence, or one function. A host may crash only if all hold in
   * the state before the crash. Default: at any time.
   */
  readonly mayCrash?:
    | Checks<[host: HostSnapshot<State>, snapshot: Snapshot]>
    | ((host: HostSnapshot<State>, snapshot: Snapshot) => boolean);
  /** The maximum number of restarts in a behaviour, of all hosts together. Default: no limit. */
  readonly restarts?: number;
  /**
   * The hosts that may die at any moment and stay down, with or without `durable`: their maximum number, that of each
   * role, or a condition on `(down, snapshot)` that holds after each death. Liveness must hold without them. A role that
   * is not named stays up. Default: campaigns try a minority of three or more hosts, and a stall is NOT GREEN.
   */
  readonly staysDown?:
    | DownCount
    | Readonly<Record<string, DownCount>>
    | ((down: readonly HostSnapshot<State>[], snapshot: Snapshot) => boolean);
}

/** A number of hosts, or fewer than half of them. */
export type DownCount = number | 'minority';

/** What liveness properties get besides the {@link SystemSnapshot}. */
export interface LiveHosts<State> {
  /** Those of `hosts` that do not stay down. */
  readonly live: readonly HostSnapshot<State>[];
}

/** Whenever `when` holds, `later` holds then or afterwards. */
export interface LeadsTo<Snapshot> {
  /** A condition, or the keys for which one holds, such as names of hosts or ids of requests. */
  when(snapshot: Snapshot): boolean | readonly (string | number)[];
  /** Must become true for each key. That is not required once a host with that name has died or restarted. */
  later(now: Snapshot, key: string | number): boolean;
}

type LiveSnapshot<State, S> = SystemSnapshot<State, S> & LiveHosts<State>;

/** Adds `ghost` to the snapshots of a description that has one. */
type WithGhost<Ghost> = NoInfer<unknown extends Ghost ? unknown : { readonly ghost: Ghost }>;

/**
 * The parts common to all descriptions. With roles, `RoleContext` adds the host names of each role, and `RoleStates`
 * their states.
 */
export interface CommonDescription<
  M extends Messages,
  State,
  S extends SettingsTable,
  View,
  Request extends MessageOf<M>,
  Register,
  Running extends RunningHost,
  RoleContext = unknown,
  RoleStates = unknown,
  Ghost = unknown,
  Own = never,
> extends SharedDefinition<M, S> {
  /**
   * What reports and servers call the system.
   * @example name: 'election'
   */
  readonly name: string;
  /**
   * A short summary of the system.
   * @example about: 'hosts elect a leader for each term'
   */
  readonly about?: string;
  /**
   * Settings that checks do not vary: they keep their first value unless the user overrides it.
   * @example onlyIfAsked: ['quorum']
   */
  readonly onlyIfAsked?: readonly (keyof S)[];
  /**
   * The guarantees of the network between hosts, or a function of `hosts` and `settings` that returns them. Messages of
   * clients are always lossy.
   *
   * | network | a message arrives | order |
   * | --- | --- | --- |
   * | `'lossy'`, the default | late, several times, or never | any |
   * | `'reliable'` | exactly once, also at a host that was down | any |
   * | `'in order'` | at most once, as over TCP connections that break unnoticed | FIFO for each pair |
   * | `['reliable', 'in order']` | exactly once | FIFO for each pair |
   * @example network: 'reliable'
   */
  readonly network?: NetworkModel | ((configuration: Configuration<S>) => NetworkModel);

  /**
   * Ghost state: one history variable for the whole system, which checks read as `ghost` in their snapshot. Handlers
   * cannot read it, and restarts do not reset it. `induction` does not support it, and `data verify` skips the
   * invariants that read it. See {@link HistoryVariable}.
   *
   * @example
   * ghost: {
   *   initial: () => new Set<number>(),
   *   sent: (terms, { msg }) => (msg.type === 'vote' ? new Set(terms).add(msg.term) : terms),
   * }
   */
  readonly ghost?: HistoryVariable<
    Ghost,
    NoInfer<State>,
    MessageOf<M>,
    Configuration<S> & RoleContext
  >;
  /**
   * Restricts the initial states. Default: every combination that `initial` can choose.
   * @example initially: ({ hosts }) => hosts.every(({ state }) => !state.leads)
   */
  initially?(snapshot: SystemSnapshot<NoInfer<State>, S> & RoleStates & WithGhost<Ghost>): boolean;
  /**
   * The failure model. Default: hosts with `durable` crash at any time. See {@link FailureModel}.
   *
   * @example
   * faults: {
   *   mayCrash: { 'it does not lead': ({ state }) => !state.leads },
   *   restarts: 2,
   *   staysDown: 'minority',
   * }
   */
  readonly faults?: FailureModel<
    NoInfer<State>,
    SystemSnapshot<NoInfer<State>, S> & RoleStates & WithGhost<Ghost>
  >;
  /**
   * The specification: an abstract view of the system, and its allowed transitions. See {@link ViewSpec}.
   *
   * @example
   * spec: {
   *   view: ({ hosts }) => Math.max(...hosts.map(({ state }) => state.term)),
   *   initial: { 'the first term is 0': (term) => term === 0 },
   *   next: { 'no term is skipped': (before, after) => after === before + 1 },
   *   packets: { 'a vote has a known term': ({ msg }, term) => msg.type !== 'vote' || msg.term <= term },
   *   show: (term) => `term ${term}`,
   * }
   */
  readonly spec?: ViewSpec<NoInfer<State>, S, View, MessageOf<M>, RoleStates & WithGhost<Ghost>>;
  /**
   * Predicates that must hold in every state, each named by a sentence. See {@link SystemSnapshot}.
   *
   * @example
   * invariants: {
   *   'a term has at most one leader': ({ hosts }) => {
   *     const terms = hosts.flatMap(({ state }) => (state.leads ? [state.term] : []));
   *     return new Set(terms).size === terms.length;
   *   },
   * }
   */
  readonly invariants?: Checks<
    [snapshot: SystemSnapshot<NoInfer<State>, S> & RoleStates & WithGhost<Ghost>]
  >;
  /**
   * Predicates that must hold for every packet for as long as it may arrive. Random behaviours check them only when the
   * packet is sent. `prove` and `induction` need them, because they start from states that may be unreachable.
   *
   * @example
   * packetInvariants: {
   *   'no vote is from the future': ({ msg }, { hosts }) =>
   *     msg.type !== 'vote' || hosts.some(({ state }) => state.term >= msg.term),
   * }
   */
  readonly packetInvariants?: Checks<
    [
      packet: Packet<MessageOf<M>>,
      snapshot: SystemSnapshot<NoInfer<State>, S> & RoleStates & WithGhost<Ghost>,
    ]
  >;
  /**
   * Predicates that must hold for any two packets that hosts have sent and that may both still arrive, in both orders.
   * On one channel of an `'in order'` network, `first` is always the earlier. Only a packet that can be duplicated is
   * also paired with itself. `explore` and `prove` check all pairs, and random behaviours those of recent packets.
   *
   * @example
   * pairInvariants: {
   *   'a host votes for one candidate in a term': (first, second) =>
   *     first.msg.type !== 'vote' || second.msg.type !== 'vote'
   *     || first.src !== second.src || first.msg.term !== second.msg.term || first.dst === second.dst,
   * }
   */
  readonly pairInvariants?: Checks<
    [
      first: Packet<MessageOf<M>>,
      second: Packet<MessageOf<M>>,
      snapshot: SystemSnapshot<NoInfer<State>, S> & RoleStates & WithGhost<Ghost>,
    ]
  >;
  /**
   * Returns the actions and the goals of `sometimes` that cannot occur with these `hosts` and `settings`. Campaigns do
   * not require them.
   * @example impossible: ({ hosts }) => (hosts.length === 1 ? ['stand'] : [])
   */
  impossible?(configuration: Configuration<S>): readonly string[];
  /**
   * Coverage goals: conditions that some behaviour must reach. A campaign that misses one is NOT GREEN.
   * @example sometimes: { 'a second term begins': ({ hosts }) => hosts[0].state.term > 1 }
   */
  readonly sometimes?: Checks<
    [snapshot: SystemSnapshot<NoInfer<State>, S> & RoleStates & WithGhost<Ghost>]
  >;
  /**
   * Liveness: conditions on `(now, then)` that must become true after the network heals, by the deadline `within`.
   * `then` is a global state after that and after the last death. Messages then take up to 100 ms, so timeouts must be
   * longer. A condition that holds in a new system without any request, with one state as both arguments, must
   * come true while clients are idle. For the others, a new client sends requests.
   * @example eventually: { 'a host leads': ({ live }) => live.some(({ state }) => state.leads) }
   */
  readonly eventually?: Checks<
    [
      now: LiveSnapshot<NoInfer<State>, S> & RoleStates & WithGhost<Ghost>,
      then: LiveSnapshot<NoInfer<State>, S> & RoleStates & WithGhost<Ghost>,
    ]
  >;
  /**
   * Like `eventually`, but the conditions must also stay true. Campaigns watch them for as long as `within`.
   * @example eventuallyAlways: { 'one term lasts': ({ live }) => new Set(live.map(({ state }) => state.term)).size === 1 }
   */
  readonly eventuallyAlways?: Checks<
    [
      now: LiveSnapshot<NoInfer<State>, S> & RoleStates & WithGhost<Ghost>,
      then: LiveSnapshot<NoInfer<State>, S> & RoleStates & WithGhost<Ghost>,
    ]
  >;
  /**
   * Liveness of the form "whenever P, later Q". Once the network has healed, Q must follow by the deadline `within`, both
   * while clients are idle and while one keeps sending requests. See {@link LeadsTo}.
   *
   * @example
   * leadsTo: {
   *   'a host that lags catches up': {
   *     when: ({ hosts }) => hosts.filter(({ state }) => state.term === 0).map(({ name }) => name),
   *     later: ({ hosts }, key) => hosts.some(({ name, state }) => name === key && state.term > 0),
   *   },
   * }
   */
  readonly leadsTo?: Readonly<
    Record<string, LeadsTo<LiveSnapshot<NoInfer<State>, S> & RoleStates & WithGhost<Ghost>>>
  >;
  /**
   * The deadline of liveness properties and of answers to clients, in milliseconds. Default: 10,000.
   * @example within: 30_000
   */
  readonly within?: number;
  /**
   * A state constraint that bounds the search: the explorer does not expand states where this is false. The second
   * argument has the packets that can still arrive.
   *
   * @example
   * exploreWhile: ({ hosts }, packets) =>
   *   packets.length < 5 && hosts.every(({ state }) => state.term < 3)
   */
  exploreWhile?(
    snapshot: SystemSnapshot<NoInfer<State>, S> & RoleStates & WithGhost<Ghost>,
    packets: readonly Packet<MessageOf<M>>[],
  ): boolean;

  /**
   * Programs that use the system: their requests, the matching replies, and a sequential state machine that must
   * explain all replies. See {@link Clients}.
   *
   * @example
   * clients: {
   *   count: 3,
   *   sends: ['take'],
   *   request: ({ id }) => ({ type: 'take', id }),
   *   answers: (message, { id }) => message.type === 'ticket' && message.id === id,
   *   machine: {
   *     initial: 0,
   *     handle: (number, { id }) => ({ state: number + 1, reply: { type: 'ticket', id, number } }),
   *   },
   * }
   */
  readonly clients?: Clients<M, Request, Register>;
  /**
   * Whether unknown senders may send messages. If so, campaigns forge some, though the explorer does not, and handlers
   * must check `from`. By default only messages from hosts and clients are delivered.
   * @example strangers: true
   */
  readonly strangers?: boolean;
  /**
   * The production code of a host, with its own state and encoding. See {@link Implementation}.
   *
   * @example
   * implementation: {
   *   create: (context, recovered) => new ElectionHost(context, recovered),
   *   state: ({ term, leads, until }) => ({ term, leads, until }),
   * }
   */
  readonly implementation?: Implementation<M, State, S, Running, RoleContext, Own>;
}

type HostCount = number | readonly [number, ...number[]];

/** Hosts that all run the same program. */
export interface UniformHosts<M, State, S> extends HostHandlers<M, State, S> {
  /**
   * The number of hosts, at most 100. Campaigns try every listed number and favour the first; the explorer takes
   * them in turn. Default: 3.
   * @example hosts: [3, 5]
   */
  readonly hosts?: HostCount;
}

/** A system whose hosts all run the same program. */
export interface SystemDescription<
  M extends Messages,
  State,
  S extends SettingsTable,
  View,
  Request extends MessageOf<M>,
  Register,
  Running extends RunningHost,
  Ghost = unknown,
  Own = never,
> extends CommonDescription<
      M,
      State,
      S,
      View,
      Request,
      Register,
      Running,
      unknown,
      unknown,
      Ghost,
      Own
    >,
    UniformHosts<M, State, S> {}

/** The number of hosts in each role. At most one role may list several numbers. */
export type RoleCounts = Readonly<Record<string, HostCount>>;

/** The programs of roles, of any types. */
export type RolePrograms = Readonly<Record<string, { initial(start: never): unknown }>>;

/**
 * Hosts can run different programs. Each role then has its own parts from `initial` to `collects`, and its own type of
 * state. Only roles with `durable` crash.
 */
export interface HostsWithRoles<M, H, Roles, S> {
  /**
   * The number of hosts in each role. One role may have a list of numbers. A role's only host is named after it, such
   * as `database`. Several hosts are numbered: `worker1`, `worker2`.
   * @example hosts: { database: 1, worker: [2, 3] }
   */
  readonly hosts: H;
  /**
   * The program of each role. `role` is the identity function; it lets the compiler infer each role's state type.
   * Handlers also get `roles`, with the names of each role's hosts.
   *
   * @example
   * roles: (role) => ({
   *   database: role({
   *     initial: () => ({ owner: '' }),
   *     on: { take: ({ state, from, update }) => update({ owner: state.owner || from }) },
   *   }),
   *   worker: role({
   *     initial: () => ({}),
   *     actions: {
   *       request: { after: 100, do: ({ roles, send }) => send(roles.database, { type: 'take' }) },
   *     },
   *   }),
   * })
   */
  readonly roles: (
    role: <State = InitialMustComeBeforeActions>(
      program: HostHandlers<M, State, S, RoleNames<keyof H>>,
    ) => HostHandlers<M, NoInfer<State>, S, RoleNames<keyof H>>,
  ) => Roles;
}

type StateOf<Role> = Role extends { initial(start: never): infer State } ? State : never;

/** Lets checks access the hosts by role, each with its own state type. */
export interface HostsByRole<Roles> {
  /** In a system with roles, the hosts of each role. */
  readonly roles: {
    readonly [Name in keyof Roles]: readonly [
      HostSnapshot<StateOf<Roles[Name]>>,
      ...HostSnapshot<StateOf<Roles[Name]>>[],
    ];
  };
}

/** `With` if there are roles, and otherwise `Without`. */
export type IfRoles<Roles, With, Without> = [Roles] extends [never] ? Without : With;

/** `never` until `initial` has been inferred, so that checks with declared parameter types fit. */
type OnceInferred<State, Then> = [State] extends [InitialMustComeBeforeActions] ? never : Then;

/**
 * A description is one object. Write its parts in the order of the reference, because TypeScript infers the types of
 * later parts from earlier ones. All of its functions must be pure, and predicates must return `true` or `false`. If
 * hosts run different programs, see {@link HostsWithRoles}.
 */
export type Description<
  M extends Messages,
  State,
  S extends SettingsTable,
  View,
  Request extends MessageOf<M>,
  Register,
  Running extends RunningHost,
  H,
  Roles,
  Ghost = unknown,
  Own = never,
  // Systems with and without roles must share the types of their checks, or the compiler cannot infer them.
> = CommonDescription<
  M,
  NoInfer<IfRoles<Roles, StateOf<Roles[keyof Roles]>, OnceInferred<State, State>>>,
  NoInfer<S>,
  View,
  Request,
  Register,
  Running,
  NoInfer<IfRoles<Roles, RoleNames<keyof H>, OnceInferred<State, unknown>>>,
  NoInfer<IfRoles<Roles, HostsByRole<Roles>, OnceInferred<State, unknown>>>,
  Ghost,
  Own
> &
  // Only `settings` determines `S`, so that a description that is derived from another can add settings.
  Pick<SharedDefinition<M, S>, 'settings'>
  & (UniformHosts<M, State, NoInfer<S>> | HostsWithRoles<M, H, Roles, NoInfer<S>>);

// biome-ignore lint/suspicious/noExplicitAny: descriptions are checked where they are written
type AnyUniformDescription = SystemDescription<any, any, any, any, any, any, any>;

/** A description with its type parameters erased. */
export interface AnyDescription extends Omit<AnyUniformDescription, 'hosts'> {
  readonly hosts?: HostCount | RoleCounts;
  readonly roles?: (role: (program: AnyHostProgram) => AnyHostProgram) => RoleTable;
}

export type AnyHostProgram = Pick<AnyUniformDescription, keyof HostHandlers<never, never, never>>;

export type RoleTable = Readonly<Record<string, AnyHostProgram>>;
