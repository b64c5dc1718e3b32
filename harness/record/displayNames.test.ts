import { expect, test } from 'vitest';
import { displayNames, displayViolation } from './displayNames.ts';

test.each([
  [
    'a b',
    'b accept ← a: transfer(2) → a b: locked(2)',
    'B accept ← A: transfer(2) → A B: locked(2)',
  ],
  ['a b', 'a→b shard([0,1),b) [c0#1]', 'A→B shard([0,1),B) [client0#1]'],
  ['a b', 'sends a(b 1) to b', 'sends a(b 1) to B'],
  ['a b', 'a>b:c1() ← a: a vote()', 'A>B:c1() ← A: a vote()'],
  ['a b', 'a(1) b holds(2) {b…', 'A(1) B holds(2) {b…'],
  ['a b', 'a: 1, b: 2', 'A: 1, B: 2'],
  ['a0 b0 c0', '2a([01#1 ad#2]) from c0 bad1', '2a([client1#1 admin1#2]) from C stranger1'],
])('with the hosts %s, "%s" is shown as "%s"', (hosts, text, shown) => {
  expect(displayNames(hosts.split(' '))(text)).toBe(shown);
});

test.each([
  ['a b', 'set("a", "\\" b") "a cut string…'],
  ['a b', 'pair(a 1, b 2) {a: {c: 1}, b: 2} state.a c'],
  ['a0 b0', '1 byte a0, 1 byte 01, 1.01'],
  ['a b', 'a reply to client1#1'],
  ['a primary', 'a primary'],
])('with the hosts %s, "%s" has no generated name', (hosts, text) => {
  expect(displayNames(hosts.split(' '))(text)).toBe(text);
});

test('a violation keeps the articles of its clauses', () => {
  const message = 'violation at step 1, a promise\n  ✗ a promise has a vote\n    about     a';
  expect(displayViolation(message, displayNames(['a']))).toBe(
    'violation at step 1, A: promise\n  ✗ a promise has a vote\n    about     A',
  );
});
