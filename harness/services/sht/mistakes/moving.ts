/**
 * # Mistakes in moving keys
 *
 * Each leaves a key in two places, or in none, or without its value, or breaks what keeps hosts from
 * that.
 */
import { assign, singleOwnerMap } from '../../../../protocol/sht/delegationMap.ts';
import { clearPending, ownsKey } from '../../../../protocol/sht/host.ts';
import { KEY_INF } from '../../../../protocol/sht/keys.ts';
import type { RejectionReason, ShardCommand } from '../../../../protocol/sht/messages.ts';
import type { CampaignOptions } from '../../../search/campaign/services.ts';
import { allows, both, does, keeps, lacks, leaves } from '../../../simulation/protocolChanges.ts';
import {
  believes,
  believesIn,
  carriedOut,
  ignores,
  MOVING,
  PROCESSING,
  reassigns,
  says,
  waiting,
} from './shtChanges.ts';
import {
  by,
  CROWDED,
  ORIGINAL,
  RESTLESS,
  type ShtChange,
  type ShtMistake,
  SPECIFIED,
  wrong,
} from './terms.ts';

const OURS: CampaignOptions = { compatible: false };

const ignoring = (
  objection: RejectionReason,
  clauses: readonly string[],
  options?: CampaignOptions,
): ShtMistake => ({
  name: `takes an order though ${objection}${options?.compatible ? ', like the original' : ''}`,
  clauses,
  change: ignores(objection),
  ...(options && { options }),
});

const ordered: readonly ShtMistake[] = [
  ignoring('only an administrator may move keys', ['S23', SPECIFIED], {
    settings: { administrators: true },
  }),
  ignoring('the range is empty', ['S15', 'S18', 'S24', 'S28'], OURS),
  ignoring('the recipient is no host', ['S3', 'S4', 'S18', 'S28', SPECIFIED]),
  ignoring('the recipient is this host itself', ['S18'], OURS),
  ignoring('the recipient is this host itself', ['S4', SPECIFIED], ORIGINAL),
  ignoring('the keys are not all here', ['S18'], OURS),
  ignoring('the keys are not all here', ['S4', 'S23', SPECIFIED], ORIGINAL),
  ignoring('some of the keys are on the move already', ['S18'], RESTLESS),
  ignoring('there are too many orders', ['S18'], {
    ...RESTLESS,
    settings: { ...RESTLESS.settings, orders: 1 },
  }),
  ignoring('there are too many orders', ['S15'], {
    compatible: true,
    settings: { delegationKeys: 2 },
  }),
  ...wrong(by(['S4', 'S18', SPECIFIED]), {
    'looks only at the first key of what it gives': allows('shard', (h, _, rightly) => {
      const { range, recipient } = waiting(h, 'shard') ?? { range: { low: 0n, high: 0n } };
      return (
        rightly
        || (range.low < range.high
          && ownsKey(h, range.low)
          && h.constants.hosts.includes(recipient ?? '')
          && recipient !== h.constants.me)
      );
    }),
  }),
  ...wrong(by('S15', { ...RESTLESS, settings: { ...RESTLESS.settings, maxDelegations: 5 } }), {
    'takes part in more delegations than it may': believesIn(
      `${MOVING} adopt`,
      ({ maxDelegations }) => ({
        maxDelegations: maxDelegations + 4,
      }),
    ),
  }),
  ...wrong(by(['S3', 'S18', 'S21', 'S23', 'S24', 'S28', SPECIFIED]), {
    'takes the name in an order for that of its recipient': believes(
      `${PROCESSING} discard`,
      () => ({ aliases: undefined }),
    ),
  }),
  ...wrong(by('S23 S25', { settings: { administrators: true } }), {
    'takes every client for an administrator': believes(`${PROCESSING} discard`, () => ({
      administrators: undefined,
    })),
  }),
  ...wrong(by('S15 S18 S28'), {
    'takes a range from a key to itself for one with keys': both(
      ignores('the range is empty'),
      leaves('delegate', (after, h) => {
        const { place, order } = carriedOut(h, after) ?? {};
        if (order === undefined || after.orders.length === h.orders.length) return {};
        const { high } = order.range;
        const rest = { ...order, range: { low: high, high } };
        return { orders: after.orders.toSpliced(place ?? 0, 0, rest) };
      }),
    ),
  }),
  ...wrong(by('S23'), {
    'forgets orders': leaves('set', () => ({ orders: [] })),
  }),
];

/** What is left of an order is something else, where a piece of its range was handed on. */
const leavesRest = (
  change: (rest: ShardCommand, order: ShardCommand) => Partial<ShardCommand['range']>,
): ShtChange =>
  leaves('delegate', (after, h) => {
    const { place, order } = carriedOut(h, after) ?? {};
    const rest = after.orders[place ?? -1];
    if (order === undefined || place === undefined || rest?.range.high !== order.range.high) {
      return {};
    }
    const range = { ...rest.range, ...change(rest, order) };
    return { orders: after.orders.with(place, { ...rest, range }) };
  });

const handingOn: readonly ShtMistake[] = [
  ...wrong(by('S4'), {
    'loses a piece on the way': does(MOVING, ({ state }, { peers }) => ({
      state: { ...state, peers },
      sends: [],
    })),
    'hands on a key more than it had': says(MOVING, 'delegate', ({ range }) => ({
      range: { ...range, high: range.high + 1n },
    })),
  }),
  ...wrong(by([SPECIFIED]), {
    'hands on keys without their values': says(MOVING, 'delegate', ({ table }) => ({
      table: table.within(1n, 0n),
    })),
  }),
  ...wrong(by('S6', RESTLESS), {
    'hands on values outside of the range': says(MOVING, 'delegate', (_, { table }) => ({ table })),
  }),
  ...wrong(by(['S4', 'S23', SPECIFIED]), {
    'still has what it hands on': keeps(MOVING, 'delegationMap'),
  }),
  ...wrong(by('S5'), {
    'still stores what it hands on': keeps(MOVING, 'table'),
  }),
  ...wrong(by(['S4', 'S23', SPECIFIED], RESTLESS), {
    'takes a piece for all of the range': leaves('delegate', (after, h) => {
      const { range, recipient } = carriedOut(h, after)?.order ?? {};
      return range === undefined || recipient === undefined
        ? {}
        : { delegationMap: assign(h.delegationMap, range, recipient) };
    }),
  }),
  ...wrong(by('S4 S15', RESTLESS), {
    'hands on one key too many at once': believesIn('delegate', ({ maxDelegationKeys }) => ({
      maxDelegationKeys: maxDelegationKeys + 1,
    })),
  }),
  ...wrong(by('S15', { compatible: false, settings: { delegationBytes: 8, keys: 12 } }), {
    'hands on too many bytes at once': believesIn('delegate', () => ({
      maxDelegationBytes: Number.POSITIVE_INFINITY,
    })),
  }),
  ...wrong(by('S23', RESTLESS), {
    'begins the rest of an order one key late': leavesRest(({ range }) => ({
      low: range.low + 1n,
    })),
  }),
  ...wrong(by(['S18', 'S23', SPECIFIED], RESTLESS), {
    'begins the rest of an order one key early': leavesRest(({ range }) => ({
      low: range.low - 1n,
    })),
  }),
  ...wrong(by('S18 S23', RESTLESS), {
    'does not note how far it is with an order': leavesRest((_, { range }) => range),
  }),
  ...wrong(by('S18 S23', OURS), {
    'carries an order out again': leaves('delegate', (after, { orders }) =>
      after.orders.length < orders.length ? { orders } : {},
    ),
  }),
  ...wrong(by('S18 S23', CROWDED), {
    'notes how far it is with an order at another': leaves('delegate', (after, { orders }) => {
      const place = orders.findIndex((order, index) => after.orders[index] !== order);
      const rest = after.orders[place];
      return place > 0 && rest !== undefined && after.orders.length === orders.length
        ? { orders: orders.with(0, rest) }
        : {};
    }),
  }),
  ...wrong(by('S20', CROWDED), {
    'hands keys on to a host that has no room': believesIn('delegate', () => ({
      maxDelegationsUnderWay: Number.POSITIVE_INFINITY,
    })),
  }),
  ...wrong(by('S15 S24'), {
    'does not count what it hands on': keeps(MOVING, 'numDelegations'),
  }),
];

const adopting: readonly ShtMistake[] = [
  ...wrong(by(['S4', 'S5', SPECIFIED]), {
    'adopts keys from strangers': lacks('adopt', 'the sender is a host'),
  }),
  ...wrong(
    by(['S29', SPECIFIED], { hosts: 2, compatible: false, settings: { keys: 12, clients: 4 } }),
    {
      'discards a delegation with more keys than it would hand on itself': leaves(
        'adopt',
        (_, h) => {
          const { table } = waiting(h, 'delegate') ?? {};
          const isLarge = (table?.size ?? 0) > h.constants.parameters.maxDelegationKeys;
          return isLarge ? clearPending(h) : {};
        },
      ),
    },
  ),
  ...wrong(by(['S29', SPECIFIED]), {
    'adopts nothing': leaves('adopt', (_, h) => clearPending(h)),
    'adopts keys and not their values': keeps('adopt', 'table'),
  }),
  ...wrong(by('S29'), {
    'adopts values and not their keys': keeps('adopt', 'delegationMap'),
    'adopts a key less': reassigns('adopt', ({ high }) => ({ high: high - 1n })),
  }),
  ...wrong(by('S15 S17'), {
    'forgets how often it has moved keys when it adopts some': leaves('adopt', () => ({
      numDelegations: 1,
    })),
  }),
  ...wrong(by('S17'), {
    'counts delegations backwards': leaves('set', () => ({ numDelegations: 1 })),
  }),
];

const mapping: readonly ShtMistake[] = [
  ...wrong(by(['S4', 'S5', 'S23', SPECIFIED]), {
    'a map gives an owner the key behind a range, too': reassigns(
      `${MOVING} adopt`,
      ({ high }) => ({
        high: high < KEY_INF ? high + 1n : high,
      }),
    ),
    'a map forgets where a range ends': reassigns(`${MOVING} adopt`, () => ({ high: KEY_INF })),
  }),
  ...wrong(by('S1 S15'), {
    'a map does not join ranges': leaves('adopt', ({ delegationMap }) => ({
      delegationMap: delegationMap.flatMap(({ low, owner }) => [
        { low, owner },
        ...(low === 0n ? [{ low: 1n, owner }] : []),
      ]),
    })),
    'a map begins before all keys': leaves('adopt', ({ delegationMap: [first, ...others] }) => ({
      delegationMap: [{ low: -1n, owner: first?.owner ?? '' }, ...others],
    })),
  }),
  ...wrong(by('S1'), {
    'a map has no owner for the first key': leaves('redirect', ({ delegationMap }) => ({
      delegationMap: delegationMap.map(({ low, owner }, index) => ({
        low: index === 0 ? 1n : low,
        owner,
      })),
    })),
  }),
  ...wrong(by('S3'), {
    'a map names a stranger as owner': leaves('accept', () => ({
      delegationMap: singleOwnerMap('mallory'),
    })),
  }),
  ...wrong(by('S4'), {
    'each host begins with all keys': (protocol) => ({
      ...protocol,
      init: (me) => ({ ...protocol.init(me), delegationMap: singleOwnerMap(me) }),
    }),
  }),
];

export const moving: readonly ShtMistake[] = [...ordered, ...handingOn, ...adopting, ...mapping];
