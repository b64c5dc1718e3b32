import { expect, test } from 'vitest';
import { projectWith, simulate } from '../../dev/testing/programs.ts';
import { mariadb, postgres, redis } from './definitions.ts';

const IDLE = 'setInterval(() => {}, 1000);';

/** Each runs the statements in its arguments, one after the other. */
const CLIENTS = {
  postgres: `import pg from 'pg';
    const client = new pg.Client('postgres://postgres@db/postgres');
    await client.connect();
    for (const sql of process.argv.slice(2)) await client.query(sql);`,
  mariadb: `import mysql from 'mysql2/promise';
    const client = await mysql.createConnection('mysql://root@db/app');
    for (const sql of process.argv.slice(2)) await client.query(sql);`,
  redis: `import { Redis } from 'ioredis';
    const client = new Redis('redis://db');
    for (const command of process.argv.slice(2)) await client.call(...command.split(' '));`,
};

function run(db, args: readonly string[], checks) {
  const folder = projectWith({ 'api.js': CLIENTS[db.database.kind] + IDLE });
  return simulate(folder, {
    programs: { db, api: { run: 'api.js', args, after: 'db' } },
    ...checks,
  });
}

const add = (id: number, amount: number) =>
  `update accounts set balance = balance + ${amount} where id = ${id}`;

test.for([
  ['PostgreSQL', postgres(), false],
  ['MariaDB', mariadb(), 0],
])(
  'queries see what %s has committed, once a program has created the table',
  ([, db, falseValue]) => {
    const statements = [
      'create table accounts (id int primary key, balance int)',
      'insert into accounts values (1, 100), (2, 0)',
      ...['begin', add(1, -30), add(2, 30), 'commit'],
      ...['begin', add(1, 5), 'rollback'],
      add(1, -1),
    ];
    const { checker, violation } = run(db, statements, {
      spec: { view: 'select id, balance from accounts' },
      invariants: { 'they add up': 'select coalesce(sum(balance), 100) = 100 as ok from accounts' },
    });
    const balances = checker.states.map((rows) => rows?.map(({ balance }) => balance));
    expect(balances).toEqual([undefined, [], [100, 0], [70, 30]]);
    expect(violation.message).toMatch(
      new RegExp(`B3.*✗ they add up.*returns +{ok: ${falseValue}}`, 's'),
    );
  },
);

test('a change in Redis is checked against `next`', () => {
  const commands = [
    'HSET stock tea 2',
    'MULTI',
    'HSET stock tea 9',
    'HSET stock tea 1',
    'EXEC',
    'HSET stock tea 3',
  ];
  const { violation } = run(redis(), commands, {
    spec: {
      view: ['HGETALL', 'stock'],
      next: { 'stock only falls': (before, after) => !(after.tea > before.tea) },
    },
  });
  expect(violation.details).toEqual(['    before    {tea: "1"}', '    after     {tea: "3"}']);
});

test('a view that writes is a usage error', () => {
  expect(() => run(redis(), [], { spec: { view: ['INCR', 'a'] } })).toThrow(
    'the view writes on db',
  );
});
