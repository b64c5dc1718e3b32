/**
 * # The store's operations, transactions and ranges
 *
 * A transaction modifies the entries directly and keeps an undo log, to roll back if one of its operations fails.
 */
import { MAX_TTL } from '../../../spec/apps/storeMessages.ts';
import type { KeyValuePair } from '../../apps/entryMap.ts';
import { type ByteString, bytesOf, isSameValue, type StoredValue } from '../../apps/fields.ts';
import type { IncomingMessage } from '../../apps/messages.ts';
import {
  INVALID,
  type KeyChange,
  type Keyspace,
  NOT_FOUND,
  type Reply,
  STORED,
} from './keyspace.ts';
import {
  type CONDITIONS,
  isFailure,
  type OPERATIONS,
  type REQUESTS,
  type SentReply,
  sizeOfEntry,
  sizeOfReply,
} from './storeMessages.ts';
import type { StoredTimer } from './storeTime.ts';

type Operation = IncomingMessage<typeof OPERATIONS>;
type Request = IncomingMessage<typeof REQUESTS>;

/** A key's value and timer before an operation of a transaction. */
type UndoEntry = readonly [
  key: ByteString,
  value: StoredValue | undefined,
  timer: StoredTimer | undefined,
];

/** `current` is the value of the operation's key, if any. `ttl` replies −1 for a key without a timer. */
export function execute(
  keyspace: Keyspace,
  operation: Operation,
  current: StoredValue | undefined,
): Reply {
  const { key } = operation;
  keyspace.operationsExecuted++;
  if (key.length > keyspace.limits.keyBytes) return INVALID;
  switch (operation.type) {
    case 'get':
      return current === undefined ? NOT_FOUND : { type: 'found', value: current };
    case 'set':
      return keyspace.overwrite(key, operation.value);
    case 'replace':
      return keyspace.write(key, operation.value, STORED);
    case 'delete':
      if (current === undefined) return { type: 'notDeleted' };
      keyspace.delete(key);
      keyspace.recordChange(key, undefined);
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
      if (operation.ttl < 1 || operation.ttl > MAX_TTL) return INVALID;
      return current === undefined ? NOT_FOUND : keyspace.expire(key, operation.ttl);
    case 'persist':
      return { type: keyspace.persist(key) === undefined ? 'notDeleted' : 'deleted' };
    case 'ttl':
      return current === undefined ? NOT_FOUND : lengthReply(keyspace.time.left(key) ?? -1);
  }
}

/** Aborts if an operation fails or the replies exceed their limit. A first reply alone may exceed it. */
export function transact(
  keyspace: Keyspace,
  { conditions, operations, otherwise }: Request & { type: 'transaction' },
): SentReply {
  const holds = conditions.every((condition) => isTrue(keyspace, condition));
  const replies: Reply[] = [];
  const undoLog: UndoEntry[] = [];
  const changed: KeyChange[] = [];
  const { timersSet } = keyspace.time;
  let bytes = 0;
  keyspace.uncommitted = changed;
  for (const operation of holds ? operations : otherwise) {
    const current = keyspace.entries.get(operation.key);
    undoLog.push([operation.key, current, keyspace.time.get(operation.key)]);
    let reply = execute(keyspace, operation, current);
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
  keyspace.uncommitted = undefined;
  for (const [key, value] of changed) keyspace.recordChange(key, value);
  return { type: 'committed', holds, replies };
}

function isTrue(keyspace: Keyspace, condition: IncomingMessage<typeof CONDITIONS>): boolean {
  const current = keyspace.entries.get(condition.key);
  if (condition.type === 'is') return isSameValue(current, condition.value);
  if (!('ttl' in condition)) return (current !== undefined) === (condition.type === 'exists');
  const isWithin = (keyspace.time.left(condition.key) ?? Number.POSITIVE_INFINITY) < condition.ttl;
  return current !== undefined && isWithin === (condition.type === 'expiresWithin');
}

/** Restores previous values and timers in reverse order. They fit in the budget, because they did before. */
function undo(keyspace: Keyspace, undoLog: readonly UndoEntry[]): void {
  for (const [key, value, timer] of undoLog.toReversed()) {
    keyspace.persist(key);
    if (value === undefined) keyspace.delete(key);
    else keyspace.put(key, value, STORED);
    keyspace.restoreTimer(key, timer);
  }
}

export function range(
  keyspace: Keyspace,
  { from, to, limit, keysOnly }: Request & { type: 'range' },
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
  return { type: 'entries', more, entries };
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
