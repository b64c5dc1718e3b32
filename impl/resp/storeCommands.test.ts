import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { LocalStore } from '../../harness/dev/testing/servers/localStore.ts';
import {
  memoryRedisPort,
  readTranscript,
} from '../../harness/dev/testing/servers/memoryRedisPort.ts';
import { LATEST_VERSION, MAX_TTL } from '../../spec/apps/storeMessages.ts';
import { ENTRY_BYTES } from '../apps/entryMap.ts';
import { WORD_COST } from './requestReader.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

async function serve({ login, version = LATEST_VERSION, ...settings } = {}) {
  const store = new LocalStore(login);
  store.manage({ type: 'upgrade', version });
  const port = await memoryRedisPort(store.keys, settings);
  return { ...port, store, client: port.dial() };
}

async function expectReplies([commands, replies, options]) {
  const actual = await (await serve(options)).client.send(commands);
  expect(actual).toEqual(replies instanceof RegExp ? expect.stringMatching(replies) : replies);
}

test.for(readTranscript(new URL('redisReplies.txt', import.meta.url)))(
  'as in Redis: %s',
  expectReplies,
);

const SYNTAX = '-ERR syntax error';

// Redis 8.8 and Valkey 9.1 give these replies, where they have the command.
test.for([
  ['SET a 1 IFEQ 1; SET a 1 IFEQ "" GET; EXISTS a', '$-1 $-1 :0'],
  ['SET a 1; SET a 2 ifeq 2; SET a 3 IFEQ 1; GET a', '+OK $-1 +OK $1 3'],
  ['SET a 1; SET a 2 GET IFEQ 2; SET a 3 IFEQ 1 GET; GET a', '+OK $1 1 $1 1 $1 3'],
  [
    'SET a 1 IFNE ""; SET a 2 IFNE 1; SET a 3 IFNE 1 GET; SET a 4 IFNE 2; GET a',
    '+OK $-1 $1 1 +OK $1 4',
  ],
  ['SET a 1 IFNE 1 EX 9; SET a 2 IFEQ 1 KEEPTTL; SET a 3 IFNE 1 KEEPTTL; TTL a', '+OK +OK +OK :9'],
  ['SET a 1 EX 9; SET a 2 IFEQ 2; TTL a; SET a 2 IFEQ 1; TTL a', '+OK $-1 :9 +OK :-1'],
  ['SET a 1; SET a 2 IFNE 1 PXAT 1; SET a 2 IFEQ 1 PXAT 1; GET a', '+OK $-1 +OK $-1'],
  ['SET a NX; SET a 2 IFEQ NX; SET a 3 IFEQ 1 IFEQ 2', '+OK +OK +OK'],
  ['SET a 1 NX IFEQ 1; SET a 1 XX IFNE 1; SET a 1 IFEQ 1 IFNE 2', `${SYNTAX} ${SYNTAX} ${SYNTAX}`],
  ['SET a 1 IFEQ; GETEX a IFEQ 1', `${SYNTAX} ${SYNTAX}`],
  ['SET a 1 IFEQ 2 EX 0', "-ERR invalid expire time in 'set' command"],
  ['SET a 1; DELIFEQ a 2; DELIFEQ a 1; DELIFEQ a 1', '+OK :0 :1 :0'],
  ['SET a 1; DELEX a IFEQ 2; DELEX a IFNE 1; DELEX a ifeq 1; DELEX a IFNE 1', '+OK :0 :0 :1 :0'],
  ['MSET a 1 b 1; DELEX a IFNE 2; DELEX b; DELEX b', '+OK :1 :1 :0'],
  [
    'DELEX a x y; SET a 1; DELEX a x y',
    ':0 +OK -ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE',
  ],
  [
    'DELEX a IFEQ; DELEX a IFEQ 1 2; DELIFEQ a',
    /^(-ERR wrong number .*'delex' command ){2}.*'delifeq'/,
  ],
  [
    'MULTI; SET a 1 IFNE 1; SET a 2 IFEQ 2; DELEX a x; DELIFEQ a 1; EXEC',
    /\*4 \+OK \$-1 -ERR .* :1$/,
  ],
  ['SET a 1; WATCH a; SET a 2 IFEQ 2; DELEX a IFNE 1; MULTI; EXEC', '+OK +OK $-1 :0 +OK *0'],
])('a comparison: %s', expectReplies);

test.for([5, LATEST_VERSION])(
  'a store of version %d gets deadlines if it has them',
  async (version) => {
    const { store, client } = await serve({ version });
    const at = Date.now() + 9_000;
    await client.send('MSET c 1 d 1 e 1');
    const commands = [
      `SET a 1 PXAT ${at}; GET a; SET b 1 IFNE 1 PXAT ${at}; GETEX c PXAT ${at}; SET f 1 PX 9000`,
      `MULTI; PEXPIREAT d ${at}; EXPIREAT e ${Math.floor(at / 1_000)} NX; EXEC; PTTL a`,
    ];
    expect(await client.send(commands.join('; '))).toBe(
      '+OK $1 1 +OK $1 1 +OK +OK +QUEUED +QUEUED *2 :1 :1 :9000',
    );
    store.manage({ type: 'wallTick', from: 0, to: 1, seen: 0, wall: at + 1 });
    expect(await client.send('DBSIZE; EXISTS f')).toBe(version === 5 ? ':6 :1' : ':1 :1');
  },
);

const RELEASE = 'c3f8721cbb97f72bc19e972846bd7aaf91901658';
const EXTEND = 'EVALSHA a4e8783852e6b949f9ef3a97212805108459a890 1 a';
const x = (length) => 'x'.repeat(length);

test.for([
  ['SETEX a 2 v; PTTL a; PSETEX a 1 w; PTTL a; GET a', '+OK :2000 +OK :1 $1 w'],
  [`PSETEX a ${MAX_TTL} v; PEXPIRE a ${MAX_TTL + 1}`, /^\+OK -ERR .* 100 years$/],
  ['SET ab xyz; MEMORY USAGE ab', `+OK :${5 + ENTRY_BYTES}`],
  ['MEMORY USAGE; MEMORY other a', /'USAGE'. Try USAGE.*'other'. Try USAGE/],
  ['SELECT 1; SET a; SET a 1 other; WATCH a; SELECT 0', /(only database 0.*){2}\+OK$/],
  ['DBSIZE; SELECT 1; MULTI; SET a 1; EXEC; SELECT 0; GET a', /only database 0.*\+OK \$-1$/],
  ['SELECT 1; WATCH a; SELECT 0; WATCH b; MULTI; EXEC', /EXECABORT/],
  ['MULTI; KEYS *; EXEC', /not allowed inside a transaction -EXECABORT/],
  ['SETEX a 1 v; SET a w KEEPTTL; PEXPIRE a 1 LT; PEXPIRE a 0 GT; PTTL a', '+OK +OK :1 :0 :1'],
  ['SET a 1 IFEQ 1 XX; SET a 1 IFDEQ 1; DELEX a IFDNE 1', /^-ERR syntax(.*has no digests){2}/],
  ['SCAN 7', /invalid cursor/],
  ['SUBSCRIBE news', /no channels but/],
  [
    'CLIENT ID; CLIENT SETINFO lib-ver 1; CLIENT SETINFO a 1',
    ":1 +OK -ERR Unrecognized option 'a'",
  ],
  [
    'HELLO 3 SETNAME a AUTH default b; HELLO; CLIENT LIST',
    /^(%7 .*){2}addr=127.0.0.1:1 name=a .*resp=3/,
  ],
  ['HELLO 3; WATCH a; SET a 1; MULTI; EXEC; PSUBSCRIBE b; GET b', /\+OK _ >3 .* :1 _$/],
  ['HELLO 3; HELLO 2; GET a', /\*14 .*proto :2 .*\$-1$/],
  ['INFO', /connected_clients:1 maxclients:\d+ .*loading:0 .*received:1 .*processed:1 .*slaves:0/],
  ['POST /; SET a 1', /^-ERR unknown command 'POST'[^+]*$/],
  ['PING; "; PING', '+PONG -ERR Protocol error: unbalanced quotes in request'],
])('specific to this server: %s', expectReplies);

test.for([
  [`KEYS ${x(256)}; KEYS ${x(257)}`, /^\*0 -ERR the pattern is too long/],
  [`SCAN 0 MATCH ${x(256)}; SCAN 0 MATCH ${x(257)}`, /\*0 -ERR the pattern is too long/],
  [`PSUBSCRIBE ${x(256)}; PSUBSCRIBE ${x(257)}`, /:1 -ERR the pattern is too long/],
  [
    `PSUBSCRIBE${` ${x(255)}`.repeat(64)}; PSUBSCRIBE${` ${x(255)}`.repeat(64)}`,
    /:1 -ERR .*too many/,
  ],
  [`CLIENT SETNAME ${x(1024)}; CLIENT SETNAME ${x(1025)}`, /^\+OK -ERR .*1024 bytes/],
  [`${x(200)} a ${x(200)} b`, /'x{128}', with args beginning with: 'a' 'x{124}'$/],
  [`NONE ${x(125)} b`, /'x{125}'$/],
])('arguments have exact limits: %#', expectReplies);

test.for([
  [`SET a me; EVALSHA ${RELEASE} 1 a you; EVALSHA ${RELEASE} 1 a me; GET a`, '+OK :0 :1 $-1'],
  [`PSETEX a 9 me; ${EXTEND} me 5 0; PTTL a; ${EXTEND} me 5 1; PTTL a`, '+OK :1 :14 :1 :5'],
  [`SET a me; ${EXTEND} me 5 0; ${EXTEND} me 5 1; ${EXTEND} you 5 0`, '+OK :0 :0 :0'],
  [`${EXTEND} me x 0; ${EXTEND} me x 1; ${EXTEND} me`, /(not an integer.*){3}/],
  [`PSETEX a 9 me; ${EXTEND} me ${MAX_TTL} 0`, /100 years/],
  [`MULTI; ${EXTEND} me 5 0; EXEC`, /\*1 -ERR Command not allowed/],
  [`${EXTEND}; EVALSHA ${RELEASE} 2 a b`, /(takes one key.*){2}/],
  ['EVALSHA a 0; EVAL a 0; SCRIPT LOAD a', /^-NOSCRIPT .*(-ERR unknown script.*){2}/],
  [`SCRIPT EXISTS a ${RELEASE}`, '*2 :0 :1'],
  ['SCRIPT EXISTS; SCRIPT LOAD; SCRIPT LOAD a b; SCRIPT other a', /(Try LOAD.*){4}/],
])('lock scripts: %s', expectReplies);

test.for([
  ['HELLO 3 AUTH default a AUTH default b', /^%7/, { password: 'b' }],
  ['PING; HELLO; AUTH b; AUTH b a', /^(-NOAUTH[^+]*){2}(-WRONGPASS[^+]*){2}$/, { password: 'a' }],
  [
    'AUTH a; DEL 0 1 2 3 4 5 6 7 8 9; RESET; GET a',
    /^\+OK :0 \+RESET -NOAUTH/,
    { password: 'a\n' },
  ],
  ['HELLO 2 AUTH default a SETNAME b; CLIENT GETNAME', /\$1 b$/, { password: 'a' }],
  ['AUTH ""; AUTH "\\n"', /^-WRONGPASS.*\+OK$/, { password: '\n' }],
  ['DEL 0 1 2 3 4 5 6 7 8 9', /too many words/, { password: 'a' }],
])('before an upgrade or a login: %s', expectReplies);

test('a scan returns each key once, page by page', async () => {
  const { client } = await serve();
  await client.send('MSET a 1 b 1 "b\\x00" 1 bb 1 c 1');
  let cursor = '0';
  for (const key of ['b', 'b\0', 'bb']) {
    const words = (await client.send(`SCAN ${cursor} MATCH b* COUNT 1`)).split(' ');
    cursor = words[2];
    expect([words.slice(5), Number.isSafeInteger(+cursor)]).toEqual([[key], true]);
  }
  expect(cursor).toBe('0');
});

test.for(['UNSUBSCRIBE; PUNSUBSCRIBE', 'RESET', 'QUIT'])(
  'a subscriber gets later changes, and %s frees its memory and its watch',
  async (commands) => {
    const { client, dial, store, server } = await serve();
    const [subscriber, watch] = [dial(), vi.spyOn(store, 'watch')];
    await subscriber.send(
      'SET a 0; SUBSCRIBE __keyspace@0__:a; PSUBSCRIBE *del *del b; PUNSUBSCRIBE b c',
    );
    await client.send('MSET a 1 b 1; DEL b');
    expect(await subscriber.send()).toBe(
      '*3 $7 message $16 __keyspace@0__:a $3 set *4 $8 pmessage $4 *del $18 __keyevent@0__:del $1 b',
    );
    expect(server.bufferedBytes).toBeGreaterThan(1_000);
    await subscriber.send(commands);
    await vi.advanceTimersByTimeAsync(1_000);
    expect([server.bufferedBytes, watch.mock.calls.map(([, signal]) => signal.aborted)]).toEqual([
      0,
      [true],
    ]);
  },
);

test('a user sees only its own keys and connections, and is disconnected once it is removed', async () => {
  const { client: root, dial, store } = await serve({ login: async (name) => `${name}` });
  for (const [name, prefix] of Object.entries({ root: '', ann: 'a' })) {
    const user = {
      type: 'user',
      name,
      key: name,
      password: '',
      rights: [{ type: 'write', prefix }],
    };
    store.manage({ type: 'addUser', user });
  }
  const ann = dial();
  expect(await root.send('AUTH "" x; GET a; AUTH root x; DEL 0 1 2 3 4 5 6 7 8 9')).toMatch(
    /^-WRONGPASS.*-NOAUTH.*\+OK :0$/,
  );
  expect(await ann.send('HELLO 3 AUTH ann x; GET b; KEYS b*')).toMatch(/^%7.*(-NOPERM.*){2}/);
  expect((await ann.send('CLIENT LIST; SUBSCRIBE __keyevent@0__:set')).match(/user=\w+/g)).toEqual([
    'user=ann',
  ]);
  await root.send('SET b 1');
  await root.send('SET a 1');
  expect(await ann.send()).toBe('>3 $7 message $18 __keyevent@0__:set $1 a');
  store.manage({ type: 'removeUser', name: 'ann' });
  await root.send('SET a 2');
  expect([await ann.send(), ann.writableEnded]).toEqual(['', true]);
});

test('a subscriber keeps its last pattern, and executes nothing after QUIT', async () => {
  const { client, dial } = await serve();
  await client.send('PSUBSCRIBE a *set; PUNSUBSCRIBE a');
  await dial().send('SET b 1');
  expect(await client.send()).toContain('pmessage');
  await client.send('QUIT');
  expect(await client.send('PING')).toBe('');
});

test('a key at its deadline has no time left, but still an expiry time', async () => {
  const { client, store } = await serve();
  await client.send('PSETEX a 5 v');
  store.advance(5);
  expect(await client.send('PTTL a; PEXPIRETIME a; PEXPIRE a 0 GT; PEXPIRE a -1 LT')).toBe(
    `:0 :${Date.now()} :0 :1`,
  );
});

test('a channel is charged for both copies of its name', async () => {
  const { client, server } = await serve();
  const name = '__keyspace@0__:a';
  await client.send(`SUBSCRIBE ${name}`);
  expect(server.bufferedBytes).toBe(2 * (WORD_COST + name.length));
});
