/**
 * # The parts of a call to a store
 *
 * Splits a call into *parts*, each a request with its reply: one for each request of a batch, and one for any other
 * call. The linearizability model (`store.ts`) runs each part on `spec/apps/store.ts`, without the store's users and
 * revisions. A part's *operations* are its accesses to single keys. A reply is `undefined` if none arrived.
 */
import { isValidPart, partsAlone } from '../../../spec/apps/storeEach.ts';
import {
  decodeRequest,
  encodeRequest,
  isFailure,
  isValidReply,
  type KeyOperation,
  OPERATIONS,
  type OperationReply,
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
const isOperation = (request: UserRequest): request is KeyOperation =>
  request.type in OPERATIONS && 'key' in request;

/** The keys that a part accesses. For a range, this is its start key, whether or not that exists. */
export function keysOf({ request }: CallPart): readonly Bytes[] {
  if (request.type === 'range') return [request.from];
  if (request.type !== 'transaction') return isOperation(request) ? [request.key] : [];
  const { conditions, operations, otherwise } = request;
  const keys = [...conditions, ...[...operations, ...otherwise].filter(isOperation)].map(
    ({ key }) => key,
  );
  // An empty transaction needs a partition too, or its reply would go unchecked.
  return keys.length > 0 ? keys : [''];
}

type ExecutedOperation = readonly [operation: KeyOperation, reply: OperationReply | undefined];

/** The operations that were executed. Without a reply, those that may have been. */
export function operationsOf({ request, reply }: CallPart): readonly ExecutedOperation[] {
  if (reply !== undefined && isFailure(reply)) return [];
  if (request.type !== 'transaction')
    return isOperation(request) ? [[request, reply as OperationReply | undefined]] : [];
  const { operations, otherwise } = request;
  if (reply === undefined)
    return [...operations, ...otherwise].filter(isOperation).map((each) => [each, undefined]);
  if (reply.type !== 'committed') return [];
  return (reply.holds ? operations : otherwise).flatMap((each, index) =>
    isOperation(each) ? [[each, reply.replies[index]] as const] : [],
  );
}

export const hasNoEffect = (part: CallPart): boolean =>
  operationsOf(part).every(
    ([{ type }, reply]) =>
      'reads' in OPERATIONS[type]
      || type === 'ttl'
      || reply?.type === 'notDeleted'
      || reply?.type === 'notFound',
  );

/** True if the part's reply depends on the state. False without a reply, and for a blind write, even with a timer. */
export function observesState(part: CallPart): boolean {
  const { request, reply } = part;
  if (reply === undefined) return false;
  if (request.type === 'batch') return request.watched.length > 0;
  if (request.type === 'transaction' && request.conditions.length > 0) return true;
  if (reply.type !== 'stored' && reply.type !== 'committed') return true;
  const written = new Set<Bytes>();
  for (const [{ type, key }] of operationsOf(part)) {
    if (type === 'set' || type === 'replace') written.add(key);
    else if (type !== 'expire' || !written.has(key)) return true;
  }
  return false;
}

/** True if a condition tests the remaining time to live. */
export const dependsOnTime = ({ request }: CallPart): boolean =>
  request.type === 'transaction' && request.conditions.some((condition) => 'ttl' in condition);

/**
 * Rewrites the time conditions of a part so that they evaluate to `holds` whenever the passage of time could make them
 * do so.
 */
export function assumeTimeConditions(part: CallPart, holds: boolean): CallPart {
  const { request } = part;
  if (request.type !== 'transaction') return part;
  const conditions = request.conditions.map((condition) =>
    condition.type === (holds ? 'expiresWithin' : 'outlasts')
      ? { ...condition, ttl: Number.MAX_SAFE_INTEGER }
      : condition,
  );
  return { ...part, request: { ...request, conditions } };
}
