import { expect, test } from 'vitest';
import { LedgerCheck } from './ledgerCheck.ts';
import { CLAUSES } from './requirements.ts';

/** Request 1 is acknowledged with the balance 100, request 2 has thrown, and request 3 has no reply yet. */
function afterThreeCalls() {
  const check = new LedgerCheck();
  const answer = (request, reply) =>
    [...check.onReply(request, reply, check.onCall(request), 0)].map(({ clause }) => clause);
  const list = (...entries) =>
    answer({ op: 'list' }, { length: entries.length, balance: entries.at(-1)[1], entries });
  answer({ op: 'deposit', id: 1 }, { length: 1, balance: 100 });
  check.onCall({ op: 'fail', id: 2 });
  check.onCall({ op: 'deposit', id: 3 });
  return { check, answer, list };
}

test('a request without a reply may take effect, or not', () => {
  expect(afterThreeCalls().list([1, 100])).toEqual([]);
  expect(afterThreeCalls().list([1, 100], [3, 200])).toEqual([]);
});

test.for([
  ['a changed balance', CLAUSES.staysTrue, [1, 99], [3, 199]],
  ['a changed order', CLAUSES.staysTrue, [3, 100]],
  ['a change before an exception', CLAUSES.noEffect, [1, 100], [2, 200]],
  ['a repeated request', CLAUSES.once, [1, 100], [1, 200]],
  ['an invented request', CLAUSES.once, [1, 100], [4, 200]],
])('refuses %s', ([, clause, ...entries]) => {
  expect(afterThreeCalls().list(...entries)).toEqual([clause]);
});

test('refuses changed points, which only lists show', () => {
  const { list } = afterThreeCalls();
  expect([list([1, 100, 1]), list([1, 100, 2])]).toEqual([[], [CLAUSES.staysTrue]]);
});

test('refuses a stale read', () => {
  const reply = { length: 0, balance: 0 };
  expect(afterThreeCalls().answer({ op: 'balance' }, reply)).toEqual([CLAUSES.current]);
});

test('refuses the effect of a request that was never sent, whichever shows first', () => {
  const request = { op: 'deposit', id: 3 };
  const [early, late] = [afterThreeCalls(), afterThreeCalls()];
  expect([...early.check.onNotExecuted(request)]).toEqual([]);
  expect(early.list([1, 100], [3, 200])).toEqual([CLAUSES.once]);
  late.list([1, 100], [3, 200]);
  expect([...late.check.onNotExecuted(request)]).toMatchObject([{ clause: CLAUSES.once }]);
});

test('accepted results may have other balances, but not another order', () => {
  const [balances, order] = [afterThreeCalls(), afterThreeCalls()];
  for (const { check } of [balances, order]) check.forgetBalances();
  expect(balances.list([1, 99])).toEqual([]);
  expect(order.list([3, 100], [1, 200])).toContain(CLAUSES.staysTrue);
});
