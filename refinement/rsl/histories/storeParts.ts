/**
 * # The parts of a call to a store
 *
 * A batch has several parts, and any other request has one. Each part is what the pure application can execute without
 * knowing the store's users and revisions.
 */
import {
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

export interface Part {
  /** A batch stands only for its watched keys. */
  readonly request: UserRequest;
  readonly reply: StoreReply | undefined;
}

/** The parts that were executed, or may have been. Nothing if the reply does not fit the request. */
export function partsOf(
  request: StoreRequest,
  reply: StoreReply | undefined,
): readonly Part[] | undefined {
  if (reply?.type === 'denied') return [];
  // A store of version 1 refuses all later requests.
  if (reply?.type === 'invalid' && !decodeRequest(encodeRequest(request), 1)) return [];
  if (request.type === 'as') return partsOf(request.request, reply);
  if (request.type !== 'batch') return [{ request, reply }];
  const { watched, requests } = request;
  if (reply?.type !== 'batched') return requests.map((each) => ({ request: each, reply }));
  if (!reply.holds) return watched.length > 0 && reply.replies.length === 0 ? [] : undefined;
  const parts = requests.map((each, at) => ({ request: each, reply: reply.replies[at] }));
  const fits = parts.every((part) => part.reply && isValidReply(part.reply, part.request));
  if (!fits || reply.replies.length > parts.length) return undefined;
  return [{ request, reply }, ...parts];
}

/** The keys that a part concerns; of a range the first, whether it is there or not. */
export function keysOf({ request }: Part): readonly Bytes[] {
  if (request.type === 'range') return [request.from];
  if (request.type !== 'transaction') return 'key' in request ? [request.key] : [];
  const { conditions, operations, otherwise } = request;
  return [...conditions, ...operations, ...otherwise].map(({ key }) => key);
}

type Executed = readonly [operation: StoreOperation, reply: OperationReply | undefined];

/** The operations that were executed. Without a reply, those that may have been. */
export function operationsOf({ request, reply }: Part): readonly Executed[] {
  if (reply !== undefined && isFailure(reply)) return [];
  if (request.type !== 'transaction')
    return 'key' in request ? [[request, reply as OperationReply | undefined]] : [];
  const { operations, otherwise } = request;
  if (reply === undefined) return [...operations, ...otherwise].map((each) => [each, undefined]);
  if (reply.type !== 'committed') return [];
  return (reply.holds ? operations : otherwise).map((each, at) => [each, reply.replies[at]]);
}

/** Whether a part has changed nothing. */
export const isWithoutEffect = (part: Part): boolean =>
  operationsOf(part).every(
    ([{ type }, reply]) =>
      'reads' in OPERATIONS[type]
      || type === 'ttl'
      || reply?.type === 'notDeleted'
      || reply?.type === 'notFound',
  );

/** Whether a condition asks how much time is left. */
export const dependsOnTime = ({ request }: Part): boolean =>
  request.type === 'transaction' && request.conditions.some((condition) => 'ttl' in condition);

/** The part whose conditions hold, or fail, wherever they can once some time has passed. */
export function assuming(part: Part, holds: boolean): Part {
  const { request } = part;
  if (request.type !== 'transaction') return part;
  const conditions = request.conditions.map((condition) =>
    condition.type === (holds ? 'expiresWithin' : 'outlasts')
      ? { ...condition, ttl: Number.MAX_SAFE_INTEGER }
      : condition,
  );
  return { ...part, request: { ...request, conditions } };
}
