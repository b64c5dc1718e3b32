import { expect, test, vi } from 'vitest';
import { FIRST_TRACKED_SEQNO } from '../../../spec/replication/seqnos.ts';
import { marshal } from '../../rsl/messages.ts';
import { DEFAULT } from '../../rsl/parameters.ts';
import { cacheReply, EncodedReply, ReplyCache } from '../../rsl/replyCache.ts';
import { TRACKING_FORMAT } from '../../storage/manifest.ts';
import { SeqnoTracking, withSeqnoTracking } from './seqnoTracking.ts';

/** A peer's stage, or that it is of 0.7.0, or down. */
const peerIn = (stage: string) => ({
  isReached: stage !== 'down',
  hello: stage === 'down' ? undefined : { tracking: stage === '0.7.0' ? undefined : stage },
});

/** A server that has neither opened its data nor recovered. While `isBusy`, its data cannot change its format. */
function startingServer(
  peers: readonly string[],
  { isNew = false, format = 6, isFounder = true, isChanged = false, isBusy = false } = {},
) {
  const transport = {
    servers: { others: peers.map(peerIn) },
    clients: { endPoints: [], validateWith: vi.fn() },
    announce: { tracking: vi.fn() },
    reportLimit: vi.fn(),
  };
  const data = {
    isNew,
    format,
    isBusy,
    requireFormat(required: number) {
      if (!data.isBusy) data.format = required;
      return !data.isBusy;
    },
  };
  const parameters = { ...DEFAULT, maxCachedReplies: 40 };
  const replyCache = new ReplyCache();
  const tracking = new SeqnoTracking(transport, isFounder);
  const policy = { mayNeedPreviousCode: () => isChanged };
  const replica = { executor: { app: {}, replyCache }, constants: { parameters }, policy };
  const execute = (client: string, seqno: number): void => {
    cacheReply(replyCache, client, new EncodedReply(seqno, 0), parameters);
    tracking.check();
  };
  const announced = () => transport.announce.tracking.mock.lastCall[0];
  const accepts = (seqno: number): boolean => {
    const [check] = transport.clients.validateWith.mock.lastCall;
    return check(marshal({ type: 'request', seqno, request: new Uint8Array(0) }));
  };
  return { tracking, transport, replica, announced, accepts, data, replyCache, execute };
}

function serverWith(peers: readonly string[], options = {}) {
  const server = startingServer(peers, options);
  const print = vi.fn();
  server.tracking.opened(server.data);
  server.tracking.serves(server.replica, print);
  return { ...server, print };
}

const KNOWN = { tracking: 'known' };
const PENDING = { tracking: 'required', isSeqnoPending: true };
const ACTIVE = { tracking: 'active', firstSeqno: FIRST_TRACKED_SEQNO };

test.each([
  [[], {}, ACTIVE],
  [['known', '0.7.0'], {}, KNOWN],
  [['known', 'down'], {}, KNOWN],
  [['known', 'known'], {}, PENDING],
  [['known', 'known'], { isChanged: true }, KNOWN],
  [[], { isChanged: true }, KNOWN],
  [['required', 'known'], { isChanged: true }, ACTIVE],
  [['required', 'down'], {}, ACTIVE],
  [['required', 'known', 'known', 'down'], {}, PENDING],
  [['active', 'down', 'down', 'down'], {}, ACTIVE],
  [['down', 'down'], { format: TRACKING_FORMAT }, PENDING],
  [['down', 'down'], { isNew: true }, PENDING],
  [['known', 'down'], { isNew: true }, PENDING],
  [['0.7.0', 'down'], { isNew: true }, KNOWN],
  [['required', 'known', 'down'], {}, PENDING],
  [['down', 'down'], { isNew: true, isFounder: false }, KNOWN],
])('beside %j, a server with %j announces %j', (peers, options, terms) => {
  const { announced, data } = serverWith(peers, options);
  expect(announced()).toEqual(terms);
  expect(data.format).toBe(terms === KNOWN ? 6 : TRACKING_FORMAT);
});

test.each([0, 30, 39])(
  'beside %i busy clients, the announced number is never forgotten by the next eviction',
  (count) => {
    const { transport, announced, replyCache, execute } = serverWith([]);
    const busy = Array.from({ length: count }, (_, index) => `busy${index}`);
    transport.clients.endPoints = busy;
    for (let visitor = 0; visitor < 500; visitor++) {
      for (const client of busy) {
        const next = (replyCache.get(client)?.seqno ?? 0) + 1;
        execute(client, Math.max(next, announced().firstSeqno));
      }
      const { firstSeqno } = announced();
      expect(replyCache.mayHaveForgotten(`${visitor}`, firstSeqno)).toBe(false);
      execute(`${visitor}`, firstSeqno);
      expect(replyCache.forgotten).toBeLessThan(firstSeqno);
    }
    expect(replyCache.forgotten).toBeGreaterThan(FIRST_TRACKED_SEQNO);
  },
);

test.each([
  [[], 0, true],
  [[], FIRST_TRACKED_SEQNO + 2 ** 45, true],
  [[], Number.MAX_SAFE_INTEGER, false],
  [['0.7.0'], 2 ** 45, true],
  [['0.7.0'], FIRST_TRACKED_SEQNO, false],
])('beside %j, whether sequence number %i is accepted: %s', (peers, seqno, isValid) => {
  const { accepts, transport } = serverWith(peers);
  expect(accepts(seqno)).toBe(isValid);
  expect(transport.reportLimit).toHaveBeenCalledTimes(isValid ? 0 : 1);
});

test('the limit for sequence numbers stays above the highest executed one', () => {
  const { accepts, execute } = serverWith([]);
  const highest = FIRST_TRACKED_SEQNO + 2 ** 51;
  execute('client', highest);
  expect(accepts(highest + 1)).toBe(true);
});

test('a starting server announces its stage, and accepts the tracked requests that will wait', () => {
  const { tracking, announced, accepts, data } = startingServer([], { format: TRACKING_FORMAT });
  tracking.check();
  expect(announced()).toEqual({ ...KNOWN, isSeqnoPending: true });
  expect(accepts(FIRST_TRACKED_SEQNO)).toBe(true);
  tracking.opened(data);
  expect(announced()).toEqual(PENDING);
});

test.for([
  [['down', 'down'], true, PENDING],
  [['0.7.0', 'down'], true, KNOWN],
  [['down', 'down'], false, KNOWN],
])('beside %j, a server in memory (founder: %s) announces %j', ([peers, isFounder, terms]) => {
  const { tracking, replica, announced } = startingServer(peers, { isFounder });
  const print = vi.fn();
  tracking.serves(replica, print);
  expect(announced()).toEqual(terms);
  expect(print).not.toHaveBeenCalled();
});

test('a server announces each stage once, as its peers advance', () => {
  const { tracking, transport } = serverWith(['down', 'down']);
  transport.announce.tracking.mockClear();
  for (const stage of ['0.7.0', 'known', 'known', 'required', 'active']) {
    transport.servers.others = [stage, stage].map(peerIn);
    tracking.check();
  }
  const stages = transport.announce.tracking.mock.calls.map(([terms]) => terms.tracking);
  expect(stages).toEqual(['required', 'active']);
});

test('an executed tracked request shows that the service is active', () => {
  const { announced, execute } = serverWith(['down', 'down']);
  execute('client', FIRST_TRACKED_SEQNO + 5);
  expect(announced()).toEqual({ ...ACTIVE, firstSeqno: FIRST_TRACKED_SEQNO + 6 });
});

test('a server requires tracking only once its data has the format', () => {
  const { tracking, announced, data } = serverWith(['active'], { isBusy: true });
  expect(announced().tracking).toBe('known');
  data.isBusy = false;
  tracking.check();
  expect(announced()).toEqual(ACTIVE);
});

test.for([
  [false, 1],
  [true, 0],
])('only existing data is reported as upgraded (new: %s)', ([isNew, lines]) => {
  expect(serverWith([], { isNew }).print).toHaveBeenCalledTimes(lines);
});

test.for([
  ['a known client is served again', false, () => {}],
  ['a snapshot has replaced the state', true, ({ replica }) => (replica.executor.app = {})],
  ['it is forgotten', true, ({ replyCache }) => replyCache.forget(FIRST_TRACKED_SEQNO)],
])('if %s, the announced number is renewed: %s', ([, isRenewed, event]) => {
  const server = serverWith([]);
  server.execute('client', FIRST_TRACKED_SEQNO);
  event(server);
  server.execute('client', FIRST_TRACKED_SEQNO + 1);
  expect(server.announced().firstSeqno).toBe(FIRST_TRACKED_SEQNO + (isRenewed ? 2 : 0));
});

test('tracking runs beside an extension, and obeys the policy that the extension sets', () => {
  const { transport, data, replica, announced } = startingServer([]);
  let isChanged = true;
  const extension = {
    opened: vi.fn(),
    serves: ({ policy }) => (policy.mayNeedPreviousCode = () => isChanged),
    afterBatch: () => (isChanged = false),
    close: vi.fn(),
  };
  const wrapped = withSeqnoTracking(true)(extension, transport);
  wrapped.opened(data);
  wrapped.serves(replica, () => {});
  expect(announced()).toEqual(KNOWN);
  wrapped.afterBatch();
  wrapped.afterBatch();
  expect([announced().tracking, data.format]).toEqual(['active', TRACKING_FORMAT]);
  wrapped.close();
  expect(extension.opened).toHaveBeenCalledWith(data);
  expect(extension.close).toHaveBeenCalled();
});
