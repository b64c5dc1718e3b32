/**
 * # Replies about the host
 *
 * Every request is answered (S24), and a host's reports about itself are true when they are sent (S28): redirects,
 * statuses and reasons for rejection. No other invariant would catch a wrong report, because clients must work without
 * relying on them.
 *
 * ## Departures from IronFleet
 *
 * All of this is new. With `compatible`, a host need not answer every request.
 */
import type { Host } from '../../../protocol/sht/host.ts';
import { KEY_INF } from '../../../protocol/sht/keys.ts';
import {
  type Content,
  MAX_SAMPLES,
  MAX_STATUS_RANGES,
  REASONS,
  type RejectionReason,
} from '../../../protocol/sht/messages.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import { equal } from '../../../spec/framework/equal.ts';
import { clause } from '../../../spec/framework/verdict.ts';
import {
  isAdministrator,
  isEmpty,
  lastSent,
  overlap,
  ownerAt,
  ownsAll,
  peerOf,
  resolveAlias,
} from '../definitions.ts';
import { isFullFor } from './budget.ts';
import { everyContent, everyProcessing, everyReply, type ShtInvariants } from './quantifiers.ts';

/** True if `reason` is a valid reason for `host` to reject the request. */
function reasonApplies(
  reason: RejectionReason,
  host: Host,
  request: Content,
  src: EndPoint,
): boolean {
  const { constants, delegationMap, orders, table } = host;
  const { me, hosts, parameters } = constants;
  if (request.type === 'set') {
    const { key, value } = request;
    return reason === 'the value is too long'
      ? (value?.length ?? 0) > parameters.maxValueBytes
      : reason === 'the store is full' && isFullFor(host, key, value);
  }
  if (request.type !== 'shard') return false;
  const { low, high } = request.range;
  const recipient = resolveAlias(constants, request.recipient);
  switch (reason) {
    case 'the value is too long':
    case 'the store is full':
      return false;
    case 'only an administrator may move keys':
      return !isAdministrator(constants, src);
    case 'the range is empty':
      return isEmpty(request.range);
    case 'the recipient is no host':
      return !hosts.includes(recipient);
    case 'the recipient is this host itself':
      return recipient === me;
    case 'the keys are not all here':
      return !ownsAll(delegationMap, request.range, me);
    case 'some of the keys are on the move already':
      return orders.some(({ range }) => overlap(range, request.range));
    case 'there are too many orders':
      // Compatible hosts queue no orders: they reject a range that does not fit into one delegation.
      return parameters.compatible
        ? table.within(low, high).size > parameters.maxDelegationKeys
        : orders.length >= parameters.maxOrders || delegationMap.length >= parameters.maxRanges;
    case 'the recipient was started with other options':
      // The recipient's options are not part of the state, but the recipient must be another host.
      return recipient !== me && hosts.includes(recipient);
  }
}

/** Compatible hosts do not know this reason. */
const OTHER_OPTIONS: RejectionReason = 'the recipient was started with other options';

/** The possible replies to each type of request. Other messages get none. */
const REPLIES: Readonly<Partial<Record<Content['type'], readonly Content['type'][]>>> = {
  get: ['reply', 'redirect'],
  set: ['reply', 'redirect', 'refusal'],
  statusRequest: ['status'],
};

export const statusReplies: ShtInvariants = {
  /** Every request is answered, and nothing else. */
  S24: everyProcessing(({ before, after, src, content, reply }) => {
    const { compatible, maxSeqno } = before.constants.parameters;
    if (compatible && content.type === 'shard') {
      return clause(
        'an order is carried out unless it is invalid',
        after.numDelegations > before.numDelegations
          || REASONS.some(
            (reason) => reason !== OTHER_OPTIONS && reasonApplies(reason, before, content, src),
          ),
      );
    }
    // Compatible hosts do not answer everything, and no host can answer without a sequence number.
    if (compatible && content.type !== 'get') return undefined;
    if (lastSent(peerOf(before, src)) >= maxSeqno) return undefined;
    if (content.type === 'shard') {
      return clause(
        'an order is either accepted or refused',
        (reply?.type === 'refusal') !== after.orders.length > before.orders.length,
      );
    }
    const replies = REPLIES[content.type];
    return replies === undefined
      ? clause('only questions are answered', reply === undefined)
      : clause('every question is answered', reply !== undefined && replies.includes(reply.type));
  }),

  /** Only administrators get samples of the keys. */
  S25: everyContent('status', ({ samples }, dst, _sender, { setting }) =>
    clause(
      'only administrators are told keys',
      samples.length === 0 || isAdministrator(setting.configuration, dst),
    ),
  ),

  /** A host's reports about itself are true when they are sent. */
  S28: [
    everyReply('redirect', ({ key, owner }, { before, content }) =>
      clause(
        'a redirect names the owner of the key, as far as the host knows',
        'key' in content && key === content.key && owner === ownerAt(before.delegationMap, key),
      ),
    ),
    everyReply('refusal', ({ reason }, { before, content, src }) =>
      clause('the reason of a refusal is true', reasonApplies(reason, before, content, src)),
    ),
    everyReply('status', (status, { before: { delegationMap, table, orders }, content }) => {
      if (content.type !== 'statusRequest') return undefined;
      const from = content.from < 0n ? 0n : content.from;
      const first = delegationMap.findLastIndex(({ low }) => low <= from);
      const last = first + status.ranges.length;
      return (
        clause('a status counts the keys', status.keys === table.size)
        ?? clause(
          'a status names the owners of the keys',
          equal(status.ranges, delegationMap.slice(first, last))
            && (status.ranges.length === MAX_STATUS_RANGES || last === delegationMap.length),
        )
        ?? clause(
          'a status names the end of its ranges',
          status.until === (delegationMap[last]?.low ?? KEY_INF),
        )
        ?? clause('a status lists the orders in progress', equal(status.orders, orders))
        ?? clause(
          'samples are distinct keys of the table, at most as many as requested',
          status.samples.length <= Math.min(content.samples, MAX_SAMPLES)
            && status.samples.every(
              (key, index) => table.has(key) && key > (status.samples[index - 1] ?? -1n),
            ),
        )
      );
    }),
  ],
};
