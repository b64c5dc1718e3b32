/** # The clients of a replicated service, and what they ask */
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
import type { Random } from '../../simulation/random.ts';
import { type Conversation, RequestClient } from '../../simulation/requestClient.ts';
import type { RslConfig } from './configuration.ts';

export const APPLICATIONS = ['counter', 'kv', 'store'] as const;
export type ApplicationName = (typeof APPLICATIONS)[number];

interface Asked {
  readonly application: Application;
  /** Something that it may be asked; few different things, so that they often meet. */
  readonly request: (random: Random) => Bytes;
  /** How many bytes the longest of these has. */
  readonly longest: number;
  /** How many bytes its replies have. */
  readonly replies: { readonly shortest: number; readonly longest: number };
}

/** How often a client asks something that means nothing. */
const NONSENSE = 0.02;

const CUT_SHORT = encodeRequest({ type: 'set', key: 'x', value: '0' });

/** Nothing at all, requests that end within a length, one with a byte too many, and no UTF-8. */
export const NOTHING_MEANT: readonly Bytes[] = [
  '\x00\xff',
  CUT_SHORT.slice(0, 4),
  CUT_SHORT.slice(0, 6),
  CUT_SHORT.slice(0, -3),
  `${encodeRequest({ type: 'get', key: 'x' })}y`,
  encodeRequest({ type: 'get', key: 'x' }).replace('x', '\xff'),
];

/** The keys of a key-value store that clients use. */
export const KEYS = ['x', 'y', ''] as const;
const VALUES = ['0', '1', '2', ''] as const;

/**
 * Budgets with which a key-value store is often full: the third key has no room, or all keys have,
 * but not all with a value that is not empty.
 */
export const SMALL_BUDGETS = [2, 3].map((keys) => keys * (ENTRY_BYTES + 1) + 1);

/** How many bytes a request has at least. */
const SHORTEST = Math.min(...NOTHING_MEANT.map(({ length }) => length));

/** Whether every request is a full batch of its own. */
export const isEachFull = ({ maxBatchSize, maxBatchBytes }: Parameters): boolean =>
  maxBatchSize === 1 || maxBatchBytes <= SHORTEST;

/** Whether as many requests as a batch may have never have too many bytes. */
export const isEachShort = (
  { maxBatchSize, maxBatchBytes }: Parameters,
  application: ApplicationName,
): boolean => maxBatchSize * ASKED[application].longest <= maxBatchBytes;

/** If a key has this value, it is deleted, and another one gets the value or counts on. */
function transaction(key: string, other: string, value: string, counts: boolean): Bytes {
  return storeMessages.encodeRequest({
    type: 'transaction',
    conditions: [{ type: 'is', key, value }],
    operations: [
      { type: 'delete', key },
      counts ? { type: 'add', key: other, amount: 1n } : { type: 'set', key: other, value },
    ],
    otherwise: [{ type: 'get', key: other }],
  });
}

/** All entries of a store. */
export const LIST = storeMessages.encodeRequest({
  type: 'range',
  from: '',
  to: '',
  limit: 9,
  keysOnly: false,
});

/** A get, a set or a delete, which both stores have. */
function operation(random: Random): Bytes {
  const key = random.pick(KEYS);
  const value = random.pick(VALUES);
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
  ...{ type: 'user', name: 'u', key: 'u', password: '' },
  rights: [
    { type: 'read', prefix: '' },
    { type: 'write', prefix: 'x' },
  ],
};
const ADD_USER = storeMessages.encodeManagement({ type: 'addUser', user: USER });

/** A request of version 2. Hosts have no server around them, so clients make the upgrade and the ticks. */
function laterRequest(random: Random): Bytes {
  const [key, value, few] = [random.pick(KEYS), random.pick(VALUES), random.below(3)];
  const set = { type: 'set', key, value } as const;
  const operations = [set, { type: 'expire', key, ttl: 1 }] as const;
  const never = { type: 'transaction', conditions: [{ type: 'is', key, value: '-' }] } as const;
  const request = { ...never, operations: [], otherwise: [set] };
  const expiring = { type: 'transaction', conditions: [], operations, otherwise: [] } as const;
  const requests: readonly storeMessages.StoreRequest[] = [
    ...[expiring, expiring, expiring],
    { type: 'ttl', key },
    { type: 'changes', prefix: key, since: few },
    { type: 'batch', watched: [{ type: 'unchanged', key, since: few }], requests: [set] },
    { type: 'batch', watched: [], requests: [set, { type: 'status' }] },
  ];
  // It is stale until a timer is set, and the first one that counts starts that timer.
  const from = random.pick([0, 0, 2]);
  const tick = { type: 'tick', from, to: from + 2, seen: 1 } as const;
  if (random.happens(0.4)) return random.happens(0.6) ? UPGRADE : ADD_USER;
  if (random.happens(0.25))
    return storeMessages.encodeRequest({ type: 'as', user: USER.key, request });
  return random.happens(0.4)
    ? storeMessages.encodeManagement(tick)
    : storeMessages.encodeRequest(random.pick(requests));
}

export const ASKED: Readonly<Record<ApplicationName, Asked>> = {
  counter: {
    application: counter,
    request: () => INCREMENT,
    longest: INCREMENT.length,
    replies: { shortest: 8, longest: 8 },
  },
  kv: {
    application: keyValue,
    longest: CUT_SHORT.length,
    replies: { shortest: 4, longest: 9 },
    request: operation,
  },
  store: {
    application: store,
    longest: transaction('x', 'y', '0', true).length,
    // A list of all keys, if none has counted far. Only a list of many changes is longer.
    replies: { shortest: 4, longest: 50 },
    request: (random) => {
      if (random.happens(0.5)) return laterRequest(random);
      switch (random.below(5)) {
        case 0:
          return LIST;
        case 1:
        case 2: {
          const [key, other] = [random.pick(KEYS), random.pick(KEYS)];
          return transaction(key, other, random.pick(VALUES), random.happens(0.5));
        }
        default:
          return operation(random);
      }
    },
  },
};

/** The longest request that any application is asked, in bytes. */
export const LONGEST = Math.max(...Object.values(ASKED).map(({ longest }) => longest));

/**
 * What clients say. With `reads`, every second request that changes nothing is sent as a read, and now and then another one
 * by mistake.
 */
export const conversationWith = (name: ApplicationName, reads = false): Conversation<Message> => ({
  ask: (seqno, random) => {
    const { application, request: draw } = ASKED[name];
    const request = random.happens(NONSENSE) ? random.pick(NOTHING_MEANT) : draw(random);
    const isRead = application.reads?.(request) ? seqno % 2 === 0 : seqno % 16 === 0;
    return { type: 'request', seqno, request, ...(reads && isRead && { isRead }) };
  },
  answered: (msg) => (msg.type === 'reply' ? msg.seqno : undefined),
});

/** Probability that clients know only a quorum. */
const SECRETIVE = 0.4;
/** How often all ask at the same moments, and how many milliseconds lie between those. */
const IN_STEP = 0.5;
const BEATS = [20, 60, 150] as const;

/**
 * The clients of a configuration; `nameOf` names the one at a place, counting from 1. Where they know only a quorum,
 * another replica learns of requests from others, and has nothing to propose when it comes to lead.
 * Where they act at the same moments, much is under way at once, and then nothing.
 */
export function clientsOf(
  { application, parameters, clients }: RslConfig,
  nameOf: (place: number) => EndPoint,
  replicas: readonly EndPoint[],
  random: Random,
): readonly RequestClient<Message>[] {
  const conversation = conversationWith(application, !parameters.compatible);
  const known = knownOf(replicas, random);
  const beat = random.happens(IN_STEP) ? random.pick(BEATS) : 1;
  return Array.from(
    { length: clients },
    (_, place) => new RequestClient(nameOf(place + 1), known, conversation, random, beat),
  );
}

/** The replicas that clients know: all, or as many as can suspect the leader. */
function knownOf(replicas: readonly EndPoint[], random: Random): readonly EndPoint[] {
  if (!random.happens(SECRETIVE)) return replicas;
  const known = [...replicas];
  const quorum = Math.floor(replicas.length / 2) + 1;
  while (known.length > quorum) known.splice(random.below(known.length), 1);
  return known;
}
