/**
 * # Monitored SHT hosts for client tests
 *
 * Runs the production hosts in the simulator, with time and randomness controlled by the test. No packets are lost
 * between hosts.
 */
import type { ClientNetwork, NetworkListener } from '../../../../impl/client/network.ts';
import { ShtHost } from '../../../../impl/sht/host.ts';
import { parse } from '../../../../impl/sht/messages.ts';
import {
  DEFAULT,
  type Parameters,
  type ShtConfiguration,
} from '../../../../protocol/sht/configuration.ts';
import type { Host } from '../../../../protocol/sht/host.ts';
import type { Message } from '../../../../protocol/sht/messages.ts';
import type { Ghost } from '../../../../refinement/sht/ghost.ts';
import { shtRefinement } from '../../../../refinement/sht/service.ts';
import type { EndPoint } from '../../../../spec/framework/environment.ts';
import type { State } from '../../../../spec/sht/service.ts';
import type { VirtualTimers } from '../../../simulator/clients/virtualTimers.ts';
import { Cluster } from '../../../simulator/cluster.ts';
import { Random } from '../../../simulator/random.ts';
import type { FramedPacket } from '../../../simulator/worldEvent.ts';
import { TimedConnections, type Timing } from '../hosts/timedConnections.ts';

/** A message that a client wrote to a connection. */
interface SentByClient {
  readonly host: number;
  readonly client: EndPoint;
  readonly message: ReturnType<typeof parse>;
}

export interface RunningShtOptions {
  readonly parameters?: Partial<Parameters>;
  readonly administrators?: readonly EndPoint[];
  /** The maximum message delay, in milliseconds. */
  readonly delay?: number;
  /** The additional delay between hosts. */
  readonly hostDelay?: number;
  readonly seed?: number;
  /** If true, hosts do not resend the reply to a repeated request, as in IronFleet. */
  readonly neverAgain?: boolean;
  /** A host closes any connection on which it receives a longer message. */
  readonly maxMessageBytes?: number;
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
  readonly #inboxes: readonly FramedPacket[][] = HOST_NAMES.map(() => []);
  readonly #paused = new Set<number>();
  readonly #timing: Timing;
  readonly #options: RunningShtOptions;
  readonly #clients = new Map<EndPoint, TimedConnections>();
  /** The arrival time of the latest message on each link between hosts. */
  readonly #arrivals = new Map<string, number>();
  readonly #cancelTimers: (() => void)[] = [];

  constructor(timers: VirtualTimers, options: RunningShtOptions = {}) {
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

  /** Returns the network for a client. Its connections open immediately. */
  network(client: EndPoint): (listener: NetworkListener) => ClientNetwork {
    const { parameters, maxMessageBytes = Number.POSITIVE_INFINITY } = this.#options;
    const { timers } = this.#timing;
    const hello = parameters?.compatible ? undefined : { takesAsks: true };
    const connections = new TimedConnections(this.#timing, {
      names: HOST_NAMES.map((id) => `host ${id}`),
      helloOf: (_, times) => (times === 1 ? hello : undefined),
      sent: (host, bytes) => this.sent.push({ host, client, message: parse(bytes, false) }),
      arrived: (host, bytes) => {
        if (bytes.length <= maxMessageBytes) {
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

  /** The sequence numbers of the clients' requests, in the order sent. */
  get seqnosSent(): readonly number[] {
    return this.sent.flatMap(({ message }) => {
      if (message?.type === 'single') return message.seqno;
      return message?.type === 'ask'
        ? message.requests.map((_, index) => message.seqno + index)
        : [];
    });
  }

  /** The connections of the latest client with this name. */
  connectionsOf(client: EndPoint): TimedConnections {
    return this.#clients.get(client) as TimedConnections;
  }

  /** A paused host queues packets but takes no steps. */
  pause(host: number, paused: boolean): void {
    if (paused) this.#paused.add(host);
    else this.#paused.delete(host);
    this.#run(host);
  }

  #deliver(packet: FramedPacket): void {
    const { src, dst, msg } = packet;
    const host = HOST_NAMES.indexOf(dst);
    if (host < 0) {
      this.#clients.get(dst)?.reply(HOST_NAMES.indexOf(src), msg);
      return;
    }
    const { timers, random, delay } = this.#timing;
    const link = `${src} ${dst}`;
    const arrivalTime = Math.max(
      this.#arrivals.get(link) ?? 0,
      timers.now() + random.below(delay + 1),
    );
    this.#arrivals.set(link, arrivalTime);
    const { hostDelay = 0 } = this.#options;
    timers.after(arrivalTime - timers.now() + hostDelay, () => this.#receive(host, packet));
  }

  #receive(host: number, packet: FramedPacket): void {
    this.#inboxes[host]?.push(packet);
    this.#run(host);
  }

  /** Steps a host until it is idle, and sets a timer for its next deadline. */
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
        // Byte 7 is the lowest of the 64-bit message type. Type 1 is `ack`.
        const isAcknowledgement = packet.msg[7] === 1;
        if (isAcknowledgement || !isSilent) this.#deliver(packet);
      }
    }
    this.#cancelTimers[host]?.();
    const wait = world.deadline(host) - timers.now();
    this.#cancelTimers[host] = timers.after(wait, () => this.#run(host));
  }
}
