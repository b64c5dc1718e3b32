/**
 * # Several requests in one
 *
 * `each` carries encoded requests, its *parts*. The store handles them in order, each as if it had come alone: it is
 * decoded and authorised alone, and the locks that it frees are handed over before the next. So a client can merge any
 * of its concurrent calls, and needs only one request in flight.
 *
 * A replica executes a request without a pause. So `each` stops between two parts once their replies or their *work*
 * reach a limit. The remaining parts have no effect and no reply, and the client sends them again. The first part is
 * always handled.
 */
import { type Bytes, i32 } from '../framework/bytes.ts';
import { type ChangeLog, lastForgottenRevision } from './storeChanges.ts';
import {
  decodeManagement,
  decodeReply,
  decodeRequest,
  field,
  isReadOnly,
  MANAGEMENT,
  REQUESTS,
  type StoreEach,
  type StoreRequest,
} from './storeMessages.ts';

/** Returns the parts as standalone requests. If there is a user, each is wrapped in an encoded `as` for that user. */
export const partsAlone = ({ requests }: StoreEach, user: Bytes | undefined): readonly Bytes[] =>
  requests.map((part) =>
    user === undefined ? part : i32(REQUESTS.as.number) + field(user) + part,
  );

/**
 * False for malformed bytes, a nested `each`, a request that only servers may send, and a write in a `readOnly`
 * request. Such a part is answered with `invalid`.
 */
export function isValidPart({ readOnly }: StoreEach, part: Bytes): boolean {
  const management = decodeManagement(part);
  if (management !== undefined) return !readOnly && MANAGEMENT[management.type].by !== 'server';
  const request = decodeRequest(part);
  if (request === undefined || (readOnly && !isReadOnly(request))) return false;
  return (request.type === 'as' ? request.request : request).type !== 'each';
}

/**
 * *Work* estimates execution time. A request, operation or condition costs this; reading an entry or change, 1.
 * In a store that can delete a prefix, making a change costs 1, too.
 */
export const STEP_WORK = 4;

/**
 * The work of a part, given the store before it. A part that is invalid, or manages users, counts by its length,
 * which bounds the time to decode it.
 */
export function workOfPart(
  each: StoreEach,
  part: Bytes,
  reply: Bytes,
  { version, changes }: { readonly version: number; readonly changes: ChangeLog },
): number {
  const request = isValidPart(each, part) ? decodeRequest(part, version) : undefined;
  if (request === undefined) return part.length + reply.length;
  const decoded = decodeReply(reply);
  return workOf(request, changes) + (decoded && 'entries' in decoded ? decoded.entries.length : 0);
}

function workOf(request: StoreRequest, changes: ChangeLog): number {
  const changesAfter = (since: number): number =>
    since < lastForgottenRevision(changes) ? 0 : Math.max(changes.revision - since, 0);
  switch (request.type) {
    case 'as':
      return workOf(request.request, changes);
    case 'changes':
    case 'commits':
      return STEP_WORK + changesAfter(request.since);
    case 'transaction': {
      const { conditions, operations, otherwise } = request;
      return STEP_WORK * (1 + conditions.length + operations.length + otherwise.length);
    }
    case 'batch': {
      const { watched, requests } = request;
      const earliest = Math.min(...watched.flatMap((each) => ('since' in each ? each.since : [])));
      const checking = STEP_WORK * (1 + watched.length) + changesAfter(earliest);
      return requests.reduce((sum, each) => sum + workOf(each, changes), checking);
    }
    default:
      return STEP_WORK;
  }
}
