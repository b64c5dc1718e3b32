/**
 * # The parts of a call to a store
 *
 * Splits a call into *parts*, each a request with its reply: one for each request of a batch, and one for any other
 * call. The linearizability model (`store.ts`) runs each part on `spec/apps/store.ts`, without the store's users and
 * revisions. A part's *operations* are its accesses to single keys, and to prefixes. A reply is `undefined` if none arrived.
 */
import { isValidPart, partsAlone } from '../../../spec/apps/storeEach.ts';
import {
  type ChangeMessage,
  type Condition,
  decodeRequest,
  encodeRequest,
  isFailure,
  isValidReply,
  OPERATIONS,
  type OperationReply,
  type StoreOperation,
  type StoreReply,
  type StoreRequest,
  type UserRequest,
} from '../../../spec/apps/storeMessages.ts';
import type { Bytes } from '../../../spec/framework/bytes.ts';

export interface CallPart {
  /** If this is a batch, the part stands only for the check of its watched keys; its requests are separate parts. */
  readonly request: UserRequest;
  readonly reply: StoreReply | undefined;
}

/** Returns the parts that were or may have been executed, or `undefined` if the reply does not match the request. */
export function partsOf(
  request: StoreRequest,
  reply: StoreReply | undefined,
): readonly CallPart[] | undefined {
  if (reply?.type === 'denied') return [];
  // A store of version 1 rejects all request types of later versions.
  if (reply?.type === 'invalid' && !decodeRequest(encodeRequest(request), 1)) return [];
  if (request.type === 'as') return partsOf(request.request, reply);
  if (request.type === 'each') return undefined; // See `callsOfEach`.
  if (request.type !== 'batch') return [{ request, reply }];
  const { watched, requests } = request;
  if (reply?.type !== 'batched') return requests.map((each) => ({ request: each, reply }));
  if (!reply.holds) return watched.length > 0 && reply.replies.length === 0 ? [] : undefined;
  const parts = requests.map((each, index) => ({ request: each, reply: reply.replies[index] }));
  const repliesMatch = parts.every((part) => part.reply && isValidReply(part.reply, part.request));
  if (!repliesMatch || reply.replies.length > parts.length) return undefined;
  return [{ request, reply }, ...parts];
}

/**
 * Returns the calls that an `each` has made or may have made. Returns `undefined` for any other request, and if the
 * reply does not match.
 */
export function callsOfEach(
  request: StoreRequest | undefined,
  reply: StoreReply | undefined,
): readonly { readonly request: Bytes; readonly reply: Bytes | undefined }[] | undefined {
  const each = request?.type === 'as' ? request.request : request;
  if (each?.type !== 'each' || (reply !== undefined && reply.type !== 'replies')) return undefined;
  if (reply !== undefined && reply.replies.length > each.requests.length) return undefined;
  return partsAlone(each, request?.type === 'as' ? request.user : undefined)
    .slice(0, reply?.replies.length)
    .map((part, index) => ({
      // An invalid part must be answered like malformed bytes.
      request: isValidPart(each, part) ? part : '',
      reply: reply?.replies[index],
    }));
}

/** False for `enqueue` and `dequeue`, although they have a key: `storeHandovers.ts` models their effect. */
const isOperation = (request: UserRequest): request is StoreOperation => request.type in OPERATIONS;

/** The operations in a part, whether or not they are executed. */
function possibleOperations({ request }: CallPart): readonly StoreOperation[] {
  if (request.type === 'transaction') return [...request.operations, ...request.otherwise];
  return isOperation(request) ? [request] : [];
}

const isRange = (request: UserRequest) => request.type === 'range' || request.type === 'readRange';

/** The keys that a part accesses. For a range or a prefix, this is its start key, whether or not that exists. */
export function keysOf(part: CallPart): readonly Bytes[] {
  const { request } = part;
  if (isRange(request)) return [request.from];
  const keys = possibleOperations(part).map((each) => ('key' in each ? each.key : each.prefix));
  if (request.type !== 'transaction') return keys;
  const all = [...request.conditions.map(({ key }) => key), ...keys];
  // An empty transaction needs a partition too, or its reply would go unchecked.
  return all.length > 0 ? all : [''];
}

export interface KeyRange {
  readonly from: Bytes;
  includes(key: Bytes): boolean;
}

/** The ranges that a part lists, and the prefixes that it may delete. */
export function rangesOf(part: CallPart): readonly KeyRange[] {
  const { request } = part;
  if (isRange(request)) {
    const { from, to } = request;
    return [{ from, includes: (key) => from <= key && (to === '' || key < to) }];
  }
  return possibleOperations(part)
    .filter((each) => each.type === 'deletePrefix')
    .map(({ prefix }) => ({ from: prefix, includes: (key) => key.startsWith(prefix) }));
}

/** The keys with a prefix, or with `isKey` only that key. */
export interface KeySelection {
  readonly prefix: Bytes;
  readonly isKey?: boolean;
}

export const isSelected = ({ prefix, isKey }: KeySelection, key: Bytes): boolean =>
  isKey ? key === prefix : key.startsWith(prefix);

/** The changes in the reply to a watcher. */
export function changesOf({ reply }: CallPart): readonly ChangeMessage[] {
  if (reply?.type === 'commits') return reply.commits.flatMap(({ changes }) => changes);
  return reply?.type === 'changed' ? reply.changes : [];
}

type ExecutedOperation = readonly [operation: StoreOperation, reply: OperationReply | undefined];

/** The operations that were executed. Without a reply, those that may have been. */
export function operationsOf(part: CallPart): readonly ExecutedOperation[] {
  const { request, reply } = part;
  if (reply === undefined) return possibleOperations(part).map((each) => [each, undefined]);
  if (isFailure(reply)) return [];
  if (isOperation(request)) return [[request, reply as OperationReply]];
  if (request.type !== 'transaction' || reply.type !== 'committed') return [];
  const executed = reply.holds ? request.operations : request.otherwise;
  return executed.map((each, index) => [each, reply.replies[index]]);
}

const TIMER_OPERATIONS = ['expire', 'expireAt', 'persist'];

/** True if the operation has changed the store. Without a reply, true if it may have. */
export function hasEffect({ type }: StoreOperation, reply: OperationReply | undefined): boolean {
  if ('reads' in OPERATIONS[type] || type === 'ttl') return false;
  if (type === 'deletePrefix' && reply?.type === 'number') return reply.number > 0;
  return reply?.type !== 'notDeleted' && reply?.type !== 'notFound';
}

export const changesValue = (...[operation, reply]: ExecutedOperation): boolean =>
  hasEffect(operation, reply) && !TIMER_OPERATIONS.includes(operation.type);

export const changesTimer = (...[operation, reply]: ExecutedOperation): boolean =>
  hasEffect(operation, reply) && TIMER_OPERATIONS.includes(operation.type);

export const hasNoEffect = (part: CallPart): boolean =>
  !operationsOf(part).some((each) => hasEffect(...each));

/** True if the part's reply depends on the state. False without a reply, and for a blind write, even with a timer. */
export function observesState(part: CallPart): boolean {
  const { request, reply } = part;
  if (reply === undefined) return false;
  if (request.type === 'batch') return request.watched.length > 0;
  if (request.type === 'transaction' && request.conditions.length > 0) return true;
  if (reply.type !== 'stored' && reply.type !== 'committed') return true;
  const written = new Set<Bytes>();
  for (const [operation] of operationsOf(part)) {
    if (operation.type === 'set' || operation.type === 'replace') written.add(operation.key);
    else if (!('ttl' in operation) || !written.has(operation.key)) return true;
  }
  return false;
}

/** True if a condition tests what the model's states lack: the remaining time to live, or a revision. */
export const hasOpenCondition = ({ request }: CallPart): boolean =>
  request.type === 'transaction'
  && request.conditions.some((condition) => 'ttl' in condition || 'revision' in condition);

/** Rewrites the open conditions of a part so that they evaluate to `holds` whenever time or revisions could make them. */
export function assumeConditions(part: CallPart, holds: boolean): CallPart {
  const { request } = part;
  if (request.type !== 'transaction') return part;
  const conditions = request.conditions.map((condition): Condition => {
    const { type, key } = condition;
    // No key expires within no time.
    if (type === 'revision')
      return holds ? { type: 'exists', key } : { type: 'expiresWithin', key, ttl: 0 };
    return type === (holds ? 'expiresWithin' : 'outlasts')
      ? { type, key, ttl: Number.MAX_SAFE_INTEGER }
      : condition;
  });
  return { ...part, request: { ...request, conditions } };
}
