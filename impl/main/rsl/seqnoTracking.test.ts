import { expect, test, vi } from 'vitest';
import { FIRST_TRACKED_SEQNO } from '../../../spec/replication/seqnos.ts';
import { marshal } from '../../rsl/messages.ts';
import { DEFAULT } from '../../rsl/parameters.ts';
import { cacheReply, EncodedReply, ReplyCache } from '../../rsl/replyCache.ts';
import { TRACKING_FORMAT } from '../../storage/manifest.ts';
import { SeqnoTracking } from './seqnoTracking.ts';

/** A peer's stage, or that it is of 0.7.0, or down. */
const peerIn = (stage: string) => ({
  isReached: stage !== 'down',
  hello: stage === 'down' ? undefined : { tracking: stage === '0.7.0' ? undefined : stage },
});

function serverWith(
  peers: readonly string[],
  { isNew = false, format = 6, isFounder = true, isChanged = false } = {},
) {
  const transport = {
    servers: { others: peers.map(peerIn) },
    clients: { endPoints: [], validateWith: vi.fn() },
    announce: { tracking: vi.fn() },
    reportLimit() {},
  };
  const data = {
    isNew,
    format,
    requireFormat(required: number) {
      data.format = required;
      return true;
    },
  };
  const parameters = { ...DEFAULT, maxCachedReplies: 40 };
  const replyCache = new ReplyCache();
  const tracking = new SeqnoTracking(transport, isFounder);
  tracking.opened(data);
  const policy = { mayNeedPreviousCode: () => isChanged };
  const replica = { executor: { app: {}, replyCache }, constants: { parameters }, policy };
  tracking.serves(replica, () => {});
  const execute = (client: string, seqno: number): void => {
    cacheReply(replyCache, client, new EncodedReply(seqno, 0), parameters);
    tracking.check();
  };
  const announced = () => transport.announce.tracking.mock.lastCall[0];
  return { transport, announced, data, replyCache, execute };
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
  [['0.7.0', 'down'], { isNew: true }, KNOWN],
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
  const request = marshal({ type: 'request', seqno, request: new Uint8Array(0) });
  const [check] = serverWith(peers).transport.clients.validateWith.mock.lastCall;
  expect(check(request)).toBe(isValid);
});
