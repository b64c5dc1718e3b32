/**
 * # A host of the hash table in a test's hand
 *
 * The host that runs in production, which takes a step when the test says so. What it sends is kept
 * for the test to look at.
 */
import { type HostLinks, ShtHost } from '../../impl/sht/host.ts';
import { type Content, type Message, marshal, parse } from '../../impl/sht/messages.ts';
import { DEFAULT, type Parameters } from '../../impl/sht/parameters.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import { HostsInMemory } from './hostsInMemory.ts';
import type { MemoryStorage } from './memoryStorage.ts';
import { SMALL_LIMITS } from './shtHosts.ts';

/** The hosts; the one in hand is the first, which begins with all keys, unless told otherwise. */
const HELD_HOSTS: readonly EndPoint[] = ['a0', 'b0', 'c0'];

interface Sent {
  readonly dst: EndPoint;
  readonly msg: Message | undefined;
}

interface HeldOptions {
  readonly me?: EndPoint;
  readonly links?: HostLinks;
  readonly administrators?: readonly EndPoint[];
  /** Makes the host durable. */
  readonly storage?: MemoryStorage;
}

export class HeldShtHost extends HostsInMemory<ShtHost> {
  override now = 1_000;
  readonly #parameters: Parameters;
  readonly #numbers = new Map<EndPoint, number>();

  constructor(
    changes: Partial<Parameters> = {},
    { me = 'a0', links, administrators, storage }: HeldOptions = {},
  ) {
    const parameters = { ...DEFAULT, ...SMALL_LIMITS, maxOrders: 2, ...changes };
    const aliases = new Map([['beef', 'b0']]);
    const configuration = { hosts: HELD_HOSTS, aliases, administrators };
    const create = () => new ShtHost(me, configuration, parameters, {}, links, storage);
    super([me], create, () => storage);
    this.#parameters = parameters;
  }

  get host(): ShtHost {
    return this.hosts[0] as ShtHost;
  }

  /** A packet comes, and the host does something about it. */
  hear(src: EndPoint, msg: Message | Uint8Array): string {
    this.arrive(src, msg);
    return this.step();
  }

  /** Puts a packet where the host finds it. */
  arrive(src: EndPoint, msg: Message | Uint8Array): void {
    this.post(src, this.ids[0] ?? '', msg instanceof Uint8Array ? msg : marshal(msg));
  }

  /** The next message of somebody comes; gives what the host does about it in the end. */
  ask(src: EndPoint, content: Content): string {
    const seqno = (this.#numbers.get(src) ?? 0) + 1;
    const taken = this.hear(src, { type: 'single', seqno, dst: 'a0', content });
    if (taken !== 'accept') return taken;
    this.#numbers.set(src, seqno);
    return this.step(0, 'deadline');
  }

  /** What the host has sent since the last look. */
  sent(): readonly Sent[] {
    const { compatible } = this.#parameters;
    return this.outside.splice(0).map(({ dst, bytes }) => ({ dst, msg: parse(bytes, compatible) }));
  }

  /** What it has said in single messages since the last look. */
  said(): readonly Content[] {
    return this.sent().flatMap(({ msg }) => (msg?.type === 'single' ? [msg.content] : []));
  }
}
