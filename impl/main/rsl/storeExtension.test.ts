import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { RunningReplicas } from '../../../harness/dev/testing/rsl/runningReplicas.ts';
import { encodeManagement, LATEST_VERSION } from '../../../spec/apps/storeMessages.ts';
import { KeyValueService } from '../../apps/keyValue.ts';
import { DEFAULT } from '../../rsl/parameters.ts';
import { pollFrame, readPoll } from '../../rsl/pollFrames.ts';
import { StoreService } from '../../store/machine/store.ts';
import { decodeReply, encodeRequest } from '../../store/machine/storeMessages.ts';
import { requireUsersKept, storeExtension } from './storeExtension.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test.for([
  ['a key-value service', KeyValueService, false],
  ['a compatible store', StoreService, true],
])('%s has no extension, and no storeversion=', ([, service, compatible]) => {
  expect(storeExtension(service, { compatible })).toBeUndefined();
  expect(() => storeExtension(service, { compatible }, 2)).toThrow('storeversion= is only for');
});

test('a backup with users is restored only into a service with users', () => {
  const restore = (enrolled: string, clients?: []) => () =>
    requireUsersKept({ users: { enrolled } }, { clients, friendlyName: 'My' });
  expect(restore('a service')).toThrow('The backup has users, and service My has none');
  expect(restore('a service', [])).not.toThrow();
  expect(restore('')).not.toThrow();
});

/** Starts the extension beside a replica whose store has one key. `restored` makes it wait for its setup. */
function start({ data, restored }: { data?: object; restored?: string } = {}) {
  const transport = {
    servers: { service: { serviceType: 'IronRSLStore', servers: [] }, others: [], reached: [] },
    clients: {
      join: () => ({ send() {} }),
      deferNew() {},
      admitDeferred() {},
      paceWith() {},
      useGate: vi.fn(),
    },
    announce: { versions() {}, starts: vi.fn() },
    send: vi.fn(),
    flush() {},
    hasCapacityFor: () => true,
  };
  const [replica] = new RunningReplicas(3, DEFAULT, StoreService).hosts;
  const upgrade = encodeManagement({ type: 'upgrade', version: LATEST_VERSION });
  replica.executor.app.handleRequest(Buffer.from(upgrade, 'latin1'));
  replica.executor.app.handleRequest(encodeRequest({ type: 'set', key: 'k', value: 'v' }));
  const extension = storeExtension(StoreService, { compatible: false })(transport, restored);
  if (data) extension.opened(data);
  extension.serves(replica, vi.fn());
  /** Returns the type of the reply to a poll. */
  const poll = (): string => {
    const [gate] = transport.clients.useGate.mock.lastCall;
    const request = encodeRequest({ type: 'changes', prefix: 'k', since: 0 });
    gate.pass('01', [pollFrame(1, request)], false);
    vi.advanceTimersByTime(10_000);
    return decodeReply(readPoll(transport.send.mock.lastCall[1]).message).type;
  };
  return { extension, transport, replica, poll };
}

test('watchers get changes only from a store that is set up, has not diverged, and runs', () => {
  expect(start().poll()).toBe('changed');
  expect(start({ restored: 'backup.bump' }).poll()).toBe('full');
  const diverged = start();
  diverged.replica.policy.isOutvoted = (server) => server === diverged.replica.constants.me;
  expect(diverged.poll()).toBe('full');
  const stopped = start();
  stopped.extension.close();
  expect(stopped.poll()).toBe('full');
});

test('only a server with data announces its starts', () => {
  const data = { starts: ['first'], requestsVersion: 1, requireRequests: () => true };
  expect(start({ data }).transport.announce.starts.mock.calls).toEqual([[['first']]]);
  expect(start().transport.announce.starts).not.toHaveBeenCalled();
});
