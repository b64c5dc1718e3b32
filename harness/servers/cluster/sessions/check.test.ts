import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { checkSessions } from './check.ts';
import { DENIED } from './history.ts';
import { Timeline } from './rights.ts';

const library = (client, action, reply) => ({ client, request: { op: 'library', action }, reply });
const redis = (text, reply) => ({
  client: 'bob2',
  reply,
  request: { op: 'redis', connection: 'c', words: text.split(' '), now: 0 },
});
const writing = (call, ...keys) => ({ ...call, keys });
const set = (key, value = '1') => writing(library('admin', { type: 'set', key, value }, null), key);
const grant = (prefix, access) =>
  library('admin', { type: 'grant', name: 'bob', prefix, access }, null);
const get = (key, reply) => library('bob1', { type: 'get', key }, reply);
const slow = (call) => ({ ...call, length: 25 });

const CHANNEL = '__keyevent@0__:set';
const SUBSCRIBE = redis(`SUBSCRIBE ${CHANNEL}`, [['subscribe', CHANNEL, 1]]);
const notified = (key) => ({ type: 'message', connection: 'c', words: ['message', CHANNEL, key] });
const WATCH = { type: 'watching', client: 'bob1', watch: 'w', prefix: '', since: 0 };
const sees = (revision, key, value = '1') => ({
  type: 'change',
  watch: 'w',
  change: { revision, type: 'set', key, value },
});
const UPGRADE = { type: 'keyRevisions' };
const UNDONE = [
  set('a'),
  redis('WATCH a', 'OK'),
  redis('EXPIRE a 31536000', 1),
  redis('PERSIST a', 1),
];
const MULTI = [redis('MULTI', 'OK'), redis('INCR b', 'QUEUED')];

/** Checks calls and events that start one after the other. */
function verdictOf(items, context = {}) {
  const history = {
    login: 'users',
    limits: {},
    reached: new Map(),
    calmUntil: 1_000,
    calls: [],
    events: [],
    ...context,
  };
  const login = [
    library('admin', { type: 'setPassword', name: 'bob', password: 'p' }, null),
    redis('AUTH bob p', 'OK'),
  ];
  let revision = 0;
  for (const [index, { keys = [], length = 5, ...item }] of [
    ...(history.login === 'users' ? login : []),
    ...items,
  ].entries()) {
    const step = 10 * index;
    if (item.request)
      history.calls.push({
        ...item,
        startStep: step,
        ...(item.reply !== undefined && { endStep: step + length }),
      });
    else history.events.push({ ...item, step });
    for (const key of keys)
      history.events.push({
        type: 'executed',
        step: step + 1,
        change: { revision: ++revision, type: 'set', key },
      });
  }
  try {
    return checkSessions(history, () => {}) ? 'allowed' : 'undecided';
  } catch (error) {
    return error.message;
  }
}

const [ALLOWED, LEAK, DENIAL] = [/^allowed$/, /without the right/, /denied nothing/];

// biome-ignore format: a table
test.for([
  ['a read after a revocation', LEAK, [grant('a', 'none'), get('a/s', null)]],
  ['a read during a revocation', ALLOWED, [slow(grant('a', 'none')), get('a', null), get('a', DENIED)]],
  ['a right that comes back', /get takes effect/, [slow(grant('a', 'none')), get('a', DENIED), get('a', null)]],
  ['a denial despite a longer prefix', DENIAL, [grant('a', 'none'), grant('a/', 'read'), get('a/s', DENIED)]],
  ['a listing over a hidden prefix', LEAK, [grant('a/s', 'none'), redis('KEYS a*', [])]],
  ['a listing that ends before one', DENIAL, [grant('b', 'none'), redis('KEYS a*', DENIED)]],
  ['a listing without a key', /a listing/, [set('a'), set('b'), redis('KEYS *', ['b'])]],
  ['a denied write with an effect', /get takes effect/, [grant('a', 'read'), writing(redis('SET a 1', DENIED), 'a'), get('a', '1')]],
  ['a login with a wrong password', /AUTH/, [redis('AUTH bob q', 'OK')]],
  ['a user that manages users', /only an administrator/, [{ ...grant('', 'write'), client: 'bob1' }]],
  ['an unanswered write that happens late', ALLOWED, [writing(redis('INCR a'), 'a'), get('a', null), get('a', '1')]],
  ['an unanswered write that happens twice', /get takes effect/, [writing(redis('INCR a'), 'a', 'a'), get('a', '2')]],
  ['EXEC that fails after a change', ALLOWED, [redis('WATCH a', 'OK'), set('a'), ...MULTI, redis('EXEC', null)]],
  ['EXEC that ignores a change', /^EXEC/, [redis('WATCH a', 'OK'), set('a'), ...MULTI, writing(redis('EXEC', [1]), 'b')]],
  ['a wrong reply at the end of a pipeline', /^GET/, [{ ...writing(redis('INCR a', 1), 'a'), length: 15 }, redis('GET a', '2')]],
  ['EXEC that fails after EXPIRE', ALLOWED, [set('a'), redis('WATCH a', 'OK'), redis('EXPIRE a 31536000', 1), ...MULTI, redis('EXEC', null)]],
  ['EXEC that ignores an undone EXPIRE', /^EXEC/, [UPGRADE, ...UNDONE, ...MULTI, writing(redis('EXEC', [1]), 'b')]],
  ['the same before the upgrade', ALLOWED, [...UNDONE, UPGRADE, ...MULTI, writing(redis('EXEC', [1]), 'b')]],
  ['EXEC that fails for an unchanged time to live', /^EXEC/, [UPGRADE, set('a'), redis('EXPIRE a 31536000', 1), redis('WATCH a', 'OK'), ...MULTI, redis('EXEC', null)]],
  ['EXEC that ignores EXPIRE', /^EXEC/, [UPGRADE, set('a'), redis('WATCH a', 'OK'), redis('EXPIRE a 31536000', 1), ...MULTI, writing(redis('EXEC', [1]), 'b')]],
  ['EXEC that fails without a change', /^EXEC/, [redis('WATCH a', 'OK'), set('a/s'), ...MULTI, redis('EXEC', null)]],
  ['EXEC that reveals a hidden change', LEAK, [grant('a', 'none'), redis('WATCH a', 'OK'), set('a'), ...MULTI, redis('EXEC', null)]],
  ['half of a transaction', /get takes effect/, [...MULTI, redis('INCR b', 'QUEUED'), slow(writing(redis('EXEC', [1, 2]), 'b', 'b')), get('b', '1')]],
  ['notifications of readable keys', ALLOWED, [SUBSCRIBE, set('a'), notified('a'), grant('a', 'none'), set('a'), set('b'), notified('b')]],
  ['a lost notification', /misses no/, [SUBSCRIBE, set('a'), set('b'), notified('b')]],
  ['a repeated notification', /twice/, [SUBSCRIBE, set('a'), notified('a'), notified('a')]],
  ['a notification without a change', /notified only/, [SUBSCRIBE, notified('a'), set('a')]],
  ['a notification of a hidden key', LEAK, [SUBSCRIBE, grant('a', 'none'), set('a'), notified('a')]],
  ['a watch that ends with its right', ALLOWED, [WATCH, set('a'), grant('b', 'none'), sees(1, 'a'), { type: 'denied', watch: 'w' }]],
  ['a watch that outlives its right', LEAK, [WATCH, grant('a', 'none'), set('a'), sees(1, 'a')]],
  ['a watch that is denied', DENIAL, [WATCH, { type: 'denied', watch: 'w' }]],
  ['a watch that skips a change', /each change/, [WATCH, set('a'), set('b'), sees(2, 'b')]],
  ['a watch with a wrong value', /set takes effect/, [WATCH, set('a'), sees(1, 'a', '2')]],
])('%s: %s', ([, verdict, items]) => {
  expect(verdictOf(items)).toMatch(verdict);
});

const CLOSED = { type: 'disconnected', connection: 'c' };
const reached = (limit) => ({ reached: new Map([[limit, 0]]) });

// biome-ignore format: a table
test.for([
  ['a disconnection', /closes a Redis/, [CLOSED], { calmUntil: 0 }],
  ['a disconnected subscriber', /closes a Redis/, [SUBSCRIBE, CLOSED], reached('backlog')],
  ['a rejected listing', /a listing/, [redis('KEYS *', { error: 'ERR KEYS reads at most' })], reached('listedKeys')],
  ['a rejected login', /^AUTH/, [slow(redis('AUTH bob p', 'OK')), redis('AUTH bob p', { error: 'ERR too many logins' })], { limits: { logins: 1 } }],
  ['a rejected command', /^INCR/, [...MULTI, redis('INCR b', { error: 'ERR a transaction has at most' })], { limits: { transactionBytes: 300 } }],
  ['a rejected subscription', /^SUBSCRIBE/, [{ ...SUBSCRIBE, reply: { error: 'ERR this connection would have too many subscriptions' } }], { limits: { subscriptionBytes: 1 } }],
])('%s needs a fault or a limit', ([, verdict, items, context]) => {
  expect(verdictOf(items)).toMatch(verdict);
  expect(verdictOf(items, context)).toMatch(ALLOWED);
});

const EARLY_SET = [
  { ...set('a'), keys: [] },
  { type: 'unnumbered', key: 'a', value: '1' },
];
const status = (revision) => library('admin', { type: 'status' }, revision);

// biome-ignore format: a table
test.for([
  ['before the first revision', ALLOWED, [...EARLY_SET, status(0), set('b'), status(1), get('a', '1')]],
  ['that is lost', /^get/, [...EARLY_SET, status(0), get('a', null)]],
  ['after a revision was read', /^set/, [status(0), ...EARLY_SET]],
  ['after a write with one', /^set/, [set('b'), ...EARLY_SET]],
  ['after WATCH', /^set/, [redis('WATCH a', 'OK'), ...EARLY_SET]],
  ['after SUBSCRIBE', /^set/, [SUBSCRIBE, ...EARLY_SET]],
])('a write without a revision %s: %s', ([, verdict, items]) => {
  expect(verdictOf(items, { login: 'none' })).toMatch(verdict);
  expect(verdictOf(items)).toMatch(/^set/);
});

test('the checks share no code with the servers or their specification', () => {
  const sources = readdirSync(import.meta.dirname).filter((file) => !file.includes('.test.'));
  const sharing = sources.filter((file) =>
    /from '[./]+(?:impl|spec|refinement)\/(?!zod\.ts)/.test(
      readFileSync(`${import.meta.dirname}/${file}`, 'utf8'),
    ),
  );
  expect(sharing).toEqual([]);
});

test('a timeline names the call since which a condition has held', () => {
  const rights = new Timeline('write');
  for (const [index, access] of ['none', 'read', 'none', 'none'].entries()) {
    const startStep = 10 * (index + 1);
    rights.change(access, { client: 'admin', text: access, startStep, endStep: startStep + 1 });
  }
  const since = (step) => rights.formatSince(step, (access) => access === 'none');
  expect([5, 45].map(since)).toEqual([[], ['since     admin: none, done in step 31']]);
});
