import { expect, test } from 'vitest';
import {
  type HostOverrides,
  host,
  PARAMETERS,
  table,
} from '../../../harness/dev/testing/sht/shtHosts.ts';
import {
  MOVING,
  peerWith,
  singlePacket,
  testClauses,
  violationsIn,
  violationsOfStep,
  withSent,
} from '../../../harness/dev/testing/sht/shtScenes.ts';
import { clearPending, type Host, sendTo } from '../../../protocol/sht/host.ts';
import { KEY_INF, KEY_ZERO } from '../../../protocol/sht/keys.ts';
import {
  type Content,
  type Message,
  REASONS,
  type RejectionReason,
  type Request,
  type ShardCommand,
  type Status,
} from '../../../protocol/sht/messages.ts';
import { refuse, sendStatus } from '../../../protocol/sht/status.ts';

const MAP = [
  { low: 0n, owner: 'a' },
  { low: 10n, owner: 'b' },
  { low: 20n, owner: 'a' },
];

const order = (low: bigint, high: bigint, recipient = 'b'): ShardCommand => ({
  range: { low, high },
  recipient,
});

/** Host a with this message of client x waiting. */
const waiting = (
  content: Content,
  parts: HostOverrides = {},
  administrator = 'x',
  parameters = PARAMETERS,
): Host =>
  host(
    {
      delegationMap: MAP,
      table: table([1n, ''], [2n, ''], [25n, '']),
      orders: [order(20n, 30n)],
      received: singlePacket('x', 'a', 1, content),
      peers: new Map([['x', peerWith(1, 0)]]),
      ...parts,
    },
    parameters,
    { administrators: [administrator], aliases: new Map([['bee', 'b']]) },
    'a',
  );

/** The step in which a host processes its waiting message and sends `replies`. */
const replyStep = (before: Host, ...replies: readonly Content[]): [Host, Host] => [
  before,
  replies.reduce((h, reply) => sendTo(h, 'x', reply).state, clearPending(before)),
];

const shard = (low: bigint, high: bigint, recipient = 'c'): Content => ({
  type: 'shard',
  ...order(low, high, recipient),
});
const GET: Request = { type: 'get', key: 12n };
const REPLY: Content = { type: 'reply', key: 12n, value: '' };
const REDIRECT: Content = { type: 'redirect', key: 12n, owner: 'b' };
const STATUS_REQUEST: Content = { type: 'statusRequest', from: 10n, samples: 2 };
const STATUS: Status = {
  type: 'status',
  keys: 3,
  ranges: MAP.slice(1),
  until: KEY_INF,
  orders: [order(20n, 30n)],
  samples: [1n, 25n],
};
const status = (wrong: Partial<Status>): [Host, Host] =>
  replyStep(waiting(STATUS_REQUEST), { ...STATUS, ...wrong });

const ORIGINAL = { ...PARAMETERS, compatible: true };
const compatibleHost = (content: Content, parts: HostOverrides = {}): Host =>
  waiting(content, { orders: [], ...parts }, 'x', ORIGINAL);

const SAMPLES = 'samples are distinct keys of the table, at most as many as requested';

testClauses(new URL('./statusReplies.ts', import.meta.url), [
  ['S24', 'an order is carried out unless it is invalid', replyStep(compatibleHost(shard(0n, 1n)))],
  ['S24', 'an order is either accepted or refused', replyStep(waiting(shard(0n, 1n)))],
  ['S24', 'only questions are answered', replyStep(waiting(REPLY), REPLY)],
  ['S24', 'every question is answered', replyStep(waiting(GET))],
  ['S24', 'every question is answered', replyStep(waiting(GET), REPLY, REPLY)],
  ['S24', 'every question is answered', replyStep(compatibleHost(GET))],
  [
    'S25',
    'only administrators are told keys',
    {
      ...withSent(MOVING, 'a', 'x', { ...STATUS, orders: [] }),
      hosts: withSent(MOVING, 'a', 'x', { ...STATUS, orders: [] }).hosts.map((h) => ({
        ...h,
        constants: { ...h.constants, administrators: ['admin'] },
      })),
    },
  ],
  [
    'S28',
    'a redirect names the owner of the key, as far as the host knows',
    replyStep(waiting(GET), { ...REDIRECT, owner: 'c' }),
  ],
  [
    'S28',
    'the reason of a refusal is true',
    replyStep(waiting(shard(0n, 1n)), { type: 'refusal', reason: 'the range is empty' }),
  ],
  ['S28', 'a status counts the keys', status({ keys: 2 })],
  ['S28', 'a status names the owners of the keys', status({ ranges: MAP })],
  ['S28', 'a status names the owners of the keys', status({ ranges: MAP.slice(1, 2) })],
  ['S28', 'a status names the end of its ranges', status({ until: 20n })],
  ['S28', 'a status lists the orders in progress', status({ orders: [] })],
  ['S28', SAMPLES, status({ samples: [1n, 2n, 25n] })],
  ['S28', SAMPLES, status({ samples: [1n, 3n] })],
  ['S28', SAMPLES, status({ samples: [1n, 1n] })],
]);

/** Returns the violations if host a sends `contents` in answer to a batch: a set, and a get of one of b's keys. */
const violationsForAnswers = (...contents: readonly Content[]): readonly string[] => {
  const before = host({ delegationMap: MAP }, PARAMETERS, {}, 'a');
  const requests = [{ type: 'set', key: 1n, value: 'v' }, GET] as const;
  const msg: Message = { type: 'ask', seqno: 1, arrived: 0, requests };
  const answers = contents.map((content, index) => singlePacket('a', 'x', index + 1, content));
  const peers = new Map([['x', peerWith(2, 0, ...answers)]]);
  return violationsOfStep(before, { ...before, peers }, { src: 'x', dst: 'a', msg });
};

test('batched answers are checked like replies', () => {
  const set: Content = { type: 'reply', key: 1n, value: 'v' };
  expect(violationsForAnswers({ type: 'done' }, REDIRECT)).toEqual([]);
  expect(violationsForAnswers(set, REDIRECT)).toEqual([]);
  expect(violationsForAnswers({ type: 'done' }, { type: 'done' })).toEqual([
    'S24: every question is answered',
  ]);
  expect(violationsForAnswers({ type: 'done' }, { ...REDIRECT, owner: 'c' })).toEqual([
    'S28: a redirect names the owner of the key, as far as the host knows',
  ]);
  expect(violationsForAnswers({ type: 'refusal', reason: 'the store is full' }, REDIRECT)).toEqual([
    'S28: the reason of a refusal is true',
  ]);
});

test('a host replies, unless it has no sequence number left', () => {
  const exhausted = { peers: new Map([['x', peerWith(1, PARAMETERS.maxSeqno)]]) };
  for (const [before, after] of [
    replyStep(waiting(GET), REDIRECT),
    replyStep(waiting(STATUS_REQUEST), STATUS),
    replyStep(waiting(REPLY)),
    replyStep(waiting(GET, exhausted)),
    replyStep(compatibleHost({ type: 'set', key: 1n, value: 'x' })),
  ]) {
    expect(violationsOfStep(before, after)).toEqual([]);
  }
});

test('every client may receive key samples if there are no administrators', () => {
  expect(violationsIn(withSent(MOVING, 'a', 'x', STATUS))).toEqual([]);
});

const fullHost = (content: Content): Host =>
  waiting(content, {}, 'x', { ...PARAMETERS, maxStoreBytes: 3 * 64 });

/** Hosts with a waiting request, each with all valid reasons to reject it. */
const REJECTIONS: readonly (readonly [before: Host, reasons: readonly RejectionReason[]])[] = [
  [waiting({ type: 'set', key: 1n, value: 'far too long' }), ['the value is too long']],
  [fullHost({ type: 'set', key: 5n, value: '' }), ['the store is full']],
  [fullHost({ type: 'set', key: 1n, value: 'x' }), ['the store is full']],
  [fullHost({ type: 'set', key: 1n, value: '' }), []],
  [waiting(shard(0n, 1n), {}, 'y'), ['only an administrator may move keys']],
  [waiting(shard(1n, 1n)), ['the range is empty']],
  [waiting(shard(0n, 1n, 'unknown')), ['the recipient is no host']],
  [waiting(shard(0n, 1n, 'a')), ['the recipient is this host itself']],
  [waiting(shard(9n, 11n)), ['the keys are not all here']],
  [waiting(shard(29n, 31n)), ['some of the keys are on the move already']],
  [
    waiting(shard(5n, 6n), { orders: [order(0n, 1n), order(1n, 2n), order(2n, 3n)] }),
    ['there are too many orders'],
  ],
  [
    waiting(shard(KEY_ZERO, 2n, 'b'), {
      delegationMap: [...MAP, ...MAP.map(({ owner, low }) => ({ owner, low: low + 30n }))],
    }),
    ['there are too many orders'],
  ],
  [waiting(shard(0n, 1n, 'bee')), []],
  [waiting({ type: 'set', key: 1n, value: 'short' }), []],
  [waiting(GET), []],
];

/** This reason cannot be checked, because another host's options are not part of the state. */
const OTHER_OPTIONS: RejectionReason = 'the recipient was started with other options';

const reasonApplies = (before: Host, reason: RejectionReason): boolean =>
  !violationsOfStep(...replyStep(before, { type: 'refusal', reason })).includes(
    'S28: the reason of a refusal is true',
  );

test.each(REJECTIONS)(
  'the protocol rejects a request exactly when a reason applies',
  (before, reasons) => {
    const checkable = REASONS.filter((reason) => reason !== OTHER_OPTIONS);
    expect(checkable.filter((reason) => reasonApplies(before, reason))).toEqual(reasons);
    const isRejected = refuse.guard(before, { now: 0, choice: undefined }) === undefined;
    expect(isRejected).toBe(reasons.length > 0);
    if (!isRejected) return;
    const { state } = refuse.step(before, { now: 0, choice: undefined });
    expect(violationsOfStep(before, state)).toEqual([]);
  },
);

test('only another host may have other options', () => {
  const orders = ['bee', 'a', 'unknown'].map((id) => waiting(shard(0n, 1n, id)));
  expect(orders.map((before) => reasonApplies(before, OTHER_OPTIONS))).toEqual([
    true,
    false,
    false,
  ]);
});

test.each([KEY_ZERO, 0n, 9n, 10n, 19n, 20n, KEY_INF])('a status from %s on is true', (from) => {
  const manyRanges = Array.from({ length: 300 }, (_, index) => ({
    low: BigInt(index),
    owner: index % 2 === 0 ? 'a' : 'b',
  }));
  for (const delegationMap of [MAP, manyRanges]) {
    for (const samples of [0, 2, 9]) {
      const before = waiting({ type: 'statusRequest', from, samples }, { delegationMap });
      const { state } = sendStatus.step(before, { now: 0, choice: undefined });
      expect(violationsOfStep(before, state)).toEqual([]);
    }
  }
});
