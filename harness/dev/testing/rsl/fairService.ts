/**
 * # A replicated counter with a fair, deterministic schedule
 *
 * In each round, every replica receives all packets that have arrived, then takes all its enabled spontaneous actions.
 * Every packet is delivered unless a test drops it.
 */
import type { Parameters } from '../../../../protocol/rsl/configuration.ts';
import type { Message } from '../../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../../protocol/rsl/replica.ts';
import type { RslGhost } from '../../../../refinement/rsl/ghost.ts';
import { INCREMENT } from '../../../../spec/apps/counter.ts';
import type { EndPoint } from '../../../../spec/framework/environment.ts';
import type { State } from '../../../../spec/replication/service.ts';
import { rslProtocol } from '../../../services/rsl/hosts.ts';
import type { RslChange } from '../../../services/rsl/mistakes/builders.ts';
import { ProtocolWorld } from '../../../simulator/protocolWorld.ts';
import type { SimPacket } from '../../../simulator/worldEvent.ts';

const ROUND_MS = 5;

export class FairService {
  readonly world: ProtocolWorld<Replica, Message, RslGhost, State>;
  /** Whether a packet gets lost; tests may change this at any time. */
  loses: (packet: SimPacket<Message>) => boolean = () => false;
  /** How long a packet takes, in milliseconds, besides waiting for the next round. */
  latency = 0;
  time = 0;
  /** Packets in flight, in sending order. */
  #inFlight: { readonly packet: SimPacket<Message>; readonly due: number }[] = [];
  /** The latest request of each client that was answered. */
  readonly #answered = new Map<EndPoint, number>();

  /** `change` optionally mutates the protocol. */
  constructor(
    replicas: number,
    parameters: Parameters,
    change: RslChange = (protocol) => protocol,
  ) {
    const config = { replicas, application: 'counter', clients: 1, parameters } as const;
    const { refinement, ...service } = rslProtocol(config);
    const protocol = change(refinement.protocol);
    this.world = new ProtocolWorld({ ...service, refinement: { ...refinement, protocol } });
  }

  get states(): readonly Replica[] {
    return this.world.monitor.states;
  }

  /** How often an action was taken. */
  taken(action: string): number {
    return this.world.seen.actions[action] ?? 0;
  }

  /** A client sends the same request to all replicas, or to some of them. */
  sendRequest(client: EndPoint, seqno: number, replicas = this.world.names): void {
    const msg: Message = { type: 'request', seqno, request: INCREMENT };
    this.#post(replicas.map((dst) => this.world.send(client, dst, msg)));
  }

  /** True if a replica has replied to this request of the client, or to a later one. */
  hasAnswered(client: EndPoint, seqno: number): boolean {
    return (this.#answered.get(client) ?? 0) >= seqno;
  }

  /** Runs rounds until the condition holds. Throws on timeout. */
  runUntil(goal: string, isMet: () => boolean, timeoutMs: number): void {
    const end = this.time + timeoutMs;
    while (!isMet()) {
      if (this.time >= end) throw new Error(`not within ${timeoutMs} ms: ${goal}`);
      this.#round();
    }
  }

  runFor(milliseconds: number): void {
    for (const end = this.time + milliseconds; this.time < end;) this.#round();
  }

  #round(): void {
    const { names } = this.world;
    const arrived = this.#inFlight.filter(({ due }) => due <= this.time);
    this.#inFlight = this.#inFlight.filter(({ due }) => due > this.time);
    for (const { packet } of arrived) this.#step(names.indexOf(packet.dst), packet);
    for (const host of names.keys()) while (this.#step(host, undefined));
    this.time += ROUND_MS;
  }

  #step(host: number, packet: SimPacket<Message> | undefined): boolean {
    const sends = this.world.step(host, packet, this.time, undefined);
    this.#post(sends ?? []);
    return sends !== undefined;
  }

  #post(packets: readonly SimPacket<Message>[]): void {
    const due = this.time + this.latency;
    for (const packet of packets) {
      const { dst, msg } = packet;
      if (msg.type === 'reply') this.#answered.set(dst, msg.seqno);
      else if (!this.loses(packet)) this.#inFlight.push({ packet, due });
    }
  }
}
