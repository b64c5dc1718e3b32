import { once } from 'node:events';
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';
import { createConnection } from 'mysql2/promise';
import pg from 'pg';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { type PlainServer, plainServer } from '../../../dev/testing/servers/databases.ts';
import { openMonitor, recordingProxy } from '../../../dev/testing/servers/wire.ts';

const EVENTUALLY = { timeout: 60_000, interval: 150 };
const [WRITES, ERROR] = ['failure: writes', 'failure: error'];

const messageOf = (attempt: Promise<unknown>): Promise<string> =>
  attempt.then(
    () => 'no error',
    (error: Error) => error.message,
  );

describe('PostgreSQL', () => {
  let server: PlainServer;
  beforeAll(async () => {
    server = await plainServer({ kind: 'postgres' });
  });
  afterAll(() => server.stop());

  async function connect(socket = server.socket) {
    const session = new pg.Client({ ...server.login, host: dirname(socket), port: 5432 });
    session.on('error', () => {});
    await session.connect();
    onTestFinished(() => session.end());
    const { rows } = await session.query('select pg_backend_pid() as id');
    return { session, id: Number(rows[0].id) };
  }

  test('the decoder reports what pg sends and receives', async () => {
    const proxy = await recordingProxy('postgres', server);
    const { session, id } = await connect(proxy.path);
    const expected = ['> select pg_backend_pid() as id', `ok: {id: ${id}}`];
    async function run(text: string, result: string, values: number[] = [], options = {}) {
      const error = await messageOf(session.query({ text, values, ...options }));
      expected.push(
        `> ${text}${values.length > 0 ? ` [${values}]` : ''}`,
        result.replace('…', error),
      );
    }
    const insert = 'insert into d values ($1) returning n';
    await run(
      'create table d (n int unique initially deferred); table d',
      'ok: CREATE TABLE; 0 rows',
    );
    await run(insert, 'ok: INSERT 0 1: {n: 1}', [1], { name: 'insert' });
    await run(insert, 'error: ERROR 23505: …', [1], { name: 'insert' });
    await run('selct $1', 'error: ERROR 42601: …', [1]);
    await run('begin; savepoint s', 'ok: BEGIN; SAVEPOINT');
    await run('rollback\nto s', 'ok: ROLLBACK');
    expect(proxy.decoder()).toMatchObject({ session: id, isInTransaction: true, isBusy: false });
    await run('select 1 / 0', 'error: ERROR 22012: …');
    await run('commit', 'rollback: ROLLBACK');
    await run('begin; insert into d values (1)', 'ok: BEGIN; INSERT 0 1');
    await run('commit', 'error: ERROR 23505: …');
    await run('begin; delete from d; commit', 'commit: BEGIN; DELETE 1; COMMIT');
    await run('commit', 'ok: COMMIT');
    await run('copy (select 1) to stdout', 'ok: COPY 1');
    await run(
      "select $1::int8 a, -0.0120 b, timestamp '2030-01-02 03:04:05.06' c, array['x'] d",
      "ok: {a: 5, b: -0.0120, c: '2030-01-02 03:04:05.06', d: '{x}'}",
      [5],
      { binary: true },
    );
    await run('values (1), (2), (3)', 'ok: 2 rows: {column1: 1}, {column1: 2} (suspended)', [], {
      rows: 2,
    });
    expected.push('> values (1), (2), (3)', 'ok: {column1: 3}');
    await run("listen c; notify c, 'hi'", "push: NOTIFY c, 'hi'");
    expect(proxy.lines()).toEqual([...expected, 'ok: LISTEN; NOTIFY']);
    expect(proxy.decoder().isInTransaction).toBe(false);
  });

  test('the monitor reads committed state, and leaves no trace', async () => {
    const { session } = await connect();
    await session.query('create table m (n int); insert into m values (1); create sequence s');
    await session.query('begin; update m set n = 2');
    const { evaluate, roundTrips } = await openMonitor('postgres', server);
    const writes = [
      'delete from m',
      'commit',
      'drop table m',
      "select nextval('s')",
      'with d as (delete from m) select',
    ];
    const errors = ['commit; delete from m', 'selct', 'select 1, 2', 'select \0', ['GET', 'a']];
    expect(await evaluate(...writes, ...errors, 'table m')).toEqual([
      ...writes.map(() => WRITES),
      ...errors.map(() => ERROR),
      [{ n: 1 }],
    ]);
    expect(roundTrips()).toBe(1);
    expect(
      await evaluate(
        "select set_config('application_name', 'x', false) is null a, pg_advisory_lock(1) b",
        `select current_setting('application_name') a, 1.50 b, 9007199254740993 c, '{"a": 1}'::jsonb d,
          array['a "b"', null, 'NULL'] e, '{{1},{2}}'::int[] f, null g, 0.1::float8 h`,
        'select generate_series(0, 100000)',
      ),
    ).toEqual([
      [{ a: false, b: '' }],
      [
        {
          a: 'ironfleet',
          b: 1.5,
          c: '9007199254740993',
          d: { a: 1 },
          e: ['a "b"', null, 'NULL'],
          f: [[1], [2]],
          g: null,
          h: 0.1,
        },
      ],
      expect.stringMatching(/^failure: (error|timeout)$/),
    ]);
    expect((await session.query('select pg_try_advisory_lock(1) ok')).rows).toEqual([{ ok: true }]);
  });

  test('the queries of one evaluation share a snapshot, and have a timeout', async () => {
    const { session } = await connect();
    await session.query('create table v (n int)');
    const { evaluate } = await openMonitor('postgres', server);
    const results = evaluate('table v', 'select pg_sleep(600)', 'table v');
    // The insert happens while the monitor sleeps, or else after the evaluation.
    const hasBegun = `select from pg_stat_activity where query ~ 'sleep|unlock_all' and backend_start =
      (select max(backend_start) from pg_stat_activity where application_name = 'ironfleet')`;
    await vi.waitUntil(async () => (await session.query(hasBegun)).rowCount, EVENTUALLY);
    await session.query('insert into v values (1)');
    expect(await results).toEqual([[], 'failure: timeout', []]);
    expect(await evaluate('table v')).toEqual([[{ n: 1 }]]);
  });

  test('the monitor lists lock waits, does not block on locks, and terminates sessions', async () => {
    const [holder, waiter] = [await connect(), await connect()];
    await holder.session.query('create table l (); commit; begin; lock l');
    const waiting = waiter.session.query('table l');
    const { monitor, run, evaluate } = await openMonitor('postgres', server);
    await expect.poll(() => run(monitor.lockWaits()), EVENTUALLY).toEqual([[waiter.id, holder.id]]);
    expect(await evaluate('table l', 'select 1 n')).toEqual(['failure: locked', [{ n: 1 }]]);
    await run(monitor.terminate({ id: holder.id, address: '' }));
    await waiting;
    await run(monitor.terminate({ id: holder.id, address: '' }));
    await run(monitor.promote());
    expect(await run(monitor.lockWaits())).toEqual([]);
  });

  test("the monitor's session outlasts the timeouts of its database", async () => {
    const { session } = await connect();
    await session.query('create database impatient');
    await session.query('alter database impatient set idle_session_timeout = 1');
    const login = { ...server.login, database: 'impatient' };
    const { evaluate } = await openMonitor('postgres', { ...server, login });
    await sleep(50);
    expect(await evaluate('select 1 n')).toEqual([[{ n: 1 }]]);
    await expect(
      openMonitor('postgres', { ...server, login: { ...login, database: 'missing' } }),
    ).rejects.toThrow('database "missing" does not exist');
  });
});

describe('Redis', () => {
  let server: PlainServer;
  beforeAll(async () => {
    server = await plainServer({ kind: 'redis' });
  });
  afterAll(() => server.stop());

  async function connect(path = server.socket) {
    const redis = new Redis({ path, retryStrategy: () => null });
    redis.on('error', () => {});
    onTestFinished(() => redis.disconnect());
    await redis.ping();
    return redis;
  }

  test('the decoder reports what ioredis sends and receives', async () => {
    const proxy = await recordingProxy('redis', server);
    const [redis, other] = [await connect(proxy.path), await connect()];
    const start = proxy.lines().length;
    await redis.multi().incr('n').exec();
    const error = await messageOf(redis.lpop('n'));
    const hash = String(await redis.script('LOAD', 'return {1, "a"}'));
    await redis.evalsha(hash, 0);
    const popped = redis.blpop('l', 0);
    await expect.poll(() => proxy.decoder().isBusy, EVENTUALLY).toBe(true);
    await other.rpush('l', 'x');
    await popped;
    await redis.subscribe('a');
    await Promise.all([once(redis, 'message'), other.publish('a', 'hi')]);
    await redis.unsubscribe();
    expect(proxy.lines()).toContain('ok: statistics of the server');
    expect(proxy.lines().slice(start)).toEqual([
      ...['> MULTI', '> INCR n', '> EXEC', 'ok: OK', 'ok: QUEUED', 'commit: [1]'],
      ...['> LPOP n', `error: ${error}`],
      ...['> SCRIPT LOAD "return {1, \\"a\\"}"', `ok: "${hash}"`],
      ...['> EVALSHA "return {1, \\"a\\"}" 0', 'ok: [1, "a"]', '> BLPOP l 0', 'ok: ["l", "x"]'],
      ...['> SUBSCRIBE a', 'ok: ["subscribe", "a", 1]', 'push: ["message", "a", "hi"]'],
      ...['> UNSUBSCRIBE', 'ok: ["unsubscribe", "a", 0]'],
    ]);
  });

  test('the monitor runs only read-only commands', async () => {
    const redis = await connect();
    await redis
      .pipeline()
      .hset('h', 'a', 1)
      .sadd('s', 'c', 'a', 'b')
      .zadd('z', 1.5, 'a')
      .set('b', Buffer.of(255))
      .exec();
    const { evaluate, roundTrips } = await openMonitor('redis', server);
    const queries = [
      ...[
        'del h',
        'blpop l 0',
        ['EVAL_RO', "return redis.call('del', 'h')", '0'],
        'xgroup destroy x g',
      ],
      ...['xread block 0 streams x $', 'nonsense', 'get h'],
      ...['hgetall h', 'smembers s', 'zscore z a', 'mget b none', 'object refcount h'],
    ];
    const results = [
      ...[WRITES, WRITES, WRITES, WRITES, 'failure: timeout', ERROR, ERROR],
      ...[{ a: '1' }, ['a', 'b', 'c'], 1.5, ['0xff', null], 1],
    ];
    expect(await evaluate('get', ...queries)).toEqual([ERROR, ...results]);
    expect(await evaluate(...queries)).toEqual(results);
    expect(roundTrips()).toBe(1);
  });

  test('the monitor logs in, survives the idle timeout, kills a connection and promotes', async () => {
    const redis = await connect();
    await redis.call('ACL', 'SETUSER', 'ann', 'on', '>secret', '~*', '&*', '+@all');
    const as = (password: string) => ({
      ...server,
      login: { user: 'ann', database: '', password },
    });
    await expect(openMonitor('redis', as('wrong'))).rejects.toThrow('WRONGPASS');
    const { monitor, run, evaluate } = await openMonitor('redis', as('secret'));
    await redis.config('SET', 'timeout', '1');
    await expect.poll(() => redis.status, EVENTUALLY).toBe('end');
    await sleep(200);
    expect(await evaluate('exists none')).toEqual([0]);
    await run(monitor.promote());
    await run(monitor.terminate({ id: undefined, address: 'gone:1' }));
    const victim = await connect();
    await victim.config('SET', 'timeout', '0');
    const address = /\baddr=(\S+)/.exec(String(await victim.client('INFO')))?.[1] ?? '';
    await run(monitor.terminate({ id: undefined, address }));
    await expect.poll(() => victim.status, EVENTUALLY).toBe('end');
  });
});

describe('MariaDB', () => {
  let server: PlainServer;
  beforeAll(async () => {
    server = await plainServer({ kind: 'mariadb' });
  });
  afterAll(() => server.stop());

  async function connect(socketPath = server.socket) {
    const { user, database } = server.login;
    const session = await createConnection({
      user,
      database,
      socketPath,
      multipleStatements: true,
      timezone: 'Z',
    });
    session.on('error', () => {});
    onTestFinished(() => session.destroy());
    return session;
  }

  test('the decoder reports what mysql2 sends and receives', async () => {
    const proxy = await recordingProxy('mariadb', server);
    const session = await connect(proxy.path);
    const expected: string[] = [];
    async function run(sql: string, result: string) {
      expected.push(`> ${sql}`, result.replace('…', await messageOf(session.query(sql))));
    }
    await run(
      'create table d (id serial, s text, t datetime(3), f float, n decimal(5, 2), c time)',
      'ok: OK',
    );
    await run('begin', 'ok: BEGIN');
    const insert = 'insert into d values (?, ?, ?, ?, ?, ?)';
    await session.execute(insert, [null, "a'n", new Date(1e12 + 5), 0.1, 1.5, '-30:01:02']);
    await session.execute('select * from d');
    const [s, t, c] = ["'a''n'", "'2001-09-09 01:46:40.005'", "'-30:01:02'"];
    const row = `{id: 1, s: ${s}, t: ${t}, f: 0.1, n: 1.50, c: ${c}}`;
    expected.push(`> ${insert} [NULL, ${s}, ${t}, 0.1, 1.5, ${c}]`, 'ok: INSERT 1 (id 1)');
    expected.push('> select * from d', `ok: ${row}`);
    await run('savepoint s; rollback to s; select * from d', `ok: OK; OK; ${row}`);
    expect(proxy.decoder()).toMatchObject({
      session: session.threadId,
      isInTransaction: true,
      isBusy: false,
    });
    await run('insert into d (id) values (1)', 'error: ERROR 1062: …');
    await run('commit', 'commit: COMMIT');
    await run('commit', 'ok: COMMIT');
    await run('begin; delete from d; rollback', 'rollback: BEGIN; 1 affected; OK');
    await session.ping();
    await session.changeUser({});
    await run('begin; drop table d', 'commit: BEGIN; OK');
    expected.push('> selct', `error: ERROR 1064: ${await messageOf(session.execute('selct'))}`);
    expect(proxy.lines()).toEqual(expected);
  });

  test('the monitor reads committed state, and leaves no trace', async () => {
    const session = await connect();
    await session.query('create table m (n int); insert into m values (1); create sequence s');
    await session.query('begin; update m set n = 2');
    const { evaluate, roundTrips } = await openMonitor('mariadb', server);
    const writes = [
      'delete from m',
      'commit',
      'drop sequence s',
      'select nextval(s)',
      "select 1 into outfile 'out'",
      'select 1 into @a',
    ];
    const errors = ['select 1; drop sequence s', 'selct', 'select 1, 1', ['GET', 'a']];
    expect(await evaluate(...writes, ...errors, 'select * from m')).toEqual([
      ...writes.map(() => WRITES),
      ...errors.map(() => ERROR),
      [{ n: 1 }],
    ]);
    expect(roundTrips()).toBe(1);
    expect(
      await evaluate(
        "select get_lock('l', 0) a, 1.50 b, 9007199254740993 c, json_object('a', 1) d, null e, x'ff' f, 'é' g",
        'select sleep(600)',
      ),
    ).toEqual([
      [{ a: 1, b: 1.5, c: '9007199254740993', d: { a: 1 }, e: null, f: '0xff', g: 'é' }],
      'failure: timeout',
    ]);
    const [rows] = await session.query("select is_free_lock('l') free, nextval(s) next");
    expect(rows).toEqual([{ free: 1, next: 1 }]);
  });

  test('the monitor lists lock waits, does not block on locks, and terminates sessions', async () => {
    const [holder, waiter] = [await connect(), await connect()];
    await holder.query('create table l (n int); insert into l values (1); lock table l write');
    const { monitor, run, evaluate } = await openMonitor('mariadb', server);
    expect(await evaluate('select * from l', 'select 1 n')).toEqual([
      'failure: locked',
      [{ n: 1 }],
    ]);
    await holder.query('unlock tables; begin; select * from l lock in share mode');
    const waiting = waiter.query('delete from l');
    await expect
      .poll(() => run(monitor.lockWaits()), EVENTUALLY)
      .toEqual([[waiter.threadId, holder.threadId]]);
    await run(monitor.terminate({ id: holder.threadId, address: '' }));
    await waiting;
    await run(monitor.terminate({ id: 1_000_000, address: '' }));
    expect(await evaluate('select * from l')).toEqual([[]]);
  });
});
