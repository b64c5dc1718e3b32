/**
 * # Orders
 *
 * An *order* is an administrator's shard command: it instructs a host to delegate a range to another host. Keys leave a
 * host only by order, and an order is complete only when its recipient has the keys (S23). The recipient adopts
 * everything that it has acknowledged (S29).
 *
 * ## Departures from IronFleet
 *
 * All of this is new. IronFleet executes an order immediately, and its specification does not mention orders.
 */
import type { Host } from '../../../protocol/sht/host.ts';
import type { KeyRange } from '../../../protocol/sht/keys.ts';
import type { ShardCommand } from '../../../protocol/sht/messages.ts';
import { clause, forAll } from '../../../spec/framework/verdict.ts';
import { isAdministrator, isEmpty, ownsAll, resolveAlias, sharesNoKey } from '../definitions.ts';
import { rangesChanged, waitingAt } from '../keyLocations.ts';
import {
  everyContent,
  everyHost,
  everyMessage,
  everyProcessing,
  everySingle,
  everyStep,
  type ShtInvariants,
} from './quantifiers.ts';

/** Returns the orders pending before a step, plus an administrator's order that the step processes. */
function authorisedOrders(
  { constants, received, orders }: Pick<Host, 'constants' | 'received' | 'orders'>,
  after: Pick<Host, 'received'>,
): readonly ShardCommand[] {
  const content = after.received === received ? undefined : received?.msg.content;
  return content?.type === 'shard' && isAdministrator(constants, received?.src ?? '')
    ? [...orders, { range: content.range, recipient: resolveAlias(constants, content.recipient) }]
    : orders;
}

/** True if `order` is a suffix of `other`, or all of it. Keys are delegated from low to high. */
const isRemainderOf = (order: ShardCommand, other: ShardCommand): boolean =>
  order.recipient === other.recipient
  && order.range.high === other.range.high
  && order.range.low >= other.range.low;

const covers = ({ low, high }: KeyRange, range: KeyRange): boolean =>
  low <= range.low && range.high <= high;

export const orders: ShtInvariants = {
  /**
   * An order is for keys that the host owns, and for another host. Orders have no key in common.
   */
  S18: [
    everyHost(
      ['constants', 'orders'],
      ({ constants: { parameters }, orders }) =>
        clause('a compatible host keeps no orders', !parameters.compatible || orders.length === 0)
        ?? clause('there are not too many orders', orders.length <= parameters.maxOrders),
    ),
    everyHost(['constants', 'orders', 'delegationMap'], ({ constants, orders, delegationMap }) =>
      forAll(
        orders.entries(),
        ([index, order]) =>
          clause('an order is for some keys', !isEmpty(order.range))
          ?? clause('the recipient is a host', constants.hosts.includes(order.recipient))
          ?? clause('the recipient is another host', order.recipient !== constants.me)
          ?? clause(
            'the host owns the keys of its orders',
            ownsAll(delegationMap, order.range, constants.me),
          )
          ?? clause('orders have no key in common', sharesNoKey(orders, order.range, index)),
      ),
    ),
  ],

  /** Hosts send each other only delegations, and delegations go only to other hosts. */
  S21: [
    everyMessage('ask', () => clause('only clients ask', false)),
    everySingle(({ content }, dst, _sender, ghost) =>
      clause(
        'hosts are sent nothing but delegations',
        content.type === 'delegate' || ghost.indexOf(dst) === undefined,
      ),
    ),
    everyContent('delegate', (_delegation, dst, { constants }) =>
      clause(
        'keys are delegated to another host',
        dst !== constants.me && constants.hosts.includes(dst),
      ),
    ),
    everyContent('redirect', ({ owner }, _dst, { constants }) =>
      clause(
        'a redirect leads to another host',
        owner !== constants.me && constants.hosts.includes(owner),
      ),
    ),
  ],

  /** Keys leave a host only by order, and an order is done only when its recipient has the keys. */
  S23: [
    everyStep(['constants', 'received', 'orders'], (before, after) =>
      forAll(after.orders, (order) =>
        clause(
          'an order was given by an administrator',
          authorisedOrders(before, after).some((authorised) => isRemainderOf(order, authorised)),
        ),
      ),
    ),
    everyStep(['orders', 'delegationMap'], (before, after) =>
      forAll(before.orders, ({ range, recipient }) => {
        const remainder = after.orders.find((other) => isRemainderOf(other, { range, recipient }));
        const done = { low: range.low, high: remainder?.range.low ?? range.high };
        return clause(
          'an order is dropped only when its recipient has the keys',
          isEmpty(done) || ownsAll(after.delegationMap, done, recipient),
        );
      }),
    ),
    everyStep(['constants', 'received', 'orders', 'delegationMap'], (before, after) =>
      forAll(
        rangesChanged(before.delegationMap, after.delegationMap, before.constants.me),
        (range) =>
          clause(
            'keys leave a host by order only',
            ownsAll(after.delegationMap, range, before.constants.me)
              || authorisedOrders(before, after).some(
                (authorised) =>
                  covers(authorised.range, range)
                  && ownsAll(after.delegationMap, range, authorised.recipient),
              ),
          ),
      ),
    ),
  ],

  /**
   * A host adopts every delegation that it has acknowledged. Its own limits do not matter: the
   * sender has dropped the keys, so they would be lost.
   */
  S29: everyProcessing(({ before, after }) => {
    const delegation = waitingAt(before);
    if (delegation === undefined) return undefined;
    const { range, table } = delegation;
    return (
      clause(
        'a host adopts the keys of a delegation that it acknowledged',
        ownsAll(after.delegationMap, range, after.constants.me),
      )
      ?? clause(
        'a host adopts the values of a delegation that it acknowledged',
        after.table.within(range.low, range.high).equals(table),
      )
    );
  }),
};
