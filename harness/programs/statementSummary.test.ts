import { expect, test } from 'vitest';
import { isSetup, summarize } from './statementSummary.ts';

test('parameters are filled in, but not within literals', () => {
  const text = `update "accounts"\n  set note = '$1 -- it''s', n = $2 -- why\n where id = $1 /* hint */;`;
  expect(summarize('postgres', text, ['7', "'$1'"])).toBe(
    "update accounts set note = '$1 -- it''s', n = '$1' where id = 7",
  );
  expect(summarize('mariadb', "select `a` from t where b = '\\'?' and c = ?", ['5'])).toBe(
    "select a from t where b = '\\'?' and c = 5",
  );
});

test("an ORM's query keeps its table, its condition and its locking clause", () => {
  const columns = ['id', 'owner', 'balance', 'createdAt'].map(
    (name) => `"public"."Account"."${name}" AS "Account_${name}"`,
  );
  const text = `SELECT ${columns.join(', ')} FROM "public"."Account" WHERE ("public"."Account"."id" = $1 AND 1=1) FOR UPDATE`;
  expect(summarize('postgres', text, ['1'])).toBe(
    'SELECT id, owner, … FROM Account WHERE (id = 1) FOR UPDATE',
  );
});

test('a long INSERT keeps its values', () => {
  const columns = Array.from({ length: 20 }, (_, index) => `"column${index}"`).join();
  expect(summarize('postgres', `INSERT INTO "t" (${columns}) VALUES ($1, 2)`, ["'ann'"])).toBe(
    "INSERT INTO t (…) VALUES ('ann', 2)",
  );
});

test('a join keeps its qualifiers, and a list with a function call keeps all its items', () => {
  const text =
    'select a.x, a.y, a.z, pg_try_advisory_lock(a.id) from accounts a join owners on owner = a.owner_id';
  expect(summarize('postgres', text, [])).toBe(text);
});

test('a script is named by its comment, and its keys by their prefix', () => {
  const call = (name: string) =>
    `${name} "--[[ Move job from active to a finished status. A job can only be moved if" 4 bull:q:wait bull:q:active "" bull:q:1 1 0xde0012 completed`;
  for (const name of ['EVAL', 'EVALSHA'])
    expect(summarize('redis', call(name), [])).toBe(
      'EVAL "Move job from active to a finished status" bull:q:* 1 completed …',
    );
});

test('statements that affect transactions do not count as setup', () => {
  const setup = ['SET NAMES utf8', 'SELECT version()', 'select 1', 'select oid from pg_type'];
  const work = ['SET TRANSACTION ISOLATION LEVEL SERIALIZABLE', 'select 1 from users', 'BEGIN'];
  expect([...setup, ...work].filter((text) => isSetup('postgres', text))).toEqual(setup);
  expect(['SET a 1', 'CLIENT SETNAME a'].map((text) => isSetup('redis', text))).toEqual([
    false,
    true,
  ]);
});
