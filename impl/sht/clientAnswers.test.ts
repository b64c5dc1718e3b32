import { expect, test } from 'vitest';
import { ClientAnswers } from './clientAnswers.ts';
import { Peer } from './peer.ts';

test.for([
  [1, 2],
  [2, 2],
  [3, 1],
  [4, 1],
  [5, 0],
])('acknowledging %d of five answers leaves %d of two placeholders', ([seqno, left]) => {
  const answers = new ClientAnswers();
  const client = new Peer(0, answers);
  for (const isKept of [true, true, false, true, false]) {
    answers.maxKeptBytes = isKept ? Number.POSITIVE_INFINITY : 0;
    client.enqueue('01', { type: 'reply', key: 1n, value: 'v' });
  }
  client.acknowledge(seqno);
  expect(answers.placeholders).toBe(left);
});

test('nothing is left once the only answer, a placeholder, is acknowledged', () => {
  const answers = new ClientAnswers();
  answers.maxKeptBytes = 0;
  const client = new Peer(0, answers);
  client.enqueue('01', { type: 'reply', key: 1n, value: 'v' });
  client.acknowledge(1);
  expect([answers.placeholders, answers.bytes]).toEqual([0, 0]);
});
