/**
 * # Moving keys between hosts in compatible mode
 *
 * Such a host reports neither its keys nor whether it executed a shard command. It delegates a range in a single
 * message, and only if it owns the entire range and the range has few keys. So each command is followed by a get of the
 * range's first key: a redirect to the recipient shows that the range was delegated. Otherwise the range is bisected,
 * and each half is tried separately. The next command waits until the recipient serves that key, to confirm that the
 * delegation has arrived.
 *
 * The recipient may own both ends of a range but not its middle. So the owners of evenly spaced keys are probed first.
 * A part between two probes is assumed to be at the recipient if both of its ends are.
 */

import { StuckError } from '../../client/errors.ts';
import type { KeyRange } from '../messages.ts';
import type { ArrangeOptions } from './arrange.ts';
import { OrderRefusedError } from './errors.ts';
import type { HostResponse } from './hosts.ts';
import type { MoveTarget } from './keyLayout.ts';

/** Direct access to each host, without following redirects. */
export interface OriginalHosts {
  readonly count: number;
  get(host: number, key: bigint): Promise<HostResponse>;
  /**
   * Sends a shard command, and resolves once the host has processed it. Returns the reason for an explicit rejection.
   */
  order(host: number, range: KeyRange, recipient: number): Promise<string | undefined>;
  numberOf(endPoint: string): number | undefined;
  nameOf(host: number): string;
  now(): number;
  pause(ms: number): Promise<void>;
}

const PAUSE_MS = 20;
const STALL_TIMEOUT_MS = 30_000;

/** How many keys of a range are probed for their owner. In a smaller range, all are. */
export const MAX_PROBED_KEYS = 1024;
const PROBE_CONCURRENCY = 64;

/** Moves a range. Returns the number of chunks delegated, which is 0 if the recipient already owned it. */
export async function moveAsOriginal(
  hosts: OriginalHosts,
  { range, recipient }: MoveTarget,
  {
    progress = () => {},
    patience: stallTimeout = STALL_TIMEOUT_MS,
    signal,
  }: OriginalMoveOptions = {},
): Promise<number> {
  const remaining = (await splitByOwner(hosts, range, stallTimeout, signal)).reverse();
  let moved = 0;
  for (let chunk = remaining.pop(); chunk !== undefined; chunk = remaining.pop()) {
    signal?.throwIfAborted();
    const { low, high } = chunk;
    const last = high - 1n;
    const owner = await findOwner(hosts, low, stallTimeout);
    if (owner === recipient) {
      if (low === last || (await findOwner(hosts, last, stallTimeout)) === recipient) continue;
    } else {
      const rejection = await hosts.order(owner, chunk, recipient);
      if (rejection !== undefined) throw new OrderRefusedError(hosts.nameOf(owner), rejection);
      if ((await findOwner(hosts, low, stallTimeout)) === recipient) {
        progress(++moved);
        continue;
      }
      if (low === last) {
        throw new OrderRefusedError(
          hosts.nameOf(owner),
          `it kept key ${low} without reporting a reason`,
        );
      }
    }
    const middle = low + (high - low) / 2n;
    remaining.push({ low: middle, high }, { low, high: middle });
  }
  return moved;
}

/** Splits a range at each probed key whose owner differs from that of the previous probe. */
async function splitByOwner(
  hosts: OriginalHosts,
  { low, high }: KeyRange,
  stallTimeout: number,
  signal: AbortSignal | undefined,
): Promise<KeyRange[]> {
  const length = high - low;
  const count = length < MAX_PROBED_KEYS ? Number(length) : MAX_PROBED_KEYS;
  const keys = Array.from(
    { length: count },
    (_, index) => low + (BigInt(index) * length) / BigInt(count),
  );
  const chunks: KeyRange[] = [];
  let start = low;
  let previousOwner: number | undefined;
  for (let offset = 0; offset < count; offset += PROBE_CONCURRENCY) {
    signal?.throwIfAborted();
    const probed = keys.slice(offset, offset + PROBE_CONCURRENCY);
    const owners = await Promise.all(probed.map((key) => findOwner(hosts, key, stallTimeout)));
    for (const [index, owner] of owners.entries()) {
      const key = probed[index] ?? high;
      if (previousOwner !== undefined && owner !== previousOwner) {
        chunks.push({ low: start, high: key });
        start = key;
      }
      previousOwner = owner;
    }
  }
  return [...chunks, { low: start, high }];
}

export interface OriginalMoveOptions extends Pick<ArrangeOptions, 'patience' | 'signal'> {
  /** Called with the number of chunks delegated so far. */
  readonly progress?: ((chunks: number) => void) | undefined;
}

/** Follows redirects to the host that serves `key`, waiting while the key is in transit. */
async function findOwner(hosts: OriginalHosts, key: bigint, stallTimeout: number): Promise<number> {
  const deadline = hosts.now() + stallTimeout;
  let host = 0;
  for (let redirects = 1; ; redirects++) {
    const answer = await hosts.get(host, key);
    if (answer.type === 'reply') return host;
    const next = answer.type === 'redirect' ? hosts.numberOf(answer.owner) : undefined;
    if (next === undefined) {
      throw new StuckError(
        stallTimeout,
        `${hosts.nameOf(host)} did not report the owner of key ${key}`,
      );
    }
    if (hosts.now() >= deadline) {
      throw new StuckError(stallTimeout, `key ${key} has not arrived at ${hosts.nameOf(next)}`);
    }
    host = next;
    // While a key is in transit, sender and recipient redirect to each other.
    if (redirects % hosts.count === 0) await hosts.pause(PAUSE_MS);
  }
}
