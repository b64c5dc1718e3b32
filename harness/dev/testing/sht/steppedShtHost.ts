/**
 * # An SHT host that a test steps manually
 *
 * Wraps the production host. It takes a step only when the test calls for one, and the packets that it sends are
 * recorded.
 */
import { type HostLinks, ShtHost } from '../../../../impl/sht/host.ts';
import { type Content, type Message, marshal, parse } from '../../../../impl/sht/messages.ts';
import { DEFAULT, type Parameters } from '../../../../impl/sht/parameters.ts';
import type { EndPoint } from '../../../../spec/framework/environment.ts';
import { HostsInMemory } from '../hosts/hostsInMemory.ts';
import type { MemoryStorage } from '../hosts/memoryStorage.ts';
import { SMALL_LIMITS } from './shtHosts.ts';

/** By default the host under test is the first, which initially owns all keys. */
const HOSTS: readonly EndPoint[] = ['a0', 'b0', 'c0'];

interface SentPacket {
  readonly dst: EndPoint;
  readonly msg: Message | undefined;
}

interface SteppedHostOptions {
  readonly me?: EndPoint;
  readonly links?: HostLinks;
  readonly administrators?: readonly EndPoint[];
  /** Makes the host durable. */
  readonly storage?: MemoryStorage;
}

export class SteppedShtHost extends HostsInMemory<ShtHost> {
  override now = 1_000;
  readonly #parameters: Parameters;
  readonly #seqnos = new Map<EndPoint, number>();

  constructor(
    changes: Partial<Parameters> = {},
    { me = 'a0', links, administrators, storage }: SteppedHostOptions = {},
  ) {
    const parameters = { ...DEFAULT, ...SMALL_LIMITS, maxOrders: 2, ...changes };
    const aliases = new Map([['beef', 'b0']]);
    const configuration = { hosts: HOSTS, aliases, administrators };
    const create = () => new ShtHost(me, configuration, parameters, {}, links, storage);
    super([me], create, () => storage);
    this.#parameters = parameters;
  }

  get host(): ShtHost {
    return this.hosts[0] as ShtHost;
  }

  /** Delivers a packet and takes one step. Returns the action's name. */
  deliver(src: EndPoint, msg: Message | Uint8Array): string {
    this.enqueue(src, msg);
    return this.step();
  }

  /** Adds a packet to the host's inbox. */
  enqueue(src: EndPoint, msg: Message | Uint8Array): void {
    this.post(src, this.ids[0] ?? '', msg instanceof Uint8Array ? msg : marshal(msg));
  }

  /**
   * Delivers `content` with the sender's next sequence number and, if accepted, processes it. Returns the last action.
   */
  request(src: EndPoint, content: Content): string {
    const seqno = (this.#seqnos.get(src) ?? 0) + 1;
    const action = this.deliver(src, { type: 'single', seqno, dst: 'a0', content });
    if (action !== 'accept') return action;
    this.#seqnos.set(src, seqno);
    return this.step(0, 'deadline');
  }

  /** Returns and clears the packets that the host has sent. */
  sent(): readonly SentPacket[] {
    const { compatible } = this.#parameters;
    return this.externalPackets
      .splice(0)
      .map(({ dst, bytes }) => ({ dst, msg: parse(bytes, compatible) }));
  }

  /** Like `sent`, but returns only the contents of `single` messages. */
  sentContents(): readonly Content[] {
    return this.sent().flatMap(({ msg }) => (msg?.type === 'single' ? [msg.content] : []));
  }
}
