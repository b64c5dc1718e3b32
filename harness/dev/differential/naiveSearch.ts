/**
 * # A naive search of a description
 *
 * A reference for the explorer, written from the manual and without its optimisations. States are compared as strings,
 * including the order of Sets and Maps. Handlers are not memoised. Collected messages arrive one at a time, and time
 * advances for all hosts in one step. It supports one client and no strangers.
 */
import {
  allChoices,
  freeze,
  type HandlerContext,
  type HandlerEffect,
  hasEffect,
  type NaiveHost,
  type NaivePacket,
  replay,
  runHandler,
  serialise,
  type Untyped,
} from './naiveHost.ts';

interface World {
  readonly hosts: readonly NaiveHost[];
  /** The packets that may still arrive, oldest first. */
  readonly packets: readonly NaivePacket[];
  readonly time: number;
  /** The specification's state, as `spec.view` returns it. */
  readonly view: unknown;
  /** The client's request, once it is made. */
  readonly request: unknown;
  readonly isAnswered: boolean;
  /** The names of the hosts that have died. */
  readonly dead: readonly string[];
}

/** The facts about a step that the fairness check needs. */
export interface Label {
  /** Names the action, timer or reliable channel that this step runs. Fairness requires that none starves. */
  readonly turn?: string;
  /** The timers and delayed actions that the step restarts. */
  readonly restarts?: readonly string[];
  /** The packets that may be lost: those that are sent, and the one that arrives. */
  readonly sends?: readonly NaivePacket[];
  readonly receives?: NaivePacket;
  /** The host that restarts or dies. */
  readonly crashes?: string;
  readonly isDeath?: true;
  /** True for a fault, or a delivery that changes nothing. A state with only such edges is a deadlock. */
  readonly isNoStep?: boolean;
}

export interface Node {
  readonly snapshot: Untyped;
  readonly packets: readonly NaivePacket[];
  /** Whether `exploreWhile` is false, so that the search does not continue from this state. */
  readonly isCut: boolean;
  readonly edges: (Label & { readonly to: Node })[];
}

export type NaiveResult =
  | { readonly verdict: 'holds'; readonly nodes: readonly Node[] }
  | { readonly verdict: 'violated' | 'impure' | 'too large' };

const TICK = 100;
const CLIENT = 'client1';

class SearchAborted extends Error {}

/** Hosts die only if `staysDown` is passed. It has the form of `faults.staysDown`. */
export function naiveSearch(
  description: Untyped,
  maxStates: number,
  staysDown: Untyped = 0,
): NaiveResult {
  try {
    return { verdict: 'holds', nodes: new Search(description, maxStates, staysDown).run() };
  } catch (error) {
    if (error instanceof SearchAborted) return { verdict: error.message as 'violated' };
    throw error;
  }
}

/** A check that throws counts as violated. */
function requireAll(checks: object | undefined, ...args: readonly unknown[]): void {
  const holds = (check: Untyped): boolean => {
    try {
      return check(...args);
    } catch {
      return false;
    }
  };
  if (!Object.values(checks ?? {}).every(holds)) throw new SearchAborted('violated');
}

class Search {
  readonly #system: Untyped;
  readonly #maxStates: number;
  readonly #staysDown: Untyped;
  readonly #names: readonly string[];
  readonly #roles: Readonly<Record<string, readonly string[]>> = {};
  readonly #programs = new Map<string, Untyped>();
  readonly #network: readonly string[];
  readonly #nodes = new Map<string, { readonly world: World; readonly node: Node }>();

  constructor(system: Untyped, maxStates: number, staysDown: Untyped) {
    this.#system = system;
    this.#staysDown = staysDown;
    this.#maxStates = maxStates;
    this.#network = [system.network].flat();
    if (system.roles === undefined) {
      for (const name of 'abc'.slice(0, system.hosts)) this.#programs.set(name, system);
    } else {
      const programs = system.roles((program: unknown) => program);
      const numbered = (role: string, count: number): string[] =>
        count === 1 ? [role] : Array.from({ length: count }, (_, index) => role + (index + 1));
      for (const [role, count] of Object.entries<number>(system.hosts)) {
        this.#roles = { ...this.#roles, [role]: numbered(role, count) };
        for (const name of numbered(role, count)) this.#programs.set(name, programs[role]);
      }
    }
    this.#names = [...this.#programs.keys()];
  }

  run(): readonly Node[] {
    const { initially, spec, clocks } = this.#system;
    const rates = clocks?.drift ? [1 - clocks.drift, 1 + clocks.drift] : [1];
    const starts = allChoices((choose, indices) =>
      this.#names.map((name) => {
        const first = indices.length;
        const host = this.#start(name, 0, choose);
        return { ...host, choices: indices.slice(first), rate: choose(rates) };
      }),
    );
    for (const hosts of starts) {
      const snapshot = snapshotOf(hosts, 0);
      if (initially?.(snapshot) === false) continue;
      const view = spec?.view(snapshot);
      requireAll(spec?.initial, view);
      this.#add({
        hosts,
        packets: [],
        time: 0,
        view,
        request: undefined,
        isAnswered: false,
        dead: [],
      });
    }
    for (const { world, node } of this.#nodes.values()) {
      if (node.isCut) continue;
      for (const [label, next] of this.#steps(world))
        node.edges.push({ ...label, to: this.#add(next) });
    }
    return [...this.#nodes.values()].map(({ node }) => node);
  }

  #add(world: World): Node {
    const hosts = world.hosts.map(
      ({ state, timers, collected, since, choices, startedAt, rate }) =>
        `${serialise(state)} ${Object.entries(timers).sort()} ${collected.map((each) => serialise(each)).sort()} `
        + `${since} ${choices} ${startedAt} ${rate}`,
    );
    // The order of packets matters only within a channel that keeps it.
    const channels = Object.fromEntries(
      world.packets.map((packet) => [this.#channelOf(packet), '']),
    );
    for (const packet of world.packets) channels[this.#channelOf(packet)] += serialise(packet);
    const { time, view, request, isAnswered, dead } = world;
    const network = Object.values(channels).sort();
    const key = serialise([hosts, network, time, view, request, isAnswered, dead]);
    const known = this.#nodes.get(key);
    if (known !== undefined) return known.node;
    if (this.#nodes.size === this.#maxStates) throw new SearchAborted('too large');
    const { invariants, packetInvariants, exploreWhile } = this.#system;
    const snapshot = snapshotOf(world.hosts, world.time);
    for (const invariant of Object.values(invariants)) {
      requireAll([invariant], snapshotOf(world.hosts, world.time));
    }
    for (const packet of world.packets) requireAll(packetInvariants, packet, snapshot);
    const { packets } = world;
    const node = {
      snapshot: { ...snapshot, live: snapshot.hosts.filter(({ name }) => !dead.includes(name)) },
      packets,
      isCut: exploreWhile?.(snapshot, packets) === false,
      edges: [],
    };
    this.#nodes.set(key, { world, node });
    return node;
  }

  /** Whether a packet leaves the network when it arrives. */
  #arrivesOnce({ src, dst }: NaivePacket): boolean {
    return !this.#network.includes('lossy') && this.#programs.has(src) && this.#programs.has(dst);
  }

  #isReliable(packet: NaivePacket): boolean {
    return this.#arrivesOnce(packet) && this.#network.includes('reliable');
  }

  /** Returns the packet's channel. Only the oldest packet of a channel can arrive. */
  #channelOf(packet: NaivePacket): string {
    const isInOrder = this.#arrivesOnce(packet) && this.#network.includes('in order');
    return isInOrder ? `${packet.src}>${packet.dst}` : serialise(packet);
  }

  #contextOf(me: string, now: number, time: number): HandlerContext {
    const hosts = this.#names;
    const next = hosts[(hosts.indexOf(me) + 1) % hosts.length];
    const { clocks } = this.#system;
    return {
      configuration: {
        me,
        hosts,
        next,
        others: hosts.filter((name) => name !== me),
        roles: this.#roles,
      },
      now,
      wallClock: [Math.max(0, time - (clocks?.wall ?? 0)), time, time + (clocks?.wall ?? 0)],
      hasClocks: clocks !== undefined,
    };
  }

  #start(name: string, time: number, choose: Parameters<typeof runHandler>[3]) {
    const empty = { name, state: {}, timers: {}, collected: [] };
    const { initial } = this.#programs.get(name);
    const { state, timers } = runHandler(initial, empty, this.#contextOf(name, 0, time), choose);
    return { ...empty, state, timers, since: 0, startedAt: time };
  }

  *#steps(world: World): Iterable<[Label, World]> {
    const { clocks, clients } = this.#system;
    if (clocks) yield [{}, this.#nextWorld(world, { time: world.time + TICK }, [])];
    for (const host of world.hosts.filter(({ name }) => !world.dead.includes(name))) {
      yield* this.#localSteps(world, host);
      const dead = [...world.dead, host.name].sort();
      if (this.#mayStayDown(dead, world))
        yield [{ crashes: host.name, isDeath: true }, this.#nextWorld(world, { dead }, [])];
    }
    for (const index of world.packets.keys()) yield* this.#packetSteps(world, index);
    if (clients === undefined || world.isAnswered) return;
    const requests = world.request
      ? [world.request]
      : allChoices((choose) => clients.request({ id: 1, choose }));
    for (const request of requests) {
      for (const dst of this.#names) {
        const packet = freeze({ src: CLIENT, dst, msg: request });
        if (world.packets.some((sent) => serialise(sent) === serialise(packet))) continue;
        yield [{ sends: [packet] }, this.#nextWorld(world, { request }, [packet])];
      }
    }
  }

  #mayStayDown(dead: readonly string[], { hosts, time }: World): boolean {
    const staysDown = this.#staysDown;
    const fits = (limit: Untyped, names: readonly string[]): boolean => {
      const count = names.filter((name) => dead.includes(name)).length;
      return limit === 'minority' ? 2 * count < names.length : count <= limit;
    };
    if (dead.length === hosts.length) return false;
    if (typeof staysDown === 'object')
      return Object.entries(this.#roles).every(([role, names]) =>
        fits(staysDown[role] ?? 0, names),
      );
    if (typeof staysDown !== 'function') return fits(staysDown, this.#names);
    const snapshot = snapshotOf(hosts, time);
    return staysDown(
      snapshot.hosts.filter(({ name }) => dead.includes(name)),
      snapshot,
    );
  }

  *#localSteps(world: World, host: NaiveHost): Iterable<[Label, World]> {
    const { actions, timers, durable } = this.#programs.get(host.name);
    const now = clockOf(host, world);
    for (const [name, action] of Object.entries<Untyped>(actions)) {
      if (this.#system.clocks && now - host.since < (action.after ?? 0)) continue;
      const turn = `${host.name} ${name}`;
      const effects = this.#effects(action.do ?? action, world, host);
      const enabled = effects.filter((effect) => !effect.isBlocked && hasEffect(host, effect));
      for (const effect of enabled) yield this.#step(world, host, effect, { turn }, action.after);
      // If a host can choose to do nothing, doing so counts as its turn.
      if (enabled.length > 0 && enabled.length < effects.length) yield [{ turn }, world];
    }
    for (const [name, due] of Object.entries(host.timers)) {
      if (now < due) continue;
      const { [name]: _, ...others } = host.timers;
      for (const effect of this.#effects(timers[name], world, { ...host, timers: others })) {
        yield this.#step(world, host, effect, { turn: `${host.name} ${name}` });
      }
    }
    if (durable === undefined) return;
    const fresh = this.#start(host.name, world.time, replay(host.choices));
    const durableFields = Object.fromEntries(
      durable.map((field: string) => [field, host.state[field]]),
    );
    const state = { ...fresh.state, ...durableFields };
    const hosts = withHost(world, { ...host, ...fresh, state, collected: host.collected });
    yield [{ crashes: host.name, isNoStep: true }, this.#nextWorld(world, { hosts }, [])];
  }

  *#packetSteps(world: World, index: number): Iterable<[Label, World]> {
    const packet = world.packets[index] as NaivePacket;
    const host = world.hosts.find(({ name }) => name === packet.dst);
    if (host === undefined) return;
    const once = this.#arrivesOnce(packet);
    const channel = this.#channelOf(packet);
    const rest = once ? { ...world, packets: world.packets.toSpliced(index, 1) } : world;
    const isReliable = this.#isReliable(packet);
    if (once && !isReliable) yield [{ isNoStep: true }, rest];
    if (world.packets.findIndex((each) => this.#channelOf(each) === channel) < index) return;
    const label = isReliable ? { turn: channel } : { receives: packet };
    const { on = {}, collects = [] } = this.#programs.get(host.name);
    if (collects.includes(packet.msg.type)) {
      const isNew = host.collected.every((each) => serialise(each) !== serialise(packet));
      const collected = isNew ? [...host.collected, packet] : host.collected;
      yield [label, { ...rest, hosts: withHost(world, { ...host, collected }) }];
      return;
    }
    const effects = this.#effects(on[packet.msg.type] ?? (() => {}), world, host, packet);
    for (const effect of effects.filter(({ isBlocked }) => !isBlocked)) {
      const isNoStep = !once && !hasEffect(host, effect) && effect.timersSet.length === 0;
      yield this.#step(rest, host, effect, { ...label, isNoStep });
    }
    // If a host can choose to defer a message, doing so counts as its delivery.
    const deferring = effects.filter(({ isBlocked }) => isBlocked).length;
    if (deferring > 0 && (deferring < effects.length || !isReliable))
      yield [{ ...label, isNoStep: true }, world];
  }

  /** Returns all possible effects of a handler, including those that defer or lack a quorum. */
  #effects(
    handler: Untyped,
    world: World,
    host: NaiveHost,
    packet?: NaivePacket,
  ): readonly HandlerEffect[] {
    const context = this.#contextOf(host.name, clockOf(host, world), world.time);
    const effects = allChoices((choose, indices) => {
      const effect = runHandler(handler, host, context, choose, packet);
      const repeated = runHandler(handler, host, context, replay(indices), packet);
      if (resultOf(effect) !== resultOf(repeated)) throw new SearchAborted('impure');
      return effect;
    });
    if (effects.some(({ hasThrown, isBlocked }) => hasThrown && !isBlocked))
      throw new SearchAborted('violated');
    return effects;
  }

  /** `delay` is the `after` of the action that is taken. */
  #step(
    world: World,
    host: NaiveHost,
    effect: HandlerEffect,
    label: Label,
    delay?: number,
  ): [Label, World] {
    const { state, timers, sends, timersSet } = effect;
    const restartsDelay =
      delay !== undefined || serialise(state, true) !== serialise(host.state, true);
    const delayed = Object.entries<Untyped>(this.#programs.get(host.name).actions).filter(
      ([, action]) => action.after !== undefined,
    );
    const since = restartsDelay && delayed.length > 0 ? clockOf(host, world) : host.since;
    const postponed = delayed.filter(([, { after }]) => restartsDelay && after >= (delay ?? 0));
    const restarts = [...timersSet, ...postponed.map(([name]) => name)];
    const hosts = withHost(world, { ...host, state, timers, since });
    return [
      {
        ...label,
        restarts: restarts.map((name) => `${host.name} ${name}`),
        sends: sends.filter(
          (packet) => !this.#isReliable(packet) && !world.dead.includes(packet.dst),
        ),
      },
      this.#nextWorld(world, { hosts }, sends),
    ];
  }

  /** Applies `change`, sends the packets, and checks the specification. */
  #nextWorld(before: World, change: Partial<World>, sends: readonly NaivePacket[]): World {
    const { spec, clients } = this.#system;
    const world = { ...before, ...change, packets: [...before.packets] };
    world.view = spec?.view(snapshotOf(world.hosts, world.time), before.view);
    if (world.view !== before.view) requireAll(spec.next, before.view, world.view);
    for (const packet of sends) {
      requireAll(spec?.packets, packet, world.view);
      const isSent = world.packets.some((each) => serialise(each) === serialise(packet));
      if (!isSent || this.#arrivesOnce(packet)) world.packets.push(packet);
      if (packet.dst !== CLIENT || world.isAnswered) continue;
      if (!clients.answers(packet.msg, world.request)) continue;
      const { reply } = clients.machine.handle(clients.machine.initial, world.request);
      if (serialise(reply, true) !== serialise(packet.msg, true))
        throw new SearchAborted('violated');
      world.isAnswered = true;
    }
    return { ...world, packets: world.packets.filter(({ dst }) => !world.dead.includes(dst)) };
  }
}

const resultOf = ({ state, sends, timersSet }: HandlerEffect): string =>
  `${serialise(state)} ${serialise(sends)} ${timersSet}`;

const clockOf = ({ startedAt, rate }: NaiveHost, { time }: World): number =>
  Math.floor((time - startedAt) * rate);

const snapshotOf = (hosts: readonly NaiveHost[], time: number) => ({
  hosts: hosts.map(({ name, state }) => ({ name, state })),
  time,
});

const withHost = ({ hosts }: World, host: NaiveHost): readonly NaiveHost[] =>
  hosts.map((each) => (each.name === host.name ? host : each));
