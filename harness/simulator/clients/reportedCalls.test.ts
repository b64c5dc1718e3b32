import { describe, expect, test } from 'vitest';
import { RequestAbortedError, RequestTimeoutError } from '../../../impl/client/errors.ts';
import { RefusedError } from '../../../impl/sht/client/errors.ts';
import { toBytes } from '../../../refinement/framework/byteStrings.ts';
import { CallHistory } from '../../../refinement/framework/linearizability.ts';
import { counterCalls } from '../../../refinement/rsl/histories/counter.ts';
import { ReportedCalls } from './reportedCalls.ts';

const INCREMENT = new Uint8Array(8);
const count = (value: number) => Uint8Array.of(0, 0, 0, 0, 0, 0, 0, value);

/** The verdict on a counter that replies 2 to the second call after the first failed with `error`. */
function verdictOf(error) {
  const calls = new ReportedCalls([]);
  calls.recordCall('01', INCREMENT).failed(error);
  calls.recordCall('01', INCREMENT).replied(count(2));
  const history = new CallHistory(counterCalls);
  calls.addTo(history);
  return history.check().verdict;
}

describe('a call that failed', () => {
  test('may have taken effect if its fate is unknown', () => {
    expect(verdictOf(new RequestTimeoutError(1, ['a0'], []))).toBe('linearizable');
    expect(verdictOf(new RequestAbortedError(true, undefined))).toBe('linearizable');
  });

  test('has no effect if it was never sent or not executed', () => {
    expect(verdictOf(new RequestTimeoutError(1, [], []))).toBe('refused');
    expect(verdictOf(new RefusedError('a0', 'the store is full'))).toBe('refused');
  });

  test('is counted by its kind and fate', () => {
    const calls = new ReportedCalls([]);
    calls.recordCall('01', INCREMENT).failed(new RequestAbortedError(true, undefined));
    expect(calls.sometimes(['AbortError, unknown', 'AbortError, never sent'])).toEqual({
      'a caller was told: AbortError, unknown': true,
      'a caller was told: AbortError, never sent': false,
    });
  });

  test('takes effect at any time after it was made, and not before', () => {
    const calls = new ReportedCalls([]);
    calls.recordCall('02', INCREMENT).replied(count(2));
    calls.recordCall('01', INCREMENT);
    const history = new CallHistory(counterCalls);
    calls.addTo(history);
    expect(history.check().verdict).toBe('refused');
  });
});

describe('requests that took effect', () => {
  const request = toBytes(INCREMENT);
  const aborted = (sent) => new RequestAbortedError(sent, undefined);

  test('must not outnumber the calls', () => {
    const calls = new ReportedCalls(['01']);
    calls.recordCall('01', INCREMENT).failed(aborted(true));
    calls.recordEffect({ client: '01', request });
    expect(calls.violation).toBeUndefined();
    calls.recordEffect({ client: '01', request });
    expect(calls.violation?.clause).toMatch('at most once');
  });

  test('must not be reported as never sent, before or afterwards', () => {
    const [early, late] = [0, 1].map(() => new ReportedCalls(['01']));
    const call = late.recordCall('01', INCREMENT);
    late.recordEffect({ client: '01', request });
    call.failed(aborted(false));
    early.recordCall('01', INCREMENT).failed(aborted(false));
    early.recordEffect({ client: '01', request });
    for (const { violation } of [early, late])
      expect(violation?.clause).toMatch('reported as never sent');
  });

  test('must have only one result', () => {
    const calls = new ReportedCalls(['01']);
    const call = calls.recordCall('01', INCREMENT);
    call.failed(aborted(false));
    expect(calls.violation).toBeUndefined();
    call.replied(count(1));
    expect(calls.violation?.clause).toMatch('one reply or one error');
  });

  test('are ignored unless a program made them', () => {
    const calls = new ReportedCalls(['01']);
    calls.recordEffect({ client: '02', request });
    expect(calls.violation).toBeUndefined();
  });
});
