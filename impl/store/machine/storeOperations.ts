/**
 * # The store's operations, transactions and ranges
 *
 * A transaction modifies the entries directly and keeps an undo log, to roll back if one of its operations fails.
 */

import { MAX_TTL } from '../../../spec/apps/storeMessages.ts';
import type { KeyValuePair } from '../../apps/entryMap.ts';
import { countIn } from '../../apps/entryPage.ts';
import { type ByteString, bytesOf, isSameValue, type StoredValue } from '../../apps/fields.ts';
import type { IncomingMessage } from '../../apps/messages.ts';
import type { Stamp } from '../../apps/stamps.ts';
import {
  type DeletedPrefix,
  type Expiry,
  INVALID,
  type Keyspace,
  NOT_FOUND,
  type Reply,
  STORED,
  UncommittedChanges,
} from './keyspace.ts';
import {
  type CONDITIONS,
  isFailure,
  isReadOnly,
  type OPERATIONS,
  type REQUESTS,
  type SentReply,
  sizeOfEntry,
  sizeOfReply,
} from './storeMessages.ts';

type Operation = IncomingMessage<typeof OPERATIONS>;
type Request = IncomingMessage<typeof REQUESTS>;

/** The state of a key before an operation of a transaction. */
interface SavedKey {
  readonly key: ByteString;
  readonly value: StoredValue | undefined;
  readonly stamp: Stamp | undefined;
  readonly expiry: Expiry | undefined;
}

type UndoEntry = SavedKey | DeletedPrefix;

/** In a transaction, it adds what it changes to `undoLog`. */
export function execute(keyspace: Keyspace, operation: Operation, undoLog?: UndoEntry[]): Reply {
  keyspace.operationsExecuted++;
  if (operation.type === 'deletePrefix') {
    const deleted = keyspace.deletePrefix(operation.prefix);
    undoLog?.push(deleted);
    return lengthReply(countIn(deleted.pages));
  }
  const { key, type } = operation;
  // Reading a value copies it, so that is skipped where nothing needs it.
  const isUnused = type === 'revisionOf' || (type === 'set' && undoLog === undefined);
  const value = isUnused ? undefined : keyspace.entries.get(key);
  if (undoLog !== undefined && !isReadOnly(operation))
    undoLog.push({
      key,
      value,
      stamp: keyspace.entries.stampOf(key),
      expiry: keyspace.expiryOf(key),
    });
  return executeOnKey(keyspace, operation, value);
}

/** `current` is the value of the operation's key, if any. `ttl` replies −1 for a key without a timer. */
function executeOnKey(
  keyspace: Keyspace,
  operation: Exclude<Operation, { readonly type: 'deletePrefix' }>,
  current: StoredValue | undefined,
): Reply {
  const { key } = operation;
  if (key.length > keyspace.limits.keyBytes) return INVALID;
  switch (operation.type) {
    case 'get':
      return current === undefined ? NOT_FOUND : { type: 'found', value: current };
    case 'read':
      if (current === undefined) return NOT_FOUND;
      return { type: 'entry', value: current, revision: revisionOf(keyspace, key) };
    case 'revisionOf': {
      const stamp = keyspace.stampOf(key);
      return stamp === undefined ? NOT_FOUND : { type: 'stamp', ...stamp };
    }
    case 'set':
      return keyspace.overwrite(key, operation.value);
    case 'replace':
      return keyspace.write(key, operation.value, STORED);
    case 'delete':
      if (current === undefined) return { type: 'notDeleted' };
      keyspace.delete(key, 'deleted');
      return { type: 'deleted' };
    case 'length':
      return current === undefined ? NOT_FOUND : lengthReply(current.length);
    case 'append': {
      const length = (current?.length ?? 0) + operation.value.length;
      if (length > keyspace.limits.valueBytes) return INVALID;
      return keyspace.write(key, concat(current ?? '', operation.value), lengthReply(length));
    }
    case 'add': {
      const number = parseInt64(current ?? '0');
      if (number === undefined) return { type: 'notNumber' };
      const sum = number + operation.amount;
      if (sum !== BigInt.asIntN(64, sum)) return { type: 'overflow' };
      return keyspace.write(key, `${sum}`, { type: 'number', number: sum });
    }
    case 'expire':
    case 'expireAt': {
      if (operation.ttl < 1 || operation.ttl > MAX_TTL) return INVALID;
      const deadline = operation.type === 'expireAt' ? operation.deadline : undefined;
      return current === undefined
        ? NOT_FOUND
        : keyspace.expire(key, current, operation.ttl, deadline);
    }
    case 'persist':
      return { type: keyspace.persist(key, current) ? 'deleted' : 'notDeleted' };
    case 'ttl':
      return current === undefined ? NOT_FOUND : lengthReply(keyspace.time.left(key) ?? -1);
  }
}

/** The key must exist. */
const revisionOf = (keyspace: Keyspace, key: ByteString): number =>
  keyspace.stampOf(key)?.revision as number;

/** Aborts if an operation fails or the replies exceed their limit. A first reply alone may exceed it. */
export function transact(
  keyspace: Keyspace,
  { conditions, operations, otherwise }: Request & { type: 'transaction' },
): SentReply {
  const holds = conditions.every((condition) => isTrue(keyspace, condition));
  const replies: Reply[] = [];
  const undoLog: UndoEntry[] = [];
  const { timersSet } = keyspace.time;
  let bytes = 0;
  keyspace.uncommitted = new UncommittedChanges();
  for (const operation of holds ? operations : otherwise) {
    let reply = execute(keyspace, operation, undoLog);
    bytes += sizeOfReply(reply);
    if (bytes > keyspace.limits.repliesBytes && replies.length > 0) reply = INVALID;
    if (isFailure(reply.type)) {
      undo(keyspace, undoLog);
      keyspace.time.timersSet = timersSet;
      keyspace.uncommitted = undefined;
      return { type: 'aborted', holds, index: replies.length, reply };
    }
    replies.push(reply);
  }
  keyspace.commitTransaction();
  return { type: 'committed', holds, replies };
}

function isTrue(keyspace: Keyspace, condition: IncomingMessage<typeof CONDITIONS>): boolean {
  if (condition.type === 'revision')
    return keyspace.stampOf(condition.key)?.revision === condition.revision;
  const current = keyspace.entries.get(condition.key);
  if (condition.type === 'is') return isSameValue(current, condition.value);
  if (!('ttl' in condition)) return (current !== undefined) === (condition.type === 'exists');
  const isWithin = (keyspace.time.left(condition.key) ?? Number.POSITIVE_INFINITY) < condition.ttl;
  return current !== undefined && isWithin === (condition.type === 'expiresWithin');
}

/** Restores previous values and timers in reverse order. They fit in the budget, because they did before. */
function undo(keyspace: Keyspace, undoLog: readonly UndoEntry[]): void {
  const { entries } = keyspace;
  for (const saved of undoLog.toReversed()) {
    if ('pages' in saved) {
      keyspace.restorePrefix(saved);
      continue;
    }
    const { key, value, stamp, expiry } = saved;
    keyspace.setExpiry(key, undefined);
    if (value === undefined) entries.delete(key);
    else entries.put(key, value, stamp);
    keyspace.setExpiry(key, expiry);
  }
}

export function range(
  keyspace: Keyspace,
  { type, from, to, limit, keysOnly }: Request & { type: 'range' | 'readRange' },
): SentReply {
  const { rangeEntries, rangeBytes } = keyspace.limits;
  const entries: KeyValuePair[] = [];
  let more = false;
  let bytes = 0;
  for (const key of keyspace.entries.keys(from)) {
    if (to !== '' && key >= to) break;
    const entry: KeyValuePair = [key, keysOnly ? '' : (keyspace.entries.get(key) as StoredValue)];
    const size = sizeOfEntry(entry);
    const isFull = entries.length > 0 && bytes + size > rangeBytes;
    if (isFull || entries.length >= Math.min(limit, rangeEntries)) {
      more = true;
      break;
    }
    entries.push(entry);
    bytes += size;
  }
  if (type === 'range') return { type: 'entries', more, entries };
  const withRevision = ([key, value]: KeyValuePair) =>
    ({ type: 'entry', key, value, revision: revisionOf(keyspace, key) }) as const;
  return { type: 'readEntries', more, entries: entries.map(withRevision) };
}

/** Concatenates into a flat string. A rope of many parts would use far more memory than its length. */
const concat = (value: StoredValue, more: StoredValue): ByteString =>
  Buffer.concat([bytesOf(value), bytesOf(more)]).toString('latin1');

/** Parses a signed 64-bit integer in canonical decimal form. */
function parseInt64(value: StoredValue): bigint | undefined {
  if (typeof value !== 'string' || value.length > 20 || !/^-?\d+$/.test(value)) return undefined;
  const number = BigInt.asIntN(64, BigInt(value));
  return `${number}` === value ? number : undefined;
}

const lengthReply = (length: number): Reply => ({ type: 'number', number: BigInt(length) });
