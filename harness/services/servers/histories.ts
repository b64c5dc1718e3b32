/**
 * # What the clients of servers saw
 *
 * Their calls, in the messages of the service, whichever way they took. A scan has no single moment: it says of each key
 * whether that had a value at some time while it ran.
 */
import { getRequest, replyTo, setRequest } from '../../../impl/sht/client/messages.ts';
import { KeyValueCalls } from '../../../refinement/rsl/histories/keyValue.ts';
import { StoreCalls } from '../../../refinement/rsl/histories/store.ts';
import { HashTableCalls } from '../../../refinement/sht/histories/hashTable.ts';
import {
  encodeReply,
  encodeRequest,
  type StoreReply,
  type StoreRequest,
} from '../../../spec/apps/storeMessages.ts';
import type { Calls, Encoded, Made } from '../../programs/history.ts';
import type { Reply, Request } from './scripts/script.ts';
import { KEYS, type Served } from './served.ts';

const STATUS = encodeRequest({ type: 'status' });

/**
 * A restored service has a history of its own, which begins with that of the first one up to the backup. It also has all
 * later revisions and tokens that the first one gave, because its own must be higher. No
 * server's clock runs more than `fastest` times as fast as time.
 */
export function histories(
  { type, operations }: Served,
  all: readonly Made[],
  fastest: number,
): readonly Calls[] {
  if (operations.length === 0) return [];
  const isTable = type === 'IronSHT';
  const of = (service: string): readonly Made<Request>[] =>
    (all as readonly Made<Request>[]).filter(({ request }) => request.service === service);
  const [main, restored] = [of('Main'), of('Restored')];
  const backup = all.find(({ request }) => Object(request).op === 'backup');
  const { began: from = 0, ended: to = 0 } = backup ?? {};
  const saved = main
    .filter(({ began }) => began <= to)
    .map(({ ended = to, ...made }) => (ended < from ? { ...made, ended } : made));
  const lost = main.filter(
    ({ began, request }) => began > to && request.op === 'message' && request.value === STATUS,
  );
  return [main, ...(restored.length > 0 ? [[...saved, ...lost, ...restored]] : [])].map(
    (calls) => ({
      newModel: () =>
        type === 'IronRSLStore'
          ? new StoreCalls(1 / fastest)
          : new (isTable ? HashTableCalls : KeyValueCalls)(),
      calls: calls.flatMap(isTable ? ofTable : ofStore),
    }),
  );
}

function ofTable(made: Made<Request>): Encoded {
  const { op, key, value } = made.request;
  const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString('latin1');
  const having = (found: unknown) =>
    setRequest(BigInt(key), typeof found === 'string' ? Buffer.from(found) : undefined);
  const request = op === 'get' ? getRequest(BigInt(key)) : having(op === 'set' && value);
  // A reply says what the key has now.
  const reply = replyTo(op === 'get' ? having(made.reply) : request, { type: 'done' });
  return {
    made,
    request: text(request),
    reply: made.ended === undefined ? undefined : text(reply),
  };
}

const ofStore = (made: Made<Request>): readonly Encoded[] =>
  made.request.op === 'message'
    ? [
        {
          made,
          request: made.request.value,
          reply: made.ended === undefined ? undefined : `${made.reply}`,
        },
      ]
    : messagesOf(made.request, made.reply as Reply).map(([request, reply]) => ({
        made,
        request: encodeRequest(request),
        reply: made.ended === undefined ? undefined : encodeReply(reply),
      }));

function messagesOf(
  { op, key, value, ttl }: Request,
  reply: Reply,
): (readonly [StoreRequest, StoreReply])[] {
  const set = { type: 'set', key, value } as const;
  const expire = { type: 'expire', key, ttl: ttl ?? 0 } as const;
  const [holds, stored] = [reply === true, { type: 'stored' } as const];
  switch (op) {
    case 'get':
      return [
        [
          { type: op, key },
          reply === undefined ? { type: 'notFound' } : { type: 'found', value: `${reply}` },
        ],
      ];
    case 'set':
      if (ttl === undefined) return [[set, stored]];
      return [
        [
          { type: 'transaction', conditions: [], operations: [set, expire], otherwise: [] },
          { type: 'committed', holds: true, replies: [stored, stored] },
        ],
      ];
    case 'expire':
      return [[expire, holds ? stored : { type: 'notFound' }]];
    case 'ttl':
      return [
        [
          { type: op, key },
          reply === undefined
            ? { type: 'notFound' }
            : { type: 'number', number: BigInt(Number(reply)) },
        ],
      ];
    case 'message':
      return [];
    case 'persist':
    case 'delete':
      return [[{ type: op, key }, { type: holds ? 'deleted' : 'notDeleted' }]];
    case 'increment':
      return [
        [
          { type: 'add', key, amount: 1n },
          { type: 'number', number: BigInt(Number(reply ?? 0)) },
        ],
      ];
    case 'create':
      return [
        [
          {
            type: 'transaction',
            conditions: [{ type: 'missing', key }],
            operations: [set],
            otherwise: [],
          },
          { type: 'committed', holds, replies: holds ? [stored] : [] },
        ],
      ];
    case 'scan': {
      const found: readonly string[] = Array.isArray(reply) ? reply : [];
      return [...new Set([...KEYS, ...found])].map((each) => [
        { type: 'range', from: each, to: `${each}\0`, limit: 1, keysOnly: true },
        { type: 'entries', more: false, entries: found.includes(each) ? [[each, '']] : [] },
      ]);
    }
  }
}
