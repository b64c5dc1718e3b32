import { expect, test } from 'vitest';
import { lostUpdate, SqlSessions } from '../dev/testing/sessions.ts';
import { formatSessions } from './formatSessions.ts';

const format = (sessions: SqlSessions, columns = 100): string =>
  formatSessions(sessions.violating('no money is lost'), columns) ?? '';

test('a lost update reads as in a textbook', () => {
  expect(`\n${format(lostUpdate(), 80)}`).toMatchInlineSnapshot(`
    "
    step ms │ db ← api #1                       │ db ← api #2
    ────────┼───────────────────────────────────┼──────────────────────────────────
       1  1 │ BEGIN                             │
       4  4 │                                   │ BEGIN
       7  7 │ SELECT balance FROM accounts      │
            │   WHERE owner = 'ann'             │
            │ → {balance: 100}                  │
      10 10 │                                   │ SELECT balance FROM accounts
            │                                   │   WHERE owner = 'ann'
            │                                   │ → {balance: 100}
      13 13 │ UPDATE accounts SET balance = 90  │
            │ → UPDATE 1                        │
      16 16 │                                   │ UPDATE accounts SET balance = 80
            │                                   │ … waits for a lock held by api #1
      18 18 │ COMMIT                            │
      20 20 │                                   │ → UPDATE 1
      23 23 │                                   │ COMMIT
      23 23 │ ✗ violated: no money is lost
    The table has 8 of 8 statements.
    Use --report to see the full statements and every step."
  `);
});

test.for(['INSERT 0 1', 'UPDATE 1', '2 rows'])(
  'a shortened result keeps its count: %s',
  (count) => {
    const result = `${count}: {id: 7, note: '${'x'.repeat(60)}', owner: 'ann'}`;
    const sessions = new SqlSessions().run(1, "CALL open(owner = 'ann')", result);
    expect(format(sessions)).toContain(`→ ${count}: {…, owner: 'ann'}`);
  },
);

test('setup and polling are left out and counted, and so is old work', () => {
  const sessions = new SqlSessions().run(3, 'SET NAMES utf8', 'ERROR 42601: syntax error');
  for (let n = 0; n < 30; n++) {
    sessions.run(3, 'SELECT id FROM jobs WHERE due < $1', '0 rows', [`${1_700_000_000_000 + n}`]);
    sessions.run(3, 'INSERT INTO log VALUES ($1)', 'INSERT 0 1', [`${n}`]);
  }
  const text = format(lostUpdate(sessions), 120);
  expect(text).not.toMatch(/jobs|NAMES|VALUES \(0\)/);
  expect(text.match(/SELECT balance/g)).toHaveLength(2);
  expect(text).toContain('16 of 69 statements. Left out: 1 of session setup, 30 that repeat');
});

test('sessions that do not fit side by side are labelled, and no line is too wide', () => {
  const sessions = new SqlSessions();
  const connections = [1, 2, 3, 4, 5];
  for (const number of connections)
    sessions.run(number, `SELECT ${'f(x) + '.repeat(90)}${number} FOR UPDATE`, []);
  for (const number of connections) sessions.reply(number, 'x'.repeat(400));
  for (const columns of [80, 120]) {
    const text = format(sessions, columns);
    expect(text).toMatch(/\[#5\] SELECT[^→]+5\s[│\s]*FOR\s[│\s]*UPDATE/);
    expect(Math.max(...text.split('\n').map(({ length }) => length))).toBeLessThanOrEqual(columns);
  }
});

test('the earlier run of a violating statement is shown, and later connections reuse a column', () => {
  const sessions = new SqlSessions().run(1, 'CALL charge(7)', 'OK');
  for (let n = 10; n < 40; n++) sessions.run(2, `CALL charge(${n})`, 'OK');
  const text = format(sessions.run(3, 'CALL charge(7)', 'OK'));
  expect(text).toMatch(/│ db ← api #1, #2, #3\n/);
  expect(text.match(/\[#\d\] CALL charge\(7\)/g)).toHaveLength(2);
});

test('a wide row keeps the columns that statements compare or set', () => {
  const row = `{id: 1, note: 'a, balance: b', T_created: 0, T_balance: 100, bio: '${'x'.repeat(90)}'}`;
  const sessions = new SqlSessions()
    .run(1, 'SELECT * FROM t WHERE id = 1', row)
    .run(1, 'UPDATE t SET balance = 90', 'UPDATE 1');
  expect(format(sessions)).toContain('→ {id: 1, …, T_balance: 100, …}');
});

test('the statements of a client share a column, and a client without races spans all columns', () => {
  const sessions = new SqlSessions().run(1, 'CREATE TABLE t ()', 'CREATE TABLE');
  for (const [index, connection] of [1, 2, 2, 1, 1].entries())
    sessions.run(connection, `CALL f${index}()`, 'OK');
  const record = sessions.violating('no money is lost');
  const clients = ['ann', 'bob', 'eve'].map((name) => ({ name, kind: 'client' }) as const);
  const text = formatSessions({
    ...record,
    participants: [...record.participants, ...clients],
    statements: record.statements?.map((each, index) => ({
      ...each,
      client: [2, 3, 2, 3, 4][index - 1],
    })),
  });
  expect(text).not.toContain('CREATE');
  expect(text).toMatch(/^step ms │ ann +│ bob\n/);
  expect(text).toMatch(/\d │ \[#2\] CALL f2\(\) +│\n/);
  expect(text).toMatch(/\d │ \[eve\] CALL f4\(\)\n/);
});

test('a result that its program never received is marked', () => {
  const sessions = new SqlSessions().run(1, 'COMMIT', 'COMMIT');
  sessions.steps.pop();
  const { steps } = sessions.run(2, 'SELECT n FROM t', '0 rows');
  expect(format(sessions)).not.toContain('not received');
  for (const step of steps.slice(2)) Object.assign(step, { time: 1_000 });
  expect(format(sessions).match(/→ .* \(not received\)/g)).toEqual(['→ COMMIT (not received)']);
});

test('control characters are escaped', () => {
  const text = format(new SqlSessions().run(1, 'SELECT \x1b[2J, $1', '\x07', ["'\u202e'"]));
  expect(text).toContain(String.raw`SELECT \u001b[2J, '\u202e'`);
  expect(text).toContain(String.raw`→ \u0007`);
});

test('there is no table if no statement is relevant', () => {
  expect(format(new SqlSessions().run(1, 'SELECT 1', '{n: 1}'))).toBe('');
});
