/**
 * # Hosts of the hash table that run in a test, and are checked
 *
 * The hosts that run in production, in the simulator's world, with time and chance that a test controls.
 * Between hosts nothing is lost.
 */
import type { ClientNetwork, NetworkListener } from '../../impl/client/network.ts';
import { ShtHost } from '../../impl/sht/host.ts';
import { parse } from '../../impl/sht/messages.ts';
import {
  DEFAULT,
  type Parameters,
  type ShtConfiguration,
} from '../../protocol/sht/configuration.ts';
import type { Host } from '../../protocol/sht/host.ts';
import type { Message } from '../../protocol/sht/messages.ts';
import type { Ghost } from '../../refinement/sht/ghost.ts';
import { shtRefinement } from '../../refinement/sht/service.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { State } from '../../spec/sht/service.ts';
import { Cluster, type FramedPacket } from '../simulation/cluster.ts';
import { Random } from '../simulation/random.ts';
import type { VirtualTimers } from '../simulation/virtualTimers.ts';
import { TimedConnections, type Timing } from './timedConnections.ts';

/** A message as a client handed it to a connection. */
interface SentByClient {
  readonly host: number;
  readonly client: EndPoint;
  readonly message: ReturnType<typeof parse>;
}

export interface RunningOptions {
  readonly parameters?: Partial<Parameters>;
  readonly administrators?: readonly EndPoint[];
  /** How long a message takes at most, in milliseconds. */
  readonly delay?: number;
  /** How much longer it takes from host to host. */
  readonly hostDelay?: number;
  readonly seed?: number;
  /** Whether hosts tell clients that they take several requests in one message; earlier releases do not. */
  readonly takesAsks?: boolean;
  /** Whether hosts send no answer again, as those of the original. */
  readonly neverAgain?: boolean;
  /** A host closes the connection over which it is sent a longer message, in bytes. */
  readonly longestMessage?: number;
}

export const HOST_NAMES: readonly EndPoint[] = ['a0', 'b0', 'c0'];

const worldOf = (configuration: ShtConfiguration, parameters: Parameters) =>
  new Cluster<ShtHost, Host, Message, Ghost, State>({
    name: 'hosts of a test',
    refinement: shtRefinement(configuration, parameters),
    createHost: (me) => new ShtHost(me, configuration, parameters),
    watch: () => ({ step: () => {}, sometimes: () => ({}) }),
    never: [],
    showSpec: () => '',
  });

export class RunningShtHosts {
  readonly sent: SentByClient[] = [];
  readonly #world: ReturnType<typeof worldOf>;
  /** What each host has yet to receive. */
  readonly #inboxes: readonly FramedPacket[][] = HOST_NAMES.map(() => []);
  readonly #paused = new Set<number>();
  readonly #timing: Timing;
  readonly #options: RunningOptions;
  readonly #clients = new Map<EndPoint, TimedConnections>();
  /** When the latest message arrives from one host at another. */
  readonly #arrivals = new Map<string, number>();
  readonly #alarms: (() => void)[] = [];

  constructor(timers: VirtualTimers, options: RunningOptions = {}) {
    const { parameters, administrators, delay = 10, seed = 7 } = options;
    this.#options = options;
    this.#timing = { timers, delay, random: new Random(seed) };
    const configuration = { hosts: HOST_NAMES, administrators };
    this.#world = worldOf(configuration, { ...DEFAULT, ...parameters });
  }

  get hosts(): readonly ShtHost[] {
    return this.#world.hosts;
  }

  /** All requests that took effect, in order. */
  get effects(): State['executed'] {
    return this.#world.monitor.spec.executed;
  }

  /** The network of a client with this name. Its connections are up at once. */
  network(client: EndPoint): (listener: NetworkListener) => ClientNetwork {
    const {
      takesAsks = true,
      parameters,
      longestMessage = Number.POSITIVE_INFINITY,
    } = this.#options;
    const { timers } = this.#timing;
    const greeting = parameters?.compatible ? undefined : { takesAsks };
    const connections = new TimedConnections(this.#timing, {
      names: HOST_NAMES.map((id) => `host ${id}`),
      greetingOf: (_, times) => (times === 1 ? greeting : undefined),
      sent: (host, bytes) => this.sent.push({ host, client, message: parse(bytes, false) }),
      arrived: (host, bytes) => {
        if (bytes.length <= longestMessage) {
          this.#receive(host, this.#world.send(client, HOST_NAMES[host] as EndPoint, bytes));
          return;
        }
        connections.disconnect(host);
        timers.after(100, () => connections.connect(host));
      },
    });
    return (listener) => {
      this.#clients.set(client, connections);
      for (const host of HOST_NAMES.keys()) timers.after(0, () => connections.connect(host));
      return connections.network(listener);
    };
  }

  /** The numbers under which clients have asked, in the order in which they were sent. */
  get numbersSent(): readonly number[] {
    return this.sent.flatMap(({ message }) => {
      if (message?.type === 'single') return message.seqno;
      return message?.type === 'ask' ? message.requests.map((_, at) => message.seqno + at) : [];
    });
  }

  /** The connections of the latest client with this name. */
  connectionsOf(client: EndPoint): TimedConnections {
    return this.#clients.get(client) as TimedConnections;
  }

  /** A paused host receives, but does nothing. */
  pause(host: number, paused: boolean): void {
    if (paused) this.#paused.add(host);
    else this.#paused.delete(host);
    this.#run(host);
  }

  #deliver(packet: FramedPacket): void {
    const { src, dst, msg } = packet;
    const host = HOST_NAMES.indexOf(dst);
    if (host < 0) {
      this.#clients.get(dst)?.answer(HOST_NAMES.indexOf(src), msg);
      return;
    }
    const { timers, random, delay } = this.#timing;
    const way = `${src} ${dst}`;
    const at = Math.max(this.#arrivals.get(way) ?? 0, timers.now() + random.below(delay + 1));
    this.#arrivals.set(way, at);
    const { hostDelay = 0 } = this.#options;
    timers.after(at - timers.now() + hostDelay, () => this.#receive(host, packet));
  }

  #receive(host: number, packet: FramedPacket): void {
    this.#inboxes[host]?.push(packet);
    this.#run(host);
  }

  /** Has a host do all that there is to do now. */
  #run(host: number): void {
    if (this.#paused.has(host)) return;
    const { timers } = this.#timing;
    const world = this.#world;
    const inbox = this.#inboxes[host] ?? [];
    while (inbox.length > 0 || world.deadline(host) <= timers.now()) {
      const sent = world.step(host, inbox[0], timers.now()) ?? [];
      if (!world.needsRedelivery) inbox.shift();
      const isSilent = this.#options.neverAgain && world.lastAction === 'acceptAgain';
      for (const packet of sent) {
        const isAcknowledgement = packet.msg[7] === 1;
        if (isAcknowledgement || !isSilent) this.#deliver(packet);
      }
    }
    this.#alarms[host]?.();
    const wait = world.deadline(host) - timers.now();
    this.#alarms[host] = timers.after(wait, () => this.#run(host));
  }
}
