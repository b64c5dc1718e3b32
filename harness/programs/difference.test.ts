import { expect, test } from 'vitest';
import { SqlSessions } from '../dev/testing/sessions.ts';
import { differenceOf } from './difference.ts';

const step = (time: number, text?: string) => ({
  program: 'a',
  time,
  action: 'timer',
  cause: undefined,
  sent: [],
  ...(text === undefined ? { output: [], isSilent: true } : { output: [{ type: 'line', text }] }),
});

test('runs that differ only in silent steps count as equal', () => {
  expect(differenceOf([step(1), step(5, 'x')], [step(5, 'x')])).toBeUndefined();
});

test('a difference is shown from the silent step in which it begins', () => {
  const run = (time: number) => [step(0, 'up'), step(time), step(9, `${time}`)];
  expect(differenceOf(run(1), run(2)).message).toMatch(
    /before step 1.*\n +at 1 ms a timer\n +at 2 ms a timer\n.*prints "up"\n.*first shows at step 1/,
  );
});

test('the end of a long step is shown if only one run has it', () => {
  const short = step(1, 'x'.repeat(500));
  const long = { ...short, output: [...short.output, { type: 'line', text: 'more' }] };
  expect(differenceOf([short], [long]).message).toContain('prints "more"');
});

test('statements, results and lock waits are compared, but not the text of a volatile reply', () => {
  const run = (parameter: string, result: string, holder = 2) =>
    new SqlSessions().run(1, 'SELECT $1', [holder], [parameter]).reply(1, result).steps;
  for (const other of [run('2', 'a'), run('1', 'b'), run('1', 'a', 3)])
    expect(differenceOf(run('1', 'a'), other)).toBeDefined();
  const volatile = (result: string) =>
    run('1', result).map((each) => ({ ...each, isVolatile: true }));
  expect(differenceOf(volatile('a'), volatile('b'))).toBeUndefined();
});

test('the salt of a password hash may differ, but not the text around it', () => {
  const run = (salt: string, name = 'ann') => [
    step(1, `["$argon2id$v=19$m=19456,t=2,p=1$${salt}$V6q/Z+", "$2b$10$${salt}", "${name}"]`),
  ];
  expect(differenceOf(run('bCIP'), run('DNcm'))).toBeUndefined();
  expect(differenceOf(run('bCIP'), run('bCIP', 'bob')).message).toContain('bob');
});
