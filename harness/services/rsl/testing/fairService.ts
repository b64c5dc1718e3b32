/**
 * # A replicated counter on a network that works
 *
 * In a round, which takes a few milliseconds, every replica receives all that has arrived and then does
 * of its own accord whatever it can. Every packet arrives, except those that a test has the network
 * lose. Nothing is left to chance.
 */
import type { Parameters } from '../../../../protocol/rsl/configuration.ts';
import type { Message } from '../../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../../protocol/rsl/replica.ts';
import type { Ghost } from '../../../../refinement/rsl/ghost.ts';
import { INCREMENT } from '../../../../spec/apps/counter.ts';
import type { EndPoint } from '../../../../spec/framework/environment.ts';
import type { State } from '../../../../spec/replication/service.ts';
import { ProtocolWorld } from '../../../simulation/protocolWorld.ts';
import type { SimPacket } from '../../../simulation/world.ts';
import { rslProtocol } from '../hosts.ts';
import type { RslChange } from '../mistakes/terms.ts';

/** How long a round takes, in milliseconds. */
const ROUND = 5;

export class FairService {
  readonly world: ProtocolWorld<Replica, Message, Ghost, State>;
  /** Whether a packet gets lost; tests may change this at any time. */
  loses: (parcel: SimPacket<Message>) => boolean = () => false;
  /** How long a packet takes, in milliseconds, besides waiting for the next round. */
  latency = 0;
  time = 0;
  /** Packets in flight, in the order in which they arrive while the latency is the same. */
  #inFlight: { readonly parcel: SimPacket<Message>; readonly due: number }[] = [];
  /** The latest request of each client that was answered. */
  readonly #answered = new Map<EndPoint, number>();

  /** With a changed protocol, if one is given. */
  constructor(replicas: number, parameters: Parameters, change: RslChange = (same) => same) {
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
  ask(client: EndPoint, seqno: number, replicas = this.world.names): void {
    const msg: Message = { type: 'request', seqno, request: INCREMENT };
    this.#post(replicas.map((dst) => this.world.send(client, dst, msg)));
  }

  /** Whether a replica has told this client that this request, or a later one, is executed. */
  hasAnswered(client: EndPoint, seqno: number): boolean {
    return (this.#answered.get(client) ?? 0) >= seqno;
  }

  /** Rounds until a condition holds; throws if it does not within this many milliseconds. */
  runUntil(goal: string, isMet: () => boolean, within: number): void {
    const end = this.time + within;
    while (!isMet()) {
      if (this.time >= end) throw new Error(`not within ${within} ms: ${goal}`);
      this.#round();
    }
  }

  runFor(milliseconds: number): void {
    for (const end = this.time + milliseconds; this.time < end; ) this.#round();
  }

  #round(): void {
    const { names } = this.world;
    const arrived = this.#inFlight.filter(({ due }) => due <= this.time);
    this.#inFlight = this.#inFlight.filter(({ due }) => due > this.time);
    for (const { parcel } of arrived) this.#step(names.indexOf(parcel.dst), parcel);
    for (const host of names.keys()) while (this.#step(host, undefined));
    this.time += ROUND;
  }

  #step(host: number, parcel: SimPacket<Message> | undefined): boolean {
    const sends = this.world.step(host, parcel, this.time, undefined);
    this.#post(sends ?? []);
    return sends !== undefined;
  }

  #post(parcels: readonly SimPacket<Message>[]): void {
    const due = this.time + this.latency;
    for (const parcel of parcels) {
      const { dst, msg } = parcel;
      if (msg.type === 'reply') this.#answered.set(dst, msg.seqno);
      else if (!this.loses(parcel)) this.#inFlight.push({ parcel, due });
    }
  }
}
