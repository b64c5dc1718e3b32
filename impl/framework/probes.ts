/**
 * # Probes and limits for simulation
 *
 * Campaigns (simulation tests) run the code that ships. A *probe* marks a rare state that they must reach. A *knob* is
 * a constant that they may lower, because a short behaviour would never reach it, and a *limit* is a knob with a probe.
 * A *tap* passes internal values to checkers. FoundationDB has similar code probes and knobs.
 *
 * Only a simulator sets a listener. No option or environment variable does, and the package does not export this
 * module. Without a listener, a probe does nothing and a limit has its standard value.
 */

/** Selects the campaigns that lower a limit and must reach a probe. */
export type ProbeScope =
  /** Every server with data. */
  | 'disk'
  /** Every host that builds messages. */
  | 'memory'
  /** Every server with clients, and their libraries. */
  | 'server'
  /** The hosts of a service, and what only their servers and clients add. */
  | `${'replica' | 'store' | 'table'}${'' | 'Server'}`
  /** Servers whose requests take time, and their clients. */
  | 'overload'
  /** States of the hash table's client library that only campaigns of hosts must reach. */
  | 'tableClient'
  /** States of replicas and their client library that only campaigns of hosts, not of whole servers, must reach. */
  | 'replicaRare'
  /** Limits that determine the store's replies. Checkers need their values. */
  | 'storeReplies'
  /** Limits that reject a command, disconnect a client or end a wait. */
  | 'rejections'
  /** `kv export` and `kv import`. */
  | 'transfer'
  /** The cost of cryptography, which is low in every behaviour. */
  | 'cost';

/** The simulator's side of one process. */
export interface ProbeListener {
  valueFor(knob: Knob): number;
  onProbe(probe: Probe): void;
  onTap(name: string, args: readonly unknown[]): void;
}

let listener: ProbeListener | undefined;

export const probeListener = (): ProbeListener | undefined => listener;

export function setProbeListener(next: ProbeListener | undefined): void {
  listener = next;
}

const probes = new Map<string, Probe>();
const knobs = new Map<string, Knob>();

/** The declarations of the modules that have been loaded. */
export const declaredProbes = (): readonly Probe[] => [...probes.values()];
export const declaredKnobs = (): readonly Knob[] => [...knobs.values()];

/** A state that campaigns must reach, and at which they aim faults. */
export class Probe {
  readonly scope: ProbeScope;
  /** What has happened when it is hit. Identifies the probe. */
  readonly goal: string;
  /** The name of the limit that has then been reached, if any. */
  readonly limit: string | undefined;

  constructor(scope: ProbeScope, goal: string, limit?: string) {
    this.scope = scope;
    this.goal = goal;
    this.limit = limit;
    probes.set(goal, this);
  }

  hit(): void {
    listener?.onProbe(this);
  }

  /** Returns `condition`. */
  hitIf(condition: boolean): boolean {
    if (listener !== undefined && condition) listener.onProbe(this);
    return condition;
  }
}

interface KnobOptions {
  /** Its name in reports and failure files. */
  readonly name: string;
  readonly scope: ProbeScope;
  /** The values that campaigns try. */
  readonly small: readonly number[];
}

/** A constant that is small in some behaviours. */
export class Knob {
  readonly name: string;
  readonly scope: ProbeScope;
  readonly small: readonly number[];
  readonly standard: number;

  constructor(standard: number, { name, scope, small }: KnobOptions) {
    this.name = name;
    this.scope = scope;
    this.small = small;
    this.standard = standard;
    knobs.set(name, this);
  }

  /** Do not read it while a module loads: simulated processes share their modules. */
  get value(): number {
    return listener === undefined ? this.standard : listener.valueFor(this);
  }
}

/** A knob with a probe for reaching it. */
export class Limit extends Knob {
  readonly probe: Probe;

  constructor(standard: number, options: KnobOptions & Pick<Probe, 'goal'>) {
    super(standard, options);
    this.probe = new Probe(options.scope, options.goal, options.name);
  }

  hit(): void {
    this.probe.hit();
  }

  /** Returns `condition`. */
  hitIf(condition: boolean): boolean {
    return this.probe.hitIf(condition);
  }

  isReachedBy(amount: number): boolean {
    return this.hitIf(amount >= this.value);
  }

  isExceededBy(amount: number): boolean {
    return this.hitIf(amount > this.value);
  }

  /** Returns the smaller of `amount` and the limit. */
  clamp(amount: number): number {
    return this.isExceededBy(amount) ? this.value : amount;
  }
}

/** Passes internal values to a checker. */
export class Tap<Args extends readonly unknown[]> {
  readonly name: string;

  constructor(name: string) {
    this.name = name;
  }

  /** False if `emit` does nothing, so that costly arguments can be skipped. */
  get isObserved(): boolean {
    return listener !== undefined;
  }

  emit(...args: Args): void {
    listener?.onTap(this.name, args);
  }
}

/** What a server logs and checkers must know. `outdated` means that it has learnt that its data is not the latest. */
export type ServerEvent =
  | { readonly type: 'listens' | 'awaitsAdmission' | 'admitted' | 'fails' | 'stopsTracing' }
  | { readonly type: 'outdated'; readonly reason: string }
  | { readonly type: 'rejects'; readonly peer: string; readonly reason: string };

export const SERVER_EVENT = new Tap<[event: ServerEvent]>('serverEvent');

/** Amounts by their descriptions, such as "pending logins". */
export type Gauges = Readonly<Record<string, number>>;

/** Emitted once by each part of a server that holds resources for clients. Its gauges are 0 when all have left. */
export const GAUGES = new Tap<[read: () => Gauges]>('gauges');

/** Emitted once by each part of a server or a client that queues work. Its gauges are 0 when all calls have ended. */
export const BACKLOGS = new Tap<[read: () => Gauges]>('backlogs');

/**
 * State of a module. Simulated processes share their modules, so each has its own value, which is lost when it ends.
 */
export class ProcessLocal<State extends object> {
  readonly #create: () => State;
  readonly #own: State;
  readonly #simulated = new WeakMap<ProbeListener, State>();

  constructor(create: () => State) {
    this.#create = create;
    this.#own = create();
  }

  get value(): State {
    if (listener === undefined) return this.#own;
    let state = this.#simulated.get(listener);
    if (state === undefined) {
      state = this.#create();
      this.#simulated.set(listener, state);
    }
    return state;
  }
}
