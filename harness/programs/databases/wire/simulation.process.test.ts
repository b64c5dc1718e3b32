import { expect, test } from 'vitest';
import { projectWith, simulate } from '../../../dev/testing/programs.ts';
import { mariadb, postgres } from '../definitions.ts';

const CONNECT = {
  postgres: `import pg from 'pg';
    async function connect() {
      const session = new pg.Client('postgres://postgres@db/postgres');
      await session.connect();
      return session;
    }
    const lock = 'begin; lock t', unlock = 'commit';`,
  mariadb: `import { createConnection } from 'mysql2/promise';
    const connect = () => createConnection('mysql://root@db/app');
    const lock = 'lock table t write', unlock = 'unlock tables';`,
};

const PROGRAM = `
  const [a, b] = [await connect(), await connect()];
  await a.query('begin');
  await a.query('update t set n = 2');
  const waiting = b.query('update t set n = n * 10');
  await new Promise((resolve) => setTimeout(resolve, 100));
  await a.query('commit');
  await waiting;
  await a.query(lock);
  await b.query('insert into other values (1)');
  await a.query(unlock);
  await Promise.all([a.end(), b.end()]);`;

test.each([
  ['postgres', postgres],
  ['mariadb', mariadb],
] as const)('the monitor of %s sees commits and locks on the simulated clock', (kind, server) => {
  const folder = projectWith({
    'schema.sql': 'create table t (n int); insert into t values (1); create table other (n int);',
    'app.js': CONNECT[kind] + PROGRAM,
  });
  const { checker } = simulate(folder, {
    programs: { db: server({ prepare: './schema.sql' }), app: { run: './app.js', exit: 'done' } },
    spec: { view: 'select n from t', next: { any: () => true } },
  });
  const outputs = checker.steps.flatMap(({ output }) => output);
  const statements = outputs.flatMap((each) => {
    if (each.type === 'wire' && each.event.type === 'result') return each.event.text;
    return each.type === 'lockWait' ? `waits for ${each.holders}` : [];
  });
  expect(statements.slice(0, 5)).toEqual([
    'BEGIN',
    'UPDATE 1',
    'waits for 1',
    'COMMIT',
    'UPDATE 1',
  ]);
  const states = outputs
    .flatMap((each) => (each.type === 'committed' ? each.results : []))
    .map((each) => ('value' in each ? each.value : each.failure));
  const expected = [[{ n: 1 }], [{ n: 2 }], [{ n: 20 }], 'locked', [{ n: 20 }]];
  expect(states).toEqual(expected);
});
