/** # Bugs and refactorings of `protocol/sht`. Several bugs act only where no campaign goes. */
import { type PlantedChange, plant } from './change.ts';

const BUG = { service: 'sht', isBug: true } as const;

const ownership = plant(BUG, {
  receiving: {
    'accepts message 1000 again': [
      'seqno === peerAt(h, src).accepted + 1)',
      'seqno === peerAt(h, src).accepted + 1 || seqno === 1000)',
    ],
    'accepts a message out of order': [
      'seqno === peerAt(h, src).accepted + 1)',
      'seqno > peerAt(h, src).accepted)',
    ],
    'acknowledges a delegation that it has not accepted': [
      'seqno <= peerAt(h, src).accepted)',
      'seqno <= peerAt(h, src).accepted + 2)',
    ],
  },
  moving: {
    'keeps the keys of delegation 1000': [
      'assign(h.delegationMap, range, recipient)',
      'h.numDelegations === 1000 ? h.delegationMap : assign(h.delegationMap, range, recipient)',
    ],
    'moves keys that it does not own': ['!ownsAll(delegationMap, range, me)', 'false'],
    'moves keys to itself': ['recipient === me', 'false'],
    'moves keys to a stranger': ['!isHost(constants, recipient)', 'false'],
    'accepts overlapping orders': ['overlap(other.range, range)', 'false'],
    'chunks overlap by one key': ['low: chunk.high,', 'low: chunk.high - 1n,'],
    'leaves the first value behind': [
      'h.table.within(low, high)',
      'h.table.within(low + 1n, high)',
    ],
    'adopts from a stranger': ['isHost(h.constants, src))', 'true)'],
  },
  sht: {
    'discards a delegation at the limit': [" || type === 'delegate'", ''],
  },
  forgetting: {
    'forgets hosts with the clients': ['=> isHost(constants, id))', '=> false)'],
  },
  restart: {
    'a restart drops the pending message': [
      '...h, resentAt',
      '...h, received: undefined, resentAt',
    ],
  },
  batchedRequests: {
    'a batch overwrites the pending message': ['?? noMessagePending(h)', ''],
  },
  singleDelivery: {
    'an acknowledgement drops one more': ['unacked.slice(count)', 'unacked.slice(count + 1)'],
  },
  budget: {
    'a move deletes the key after its range': [
      'const rest = table.outside(low, high);',
      'const rest = table.outside(low, high + 1n);',
    ],
  },
});

const delegationMap = plant(BUG, {
  keys: {
    'keys end at 2⁶³': ['KEY_INF: Bound = 1n << 64n', 'KEY_INF: Bound = 1n << 63n'],
  },
  delegationMap: {
    '`assign` loses the range after': ['    ...after,\n', ''],
    '`assign` has two ranges with one bound': ['each.low < low)', 'each.low <= low)'],
    '`assign` loses a range of the next key': ['each.low > high)', 'each.low > high + 1n)'],
    '`assign` continues with the owner of the lower bound': [
      'owner: ownerOf(map, high)',
      'owner: ownerOf(map, low)',
    ],
    'merging loses range 1000': [
      'index === 0 || ranges[index - 1]?.owner !== owner',
      'index === 0 || (index !== 1000 && ranges[index - 1]?.owner !== owner)',
    ],
    'merging compares with the wrong range': [
      'ranges[index - 1]?.owner',
      'ranges[index - 2]?.owner',
    ],
    'the search misses the first key of a range': [
      '.low <= key) from = middle',
      '.low < key) from = middle',
    ],
    'the search ends at range 1000': [
      'let to = map.length - 1;',
      'let to = Math.min(map.length - 1, 1000);',
    ],
    '`ownsAll` skips every other range': ['< high; index++)', '< high; index += 2)'],
    '`ownsAll` ignores the last key': ['?? high) < high;', '?? high) < high - 1n;'],
  },
});

const replies = plant(BUG, {
  requests: {
    'a get of key 1000 reads key 0': [
      'value: h.table.get(key) }',
      'value: h.table.get(key === 1000n ? 0n : key) }',
    ],
    'answers a get for a key that has moved': [
      "clause('this host owns the key', ownsKey(h, key)) ?? canReply(h, src)",
      'canReply(h, src)',
    ],
    'sets a key that has moved': [
      "clause('this host owns the key', ownsKey(h, key))\n      ?? clause('the value is not",
      "clause('the value is not",
    ],
    'confirms a set of key 1000 without storing it': [
      'sendTo({ ...h, table }, src',
      'sendTo(content.key === 1000n ? h : { ...h, table }, src',
    ],
    'a set replies without its value': [
      "({ type: 'reply', key, value }));",
      "({ type: 'reply', key, value: undefined }));",
    ],
    'replies instead of redirecting': [
      "{ type: 'redirect', key, owner: ownerOf(h.delegationMap, key) }",
      "{ type: 'reply', key, value: undefined }",
    ],
  },
  budget: {
    'a delete keeps the value': ['table.without(key) : table.with', 'table : table.with'],
    'rejects every new key': ['growth <= 0 ||', 'growth <= 0 &&'],
    'rejects a value of the same length when it is full': ['growth <= 0 ||', 'growth < 0 ||'],
  },
  status: {
    'a rejected set deletes its key': [
      "sendTo(h, src, {\n      type: 'refusal',",
      "sendTo(content.type === 'set' ? { ...h, table: h.table.without(content.key) } : h, src, {\n      type: 'refusal',",
    ],
  },
});

const batches = plant(BUG, {
  batchedRequests: {
    'executes the repeated requests of a batch again': [
      'requests.slice(peer.accepted + 1 - seqno)',
      'requests',
    ],
    'serves a batch after a gap': ['seqno <= peerAt(h, src).accepted + 1)', 'true)'],
    'the second answer packet has the numbers of the first': [
      'const { seqno } = answers[first]',
      'const { seqno } = answers[0]',
    ],
    'the second answer packet has the contents of the first': [
      'answers.slice(first, end)',
      'answers.slice(0, end)',
    ],
    'a request does not see the earlier sets of its batch': [
      'executeRequest(state, src, request,',
      'executeRequest({ ...state, table: h.table }, src, request,',
    ],
    'does not count batched request 1000': [
      '{ ...before, accepted: seqno }',
      '{ ...before, accepted: seqno === 1000 ? before.accepted : seqno }',
    ],
  },
});

const atMostOnce = plant(BUG, {
  forgetting: {
    'forgets the numbers of accepted requests': [
      'Math.max(highest, peer.accepted, lastSent(peer))',
      'Math.max(highest, lastSent(peer))',
    ],
    'forgets the numbers of replies': [
      'Math.max(highest, peer.accepted, lastSent(peer))',
      'Math.max(highest, peer.accepted)',
    ],
    'forgets the clients that it forgot before': ['let highest = h.forgotten;', 'let highest = 0;'],
  },
  restart: {
    'a restart forgets `forgotten`': ['...h, resentAt', '...h, forgotten: 0, resentAt'],
  },
  host: {
    'a forgotten client starts again at 1': ['isHost(constants, id) ? 0 : forgotten', '0'],
    'request 1000 stays pending': [
      'return step(clearPending(h),',
      'return step(msg.seqno === 1000 ? h : clearPending(h),',
    ],
  },
});

const refactorings = plant(
  { service: 'sht', isBug: false },
  {
    moving: {
      'smaller chunks': ['keys === maxDelegationKeys', 'keys === 1'],
    },
    delegationMap: {
      'the search tests the other half': [
        'if ((map[middle] as OwnedRange).low <= key) from = middle;\n    else to = middle - 1;',
        'if (key < (map[middle] as OwnedRange).low) to = middle - 1;\n    else from = middle;',
      ],
    },
    forgetting: {
      'the numbers of hosts count as forgotten, too': [
        'if (!isHost(constants, id)) highest',
        'highest',
      ],
    },
    batchedRequests: {
      'a batch tries the actions in another order': [
        '[get, setWithoutEcho, redirect, refuse]',
        '[refuse, redirect, setWithoutEcho, get]',
      ],
    },
    singleDelivery: {
      '`concat` for a spread': [
        'unacked: [...peer.unacked, msg]',
        'unacked: peer.unacked.concat([msg])',
      ],
    },
  },
);

const durability = plant(
  { service: 'sht', isBug: true },
  { batchedRequests: { 'serves a batch without `persists`': ['  persists: true,\n', ''] } },
);

export const sht: readonly PlantedChange[] = [
  ...ownership,
  ...delegationMap,
  ...replies,
  ...batches,
  ...atMostOnce,
  ...durability,
  ...refactorings,
];
