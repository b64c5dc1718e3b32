/**
 * # Requests of clients
 *
 * A host answers requests for the keys that it owns. For any other key it redirects the client to the owner in its
 * delegation map. That may be stale: the key may have moved again, or may still be in flight.
 *
 * Follows `NextGetRequest` and `NextSetRequest` of `Protocol/SHT/Host.i.dfy` of IronFleet.
 */

import type { EndPoint } from '../../spec/framework/environment.ts';
import { clause, type Verdict } from '../../spec/framework/verdict.ts';
import { fitsBudget, withValue } from './budget.ts';
import { ownerOf } from './delegationMap.ts';
import { type Host, maySendTo, onPending, ownsKey, sendTo } from './host.ts';
import type { Value } from './keys.ts';
import type { Content, Request } from './messages.ts';

const canReply = (h: Host, src: EndPoint): Verdict =>
  clause('a sequence number is left for the reply', maySendTo(h, src));

/** True if a value is within `maxValueBytes`. A deletion is always allowed. */
export const isValueWithinLimit = (
  { constants: { parameters } }: Host,
  value: Value | undefined,
): boolean => value === undefined || value.length <= parameters.maxValueBytes;

/** Replies with the value in the table. */
export const get = onPending({
  name: 'get',
  types: ['get'],
  guard: (h, { key }, src) => clause('this host owns the key', ownsKey(h, key)) ?? canReply(h, src),
  step: (h, { key }, src) => sendTo(h, src, { type: 'reply', key, value: h.table.get(key) }),
});

/** Defines an action that sets or deletes a key, and replies with the result of `makeReply`. */
const setAction = (makeReply: (content: Extract<Request, { type: 'set' }>) => Content) =>
  onPending({
    name: 'set',
    types: ['set'],
    guard: (h, { key, value }, src) =>
      clause('this host owns the key', ownsKey(h, key))
      ?? clause('the value is not too long', isValueWithinLimit(h, value))
      ?? clause('there is room for the value', fitsBudget(h, key, value))
      ?? canReply(h, src),
    step: (h, content, src) => {
      const table = withValue(h.table, content.key, content.value);
      return sendTo({ ...h, table }, src, makeReply(content));
    },
  });

/** Sets the key, and replies with the value set. */
export const set = setAction(({ key, value }) => ({ type: 'reply', key, value }));

/** Like `set`, but the reply omits the value. */
export const setWithoutEcho = setAction(() => ({ type: 'done' }));

/** Replies with the owner of the key, which is another host. */
export const redirect = onPending({
  name: 'redirect',
  types: ['get', 'set'],
  guard: (h, content, src) =>
    clause('this host does not own the key', !ownsKey(h, content.key))
    ?? clause(
      'the value is not too long',
      content.type === 'get' || isValueWithinLimit(h, content.value),
    )
    ?? canReply(h, src),
  step: (h, { key }, src) =>
    sendTo(h, src, { type: 'redirect', key, owner: ownerOf(h.delegationMap, key) }),
});
