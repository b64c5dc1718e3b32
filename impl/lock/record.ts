/** # What a lock host writes down: whether it holds the lock, and its latest epoch. */

import { type Codec, marshal, parse, taggedUnion, u64 } from '../framework/marshal.ts';

interface LockRecord {
  readonly held: boolean;
  readonly epoch: number;
}

const record: Codec<{ readonly type: 'free' | 'held'; readonly epoch: number }> = taggedUnion({
  free: { epoch: u64 },
  held: { epoch: u64 },
});

export const writeRecord = ({ held, epoch }: LockRecord): Uint8Array =>
  marshal(record, { type: held ? 'held' : 'free', epoch });

/** Throws a RangeError where the bytes are no record. */
export function readRecord(bytes: Uint8Array): LockRecord {
  const found = parse(record, bytes);
  if (found === undefined)
    throw new RangeError(`a record of ${bytes.length} bytes cannot be parsed as one of a lock`);
  return { held: found.type === 'held', epoch: found.epoch };
}
