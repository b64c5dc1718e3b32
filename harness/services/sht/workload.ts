/**
 * # The workload of a behaviour
 *
 * All clients of a behaviour share one mix of operations, hot keys and sizes. If each chose its own, every behaviour
 * would have about the average mix.
 */
import { getRequest, setRequest } from '../../../impl/sht/client/messages.ts';
import type { Key } from '../../../protocol/sht/keys.ts';
import type { Request } from '../../../protocol/sht/messages.ts';
import { ofBytes } from '../../../refinement/framework/byteStrings.ts';
import type { Random } from '../../simulator/random.ts';
import type { ShtWorkload } from './configuration.ts';
import { randomValue } from './keys.ts';

export const randomWorkload = (random: Random): ShtWorkload => ({
  readRate: random.pick([0.05, 0.3, 0.5, 0.5, 0.9]),
  deleteRate: random.pick([0, 0, 0, 0.4]),
  repeatRate: random.pick([0, 0, 0.3, 0.8]),
  hotKeys: random.pick([0, 0, 1, 3]),
  valueBytes: random.pick([0, 0, 40, 300, 5_000]),
  burst: random.pick([1, 3, 6, 12]),
});

const HOT_KEY_RATE = 0.8;

/** Returns the generator of one client's requests. `count` makes its values unique. */
export function requestGenerator(
  workload: ShtWorkload,
  name: string,
  keys: readonly Key[],
  maxValueBytes: number,
): (random: Random, count: number) => Request {
  const hotKeys = keys.toReversed().slice(0, workload.hotKeys);
  let key: Key | undefined;
  return (random, count) => {
    if (key === undefined || !random.happens(workload.repeatRate))
      key = random.pick(hotKeys.length > 0 && random.happens(HOT_KEY_RATE) ? hotKeys : keys);
    if (random.happens(workload.readRate)) return { type: 'get', key };
    if (random.happens(workload.deleteRate)) return { type: 'set', key, value: undefined };
    const length = Math.min(random.below(workload.valueBytes + 1), maxValueBytes);
    const value = randomValue(name, count, maxValueBytes, random);
    // The padding differs between values, so that bytes of another value are noticed.
    return { type: 'set', key, value: value?.padEnd(length, value) };
  };
}

/** Encodes a request as it is passed to the client library. */
export function encodeRequest(request: Request): Uint8Array {
  if (request.type === 'get') return getRequest(request.key);
  return setRequest(request.key, request.value === undefined ? undefined : ofBytes(request.value));
}
