/**
 * # Clients that fill and drain a table
 *
 * The *writer* alternately sets and deletes runs of keys, in batches, always at the first host. Once the table is full,
 * the *mover* shards inner ranges to other hosts and back. A host stores its table in sorted blocks, so whole blocks
 * leave, and return between others that have changed.
 */
import type { Key, KeyRange } from '../../../protocol/sht/keys.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import { distinctValue, sweeps } from '../../simulator/clients/sweeps.ts';
import type { Random } from '../../simulator/random.ts';
import type { ClientProfile, NextShtRequest } from './client.ts';
import { keysOf } from './keys.ts';

const VALUE_LENGTHS = [4, 8, 8, 100];
const READ_BACK_RATE = 0.3;
const BATCHES_PER_TABLE = 6;
const MAX_RANGES_AWAY = 3;
const STEADY = { mayForget: false, isSteady: true, timeouts: [100] };

function* sweepRequests(all: readonly Key[], random: Random): Generator<NextShtRequest> {
  for (const { keys, isFilling } of sweeps(all, random)) {
    for (const key of keys) {
      const value = isFilling ? distinctValue(VALUE_LENGTHS, random) : undefined;
      yield { content: { type: 'set', key, value } };
    }
    if (random.happens(READ_BACK_RATE))
      for (const key of all) yield { content: { type: 'get', key } };
  }
}

/** Returns a few adjacent ranges, each with a host. */
function randomMoves(keys: readonly Key[], hosts: readonly EndPoint[], random: Random) {
  const chosen = random.shuffled(keys).slice(0, 2 + random.below(MAX_RANGES_AWAY));
  const bounds = keys.filter((key) => chosen.includes(key));
  return bounds.slice(1).map((high, index) => ({
    range: { low: bounds[index] as Key, high },
    host: random.pick(hosts),
  }));
}

export function fillingProfiles(
  keyCount: number,
  hosts: readonly EndPoint[],
  random: Random,
): Record<'writer' | 'mover', ClientProfile> {
  const keys = keysOf(keyCount).toSorted((a, b) => (a < b ? -1 : 1));
  const root = hosts[0] as EndPoint;
  const owners = new Map<Key, EndPoint>();
  let requestCount = 0;

  /** A range moves in ascending order, so it has arrived once the recipient serves its last key. */
  function* move(range: KeyRange, host: EndPoint, recipient: EndPoint): Generator<NextShtRequest> {
    const key = range.high - 1n;
    yield { content: { type: 'shard', range, recipient }, host };
    while (owners.get(key) !== recipient) yield { content: { type: 'get', key }, host: recipient };
  }

  function* roundTrips(): Generator<NextShtRequest> {
    // Idle with reads until the writer has made as many requests as there are keys.
    while (requestCount < keyCount) yield { content: { type: 'get', key: 0n }, host: root };
    for (;;) {
      const moves = randomMoves(keys, hosts.slice(1), random);
      for (const { range, host } of random.shuffled(moves)) yield* move(range, root, host);
      for (const { range, host } of random.shuffled(moves)) yield* move(range, host, root);
    }
  }

  const requests = sweepRequests(keys, random);
  const commands = roundTrips();
  return {
    writer: {
      ...STEADY,
      asksTogether: true,
      maxInFlight: [Math.ceil(keyCount / BATCHES_PER_TABLE)],
      wish() {
        requestCount++;
        return { ...requests.next().value, host: root };
      },
    },
    mover: {
      ...STEADY,
      maxInFlight: [2],
      wish: () => commands.next().value,
      hear(src, content) {
        if (content.type === 'reply') owners.set(content.key, src);
      },
    },
  };
}
