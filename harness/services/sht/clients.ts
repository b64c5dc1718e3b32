/**
 * # The simulated clients of a behaviour
 *
 * Clients that read, write and delete a few keys, and an administrator that has ranges moved. Sometimes
 * a client without the right to give orders gives some, too. In some behaviours all clients act at the
 * same times: then many requests are in flight, and then none.
 */
import {
  assign,
  type DelegationMap,
  rangeIndexOf,
  singleOwnerMap,
} from '../../../protocol/sht/delegationMap.ts';
import { KEY_INF, KEY_ZERO, type Key, type KeyRange } from '../../../protocol/sht/keys.ts';
import { type Content, MAX_SAMPLES, type OwnedRange } from '../../../protocol/sht/messages.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import type { Random } from '../../simulation/random.ts';
import { type Habits, ShtClient, type Wish } from './client.ts';
import type { Names, ShtConfig } from './configuration.ts';
import { hugeValueBy, keysOf, rangeIn, valueBy } from './keys.ts';

/** How often all act at the same times, and how many milliseconds lie between those. */
const TOGETHER = 0.3;
const INTERVALS = [20, 60, 150] as const;
/** How often a client that is no administrator gives orders. */
const UNAUTHORISED = 0.5;
/** How often a client asks a host for its status. */
const ASKS_STATUS = 0.03;

/** How many clients begin with setting all keys. */
const FILLS = 0.4;

/** Reads and writes. Some mostly read, and some mostly write. */
export class Uses implements Habits {
  readonly mayForget: boolean;
  readonly maxInFlight = [1, 1, 2, 4];
  readonly timeouts = [20, 100, 1_000];
  readonly #name: EndPoint;
  readonly #keys: readonly Key[];
  readonly #maxValueBytes: number;
  readonly #reads: number;
  /** How many keys it sets before anything else, one after the other. */
  readonly #fills: number;
  #count = 0;

  constructor(name: EndPoint, { keys, parameters }: ShtConfig, random: Random) {
    this.#name = name;
    this.#keys = keysOf(keys);
    this.#maxValueBytes = parameters.maxValueBytes;
    this.#reads = random.pick([0.1, 0.5, 0.9]);
    this.#fills = random.happens(FILLS) ? keys : 0;
    this.mayForget = !parameters.compatible;
  }

  wish(random: Random): Wish {
    const isFilling = this.#count < this.#fills;
    const key = isFilling ? (this.#keys[this.#count] as Key) : random.pick(this.#keys);
    if (random.happens(ASKS_STATUS)) return { content: statusRequest(this.#keys, random) };
    if (!isFilling && random.happens(this.#reads)) return { content: { type: 'get', key } };
    const value = valueBy(this.#name, ++this.#count, this.#maxValueBytes, random);
    return { content: { type: 'set', key, value } };
  }
}

/** Sets each key to a huge value, and then reads many keys at once. */
function hugeReads(name: EndPoint, { keys }: ShtConfig): Habits {
  const all = keysOf(keys);
  let count = 0;
  return {
    ...{ mayForget: true, asksTogether: true, maxInFlight: [5, 7], timeouts: [100, 1_000] },
    wish(random) {
      const key = all[count++];
      if (key === undefined) return { content: { type: 'get', key: random.pick(all) } };
      return { content: { type: 'set', key, value: hugeValueBy(name, count, random) } };
    },
  };
}

const statusRequest = (keys: readonly Key[], random: Random): Content => ({
  type: 'statusRequest',
  from: rangeIn(keys, random).low,
  samples: random.pick([0, 1, 3, MAX_SAMPLES + 1]),
});

/** How often an administrator asks for the status first, and how often after a refusal. */
const SURVEYS = 0.1;
const SURVEYS_AGAIN = 0.7;
/** How often an order should be possible, as far as the administrator knows. */
const POSSIBLE = 0.8;
/** How often an order moves a whole range. */
const WHOLE = 0.5;
/** How often a range is divided between two recipients. */
const DIVIDES = 0.5;
/** How often the recipient has its other name, and how often a name that no host has. */
const BY_ALIAS = 0.1;
const BY_WRONG_NAME = 0.04;

/** How many administrators gather keys at one host, and how often they choose another host for that. */
const GATHERS = 0.5;
const CHANGES_HOST = 0.1;

/**
 * An administrator, which has ranges moved from host to host and takes its orders for carried out. Some
 * scatter keys over all hosts; others gather them at one host, and then at another, so that many keys move
 * at a time.
 */
export class Orders implements Habits {
  readonly mayForget: boolean;
  readonly maxInFlight = [1, 2, 4, 4];
  readonly timeouts = [20, 20, 100];
  readonly #keys: readonly Key[];
  readonly #names: Names;
  readonly #gathers: boolean;
  #gatheredAt: EndPoint;
  #map: DelegationMap;
  /** What is to be ordered at once after the last order. */
  #next: Wish | undefined;
  /** Whether something was refused since it last asked for the status. */
  #isWrong = false;

  constructor(names: Names, { keys, parameters }: ShtConfig, random: Random) {
    this.#gathers = random.happens(GATHERS);
    this.#gatheredAt = random.pick(names.hosts);
    this.#names = names;
    this.#keys = keysOf(keys);
    this.#map = singleOwnerMap(names.hosts[0] as EndPoint);
    this.mayForget = !parameters.compatible;
  }

  /** A host knows its own keys. Of others it is believed only where they were taken for its own. */
  hear(src: EndPoint, content: Content): void {
    if (content.type === 'refusal') this.#isWrong = true;
    if (content.type !== 'status') return;
    const { ranges, until } = content;
    for (const [place, { low, owner }] of ranges.entries()) {
      const before = (this.#map[rangeIndexOf(this.#map, low)] as OwnedRange).owner;
      if (owner !== src && before !== src) continue;
      this.#map = assign(this.#map, { low, high: ranges[place + 1]?.low ?? until }, owner);
    }
  }

  wish(random: Random): Wish {
    const { hosts } = this.#names;
    if (this.mayForget && random.happens(this.#isWrong ? SURVEYS_AGAIN : SURVEYS)) {
      const content: Content = this.#isWrong
        ? { type: 'statusRequest', from: KEY_ZERO, samples: 0 }
        : statusRequest(this.#keys, random);
      this.#isWrong = false;
      return { content, host: random.pick(hosts) };
    }
    if (this.#next !== undefined) {
      const wish = this.#next;
      this.#next = undefined;
      return wish;
    }
    const recipient = this.#recipient(random);
    const wanted = rangeIn(this.#keys, random);
    if (!random.happens(POSSIBLE)) {
      return { content: { type: 'shard', range: wanted, recipient }, host: random.pick(hosts) };
    }
    if (this.#gathers) return this.#gather(random);
    const place = rangeIndexOf(this.#map, random.pick(this.#keys));
    const { low, owner } = this.#map[place] as OwnedRange;
    const high = this.#map[place + 1]?.low ?? KEY_INF;
    const isWhole = random.happens(WHOLE);
    const end = isWhole || wanted.high > high || wanted.high <= low ? high : wanted.high;
    const begin = isWhole || wanted.low < low || wanted.low >= end ? low : wanted.low;
    const middle = random.pick(this.#keys);
    if (!random.happens(DIVIDES) || middle <= begin || middle >= end) {
      return this.#order({ low: begin, high: end }, recipient, owner);
    }
    // What comes from one host goes to two, the upper part first.
    this.#next = this.#order({ low: begin, high: middle }, this.#recipient(random), owner);
    return this.#order({ low: middle, high: end }, recipient, owner);
  }

  /** An order, which is taken for carried out. */
  #order(range: KeyRange, recipient: EndPoint, host: EndPoint): Wish {
    if (this.#names.hosts.includes(recipient)) this.#map = assign(this.#map, range, recipient);
    return { content: { type: 'shard', range, recipient }, host };
  }

  /** Moves a range that is elsewhere to the host where keys are gathered. */
  #gather(random: Random): Wish {
    const places = [...this.#map.keys()];
    let elsewhere = places.filter((at) => this.#map[at]?.owner !== this.#gatheredAt);
    if (elsewhere.length === 0 || random.happens(CHANGES_HOST)) {
      this.#gatheredAt = random.pick(this.#names.hosts);
      elsewhere = places.filter((at) => this.#map[at]?.owner !== this.#gatheredAt);
    }
    const recipient = this.#gatheredAt;
    const place = elsewhere.length > 0 ? random.pick(elsewhere) : 0;
    const { low, owner } = this.#map[place] as OwnedRange;
    return this.#order({ low, high: this.#map[place + 1]?.low ?? KEY_INF }, recipient, owner);
  }

  #recipient(random: Random): EndPoint {
    const { hosts, aliases, strangers } = this.#names;
    if (random.happens(BY_WRONG_NAME)) return random.pick(strangers);
    if (random.happens(BY_ALIAS)) return random.pick([...aliases.keys()]);
    return random.pick(hosts);
  }
}

/** All clients of the service. */
export function clientsOf(config: ShtConfig, names: Names, random: Random): readonly ShtClient[] {
  const { hosts, client, administrator } = names;
  const interval = random.happens(TOGETHER) ? random.pick(INTERVALS) : 1;
  const all = Array.from({ length: config.clients }, (_, place) => {
    const name = client(place + 1);
    const habits = config.longValues ? hugeReads(name, config) : new Uses(name, config, random);
    return new ShtClient(name, hosts, habits, random, interval);
  });
  if (config.longValues) return all;
  all.push(
    new ShtClient(administrator, hosts, new Orders(names, config, random), random, interval),
  );
  if (random.happens(UNAUTHORISED)) {
    const orders = new Orders(names, config, random);
    all.push(new ShtClient(client(config.clients + 1), hosts, orders, random, interval));
  }
  return all;
}
