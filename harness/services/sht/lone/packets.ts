/**
 * # Invented packets for a lone host of the hash table
 *
 * A *lone* host runs without a cluster: this file invents the packets of its peers and clients. They typically have the
 * sequence number that the host expects, and keys near a power of two or near the bounds of its ranges.
 */
import { type Host, peerAt } from '../../../../protocol/sht/host.ts';
import { KEY_INF, KEY_ZERO, type Key, type KeyRange } from '../../../../protocol/sht/keys.ts';
import {
  type Content,
  MAX_SAMPLES,
  type Message,
  type Request,
} from '../../../../protocol/sht/messages.ts';
import { lastSent } from '../../../../protocol/sht/singleDelivery.ts';
import type { EndPoint } from '../../../../spec/framework/environment.ts';
import { OrderedMap } from '../../../../spec/framework/orderedMap.ts';
import { type InventedPacket, listOf, nearNumber } from '../../../simulator/loneHost.ts';
import { hexClientName } from '../../../simulator/names.ts';
import type { Random } from '../../../simulator/random.ts';

type Packets = readonly InventedPacket<Message>[];

export const SHORT_VALUE_BYTES = 8;
const VALUE_LENGTHS = [0, 1, 4, SHORT_VALUE_BYTES, SHORT_VALUE_BYTES + 1];
const CLIENTS = listOf(4, (index) => hexClientName(index + 1));
/** Only the last hosts send and receive keys, so that each of them does so repeatedly. */
const ACTIVE_PEERS = 3;
/** The number of keys around each point of interest. The wider spread leaves gaps between keys. */
const KEY_SPREADS = [12, 12, 200];
const DENSE_LENGTHS = [1, 6, 10];
const MAX_ITEMS = 4;
const SAMPLE_COUNTS = [0, 1, 3, MAX_SAMPLES, MAX_SAMPLES + 1];

/** The probability of each unexpected value, such as a wrong sequence number or an empty range. */
const DEVIATION_RATE = 0.15;
/** The probability of many packets in a row, or of a long message. */
const BURST_RATE = 0.01;
/** Packets in a row. They exceed the default limit of queued shard commands, and the ranges of one status reply. */
const ROW_LENGTHS = [70, 140];
/** Keys in a long message. They exceed the default limits of resends, table blocks, delegations and answers. */
const MESSAGE_LENGTHS = [70, 300, 1_100];

const wrapped = (key: bigint): Key => (key + KEY_INF) % KEY_INF;

export class TablePackets {
  readonly #host: Host;
  /** The power of two around which keys typically lie. */
  readonly #centre: bigint;
  readonly #random: Random;
  readonly #client: EndPoint;
  /** Another host, if there is one. */
  readonly #peer: EndPoint;

  constructor(host: Host, keyBits: number, random: Random) {
    const { hosts, me } = host.constants;
    const peers = hosts.filter((each) => each !== me).slice(-ACTIVE_PEERS);
    this.#host = host;
    this.#centre = 2n ** BigInt(keyBits);
    this.#random = random;
    this.#client = random.pick(CLIENTS);
    this.#peer = random.pick(peers.length > 0 ? peers : CLIENTS);
  }

  invent(): Packets {
    const random = this.#random;
    if (random.happens(BURST_RATE)) return this.#burst();
    const client = this.#deviates() ? this.#peer : this.#client;
    const peer = this.#deviates() ? this.#client : this.#peer;
    const recipient = this.#deviates() ? random.pick(this.#host.constants.hosts) : peer;
    const count = random.below(MAX_ITEMS + 1);
    return random.pick<() => Packets>([
      () => this.#singles(client, [this.#request()]),
      () =>
        this.#batch(
          client,
          listOf(count, () => this.#request()),
        ),
      () => this.#singles(client, [{ type: 'shard', range: this.#range(), recipient }]),
      () =>
        this.#singles(peer, [
          this.#delegation(
            this.#range(),
            listOf(count, () => this.#key()),
          ),
        ]),
      () => this.#singles(peer, [this.#denseDelegation(random.pick(DENSE_LENGTHS))]),
      () => this.#singles(client, [this.#deviates() ? { type: 'done' } : this.#statusRequest()]),
      () => this.#ack(peer),
      () =>
        this.#deviates() ? [{ src: client, msg: { type: 'numbersRequest' } }] : this.#ack(client),
    ])();
  }

  /** Creates many ranges, shard commands, clients, keys or unacknowledged answers. */
  #burst(): Packets {
    const random = this.#random;
    const client = this.#client;
    const peer = this.#peer;
    const ranges = this.#spacedKeys(random.pick(ROW_LENGTHS)).map((low) => ({
      low,
      high: low + 1n,
    }));
    const keys = this.#spacedKeys(random.pick(MESSAGE_LENGTHS));
    const shard = (range: KeyRange): Content => ({ type: 'shard', range, recipient: peer });
    return random.pick<() => Packets>([
      () =>
        this.#singles(
          peer,
          ranges.map((range) => this.#delegation(range, [range.low])),
        ),
      () => this.#singles(client, ranges.map(shard)),
      () =>
        ranges.flatMap((_, index) => this.#singles(hexClientName(index + 1), [this.#request()])),
      () => this.#singles(peer, [this.#delegation({ low: KEY_ZERO, high: KEY_INF }, keys)]),
      () =>
        this.#batch(
          client,
          keys.map((key) => this.#request(key)),
        ),
    ])();
  }

  /** Every second key around the centre. */
  #spacedKeys(count: number): readonly Key[] {
    return listOf(count, (index) => wrapped(this.#centre + BigInt(2 * index - count)));
  }

  #singles(src: EndPoint, contents: readonly Content[]): Packets {
    const first = this.#seqno(src);
    const dst = this.#host.constants.me;
    return contents.map((content, index) => ({
      src,
      msg: { type: 'single', seqno: first + index, dst, content },
    }));
  }

  #batch(src: EndPoint, requests: readonly Request[]): Packets {
    return [
      { src, msg: { type: 'ask', seqno: this.#seqno(src), arrived: this.#acked(src), requests } },
    ];
  }

  #ack(src: EndPoint): Packets {
    return [{ src, msg: { type: 'ack', seqno: this.#acked(src) } }];
  }

  #seqno(src: EndPoint): number {
    const { accepted } = peerAt(this.#host, src);
    return this.#deviates() ? nearNumber(this.#random, accepted) : accepted + 1;
  }

  #acked(src: EndPoint): number {
    const peer = peerAt(this.#host, src);
    return nearNumber(this.#random, peer.acked, lastSent(peer));
  }

  #request(key = this.#key()): Request {
    const set: Request = { type: 'set', key, value: this.#deviates() ? undefined : this.#value() };
    return this.#random.pick([{ type: 'get', key }, set, set]);
  }

  #statusRequest(): Content {
    const from = this.#random.pick([KEY_ZERO, this.#key()]);
    return { type: 'statusRequest', from, samples: this.#random.pick(SAMPLE_COUNTS) };
  }

  #delegation(range: KeyRange, keys: readonly Key[]): Content {
    const within = keys.filter((key) => range.low <= key && key < range.high);
    return {
      type: 'delegate',
      range,
      table: OrderedMap.from(within.map((key) => [key, this.#value()])),
    };
  }

  /** A narrow range, all of whose keys have values. */
  #denseDelegation(count: number): Content {
    const low = this.#key();
    const keys = listOf(count, (index) => wrapped(low + BigInt(index)));
    return this.#delegation({ low, high: wrapped(low + BigInt(count)) }, keys);
  }

  #range(): KeyRange {
    const one = this.#key();
    const other = this.#key();
    const isAscending = one < other;
    const [low, high] = isAscending || this.#deviates() ? [one, other] : [other, one];
    return { low: this.#deviates() ? KEY_ZERO : low, high: this.#deviates() ? KEY_INF : high };
  }

  #key(): Key {
    const random = this.#random;
    const near = this.#deviates() ? random.pick(this.#host.delegationMap).low : this.#centre;
    const spread = random.pick(KEY_SPREADS);
    return wrapped(near + BigInt(random.below(spread) - spread / 2));
  }

  #value(): string {
    return this.#random.pick(['u', 'v', 'w']).repeat(this.#random.pick(VALUE_LENGTHS));
  }

  #deviates(): boolean {
    return this.#random.happens(DEVIATION_RATE);
  }
}
