/**
 * # The instances of the hash table that are explored
 *
 * Each covers one aspect. The keys are 0, 1 and 2, and a delegation carries at most one value.
 *
 * `said` has all packets of clients, which may arrive at any time. `session(client, host, …)` numbers its messages from
 * 1. In `batch(client, host, seqno, arrived, …)`, `arrived` acknowledges answers. A `set` without a value deletes.
 */

import { SEQNO_GAP } from '../../../../protocol/sht/forgetting.ts';
import { ALL_KEYS, KEY_INF } from '../../../../protocol/sht/keys.ts';
import type { Content, Message } from '../../../../protocol/sht/messages.ts';
import type { EndPoint, Packet } from '../../../../spec/framework/environment.ts';
import { OrderedMap } from '../../../../spec/framework/orderedMap.ts';
import type { ActionOmission } from '../../../explorer/exploration.ts';
import { batch, get, type ShtInstance, session, set, shard } from './instance.ts';

const NO_RESEND: ActionOmission = {
  actions: ['resend'],
  because: 'whatever was sent may arrive at any time, so to repeat it adds nothing',
};
const NO_IGNORE: ActionOmission = {
  actions: ['ignore'],
  because: 'it changes nothing',
};
const NO_DECLINE: ActionOmission = {
  actions: ['decline'],
  because: 'all hosts were started with the same options',
};
/** The actions left out of instances that check only safety. */
const SAFETY_OMISSIONS = [NO_RESEND, NO_IGNORE, NO_DECLINE];

/** Acknowledgements of a host's first `count` messages. */
const acks = (src: EndPoint, dst: EndPoint, count: number): readonly Packet<Message>[] =>
  Array.from({ length: count }, (_, index) => ({
    src,
    dst,
    msg: { type: 'ack', seqno: index + 1 },
  }));

/** The messages of a forgotten client that returns, if no client had gone beyond `highestSeqno`. */
const resumedSession = (
  src: EndPoint,
  dst: EndPoint,
  highestSeqno: number,
  ...contents: readonly Content[]
): readonly Packet<Message>[] =>
  contents.map((content, index) => ({
    src,
    dst,
    msg: { type: 'single', seqno: highestSeqno + SEQNO_GAP + 1 + index, dst, content },
  }));

export const INSTANCES: readonly ShtInstance[] = [
  {
    name: 'hand-over',
    about: 'a key goes to another host while two clients set, get and delete it at both',
    hosts: 2,
    said: [
      ...session('client1', 'a', set(0n, 'x'), get(0n)),
      ...session('client1', 'b', set(0n, 'y'), get(0n)),
      ...session('client2', 'a', set(0n)),
      ...session('client2', 'b', get(0n), get(0n)),
      ...session('admin1', 'a', shard(0n, 1n, 'b')),
    ],
    without: SAFETY_OMISSIONS,
  },
  {
    name: 'there-and-back',
    about: 'a key goes to another host, comes back, and goes again',
    hosts: 2,
    said: [
      ...session('client1', 'a', set(0n, 'x'), get(0n)),
      ...session('client1', 'b', set(0n, 'y'), get(0n)),
      ...session('client2', 'a', set(0n)),
      ...session('admin1', 'a', shard(0n, 1n, 'b'), shard(0n, 1n, 'b')),
      ...session('admin1', 'b', shard(0n, 1n, 'a')),
    ],
    without: SAFETY_OMISSIONS,
  },
  {
    name: 'pieces',
    about: 'all keys go to another host one by one, while they are set, and one of them comes back',
    hosts: 2,
    said: [
      ...session('client1', 'a', set(0n, 'x'), set(1n, 'y'), set(2n, 'z'), set(0n)),
      ...session('client1', 'b', get(0n), set(1n, 'w'), get(2n)),
      ...session('admin1', 'a', shard(ALL_KEYS.low, KEY_INF, 'b')),
      ...session('admin1', 'b', shard(1n, 2n, 'a')),
    ],
    without: SAFETY_OMISSIONS,
  },
  {
    name: 'orders',
    about: 'two administrators send conflicting shard commands; a host queues only one',
    hosts: 2,
    parameters: { maxOrders: 1 },
    said: [
      ...session('client1', 'a', set(0n, 'x'), set(1n, 'y')),
      ...session('admin1', 'a', shard(0n, 2n, 'b'), shard(1n, 3n, 'b')),
      ...session('admin2', 'a', shard(0n, 1n, 'a'), shard(2n, 3n, 'unknown'), shard(2n, 3n, 'b')),
      ...session('admin2', 'b', shard(0n, 1n, 'a')),
    ],
    without: SAFETY_OMISSIONS,
  },
  {
    name: 'three-hosts',
    about: 'a key circulates among three hosts, and clients are redirected',
    hosts: 3,
    said: [
      ...session('client1', 'a', set(0n, 'x')),
      ...session('client1', 'b', set(0n, 'y')),
      ...session('client1', 'c', get(0n)),
      ...session('admin1', 'a', shard(0n, 1n, 'b'), shard(0n, 1n, 'b')),
      ...session('admin1', 'b', shard(0n, 1n, 'c')),
      ...session('admin1', 'c', shard(0n, 1n, 'a')),
    ],
    without: SAFETY_OMISSIONS,
  },
  {
    name: 'two-givers',
    about: 'two hosts delegate keys to a third concurrently, which delegates one of them again',
    hosts: 3,
    said: [
      ...session('client1', 'a', set(0n, 'x'), set(1n, 'y')),
      ...session('client1', 'b', set(0n, 'z')),
      ...session('client1', 'c', get(0n), get(1n)),
      ...session('admin1', 'a', shard(0n, 1n, 'b'), shard(1n, 2n, 'c')),
      ...session('admin1', 'b', shard(0n, 1n, 'c')),
      ...session('admin1', 'c', shard(1n, 2n, 'b')),
    ],
    without: SAFETY_OMISSIONS,
  },
  {
    name: 'acknowledged',
    about: 'clients acknowledge answers, and those that do not are ignored',
    hosts: 2,
    parameters: { maxUnacked: 1, maxPeers: 2 },
    said: [
      ...session('client1', 'a', set(0n, 'x'), get(0n), set(0n)),
      ...session('client1', 'b', get(0n), get(0n)),
      ...session('client2', 'a', get(0n), get(1n)),
      ...session('admin1', 'a', shard(0n, 1n, 'b')),
      ...acks('client1', 'a', 3),
      ...acks('client1', 'b', 3),
      ...acks('client2', 'a', 1),
      { src: 'client2', dst: 'a', msg: { type: 'numbersRequest' } },
    ],
    without: SAFETY_OMISSIONS,
  },
  {
    name: 'asks',
    about: 'clients send batches while a key moves, and one resends part of a batch',
    hosts: 2,
    parameters: { maxUnacked: 2 },
    said: [
      batch('client1', 'a', 1, 0, set(0n, 'x'), get(0n), set(1n, 'y')),
      batch('client1', 'a', 2, 1, get(0n), set(1n, 'y')),
      batch('client2', 'a', 1, 0, get(0n)),
      batch('client2', 'a', 2, 1, set(0n, 'z'), get(0n)),
      batch('client2', 'b', 1, 0, set(0n), get(0n)),
      ...session('admin1', 'a', shard(0n, 1n, 'b')),
    ],
    without: SAFETY_OMISSIONS,
  },
  {
    name: 'forgotten',
    about: 'clients are forgotten, their old messages arrive again, and one client returns',
    hosts: 2,
    parameters: { maxPeers: 2, maxClientBytes: 1_200, maxSeqno: Number.MAX_SAFE_INTEGER },
    said: [
      ...session('client1', 'a', set(0n, 'x'), set(0n)),
      batch('client2', 'a', 1, 0, set(0n, 'y')),
      ...session('admin1', 'a', shard(0n, 1n, 'b')),
      ...acks('client1', 'a', 2),
      // After one message or two, clients begin with these numbers.
      ...resumedSession('client1', 'a', 2, set(0n, 'z'), get(0n)),
      ...resumedSession('client2', 'a', 1, get(0n)),
    ],
    without: SAFETY_OMISSIONS,
  },
  {
    name: 'strangers',
    about: 'a stranger forges delegations, and sends unauthorised shard commands',
    hosts: 2,
    configuration: { administrators: ['admin1'], aliases: new Map([['bee', 'b']]) },
    said: [
      ...session('client1', 'a', set(0n, 'x'), set(0n, 'too long')),
      ...session('client1', 'b', get(0n)),
      ...session('admin1', 'a', shard(0n, 1n, 'bee'), {
        type: 'statusRequest',
        from: 0n,
        samples: 1,
      }),
      ...session(
        'mallory',
        'a',
        shard(0n, 1n, 'mallory'),
        { type: 'delegate', range: ALL_KEYS, table: OrderedMap.of([0n, 'lie']) },
        { type: 'statusRequest', from: 0n, samples: 1 },
        shard(0n, 1n, 'b'),
      ),
      ...session('mallory', 'b', {
        type: 'delegate',
        range: ALL_KEYS,
        table: OrderedMap.of([0n, 'lie']),
      }),
      ...acks('mallory', 'a', 2),
      { src: 'mallory', dst: 'b', msg: { type: 'numbersRequest' } },
      { src: 'mallory', dst: 'b', msg: { type: 'invalid' } },
    ],
    without: SAFETY_OMISSIONS,
  },
  {
    name: 'unequal',
    about: 'a host receives a delegation that exceeds its own limits on keys and value length',
    hosts: 2,
    parameters: { maxDelegationKeys: 2 },
    configuration: {
      misconfigured: new Map([['b', { maxDelegationKeys: 1, maxValueBytes: 1 }]]),
    },
    said: [
      ...session('client1', 'a', set(0n, 'long'), set(1n, 'x')),
      ...session('client1', 'b', get(0n), set(1n, 'long')),
      ...session('admin1', 'a', shard(0n, 2n, 'b')),
      ...session('admin1', 'b', shard(0n, 2n, 'a')),
    ],
    without: [NO_RESEND, NO_IGNORE],
  },
  {
    name: 'full',
    about: 'a host that fits one key receives two, and stalls the sender until one is deleted',
    hosts: 2,
    parameters: { maxStoreBytes: 65 },
    said: [
      ...session('client1', 'a', set(0n, 'x'), set(1n, 'y'), set(1n, 'y'), set(2n, '')),
      ...session('client1', 'b', set(1n, 'long'), set(0n)),
      ...session('admin1', 'a', shard(0n, 1n, 'b'), shard(1n, 2n, 'b'), shard(2n, 3n, 'b')),
    ],
    without: SAFETY_OMISSIONS,
  },
  {
    name: 'at-the-end',
    about: 'hosts run out of sequence numbers and delegations',
    hosts: 2,
    parameters: { maxSeqno: 2, maxDelegations: 4 },
    said: [
      ...session('client1', 'a', set(0n, 'x'), get(0n), set(0n, 'y')),
      ...session('client1', 'b', get(0n), get(0n), get(0n)),
      ...session('admin1', 'a', shard(0n, 1n, 'b'), shard(0n, 2n, 'b'), shard(1n, 2n, 'b')),
      ...session('admin1', 'b', shard(0n, 1n, 'a')),
    ],
    without: SAFETY_OMISSIONS,
  },
  {
    name: 'original',
    about: 'compatible mode: shard commands are executed immediately, or not at all',
    hosts: 2,
    parameters: { compatible: true, maxDelegationKeys: 1 },
    said: [
      ...session('client1', 'a', set(0n, 'x'), set(1n, 'y'), get(0n)),
      ...session('client1', 'b', get(0n), set(0n, 'z')),
      ...session('admin1', 'a', shard(0n, 2n, 'b'), shard(0n, 1n, 'b'), shard(1n, 2n, 'b')),
      ...session('admin1', 'b', shard(0n, 1n, 'a')),
      ...acks('client1', 'a', 1),
      ...acks('client1', 'b', 2),
    ],
    without: [NO_RESEND, NO_IGNORE],
  },
  {
    name: 'lossy',
    about: 'lost messages are resent until they arrive, and keys reach their recipients',
    hosts: 2,
    said: [
      ...session('client1', 'a', set(0n, 'x'), set(1n, 'y')),
      ...session('admin1', 'a', shard(0n, 2n, 'b')),
      ...session('admin1', 'b', shard(1n, 2n, 'a')),
    ],
    without: [NO_DECLINE],
    live: true,
  },
  {
    name: 'lossy-three',
    about: 'two keys are delegated from host to host, and lost messages are resent',
    hosts: 3,
    said: [
      ...session('client1', 'a', set(0n, 'x'), set(1n, 'y')),
      ...session('client1', 'c', get(0n)),
      ...session('admin1', 'a', shard(0n, 2n, 'b'), shard(1n, 2n, 'c')),
      ...session('admin1', 'b', shard(0n, 1n, 'c')),
    ],
    without: [NO_DECLINE],
    live: true,
  },
];
