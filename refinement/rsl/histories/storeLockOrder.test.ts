import { expect, test } from 'vitest';
import { check, violationMessage } from '../../../harness/dev/testing/checkers/knownHistories.ts';
import { store } from '../../../spec/apps/store.ts';
import { decodeReply, encodeReply, encodeRequest } from '../../../spec/apps/storeMessages.ts';
import { StoreCalls } from './store.ts';

const [key, ttl] = ['k', 1_000];
const when = (condition, ...operations) => ({
  type: 'transaction',
  conditions: [{ key, ...condition }],
  operations,
  otherwise: [],
});

/** Runs steps such as `try:a` on the specification. `reverse` and `forget` change its queue. */
function historyOf(script: string) {
  let state = { ...store.initial, version: 4 };
  const [rows, began, tokens] = [[], {}, {}];
  for (const [index, step] of script.split(' ').entries()) {
    const [action, value] = step.split(':');
    const record = (request, reply, from = 2 * index) =>
      rows.push([value, from, 2 * index + 1, encodeRequest(request), encodeReply(reply)]);
    const submit = (request) => {
      const handled = store.handle(state, encodeRequest(request));
      state = handled.state;
      record(request, decodeReply(handled.reply));
    };
    const [expire, isMine, status] = [
      { type: 'expire', key, ttl },
      { type: 'is', value },
      { type: 'status' },
    ];
    const take = when({ type: 'missing' }, { type: 'set', key, value }, expire);
    began[value] ??= 2 * index;
    if (action === 'try')
      submit({
        type: 'batch',
        watched: [],
        requests: [{ type: 'enqueue', key, value, ttl }, take, when(isMine, expire), status],
      });
    if (action === 'release') submit(when(isMine, { type: 'delete', key }));
    if (action === 'write') submit({ type: 'set', key: 'other', value });
    if (action === 'reverse') state = { ...state, waiters: state.waiters.toReversed() };
    if (action === 'forget') state = { ...state, waiters: state.waiters.slice(1) };
    if (action === 'isHeld')
      record(
        {
          type: 'batch',
          watched: [{ type: 'unchanged', key, since: tokens[value] }],
          requests: [],
        },
        { type: 'batched', holds: true, replies: [] },
      );
    if (action !== 'got') continue;
    tokens[value] = state.changes.revision;
    record(
      { type: 'as', user: `lock ${key}`, request: status },
      { ...status, revision: tokens[value], keys: 0, expiring: 0 },
      began[value],
    );
  }
  return rows;
}

const QUEUED = 'try:a got:a try:b try:c';

test.for([
  `${QUEUED} try:b release:a got:b try:c isHeld:b release:b try:c got:c release:c`,
  `${QUEUED} forget try:b release:a got:c try:b release:c got:b`,
  `${QUEUED} forget release:a got:c release:c try:b got:b`,
  `begin:c ${QUEUED} reverse release:a got:c release:c got:b`,
])('accepts %s', (script) => {
  expect(check(new StoreCalls(1), historyOf(script)).verdict).toBe('linearizable');
});

test.for([
  ['reverse release:a got:c release:c got:b', 'in order of arrival'],
  ['reverse release:a got:c try:b', 'in order of arrival'],
  ['try:b reverse release:a got:c release:c try:b got:b', 'in order of arrival'],
  ['release:a got:b got:c', 'one holder at a time'],
  ['write:d got:b isHeld:a', 'one holder at a time'],
  ['got:b', '2 or higher'],
])('rejects two waiters and %s', ([script, clause]) => {
  expect(violationMessage(new StoreCalls(1), historyOf(`${QUEUED} ${script}`))).toContain(clause);
});

test.for([1, 0])('decides a long queue, with milliseconds of length %d', (millisecond) => {
  const clients = Array.from({ length: 50 }, (_, index) => index);
  const steps = [
    ...clients.map((each) => `try:${each}`),
    ...clients.toReversed().map((each) => `try:${each}`),
    ...clients.map((each) => `got:${each} release:${each}`),
  ];
  expect(check(new StoreCalls(millisecond), historyOf(steps.join(' '))).verdict).toBe(
    'linearizable',
  );
});
