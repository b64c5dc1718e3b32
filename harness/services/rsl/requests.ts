/** # Simulated clients of a replicated service, and their requests */
import type { Parameters } from '../../../protocol/rsl/configuration.ts';
import type { Message } from '../../../protocol/rsl/messages.ts';
import type { Application } from '../../../spec/apps/application.ts';
import { counter, INCREMENT } from '../../../spec/apps/counter.ts';
import { ENTRY_BYTES, keyValue } from '../../../spec/apps/keyValue.ts';
import { encodeRequest } from '../../../spec/apps/keyValueMessages.ts';
import { store } from '../../../spec/apps/store.ts';
import * as storeMessages from '../../../spec/apps/storeMessages.ts';
import type { Bytes } from '../../../spec/framework/bytes.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import { FIRST_TRACKED_SEQNO } from '../../../spec/replication/seqnos.ts';
import { RequestClient, type RequestFormat } from '../../simulator/clients/requestClient.ts';
import { distinctValue, sweeps } from '../../simulator/clients/sweeps.ts';
import type { Random } from '../../simulator/random.ts';
import type { ApplicationName, RequestMix, RslConfig } from './configuration.ts';

interface ApplicationWorkload {
  readonly application: Application;
  /** Generates a request from a small set, so that requests often conflict. */
  readonly request: (random: Random, mix?: RequestMix) => Bytes;
  /** Read-only requests that together show all keys. */
  readonly reads: readonly Bytes[];
  /** The length of the longest request without a mix, in bytes. */
  readonly longest: number;
  /** The range of reply lengths, in bytes. */
  readonly replies: { readonly shortest: number; readonly longest: number };
}

const MALFORMED_RATE = 0.02;

const SAMPLE_SET = encodeRequest({ type: 'set', key: 'x', value: '0' });

/** Garbage, requests truncated within a length field, one with a trailing byte, and one with invalid UTF-8. */
export const MALFORMED_REQUESTS: readonly Bytes[] = [
  '\x00\xff',
  SAMPLE_SET.slice(0, 4),
  SAMPLE_SET.slice(0, 6),
  SAMPLE_SET.slice(0, -3),
  `${encodeRequest({ type: 'get', key: 'x' })}y`,
  encodeRequest({ type: 'get', key: 'x' }).replace('x', '\xff'),
];

/** The keys of a key-value store that clients use. */
export const KEYS = ['x', 'y', ''] as const;
const VALUES = ['0', '1', '2', ''] as const;

/**
 * Budgets that often fill a key-value store: either the third key does not fit, or all keys fit but not all with
 * non-empty values.
 */
export const SMALL_BUDGETS = [2, 3].map((keys) => keys * (ENTRY_BYTES + 1) + 1);

const MIN_REQUEST_BYTES = Math.min(...MALFORMED_REQUESTS.map(({ length }) => length));

export const oneRequestFillsBatch = ({ maxBatchSize, maxBatchBytes }: Parameters): boolean =>
  maxBatchSize === 1 || maxBatchBytes <= MIN_REQUEST_BYTES;

/** True if even `maxBatchSize` of the longest requests fit into `maxBatchBytes`. */
export const neverExceedsBatchBytes = (
  { maxBatchSize, maxBatchBytes }: Parameters,
  application: ApplicationName,
): boolean => maxBatchSize * WORKLOADS[application].longest <= maxBatchBytes;

/** If `key` has this value, deletes it and either sets or increments `other`. */
function transaction(key: string, other: string, value: string, increments: boolean): Bytes {
  return storeMessages.encodeRequest({
    type: 'transaction',
    conditions: [{ type: 'is', key, value }],
    operations: [
      { type: 'delete', key },
      increments ? { type: 'add', key: other, amount: 1n } : { type: 'set', key: other, value },
    ],
    otherwise: [{ type: 'get', key: other }],
  });
}

/** A request for all entries of a store. */
export const LIST = storeMessages.encodeRequest({
  type: 'range',
  from: '',
  to: '',
  limit: 9,
  keysOnly: false,
});

/** The share of values that are padded, if the behaviour's mix of requests has `maxValueBytes`. */
const LONG_VALUE_RATE = 0.15;

export const randomKey = (random: Random, mix?: RequestMix): string =>
  random.happens(mix?.hotKeyRate ?? 0) ? KEYS[0] : random.pick(KEYS);

function randomValue(random: Random, mix?: RequestMix): string {
  const value = random.pick(VALUES);
  if (!mix?.maxValueBytes || !random.happens(LONG_VALUE_RATE)) return value;
  return value + '.'.repeat(random.below(mix.maxValueBytes + 1));
}

/** Returns a read with probability `mix.readRate`, or else `undefined`. A *mix* biases all clients of a behaviour. */
export function mixedRead(
  name: ApplicationName,
  random: Random,
  mix?: RequestMix,
): Bytes | undefined {
  if (!random.happens(mix?.readRate ?? 0)) return undefined;
  return random.happens(0.5)
    ? random.pick(WORKLOADS[name].reads)
    : encodeRequest({ type: 'get', key: randomKey(random, mix) });
}

/** A get, a set or a delete, which both stores have. */
function randomOperation(random: Random, mix?: RequestMix): Bytes {
  const key = randomKey(random, mix);
  const value = randomValue(random, mix);
  switch (random.below(4)) {
    case 0:
      return encodeRequest({ type: 'get', key });
    case 1:
      return encodeRequest({ type: 'delete', key });
    default:
      return encodeRequest({ type: 'set', key, value });
  }
}

const UPGRADE = storeMessages.encodeManagement({ type: 'upgrade', version: 2 });

/** May read all keys, and write one. */
const USER: storeMessages.User = {
  type: 'user',
  name: 'u',
  key: 'u',
  password: '',
  rights: [
    { type: 'read', prefix: '' },
    { type: 'write', prefix: 'x' },
  ],
};
const ADD_USER = storeMessages.encodeManagement({ type: 'addUser', user: USER });

/**
 * Version 2 of the store's requests has expiry, changes, batches and users. Simulated hosts run without a server, so
 * clients also send the upgrade that enables it, and the *ticks* that advance the store's time.
 */
function randomVersion2Request(random: Random, mix?: RequestMix): Bytes {
  const key = randomKey(random, mix);
  const value = randomValue(random, mix);
  const revision = random.below(3);
  const set = { type: 'set', key, value } as const;
  const operations = [set, { type: 'expire', key, ttl: 1 }] as const;
  // No key has the value '-', so the user's write is in the `otherwise` branch.
  const never = { type: 'transaction', conditions: [{ type: 'is', key, value: '-' }] } as const;
  const userWrite = { ...never, operations: [], otherwise: [set] };
  const expiring = { type: 'transaction', conditions: [], operations, otherwise: [] } as const;
  const requests: readonly storeMessages.StoreRequest[] = [
    ...[expiring, expiring, expiring],
    { type: 'ttl', key },
    { type: 'changes', prefix: key, since: revision },
    { type: 'batch', watched: [{ type: 'unchanged', key, since: revision }], requests: [set] },
    { type: 'batch', watched: [], requests: [set, { type: 'status' }] },
  ];
  // A tick is valid only if `from` is the store's time and at least `seen` timers were set. The tick from 0 starts
  // the first timer, and the tick from 2 passes its deadline.
  const from = random.pick([0, 0, 2]);
  const tick = { type: 'tick', from, to: from + 2, seen: 1 } as const;
  if (random.happens(0.4)) return random.happens(0.6) ? UPGRADE : ADD_USER;
  if (random.happens(0.25))
    return storeMessages.encodeRequest({ type: 'as', user: USER.key, request: userWrite });
  return random.happens(0.4)
    ? storeMessages.encodeManagement(tick)
    : storeMessages.encodeRequest(random.pick(requests));
}

export const WORKLOADS: Readonly<Record<ApplicationName, ApplicationWorkload>> = {
  counter: {
    application: counter,
    request: () => INCREMENT,
    reads: [],
    longest: INCREMENT.length,
    replies: { shortest: 8, longest: 8 },
  },
  kv: {
    application: keyValue,
    longest: SAMPLE_SET.length,
    replies: { shortest: 4, longest: 9 },
    request: randomOperation,
    reads: KEYS.map((key) => encodeRequest({ type: 'get', key })),
  },
  store: {
    application: store,
    longest: transaction('x', 'y', '0', true).length,
    // The longest is a list of all keys with small values. Only a list of many changes exceeds it.
    replies: { shortest: 4, longest: 50 },
    reads: [LIST],
    request: (random, mix) => {
      if (random.happens(0.5)) return randomVersion2Request(random, mix);
      switch (random.below(5)) {
        case 0:
          return LIST;
        case 1:
        case 2: {
          const key = randomKey(random, mix);
          const other = random.pick(KEYS);
          return transaction(key, other, random.pick(VALUES), random.happens(0.5));
        }
        default:
          return randomOperation(random, mix);
      }
    },
  },
};

/** The longest request of any workload. */
export const MAX_REQUEST_BYTES = Math.max(
  ...Object.values(WORKLOADS).map(({ longest }) => longest),
);

/** The share of requests that belong to *sweeps*, which fill and drain many keys, if a behaviour has them. */
const SWEEP_RATE = 0.75;
const SWEPT_VALUE_LENGTHS = [4, 20, 20, 100];

function* sweepRequests(count: number, random: Random): Generator<Bytes> {
  const all = Array.from({ length: count }, (_, index) => `z${index}`).sort();
  for (const { keys, isFilling } of sweeps(all, random)) {
    for (const key of keys) {
      const value = distinctValue(SWEPT_VALUE_LENGTHS, random);
      yield encodeRequest(isFilling ? { type: 'set', key, value } : { type: 'delete', key });
    }
  }
}

/**
 * How clients build requests and match replies. With `reads`, every second read-only request is flagged as a read, and
 * occasionally a write is wrongly flagged too.
 */
export const clientProtocolFor = (
  name: ApplicationName,
  reads = false,
  mix?: RequestMix,
  swept?: Iterator<Bytes>,
): RequestFormat<Message> => ({
  ask: (seqno, random) => {
    if (swept && random.happens(SWEEP_RATE))
      return { type: 'request', seqno, request: swept.next().value };
    const read = mixedRead(name, random, mix);
    if (read !== undefined)
      return { type: 'request', seqno, request: read, ...(reads && { isRead: true }) };
    const { application, request: generate } = WORKLOADS[name];
    const request = random.happens(MALFORMED_RATE)
      ? random.pick(MALFORMED_REQUESTS)
      : generate(random, mix);
    const flaggedEvery = application.reads?.(request) ? 2 : 16;
    const isRead = seqno % flaggedEvery === 0;
    return { type: 'request', seqno, request, ...(reads && isRead && { isRead }) };
  },
  answered: (msg) => (msg.type === 'reply' ? msg.seqno : undefined),
});

/**
 * A `forgotten` message makes a client skip past its number. Strangers can inflate that, so higher ones are ignored.
 */
const MAX_REJECTED_SEQNO = FIRST_TRACKED_SEQNO + 2 ** 40;

/** The same requests with *tracked* sequence numbers, which are executed at most once even after a cache eviction. */
const trackedFormat = (format: RequestFormat<Message>): RequestFormat<Message> => ({
  ask: (seqno, random) =>
    ({ ...format.ask(seqno, random), seqno: FIRST_TRACKED_SEQNO + seqno }) as Message,
  answered: (msg) => (msg.type === 'reply' ? msg.seqno - FIRST_TRACKED_SEQNO : undefined),
  rejectedUpTo: (msg) =>
    msg.type === 'forgotten' && msg.seqno <= MAX_REJECTED_SEQNO
      ? msg.seqno - FIRST_TRACKED_SEQNO
      : undefined,
});

/** Probability that clients know only a quorum. */
const QUORUM_ONLY_RATE = 0.4;
/** The probability that all clients send simultaneously, and the possible intervals in milliseconds. */
const LOCKSTEP_RATE = 0.5;
const LOCKSTEP_PERIODS = [20, 60, 150] as const;

/**
 * Creates the clients of a configuration. `nameOf` counts from 1. If clients know only a quorum, the other replicas
 * learn of requests indirectly, and have nothing to propose when they become leader. Clients in lockstep produce bursts
 * of load with idle periods between them.
 */
export function clientsOf(
  { application, parameters, clients, steadyClients, mix, sweptKeys, tracked }: RslConfig,
  nameOf: (index: number) => EndPoint,
  replicas: readonly EndPoint[],
  random: Random,
): readonly RequestClient<Message>[] {
  const swept = sweptKeys ? sweepRequests(sweptKeys, random) : undefined;
  const clientProtocol = clientProtocolFor(application, !parameters.compatible, mix, swept);
  const known = pickKnownReplicas(replicas, random);
  const period = random.happens(LOCKSTEP_RATE) ? random.pick(LOCKSTEP_PERIODS) : 1;
  return Array.from({ length: clients }, (_, index) => {
    // The check of liveness sends an untracked request in the name of the first client.
    const format = tracked && index > 0 ? trackedFormat(clientProtocol) : clientProtocol;
    return new RequestClient(nameOf(index + 1), known, format, random, period, steadyClients);
  });
}

/** Returns all replicas, or a random quorum, which is just enough to suspect the leader. */
function pickKnownReplicas(replicas: readonly EndPoint[], random: Random): readonly EndPoint[] {
  if (!random.happens(QUORUM_ONLY_RATE)) return replicas;
  const known = [...replicas];
  const quorum = Math.floor(replicas.length / 2) + 1;
  while (known.length > quorum) known.splice(random.below(known.length), 1);
  return known;
}
