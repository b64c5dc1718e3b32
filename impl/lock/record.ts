/** # The lock host's log record: whether it holds the lock, and its latest epoch */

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

/** Throws a RangeError if the record is malformed. */
export function readRecord(bytes: Uint8Array): LockRecord {
  const parsed = parse(record, bytes);
  if (parsed === undefined)
    throw new RangeError(`a record of ${bytes.length} bytes cannot be parsed as a lock record`);
  return { held: parsed.type === 'held', epoch: parsed.epoch };
}
