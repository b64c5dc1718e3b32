import { expect, test } from 'vitest';
import { encodeCommand } from '../../protocol/rsl/membership.ts';
import { counter, INCREMENT } from '../../spec/apps/counter.ts';
import { RslHistory } from './history.ts';

test('all states after the forgotten prefix remain available', () => {
  const execution = { application: counter, sessions: 9, replyBytes: 100 };
  const history = new RslHistory(execution, new Set(['a']));
  const appendUpTo = (length: number): void => {
    while (history.length < length) {
      const batch = [{ client: 'x', seqno: history.length, request: INCREMENT }];
      history.append({ ballot: { seqno: 1, proposer: 0 }, batch });
    }
  };
  const countBefore = (operation: number) => history.stateBefore(operation)?.app;
  for (const [first, length] of [
    [10, 600],
    [500, 1_500],
  ] as const) {
    appendUpTo(first + 10);
    history.forget(first);
    appendUpTo(length);
    expect(countBefore(first - 1)).toBeUndefined();
    for (const operation of [first, first + 20, first + 300, length]) {
      expect(countBefore(operation)).toBe(BigInt(operation));
    }
  }
});

test.each([
  ['admin', 'a removed member does not come back'],
  ['mallory', 'only administrators give orders'],
])('a replica that lets %s readmit a removed member violates: %s', (client, failed) => {
  const changes = { founders: 2, administrators: ['admin'], replicas: 3, window: 1, last: 9 };
  const history = new RslHistory(
    { application: counter, sessions: 9, replyBytes: 99, changes },
    new Set(),
  );
  const removal = { after: 0, voters: [0], learners: [], file: '' };
  const readmission = { ...removal, after: 1, learners: [1] };
  for (const [seqno, command] of [removal, readmission].entries()) {
    const batch = [
      { client: seqno === 0 ? 'admin' : client, seqno, request: encodeCommand(command) },
    ];
    history.append({ ballot: { seqno: 1, proposer: 0 }, batch });
  }
  const expected = history.stateBefore(2);
  const configurations = [{ ...readmission, number: 2, from: 2, next: 2 }];
  expect(history.commandViolationIn(1, expected)).toBeUndefined();
  expect(history.commandViolationIn(1, { ...expected, configurations })).toEqual({ failed });
});
