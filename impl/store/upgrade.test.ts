import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { readReleases } from '../../harness/dev/testing/releases.ts';
import { LATEST_VERSION } from '../../spec/apps/storeMessages.ts';
import { MIN_VERSION, Upgrade } from './upgrade.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const transportWith = (others) => ({ servers: { others }, announce: { versions: vi.fn() } });

const announcedBy = (transport) => transport.announce.versions.mock.lastCall[0];

/** A server whose only peer is down. */
function server({ leads = true, isBusy = false, canWrite = true, version = 1, isDone = true }) {
  const transport = transportWith([{ hello: undefined, isReached: false }]);
  const store = { version };
  const print = vi.fn();
  const requests = { isBusy, submit: vi.fn() };
  const setup = { isDone: () => isDone, nextRequest: () => ({ type: 'enrol' }) };
  const replica = { store: () => store, leads: () => leads };
  const upgrade = new Upgrade(transport, requests, replica, setup);
  const requireRequests = vi.fn(() => canWrite);
  upgrade.opened({ requestsVersion: version, requireRequests });
  upgrade.begin(print);
  return { upgrade, transport, store, print, requireRequests, sent: requests.submit.mock.calls };
}

test('every server requires the version that the last release has', () => {
  const last = readReleases().findLast(({ commit }) => commit !== undefined);
  expect(MIN_VERSION).toBe(last.formats.requests);
});

test('a server requires the version in its first hello', () => {
  const transport = transportWith([]);
  new Upgrade(transport, {}, {}, {});
  expect(announcedBy(transport)).toMatchObject({ required: MIN_VERSION, executed: 1 });
});

test.for([
  [1, []],
  [4, [['The store now has the requests of version 5']]],
])('a leader raises a store of version %d without its peers', ([version, printed]) => {
  const { upgrade, transport, store, print, requireRequests, sent } = server({ version });
  expect(requireRequests.mock.calls).toEqual([[MIN_VERSION]]);
  const [[request, done]] = sent;
  expect(request).toEqual({ type: 'upgrade', version: MIN_VERSION });
  store.version = MIN_VERSION;
  done();
  upgrade.check();
  expect([sent.length, announcedBy(transport).executed]).toEqual([1, MIN_VERSION]);
  expect(print.mock.calls).toEqual(printed);
});

test('a leader raises the store to the latest version once its peer requires that too', () => {
  const { upgrade, transport, store, sent } = server({ version: MIN_VERSION });
  const [peer] = transport.servers.others;
  const stateWith = (hello) => {
    Object.assign(peer, { isReached: true, hello });
    upgrade.check();
    return [upgrade.isImminent, sent.length];
  };
  expect(stateWith({ knowsRequests: MIN_VERSION })).toEqual([false, 0]);
  expect(stateWith({ knowsRequests: LATEST_VERSION })).toEqual([true, 0]);
  expect(
    stateWith({ knowsRequests: LATEST_VERSION, parameters: { requestsversion: LATEST_VERSION } }),
  ).toEqual([true, 1]);
  store.version = LATEST_VERSION;
  upgrade.check();
  expect([upgrade.isImminent, vi.getTimerCount()]).toEqual([false, 0]);
});

test.for([{ leads: false }, { isBusy: true }, { canWrite: false }])(
  'with %j, a server sends no upgrade, and keeps checking',
  (state) => {
    const { sent } = server(state);
    vi.advanceTimersByTime(200);
    expect([sent, vi.getTimerCount()]).toEqual([[], 1]);
  },
);

test('a server rejects data of a later release', () => {
  const { upgrade } = server({});
  expect(() => upgrade.opened({ requestsVersion: LATEST_VERSION + 1 })).toThrow(
    'the release that wrote it',
  );
});

test('a leader upgrades, and then completes the setup, until it is closed', () => {
  const { upgrade, store, sent } = server({ isDone: false });
  store.version = MIN_VERSION;
  upgrade.check();
  upgrade.close();
  upgrade.check();
  expect(sent.map(([{ type }]) => type)).toEqual(['upgrade', 'enrol']);
});
