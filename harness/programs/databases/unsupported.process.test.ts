import { createConnection } from 'mysql2/promise';
import { expect, onTestFinished, test } from 'vitest';
import { projectWith, simulate } from '../../dev/testing/programs.ts';
import { plainServer } from '../../dev/testing/servers/databases.ts';
import { runAsync } from '../worldThread.ts';
import { mariadb } from './definitions.ts';
import { prepareDatabase } from './prepare.ts';
import { explainMysqlError, findMysqlSyntax } from './unsupported.ts';
import { oneLine } from './wire/text.ts';

const MYSQL_ONLY = [
  'CREATE TABLE u (a text) COLLATE utf8mb4_0900_ai_ci',
  "SELECT a->>'$.b' FROM t",
  "SELECT a -> '$.b' FROM t",
  "SELECT CAST('1' AS JSON)",
  'SELECT 1 MEMBER OF (a) FROM t',
  'INSERT INTO t VALUES (1) AS new ON DUPLICATE KEY UPDATE a = new.a',
  'SELECT * FROM t FOR SHARE',
  'SELECT * FROM t FOR UPDATE OF t',
  'SELECT * FROM t LEFT JOIN LATERAL (SELECT 1) l ON true',
  'CREATE INDEX i ON t ((lower(a)))',
  'SELECT UUID_TO_BIN(UUID())',
  'CREATE TABLE u (a binary(16) DEFAULT (UUID_TO_BIN(UUID())))',
  'SELECT ANY_VALUE(a) FROM t',
];

test("the syntax of MySQL is recognised in SQL and in MariaDB's errors, and other mistakes are not", async () => {
  const server = await plainServer({ kind: 'mariadb' }, projectWith({}));
  onTestFinished(server.stop);
  const connection = await createConnection({
    socketPath: server.socket,
    user: 'root',
    database: 'app',
  });
  onTestFinished(() => connection.destroy());
  await connection.query('CREATE TABLE t (a text)');
  for (const sql of [...MYSQL_ONLY, 'SELEC 1', 'SELECT * FROM absent']) {
    const error = await connection.query(sql).then(
      () => '',
      ({ message }) => oneLine(message),
    );
    expect.soft(explainMysqlError(error), error).toBe(findMysqlSyntax(sql));
    expect.soft(findMysqlSyntax(sql) !== undefined, sql).toBe(MYSQL_ONLY.includes(sql));
  }
});

test('a migration with such syntax is explained', async () => {
  const folder = projectWith({ 'schema.sql': `${MYSQL_ONLY[0]};` });
  const task = prepareDatabase(
    'db',
    { kind: 'mariadb', prepare: './schema.sql' },
    { folder, project: folder },
  );
  await expect(runAsync(task)).rejects.toThrow(/Only MySQL has a collation/);
});

/** The limitations that the verdict names after one behaviour. */
function limitationsOf(code: string, programs = {}, env = {}): string {
  const folder = projectWith({
    'api.js': `import net from 'node:net'; import dns from 'node:dns'; setInterval(() => {}, 1000); ${code}`,
    'fake.js':
      "import net from 'node:net'; setTimeout(() => net.createServer().listen(27017), 100);",
  });
  const { checker, worldConfig } = simulate(folder, {
    programs: { ...programs, api: { run: './api.js', env } },
  });
  return checker.limitations(worldConfig).join('\n');
}

test('a statement with such syntax is named, although the program catches the error', () => {
  const code = `import mysql from 'mysql2/promise';
    await mysql.createPool('mysql://root@db/app').query("SELECT CAST('1' AS JSON)").catch(() => {});`;
  expect(limitationsOf(code, { db: mariadb() })).toMatch(/Only MySQL has CAST/);
});

test.for([
  ["net.connect(27017, 'localhost').on('error', () => {});", {}, true],
  ["net.connect(27017, 'documents').on('error', () => {});", {}, true],
  ["dns.resolveSrv('_mongodb._tcp.cluster', () => {});", {}, true],
  ["net.connect(27017, 'localhost').on('error', () => {});", { documents: './fake.js' }, false],
  ["net.connect(27017, 'documents').on('error', () => {});", { documents: './fake.js' }, false],
])('%s beside %j is named as MongoDB: %s', ([code, programs, isNamed]) => {
  const text = limitationsOf(code, programs, { URL: 'mongodb://a:b@documents/app' });
  expect(text.includes('MongoDB cannot be simulated')).toBe(isNamed);
});
