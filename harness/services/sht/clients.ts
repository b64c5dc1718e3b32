/**
 * # The simulated clients of a behaviour
 *
 * Clients read, write and delete a few keys, and an administrator moves ranges. Sometimes an unauthorised client sends
 * shard commands too. In some behaviours all clients act in lockstep, so that requests arrive in bursts.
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
import type { Random } from '../../simulator/random.ts';
import { type ClientProfile, type NextShtRequest, SimulatedShtClient } from './client.ts';
import type { ShtConfig, ShtNames } from './configuration.ts';
import { fillingProfiles } from './fillAndDrain.ts';
import { keysOf, randomHugeValue, randomRange, randomValue } from './keys.ts';
import { requestGenerator } from './workload.ts';

/** The probability that all clients act in lockstep, and the possible intervals. */
const LOCKSTEP_RATE = 0.3;
const LOCKSTEP_INTERVALS_MS = [20, 60, 150] as const;
/** The probability that a client other than the administrator sends shard commands. */
const UNAUTHORISED_RATE = 0.5;
/** The fraction of a client's requests that are status requests. */
const STATUS_RATE = 0.03;

/** The fraction of clients that start by setting all keys. */
const PREFILL_RATE = 0.4;

/** Reads and writes. Some mostly read, and some mostly write. */
export class ReadWriteProfile implements ClientProfile {
  readonly mayForget: boolean;
  readonly maxInFlight = [1, 1, 2, 4];
  readonly timeouts = [20, 100, 1_000];
  readonly #name: EndPoint;
  readonly #keys: readonly Key[];
  readonly #maxValueBytes: number;
  readonly #readRate: number;
  /** How many keys it sets before anything else, one after the other. */
  readonly #prefillCount: number;
  readonly #generate: ReturnType<typeof requestGenerator> | undefined;
  #count = 0;

  constructor(name: EndPoint, { keys, parameters, workload }: ShtConfig, random: Random) {
    this.#name = name;
    this.#keys = keysOf(keys);
    this.#maxValueBytes = parameters.maxValueBytes;
    this.#generate = workload && requestGenerator(workload, name, this.#keys, this.#maxValueBytes);
    this.#readRate = random.pick([0.1, 0.5, 0.9]);
    this.#prefillCount = random.happens(PREFILL_RATE) ? keys : 0;
    this.mayForget = !parameters.compatible;
  }

  wish(random: Random): NextShtRequest {
    const isFilling = this.#count < this.#prefillCount;
    const key = isFilling ? (this.#keys[this.#count] as Key) : random.pick(this.#keys);
    if (random.happens(STATUS_RATE)) return { content: statusRequest(this.#keys, random) };
    if (!isFilling && this.#generate) return { content: this.#generate(random, ++this.#count) };
    if (!isFilling && random.happens(this.#readRate)) return { content: { type: 'get', key } };
    const value = randomValue(this.#name, ++this.#count, this.#maxValueBytes, random);
    return { content: { type: 'set', key, value } };
  }
}

/** Sets each key to a huge value, and then reads many keys concurrently. */
function hugeReads(name: EndPoint, { keys }: ShtConfig): ClientProfile {
  const all = keysOf(keys);
  let count = 0;
  return {
    mayForget: true,
    asksTogether: true,
    maxInFlight: [5, 7],
    timeouts: [100, 1_000],
    wish(random) {
      const key = all[count++];
      if (key === undefined) return { content: { type: 'get', key: random.pick(all) } };
      return { content: { type: 'set', key, value: randomHugeValue(name, count, random) } };
    },
  };
}

const statusRequest = (keys: readonly Key[], random: Random): Content => ({
  type: 'statusRequest',
  from: randomRange(keys, random).low,
  samples: random.pick([0, 1, 3, MAX_SAMPLES + 1]),
});

/** The probability that an administrator polls a host's status: normally, and after a rejection. */
const POLL_RATE = 0.1;
const POLL_AFTER_REJECTION_RATE = 0.7;
/** The probability that a command is valid according to the administrator's map. */
const VALID_COMMAND_RATE = 0.8;
/** The probability that a command moves an entire range. */
const FULL_RANGE_RATE = 0.5;
/** The probability that a range is split between two recipients. */
const SPLIT_RATE = 0.5;
/** The probabilities that the recipient is named by its alias, and by a name that no host has. */
const ALIAS_RATE = 0.1;
const WRONG_NAME_RATE = 0.04;

/** The fraction of administrators that gather keys at one host, and the probability of switching that host. */
const GATHER_RATE = 0.5;
const CHANGE_TARGET_RATE = 0.1;

/**
 * An administrator that moves ranges between hosts, and assumes that its commands succeed. Some scatter keys over all
 * hosts. Others gather them at one host and then at another, so that many keys move at a time.
 */
export class AdminProfile implements ClientProfile {
  readonly mayForget: boolean;
  readonly maxInFlight = [1, 2, 4, 4];
  readonly timeouts = [20, 20, 100];
  readonly #keys: readonly Key[];
  readonly #names: ShtNames;
  readonly #gathers: boolean;
  #gatherTarget: EndPoint;
  #map: DelegationMap;
  /** A command to send immediately after the last one. */
  #next: NextShtRequest | undefined;
  /** True if a command was rejected since the last status poll. */
  #wasRejected = false;

  constructor(names: ShtNames, { keys, parameters }: ShtConfig, random: Random) {
    this.#gathers = random.happens(GATHER_RATE);
    this.#gatherTarget = random.pick(names.hosts);
    this.#names = names;
    this.#keys = keysOf(keys);
    this.#map = singleOwnerMap(names.hosts[0] as EndPoint);
    this.mayForget = !parameters.compatible;
  }

  /** Trusts a host's status only for ranges that it owns, or that the local map assigned to it. */
  hear(src: EndPoint, content: Content): void {
    if (content.type === 'refusal') this.#wasRejected = true;
    if (content.type !== 'status') return;
    const { ranges, until } = content;
    for (const [index, { low, owner }] of ranges.entries()) {
      const before = (this.#map[rangeIndexOf(this.#map, low)] as OwnedRange).owner;
      if (owner !== src && before !== src) continue;
      this.#map = assign(this.#map, { low, high: ranges[index + 1]?.low ?? until }, owner);
    }
  }

  wish(random: Random): NextShtRequest {
    const { hosts } = this.#names;
    const pollRate = this.#wasRejected ? POLL_AFTER_REJECTION_RATE : POLL_RATE;
    // `mayForget` is false in compatible mode, which has no status requests.
    if (this.mayForget && random.happens(pollRate)) {
      const content: Content = this.#wasRejected
        ? { type: 'statusRequest', from: KEY_ZERO, samples: 0 }
        : statusRequest(this.#keys, random);
      this.#wasRejected = false;
      return { content, host: random.pick(hosts) };
    }
    if (this.#next !== undefined) {
      const queued = this.#next;
      this.#next = undefined;
      return queued;
    }
    const recipient = this.#recipient(random);
    const candidate = randomRange(this.#keys, random);
    if (!random.happens(VALID_COMMAND_RATE)) {
      return { content: { type: 'shard', range: candidate, recipient }, host: random.pick(hosts) };
    }
    return this.#gathers ? this.#gather(random) : this.#scatter(candidate, recipient, random);
  }

  /** Moves the range of a random key: all of it, or up to those bounds of `candidate` that lie within it. */
  #scatter(candidate: KeyRange, recipient: EndPoint, random: Random): NextShtRequest {
    const index = rangeIndexOf(this.#map, random.pick(this.#keys));
    const { low, owner } = this.#map[index] as OwnedRange;
    const high = this.#map[index + 1]?.low ?? KEY_INF;
    const isFullRange = random.happens(FULL_RANGE_RATE);
    const end =
      isFullRange || candidate.high > high || candidate.high <= low ? high : candidate.high;
    const begin = isFullRange || candidate.low < low || candidate.low >= end ? low : candidate.low;
    const middle = random.pick(this.#keys);
    if (!random.happens(SPLIT_RATE) || middle <= begin || middle >= end) {
      return this.#command({ low: begin, high: end }, recipient, owner);
    }
    // Split the range between two recipients, the upper part first.
    this.#next = this.#command({ low: begin, high: middle }, this.#recipient(random), owner);
    return this.#command({ low: middle, high: end }, recipient, owner);
  }

  /** Builds a shard command, and updates the local map as if it had succeeded. */
  #command(range: KeyRange, recipient: EndPoint, host: EndPoint): NextShtRequest {
    if (this.#names.hosts.includes(recipient)) this.#map = assign(this.#map, range, recipient);
    return { content: { type: 'shard', range, recipient }, host };
  }

  /** Moves a range that is elsewhere to the host where keys are gathered. */
  #gather(random: Random): NextShtRequest {
    const indices = [...this.#map.keys()];
    let elsewhere = indices.filter((i) => this.#map[i]?.owner !== this.#gatherTarget);
    if (elsewhere.length === 0 || random.happens(CHANGE_TARGET_RATE)) {
      this.#gatherTarget = random.pick(this.#names.hosts);
      elsewhere = indices.filter((i) => this.#map[i]?.owner !== this.#gatherTarget);
    }
    const recipient = this.#gatherTarget;
    const index = elsewhere.length > 0 ? random.pick(elsewhere) : 0;
    const { low, owner } = this.#map[index] as OwnedRange;
    return this.#command({ low, high: this.#map[index + 1]?.low ?? KEY_INF }, recipient, owner);
  }

  #recipient(random: Random): EndPoint {
    const { hosts, aliases, strangers } = this.#names;
    if (random.happens(WRONG_NAME_RATE)) return random.pick(strangers);
    if (random.happens(ALIAS_RATE)) return random.pick([...aliases.keys()]);
    return random.pick(hosts);
  }
}

/** All clients of the service. */
export function clientsOf(
  config: ShtConfig,
  names: ShtNames,
  random: Random,
): readonly SimulatedShtClient[] {
  const { hosts, client, administrator } = names;
  const interval = random.happens(LOCKSTEP_RATE) ? random.pick(LOCKSTEP_INTERVALS_MS) : 1;
  const create = (name: EndPoint, profile: ClientProfile) =>
    new SimulatedShtClient(name, hosts, profile, random, interval, config.clientsBackOff);
  if (config.sweeps && hosts.length > 1 && config.keys > 1) {
    const { writer, mover } = fillingProfiles(config.keys, hosts, random);
    return [create(client(1), writer), create(administrator, mover)];
  }
  const all = Array.from({ length: config.clients }, (_, index) => {
    const name = client(index + 1);
    const profile = config.longValues
      ? hugeReads(name, config)
      : new ReadWriteProfile(name, config, random);
    return create(name, profile);
  });
  if (config.longValues) return all;
  all.push(create(administrator, new AdminProfile(names, config, random)));
  if (random.happens(UNAUTHORISED_RATE))
    all.push(create(client(config.clients + 1), new AdminProfile(names, config, random)));
  return all;
}
