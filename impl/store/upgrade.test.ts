import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { CLIENT_VERSION, LATEST_VERSION } from '../../spec/apps/storeMessages.ts';
import { REQUESTS_VERSION } from '../network/hello.ts';
import { Upgrade } from './upgrade.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const KNOWS = { knowsRequests: LATEST_VERSION };
const REQUIRES = { ...KNOWS, parameters: { [REQUESTS_VERSION]: CLIENT_VERSION } };

function server({
  hello,
  isReached = true,
  leads = true,
  isBusy = false,
  canWrite = true,
  version = 1,
  chosen,
}) {
  const [transport, store, print] = [{ others: [{ hello, isReached }] }, { version }, vi.fn()];
  const requests = { isBusy, submit: vi.fn() };
  const upgrade = new Upgrade(
    transport,
    requests,
    { store: () => store, leads: () => leads },
    { version: 1, isDone: () => true },
    chosen,
  );
  expect(transport.versions).toEqual({
    known: LATEST_VERSION,
    required: 1,
    allowed: 1,
    executed: 1,
  });
  upgrade.opened({ requestsVersion: version, requireRequests: () => canWrite });
  upgrade.check();
  upgrade.begin(print);
  return { upgrade, transport, store, print, submitted: requests.submit.mock.calls };
}

test.for([
  [{ hello: {} }, false, false],
  [{ hello: KNOWS, isReached: false }, false, false],
  [{ hello: REQUIRES, canWrite: false }, false, false],
  [{ hello: KNOWS }, true, false],
  [{ hello: REQUIRES, leads: false }, true, false],
  [{ hello: REQUIRES, isBusy: true }, true, false],
  [{ hello: REQUIRES, isReached: false }, true, true],
])(
  'with %j, a server requires the new version: %s; and enables it: %s',
  ([state, requires, enables]) => {
    const { transport, print, submitted } = server(state);
    expect([transport.versions.required, submitted.length]).toEqual([
      requires ? CLIENT_VERSION : 1,
      +enables,
    ]);
    vi.advanceTimersByTime(200);
    expect([print.mock.calls.length, vi.getTimerCount()]).toEqual([+requires, 1]);
  },
);

test('a server notices a later hello, and stops checking when the store is upgraded', () => {
  const { upgrade, transport, store, submitted } = server({});
  transport.others[0].hello = REQUIRES;
  vi.advanceTimersToNextTimer();
  const [[request, done]] = submitted;
  expect(request).toEqual({ type: 'upgrade', version: CLIENT_VERSION });
  store.version = CLIENT_VERSION;
  done();
  upgrade.check();
  expect([submitted.length, vi.getTimerCount()]).toEqual([1, 0]);
});

test('a server requires the version of its data, and rejects data of a later release', () => {
  const { upgrade, transport } = server({});
  upgrade.opened({ requestsVersion: LATEST_VERSION });
  expect(transport.versions.required).toBe(LATEST_VERSION);
  expect(() => upgrade.opened({ requestsVersion: LATEST_VERSION + 1 })).toThrow(
    'the release that wrote it',
  );
});

test('a leader without a data folder upgrades, and then completes the setup', () => {
  const [store, submit] = [{ version: 1 }, vi.fn()];
  const setup = { version: 2, isDone: () => false, nextRequest: () => ({ type: 'enrol' }) };
  const upgrade = new Upgrade(
    { others: [] },
    { submit },
    { store: () => store, leads: () => true },
    setup,
  );
  upgrade.begin(() => {});
  store.version = CLIENT_VERSION;
  upgrade.check();
  upgrade.close();
  upgrade.check();
  expect(submit.mock.calls.map(([{ type }]) => type)).toEqual(['upgrade', 'enrol']);
});

const helloOf = (allowsRequests, required) => ({
  ...KNOWS,
  allowsRequests,
  parameters: { [REQUESTS_VERSION]: required },
});

test.for([
  ['an upgraded server', { version: 4, hello: helloOf(5, 4) }, 4],
  ['the first server with the option', { version: 4, chosen: 5, hello: helloOf(4, 4) }, 4],
  ['one beside an earlier release', { version: 4, chosen: 5, hello: { knowsRequests: 4 } }, 4],
  ['the last server with the option', { version: 4, chosen: 5, hello: helloOf(5, 4) }, 5],
  ['a server that joins', { hello: helloOf(4, 4) }, 4],
  ['one that joins while another reads its data', { hello: helloOf(1, 1) }, 1],
  ['a server of a new store', { hello: helloOf(5, 1) }, 5],
  ['a new one with a lower option', { chosen: 4, hello: helloOf(5, 1) }, 4],
])('the version that %s requires', ([, state, required]) => {
  expect(server(state).transport.versions.required).toBe(required);
});

test('a server that keeps the rollback logs that once, and still follows a member that has ended it', () => {
  const { upgrade, transport, store, print, submitted } = server({
    version: 4,
    hello: helloOf(4, 4),
  });
  upgrade.check();
  expect([print.mock.calls, vi.getTimerCount()]).toEqual([
    [[expect.stringContaining('storeversion=5')]],
    0,
  ]);
  transport.others[0].hello = helloOf(5, 5);
  upgrade.check();
  expect([submitted[0][0].version, transport.versions.executed]).toEqual([5, 4]);
  store.version = 5;
  upgrade.check();
  expect(transport.versions.executed).toBe(5);
});

test('an option below the version of the store gets a warning', () => {
  const { print } = server({ version: 5, chosen: 4, hello: REQUIRES });
  expect(print).toHaveBeenCalledWith(expect.stringContaining('storeversion=4 has no effect'));
});
