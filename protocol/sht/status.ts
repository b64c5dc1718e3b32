/**
 * # Status and rejections
 *
 * A host reports how many keys it has, which host owns which range, and which ranges are being moved. So clients learn
 * the owners of many keys from one reply, and administrators see the progress of a move. A host that rejects a request
 * reports the reason.
 *
 * ## Departures from IronFleet
 *
 * IronFleet has none of this, and `compatible` turns it off. Then a rejected request gets no answer.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import { clause } from '../../spec/framework/verdict.ts';
import { fitsBudget } from './budget.ts';
import { isAdministrator } from './configuration.ts';
import { FIRST_KEY, rangeIndexOf } from './delegationMap.ts';
import { type Host, mayDelegate, maySendTo, onPending, ownsKey, sendTo } from './host.ts';
import { type Bound, KEY_INF, type Key } from './keys.ts';
import {
  type Content,
  MAX_SAMPLES,
  MAX_STATUS_RANGES,
  type RejectionReason,
  type Status,
} from './messages.ts';
import { rejectionReason } from './moving.ts';
import { isValueWithinLimit } from './requests.ts';

/** Returns evenly spaced keys of the table, or all keys if it has too few. */
function samplesOf({ table }: Host, requested: number): readonly Key[] {
  const count = Math.min(requested, MAX_SAMPLES, table.size);
  return Array.from({ length: count }, (_, index) => {
    const [key] = table.at(Math.floor((index * table.size) / count)) as readonly [Key, unknown];
    return key;
  });
}

/** The status, with the ranges starting at `from`. */
function statusOf(h: Host, from: Bound, samples: number): Status {
  const first = rangeIndexOf(h.delegationMap, from < FIRST_KEY ? FIRST_KEY : from);
  return {
    type: 'status',
    keys: h.table.size,
    ranges: h.delegationMap.slice(first, first + MAX_STATUS_RANGES),
    until: h.delegationMap[first + MAX_STATUS_RANGES]?.low ?? KEY_INF,
    orders: h.orders,
    samples: samplesOf(h, samples),
  };
}

/** Answers a request for the status. Only administrators get samples of the keys. */
export const sendStatus = onPending({
  name: 'sendStatus',
  types: ['statusRequest'],
  guard: (h, _, src) =>
    clause('the mode is not compatible', !h.constants.parameters.compatible)
    ?? clause('a sequence number is left for the reply', maySendTo(h, src)),
  step: (h, { from, samples }, src) =>
    sendTo(h, src, statusOf(h, from, isAdministrator(h.constants, src) ? samples : 0)),
});

/** Returns the reason to reject a request, or `undefined` if there is none. */
function requestRejectionReason(
  h: Host,
  content: RejectableRequest,
  src: EndPoint,
): RejectionReason | undefined {
  if (content.type === 'shard') return rejectionReason(h, content, src);
  const { key, value } = content;
  if (!isValueWithinLimit(h, value)) return 'the value is too long';
  return ownsKey(h, key) && !fitsBudget(h, key, value) ? 'the store is full' : undefined;
}

type RejectableRequest = Extract<Content, { readonly type: 'set' | 'shard' }>;

/**
 * Rejects a valid command because the recipient was started with different options. Such hosts do not connect to each
 * other. Only a running host can detect this, so the protocol allows the rejection for every valid command.
 */
export const decline = onPending({
  name: 'decline',
  types: ['shard'],
  guard: (h, command, src) =>
    clause('the mode is not compatible', !h.constants.parameters.compatible)
    ?? clause('the number of delegations is within the limit', mayDelegate(h))
    ?? clause('the order is valid', rejectionReason(h, command, src) === undefined)
    ?? clause('a sequence number is left for the reply', maySendTo(h, src)),
  step: (h, _, src) =>
    sendTo(h, src, { type: 'refusal', reason: 'the recipient was started with other options' }),
});

/** Rejects a request, with the reason. */
export const refuse = onPending({
  name: 'refuse',
  types: ['set', 'shard'],
  guard: (h, content, src) =>
    clause('the mode is not compatible', !h.constants.parameters.compatible)
    ?? clause(
      'the number of delegations is within the limit',
      content.type !== 'shard' || mayDelegate(h),
    )
    ?? clause('the request must be refused', requestRejectionReason(h, content, src) !== undefined)
    ?? clause('a sequence number is left for the reply', maySendTo(h, src)),
  step: (h, content, src) =>
    sendTo(h, src, {
      type: 'refusal',
      reason: requestRejectionReason(h, content, src) as RejectionReason,
    }),
});
