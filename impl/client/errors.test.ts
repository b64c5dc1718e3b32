import { expect, test } from 'vitest';
import {
  ClientRefusedError,
  FateUnknownError,
  ReplyUnavailableError,
  RequestTimeoutError,
  ServersOutdatedError,
  ServiceError,
  ServiceUnreachableError,
} from './errors.ts';

test.for([
  [
    new RequestTimeoutError(5, ['a'], ['b']),
    /from a \(no connection with b\): it may have/,
    { fate: 'unknown', afterMs: 5, asked: ['a'] },
  ],
  [
    new RequestTimeoutError(5, [], []),
    /could be contacted: it was not sent/,
    { fate: 'never sent' },
  ],
  [new ServiceUnreachableError('My', 5, ['a']), /within 5 ms: a/, { servers: ['a'] }],
  [new FateUnknownError(), /answer it: it may have been executed/, { fate: 'unknown' }],
  [new ServiceError(), /has had no effect/, { fate: 'not executed' }],
  [new ReplyUnavailableError(9, 9), /no longer keep it/, { length: 9 }],
  [new ReplyUnavailableError(10, 9), /only 9 can be sent/, { length: 10 }],
  [
    new ServersOutdatedError('refused', ['a']),
    /upgrade or replace a$/,
    { fate: 'not executed', servers: ['a'] },
  ],
  [new ServersOutdatedError('refused', []), /without storeversion=$/, { fate: 'not executed' }],
  [
    new ServersOutdatedError(true, ['a']),
    /a must be upgraded first: it may have/,
    { fate: 'unknown' },
  ],
  [new ClientRefusedError(['a']), /was not sent: a/, { fate: 'never sent', servers: ['a'] }],
  [new ClientRefusedError(['a'], 'not executed'), /was not executed: a/, { fate: 'not executed' }],
])('the message agrees with the fields: %s', ([error, message, fields]) => {
  expect(error).toMatchObject({ ...fields, message: expect.stringMatching(message) });
});
