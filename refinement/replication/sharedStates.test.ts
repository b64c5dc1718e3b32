import { expect, test } from 'vitest';
import type { Application } from '../../spec/apps/application.ts';
import { keyValue } from '../../spec/apps/keyValue.ts';
import { encodeRequest } from '../../spec/apps/keyValueMessages.ts';
import { areEqualStates, withSharedStates } from './sharedStates.ts';

const set = (key: string) => encodeRequest({ type: 'set', key, value: '1' });

/** The key-value application with shared states, and a count of its real executions. */
function countingApplication() {
  const count = { executed: 0 };
  const handle: Application['handle'] = (state, request) => {
    count.executed++;
    return keyValue.handle(state, request);
  };
  return { count, application: withSharedStates({ ...keyValue, handle }) };
}

test('a request is executed once in each state', () => {
  const { application, count } = countingApplication();
  const first = application.handle(application.initial, set('a'));
  const read = application.handle(first.state, encodeRequest({ type: 'get', key: 'a' }));
  expect(read.state).toBe(first.state);
  const next = application.handle(first.state, set('b'));
  expect(application.handle(application.initial, set('a'))).toEqual(first);
  expect(application.handle(first.state, set('b')).state).toBe(next.state);
  expect(count.executed).toBe(3);
  expect(application.handle(first.state, set('c')).state).not.toBe(next.state);
});

test('states that compared equal share their successors', () => {
  const { application } = countingApplication();
  const { state } = application.handle(application.initial, set('a'));
  const restored = application.deserialize(application.serialize(state));
  expect(areEqualStates(restored, application.initial)).toBe(false);
  expect(areEqualStates(restored, state)).toBe(true);
  const next = application.handle(state, set('b'));
  expect(application.handle(restored, set('b')).state).toBe(next.state);
});
