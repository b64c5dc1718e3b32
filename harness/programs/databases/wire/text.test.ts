import { expect, test } from 'vitest';
import { sqlText } from './text.ts';

test.for([
  "create role a password 'secret'",
  "alter role a password E'se\\'cret'",
  'alter role a password $$secret$$ login',
  'alter role a password $p$se$$cret$p$ login',
  'alter role a password $$secret',
  "do $$ begin create role a password 'secret'; end $$",
  "do 'begin create role a password ''secret''; end'",
  'create user a identified by "secret"',
  "create user a identified via ed25519 using password('secret')",
  "create user a identified with mysql_native_password by 'secret'",
])('the password in %s is hidden', (sql) => {
  expect(sqlText(sql)).toMatch(/'\*\*\*'/);
  expect(sqlText(sql)).not.toContain('cret');
});

test.for(['select password "hash" from a', 'select password from a where id = $1 or id = $2'])(
  '%s is unchanged',
  (sql) => {
    expect(sqlText(sql)).toBe(sql);
  },
);
