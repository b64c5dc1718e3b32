/**
 * # The repeats in a store's snapshot
 *
 * A snapshot has a recent value twice: in its key's entry, and later in the change that set it. A transfer sends it once;
 * see `impl/framework/repeats.ts`.
 */

import { RECORD_MARK } from '../../../spec/apps/storeMessages.ts';
import { type ByteString, bufferOf, LENGTH_BYTES, readInt32 } from '../../apps/fields.ts';
import { isStampAt, NUMBER_BYTES } from '../../apps/stamps.ts';
import { Knob } from '../../framework/probes.ts';
import { MIN_REPEAT_BYTES, type Repeat, type RepeatFinder } from '../../framework/repeats.ts';
import { keyFieldOfSet } from './changeQueue.ts';

/** Shorter values would save little, and so many of them fit into the change log that indexing them blocks the server. */
const MIN_VALUE_BYTES = new Knob(512, {
  name: 'repeatedValueBytes',
  scope: 'replicaServer',
  small: [MIN_REPEAT_BYTES],
});

interface FoundValue {
  readonly key: ByteString;
  readonly value: Buffer;
  /** The value's offset in its chunk. */
  readonly offset: number;
  readonly isEntry: boolean;
}

const fieldEnd = (bytes: Buffer, offset: number): number =>
  offset + LENGTH_BYTES + readInt32(bytes, offset);

/** Yields the values of a chunk's entries and changes, unless they are short. */
function* valuesIn(chunk: Uint8Array): Generator<FoundValue> {
  const bytes = bufferOf(chunk);
  const minBytes = MIN_VALUE_BYTES.value;
  for (let start = 0, end = 0; start < bytes.length; start = end) {
    if (isStampAt(bytes, start)) {
      end = start + NUMBER_BYTES;
      continue;
    }
    const isEntry = readInt32(bytes, start) !== RECORD_MARK;
    end = fieldEnd(bytes, isEntry ? fieldEnd(bytes, start) : start + LENGTH_BYTES);
    if (end - start < minBytes) continue;
    const keyField = isEntry ? start : keyFieldOfSet(bytes, start);
    if (keyField === undefined) continue;
    const keyEnd = fieldEnd(bytes, keyField);
    const offset = keyEnd + LENGTH_BYTES;
    if (end - offset < minBytes) continue;
    const key = bytes.toString('latin1', keyField + LENGTH_BYTES, keyEnd);
    yield { key, value: bytes.subarray(offset, end), offset, isEntry };
  }
}

/** The latest value of a key in the change log, and the offset in the snapshot of an entry's equal value. */
interface Candidate {
  readonly value: Buffer;
  from?: number;
}

function candidatesIn(changes: readonly Uint8Array[]): ReadonlyMap<ByteString, Candidate> {
  const candidates = new Map<ByteString, Candidate>();
  for (const chunk of changes)
    for (const { key, value } of valuesIn(chunk)) candidates.set(key, { value });
  return candidates;
}

/** Returns the finder for a snapshot with these chunks of changes. It compares all the bytes of a repeat. */
export function repeatFinder(changes: readonly Uint8Array[]): RepeatFinder {
  let candidates: ReadonlyMap<ByteString, Candidate> | undefined;
  let chunkOffset = 0;
  return (chunk) => {
    candidates ??= candidatesIn(changes);
    const repeats: Repeat[] = [];
    for (const { key, value, offset, isEntry } of candidates.size > 0 ? valuesIn(chunk) : []) {
      const candidate = candidates.get(key);
      if (!candidate?.value.equals(value)) continue;
      const { from } = candidate;
      const to = chunkOffset + offset;
      if (isEntry) candidate.from = to;
      else if (from !== undefined) repeats.push({ to, from, length: value.length });
    }
    chunkOffset += chunk.length;
    return repeats;
  };
}
