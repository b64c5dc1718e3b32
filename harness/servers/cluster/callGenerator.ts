/** # Generates and numbers the calls of a base scenario. Times are in milliseconds. */
import type { Fault } from '../../programs/scenario.ts';
import type { Random } from '../../simulator/random.ts';
import {
  type ClientKind,
  type ClientOperation,
  COUNTERS,
  KEYS,
  type ServiceDeployment,
} from './deployments.ts';
import { EPISODE_MS, type ServerScenario } from './scenario.ts';
import type { ScheduledCall } from './scheduledCall.ts';

/** The mean time between two calls of a client. By default it is 1.5 s. Each command of the shell starts a process. */
const MEAN_GAP_MS: Partial<Record<ClientKind, number>> = {
  shell: 15_000,
  monitor: 5_000,
  stranger: 3_000,
};

/** Between faults, clients wait longer by this factor. */
const CALM_FACTOR = 3;

/** The number of calls in a pipelined burst. */
const PIPELINE_DEPTH = 3;

/** More than a connection accepts in one write. */
export const LONG_VALUE_BYTES = 300_000;

/** The odds that a call has the behaviour's favourite operation, or its hot key. */
const FAVOURITE_ODDS = [0, 0, 1, 3];

type Network = Pick<ServerScenario, 'faults' | 'healsAt' | 'latency'>;

export class CallGenerator {
  readonly all: ScheduledCall[] = [];
  readonly #random: Random;
  /** An operation that is listed twice is twice as frequent. */
  readonly #operations: readonly ClientOperation[];
  readonly #keys: readonly string[];
  readonly #hasLongValues: boolean;

  constructor(random: Random, { operations }: ServiceDeployment) {
    this.#random = random;
    this.#operations = withFavourite(random, operations, ['get', 'get', ...operations]);
    this.#keys = withFavourite(random, KEYS, KEYS);
    this.#hasLongValues = random.happens(0.2);
  }

  push(call: Omit<ScheduledCall, 'id'>): void {
    this.all.push({ ...call, at: Math.floor(call.at), id: this.all.length + 1 });
  }

  /** Adds all calls of a client: at random intervals, just before faults, and a probe after the last fault. */
  addClient(client: string, kind: ClientKind, network: Network, pace: number): void {
    const { faults, healsAt, latency } = network;
    const random = this.#random;
    const meanMs = (MEAN_GAP_MS[kind] ?? 1_500) / pace;
    const gapAfter = (at: number): number =>
      (1 + random.below(2 * meanMs)) * (isBetweenFaults(at, faults) ? CALM_FACTOR : 1);
    for (let at = gapAfter(0) / 4; at < healsAt; at += gapAfter(at)) this.#add(client, kind, at);
    // Bugs show in requests that a fault interrupts.
    for (const { at } of ['library', 'relay', 'redis'].includes(kind) ? faults : [])
      if (random.happens(0.4))
        this.#add(client, kind, Math.max(0, at - random.below(4 * latency + 2)), true);
    this.push({ client, at: healsAt, op: 'probe' });
  }

  /**
   * Adds one call or a pipelined burst. Calls that a fault may interrupt (`atRisk`) are often increments, because only
   * an increment reveals that it was executed twice.
   */
  #add(client: string, clientKind: ClientKind, at: number, atRisk = false): void {
    const random = this.#random;
    if (clientKind === 'monitor' || clientKind === 'stranger') {
      this.push({ client, at, op: 'probe' });
      return;
    }
    const operations = this.#operations.filter(
      (op) => clientKind !== 'shell' || op === 'get' || op === 'set' || op === 'scan',
    );
    const count = clientKind !== 'shell' && random.happens(0.15) ? PIPELINE_DEPTH : 1;
    for (let i = 0; i < count; i++) {
      const isIncrement = atRisk && operations.includes('increment') && random.happens(0.4);
      const op = isIncrement ? 'increment' : random.pick(operations);
      const isLong =
        op === 'set' && clientKind !== 'shell' && this.#hasLongValues && random.happens(0.05);
      this.push({
        client,
        at,
        op,
        ...(op !== 'scan' && { key: random.pick(op === 'increment' ? COUNTERS : this.#keys) }),
        ...(isLong && { bytes: LONG_VALUE_BYTES }),
        ...(i > 0 && { together: true }),
      });
    }
  }
}

const isBetweenFaults = (time: number, faults: readonly Fault[]): boolean =>
  time > EPISODE_MS
  && !faults.some((each) => each.at - 1_000 < time && time < each.at + each.for + 1_000);

/** Returns `items`, often with many copies of one of the `candidates`. */
function withFavourite<Item>(
  random: Random,
  items: readonly Item[],
  candidates: readonly Item[],
): readonly Item[] {
  const copies = random.pick(FAVOURITE_ODDS) * items.length;
  return [...items, ...new Array<Item>(copies).fill(random.pick(candidates))];
}
