/**
 * # Mutations in moving keys
 *
 * Each leaves a key with two owners, with none, or without its value, or violates an invariant that prevents this.
 * `killedBy` lists the checks that may detect it; S1, S2 and so on are in `harness/docs/invariants.md`.
 * An *order* is a shard command. A host *hands on* (delegates) its range in chunks.
 */
import { assign, singleOwnerMap } from '../../../../protocol/sht/delegationMap.ts';
import { clearPending, ownsKey } from '../../../../protocol/sht/host.ts';
import { KEY_INF } from '../../../../protocol/sht/keys.ts';
import type { RejectionReason, ShardCommand } from '../../../../protocol/sht/messages.ts';
import type { CampaignOptions } from '../../../campaign/generation/settings.ts';
import {
  both,
  dropsClause,
  editsGuard,
  editsState,
  editsStep,
  skipsUpdate,
} from '../../../simulator/mutation/protocolChanges.ts';
import {
  FREQUENT_MOVES,
  killedBy,
  mutationGroup,
  ORIGINAL,
  QUEUED_COMMANDS,
  type ShtChange,
  type ShtMutation,
  SPEC_STEP,
} from './builders.ts';
import {
  altersContent,
  executedCommand,
  ignores,
  MOVE_ACTIONS,
  PROCESSING_ACTIONS,
  pendingContent,
  reassigns,
  usesConstants,
  usesParameters,
} from './shtChanges.ts';

const DEFAULT_MODE: CampaignOptions = { compatible: false };

const acceptsDespite = (
  reason: RejectionReason,
  clauses: readonly string[],
  options?: CampaignOptions,
): ShtMutation => ({
  name: `takes an order though ${reason}${options?.compatible ? ', like the original' : ''}`,
  clauses,
  change: ignores(reason),
  ...(options && { options }),
});

const commandMutations: readonly ShtMutation[] = [
  acceptsDespite('only an administrator may move keys', ['S23', SPEC_STEP], {
    settings: { administrators: true },
  }),
  acceptsDespite('the range is empty', ['S15', 'S18', 'S24', 'S28'], DEFAULT_MODE),
  acceptsDespite('the recipient is no host', ['S3', 'S4', 'S18', 'S28', SPEC_STEP]),
  acceptsDespite('the recipient is this host itself', ['S18'], DEFAULT_MODE),
  acceptsDespite('the recipient is this host itself', ['S4', SPEC_STEP], ORIGINAL),
  acceptsDespite('the keys are not all here', ['S18'], DEFAULT_MODE),
  acceptsDespite('the keys are not all here', ['S4', 'S23', SPEC_STEP], ORIGINAL),
  acceptsDespite('some of the keys are on the move already', ['S18'], FREQUENT_MOVES),
  acceptsDespite('there are too many orders', ['S18'], {
    ...FREQUENT_MOVES,
    settings: { ...FREQUENT_MOVES.settings, orders: 1 },
  }),
  // In compatible mode, this reason means that the range does not fit into one delegation.
  acceptsDespite('there are too many orders', ['S15'], {
    compatible: true,
    settings: { delegationKeys: 2 },
  }),
  ...mutationGroup(killedBy(['S4', 'S18', SPEC_STEP]), {
    'looks only at the first key of what it gives': editsGuard('shard', (h, _, isEnabled) => {
      const command = pendingContent(h, 'shard');
      if (command === undefined) return isEnabled;
      const { range, recipient } = command;
      return (
        isEnabled
        || (range.low < range.high
          && ownsKey(h, range.low)
          && h.constants.hosts.includes(recipient)
          && recipient !== h.constants.me)
      );
    }),
  }),
  ...mutationGroup(
    killedBy('S15', {
      ...FREQUENT_MOVES,
      settings: { ...FREQUENT_MOVES.settings, maxDelegations: 5 },
    }),
    {
      'takes part in more delegations than it may': usesParameters(
        `${MOVE_ACTIONS} adopt`,
        ({ maxDelegations }) => ({
          maxDelegations: maxDelegations + 4,
        }),
      ),
    },
  ),
  ...mutationGroup(killedBy(['S3', 'S18', 'S21', 'S23', 'S24', 'S28', SPEC_STEP]), {
    'takes the name in an order for that of its recipient': usesConstants(
      `${PROCESSING_ACTIONS} discard`,
      () => ({ aliases: undefined }),
    ),
  }),
  ...mutationGroup(killedBy('S23 S25', { settings: { administrators: true } }), {
    'takes every client for an administrator': usesConstants(
      `${PROCESSING_ACTIONS} discard`,
      () => ({
        administrators: undefined,
      }),
    ),
  }),
  ...mutationGroup(killedBy('S15 S18 S28'), {
    'takes a range from a key to itself for one with keys': both(
      ignores('the range is empty'),
      editsState('delegate', (after, h) => {
        const { place: index, order } = executedCommand(h, after) ?? {};
        if (order === undefined || after.orders.length === h.orders.length) return {};
        const { high } = order.range;
        const rest = { ...order, range: { low: high, high } };
        return { orders: after.orders.toSpliced(index ?? 0, 0, rest) };
      }),
    ),
  }),
  ...mutationGroup(killedBy('S23'), {
    'forgets orders': editsState('set', () => ({ orders: [] })),
  }),
];

/** Alters the remaining range of a shard command after one chunk has been delegated. */
const altersRemainder = (
  change: (rest: ShardCommand, order: ShardCommand) => Partial<ShardCommand['range']>,
): ShtChange =>
  editsState('delegate', (after, h) => {
    const executed = executedCommand(h, after);
    if (executed === undefined) return {};
    const { place: index, order } = executed;
    const rest = after.orders[index];
    // After its last chunk the command has left the queue, and another may have its index.
    if (rest === undefined || rest.range.high !== order.range.high) return {};
    const range = { ...rest.range, ...change(rest, order) };
    return { orders: after.orders.with(index, { ...rest, range }) };
  });

const delegationMutations: readonly ShtMutation[] = [
  ...mutationGroup(killedBy('S4'), {
    'loses a piece on the way': editsStep(MOVE_ACTIONS, ({ state }, { peers }) => ({
      state: { ...state, peers },
      sends: [],
    })),
    'hands on a key more than it had': altersContent(MOVE_ACTIONS, 'delegate', ({ range }) => ({
      range: { ...range, high: range.high + 1n },
    })),
  }),
  ...mutationGroup(killedBy([SPEC_STEP]), {
    'hands on keys without their values': altersContent(MOVE_ACTIONS, 'delegate', ({ table }) => ({
      table: table.within(1n, 0n), // An empty table.
    })),
  }),
  ...mutationGroup(killedBy('S6', FREQUENT_MOVES), {
    'hands on values outside of the range': altersContent(
      MOVE_ACTIONS,
      'delegate',
      (_, { table }) => ({ table }),
    ),
  }),
  ...mutationGroup(killedBy(['S4', 'S23', SPEC_STEP]), {
    'still has what it hands on': skipsUpdate(MOVE_ACTIONS, 'delegationMap'),
  }),
  ...mutationGroup(killedBy('S5'), {
    'still stores what it hands on': skipsUpdate(MOVE_ACTIONS, 'table'),
  }),
  ...mutationGroup(killedBy(['S4', 'S23', SPEC_STEP], FREQUENT_MOVES), {
    'takes a piece for all of the range': editsState('delegate', (after, h) => {
      const { range, recipient } = executedCommand(h, after)?.order ?? {};
      return range === undefined || recipient === undefined
        ? {}
        : { delegationMap: assign(h.delegationMap, range, recipient) };
    }),
  }),
  ...mutationGroup(killedBy('S4 S15', FREQUENT_MOVES), {
    'hands on one key too many at once': usesParameters('delegate', ({ maxDelegationKeys }) => ({
      maxDelegationKeys: maxDelegationKeys + 1,
    })),
  }),
  ...mutationGroup(
    killedBy('S15', { compatible: false, settings: { delegationBytes: 8, keys: 12 } }),
    {
      'hands on too many bytes at once': usesParameters('delegate', () => ({
        maxDelegationBytes: Number.POSITIVE_INFINITY,
      })),
    },
  ),
  ...mutationGroup(killedBy('S23', FREQUENT_MOVES), {
    'begins the rest of an order one key late': altersRemainder(({ range }) => ({
      low: range.low + 1n,
    })),
  }),
  ...mutationGroup(killedBy(['S18', 'S23', SPEC_STEP], FREQUENT_MOVES), {
    'begins the rest of an order one key early': altersRemainder(({ range }) => ({
      low: range.low - 1n,
    })),
  }),
  ...mutationGroup(killedBy('S18 S23', FREQUENT_MOVES), {
    'does not note how far it is with an order': altersRemainder((_, { range }) => range),
  }),
  ...mutationGroup(killedBy('S18 S23', DEFAULT_MODE), {
    'carries an order out again': editsState('delegate', (after, { orders }) =>
      after.orders.length < orders.length ? { orders } : {},
    ),
  }),
  ...mutationGroup(killedBy('S18 S23', QUEUED_COMMANDS), {
    'notes how far it is with an order at another': editsState('delegate', (after, { orders }) => {
      const changedIndex = orders.findIndex((order, index) => after.orders[index] !== order);
      const rest = after.orders[changedIndex];
      return changedIndex > 0 && rest !== undefined && after.orders.length === orders.length
        ? { orders: orders.with(0, rest) }
        : {};
    }),
  }),
  ...mutationGroup(killedBy('S20', QUEUED_COMMANDS), {
    'hands keys on to a host that has no room': usesParameters('delegate', () => ({
      maxDelegationsUnderWay: Number.POSITIVE_INFINITY,
    })),
  }),
  ...mutationGroup(killedBy('S15 S24'), {
    'does not count what it hands on': skipsUpdate(MOVE_ACTIONS, 'numDelegations'),
  }),
];

const adoptionMutations: readonly ShtMutation[] = [
  ...mutationGroup(killedBy(['S4', 'S5', SPEC_STEP]), {
    'adopts keys from strangers': dropsClause('adopt', 'the sender is a host'),
  }),
  ...mutationGroup(
    killedBy(['S29', SPEC_STEP], {
      hosts: 2,
      compatible: false,
      settings: { keys: 12, clients: 4 },
    }),
    {
      'discards a delegation with more keys than it would hand on itself': editsState(
        'adopt',
        (_, h) => {
          const { table } = pendingContent(h, 'delegate') ?? {};
          const isLarge = (table?.size ?? 0) > h.constants.parameters.maxDelegationKeys;
          return isLarge ? clearPending(h) : {};
        },
      ),
    },
  ),
  ...mutationGroup(killedBy(['S29', SPEC_STEP]), {
    'adopts nothing': editsState('adopt', (_, h) => clearPending(h)),
    'adopts keys and not their values': skipsUpdate('adopt', 'table'),
  }),
  ...mutationGroup(killedBy('S29'), {
    'adopts values and not their keys': skipsUpdate('adopt', 'delegationMap'),
    'adopts a key less': reassigns('adopt', ({ high }) => ({ high: high - 1n })),
  }),
  ...mutationGroup(killedBy('S15 S17'), {
    'forgets how often it has moved keys when it adopts some': editsState('adopt', () => ({
      numDelegations: 1,
    })),
  }),
  ...mutationGroup(killedBy('S17'), {
    'counts delegations backwards': editsState('set', () => ({ numDelegations: 1 })),
  }),
];

const mapMutations: readonly ShtMutation[] = [
  ...mutationGroup(killedBy(['S4', 'S5', 'S23', SPEC_STEP]), {
    'a map gives an owner the key behind a range, too': reassigns(
      `${MOVE_ACTIONS} adopt`,
      ({ high }) => ({
        high: high < KEY_INF ? high + 1n : high,
      }),
    ),
    'a map forgets where a range ends': reassigns(`${MOVE_ACTIONS} adopt`, () => ({
      high: KEY_INF,
    })),
  }),
  ...mutationGroup(killedBy('S1 S15 S29'), {
    'a map does not join ranges': editsState('adopt', ({ delegationMap }) => ({
      delegationMap: delegationMap.flatMap(({ low, owner }) => [
        { low, owner },
        ...(low === 0n ? [{ low: 1n, owner }] : []),
      ]),
    })),
    'a map begins before all keys': editsState(
      'adopt',
      ({ delegationMap: [first, ...others] }) => ({
        delegationMap: [{ low: -1n, owner: first?.owner ?? '' }, ...others],
      }),
    ),
  }),
  ...mutationGroup(killedBy('S1'), {
    'a map has no owner for the first key': editsState('redirect', ({ delegationMap }) => ({
      delegationMap: delegationMap.map(({ low, owner }, index) => ({
        low: index === 0 ? 1n : low,
        owner,
      })),
    })),
  }),
  ...mutationGroup(killedBy('S3'), {
    'a map names a stranger as owner': editsState('accept', () => ({
      delegationMap: singleOwnerMap('mallory'),
    })),
  }),
  ...mutationGroup(killedBy('S4'), {
    'each host begins with all keys': (protocol) => ({
      ...protocol,
      init: (me) => ({ ...protocol.init(me), delegationMap: singleOwnerMap(me) }),
    }),
  }),
];

export const moveMutations: readonly ShtMutation[] = [
  ...commandMutations,
  ...delegationMutations,
  ...adoptionMutations,
  ...mapMutations,
];
