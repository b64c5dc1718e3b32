/**
 * # Requests for a store of version 5
 *
 * During a rolling upgrade, the store has no revisions of keys and no deadlines yet. A server that has just started may not
 * know the store's version. So it always tries a request first, and sends the downgraded one if the store rejects that.
 */
import { REVISIONS_VERSION } from '../../spec/apps/storeRevisions.ts';
import {
  type BatchedRequest,
  type StoreOperation,
  type StoreRequest,
  versionOf,
} from '../store/machine/storeMessages.ts';

/** True if a store of this version would reject the request, but not its downgrade. */
export const needsDowngrade = (request: StoreRequest, storeVersion = 1): boolean =>
  storeVersion < REVISIONS_VERSION && versionOf(request) >= REVISIONS_VERSION;

export const downgrade = (request: StoreRequest): StoreRequest =>
  request.type === 'batch'
    ? { ...request, requests: request.requests.map(downgradeBatched) }
    : downgradeBatched(request as BatchedRequest);

/** Redis commands use the operations of version 6 only in transactions. */
const downgradeBatched = (request: BatchedRequest): BatchedRequest =>
  request.type === 'transaction'
    ? {
        ...request,
        operations: request.operations.map(downgradeOperation),
        otherwise: request.otherwise.map(downgradeOperation),
      }
    : request;

/** `length` needs the same right as `revisionOf`. */
function downgradeOperation(operation: StoreOperation): StoreOperation {
  if (operation.type === 'revisionOf') return { type: 'length', key: operation.key };
  if (operation.type !== 'expireAt') return operation;
  return { type: 'expire', key: operation.key, ttl: operation.ttl };
}
