import { describe, expect, test } from 'vitest';
import { FairService } from '../../harness/dev/testing/rsl/fairService.ts';
import { votesGoToAll, votesGoToLeader } from '../../harness/services/rsl/voteRouting.ts';
import { showBallot } from './ballot.ts';
import { DEFAULT, type Parameters } from './configuration.ts';
import type { Message } from './messages.ts';

/** A leader is not suspected before 1000 ms. */
const PARAMETERS: Parameters = { ...DEFAULT, maxLogLength: 4, maxBatchSize: 2, retryPeriod: 50 };
const SHORT_TIMEOUT = 600;
/** Long enough for a view change and the recovery after it. */
const VIEW_CHANGE_TIMEOUT = 8_000;

const viewsOf = ({ states }: FairService): readonly string[] =>
  states.map(({ election }) => showBallot(election.view));

const expectView = (service: FairService, view = '1.0'): void =>
  expect(new Set(viewsOf(service))).toEqual(new Set([view]));

/** Submits a request, and retries until it is answered. */
function runUntilAnswered(
  service: FairService,
  client: EndPoint,
  seqno: number,
  timeout = SHORT_TIMEOUT,
): void {
  service.sendRequest(client, seqno);
  let sentAt = service.time;
  service.runUntil(
    `${client}#${seqno} is answered`,
    () => {
      if (service.time >= sentAt + 100) service.sendRequest(client, seqno);
      if (service.time >= sentAt + 100) sentAt = service.time;
      return service.hasAnswered(client, seqno);
    },
    timeout,
  );
}

const runUntilCaughtUp = (service: FairService, timeout = SHORT_TIMEOUT): void =>
  service.runUntil(
    'all replicas have executed and checkpointed the same operations',
    () => {
      const farthest = Math.max(...service.states.map(({ executor: e }) => e.operationsComplete));
      return service.states.every(
        ({ executor: e }) =>
          e.operationsComplete === farthest && e.checkpoint?.operationsComplete === farthest,
      );
    },
    timeout,
  );

const TYPES: readonly Message['type'][] = [
  '1a',
  '1b',
  '2a',
  '2b',
  'accepted',
  'chosen',
  'startingPhase2',
  'heartbeat',
];

describe.each([1, 2, 3, 5])('with %i replicas', (count) => {
  test('a service answers one request after the other, in one view', () => {
    const service = new FairService(count, PARAMETERS);
    for (let seqno = 1; seqno <= 20; seqno++) runUntilAnswered(service, 'client', seqno);
    expectView(service);
    runUntilCaughtUp(service);
    for (const { executor } of service.states) expect(executor.app).toBe(20n);
    expect(service.taken('truncateLog')).toBeGreaterThan(0);
  });

  test.each(TYPES)('losing a %s causes no view change', (type) => {
    // Lose one to three consecutive messages, starting within the first dozen.
    for (let first = 0; first < 12; first += count < 5 ? 2 : 4) {
      for (let length = 1; length <= 3; length++) {
        const service = new FairService(count, PARAMETERS);
        let seen = 0;
        service.loses = ({ msg }) => msg.type === type && seen++ >= first && seen <= first + length;
        for (let seqno = 1; seqno <= 3; seqno++) runUntilAnswered(service, 'client', seqno);
        expectView(service);
        runUntilCaughtUp(service);
      }
    }
  });

  test('a brief network outage causes no view change', () => {
    const service = new FairService(count, PARAMETERS);
    runUntilAnswered(service, 'client', 1);
    service.sendRequest('client', 2);
    service.sendRequest('other', 1);
    service.loses = () => true;
    service.runFor(200);
    service.loses = () => false;
    runUntilAnswered(service, 'client', 2);
    runUntilAnswered(service, 'other', 1);
    expectView(service);
    runUntilCaughtUp(service);
  });

  test('the service recovers after all replicas restart together', () => {
    const service = new FairService(count, PARAMETERS);
    for (let seqno = 1; seqno <= 9; seqno++) runUntilAnswered(service, 'client', seqno);
    for (const host of service.states.keys()) service.world.restart?.(host);
    runUntilAnswered(service, 'client', 10);
    runUntilCaughtUp(service);
    for (const { executor } of service.states) expect(executor.app).toBe(10n);
  });

  test('a restarted leader is replaced immediately', () => {
    const service = new FairService(count, PARAMETERS);
    runUntilAnswered(service, 'client', 1);
    service.world.restart?.(0);
    runUntilAnswered(service, 'client', 2);
    expectView(service, count === 1 ? '2.0' : '1.1');
    runUntilCaughtUp(service);
  });
});

describe.each([3, 5])('with %i replicas', (count) => {
  test.each([
    ['all messages', () => true],
    ['votes', ({ type }: Message) => type === '2b'],
    ['proposals and votes', ({ type }: Message) => type === '2a' || type === '2b'],
  ])('a replica that missed %s catches up in the same view', (_, isMissed) => {
    for (let behind = 1; behind < count; behind++) {
      const service = new FairService(count, PARAMETERS);
      service.loses = ({ dst, msg }) => dst === service.world.names[behind] && isMissed(msg);
      for (let seqno = 1; seqno <= 12; seqno++) runUntilAnswered(service, 'client', seqno);
      const { operationsComplete } = service.states[behind]?.executor ?? {};
      expect(operationsComplete).toBeLessThan(12);
      service.loses = () => false;
      runUntilCaughtUp(service);
      service.runFor(4 * PARAMETERS.baselineViewTimeout);
      expectView(service);
      // Requests that others executed meanwhile are no longer pending, so no replica suspects the leader.
      for (const { election } of service.states) expect(election.suspectors).toEqual(new Set());
    }
  });

  test.each([
    ['a few votes', '2b', votesGoToAll],
    ['a chosen message', 'chosen', votesGoToLeader],
  ])(
    'a replica that missed %s catches up from resent votes, without state transfer',
    (_, type, change) => {
      // The window is so wide that no replica drops its votes soon.
      const service = new FairService(count, { ...PARAMETERS, maxLogLength: 16 }, change);
      runUntilAnswered(service, 'client', 1);
      service.loses = ({ dst, msg }) => dst === 'c' && msg.type === type;
      runUntilAnswered(service, 'client', 2);
      service.loses = () => false;
      service.runUntil(
        'c has executed 2',
        () => service.states[2]?.executor.app === 2n,
        SHORT_TIMEOUT,
      );
      expect(service.taken('repeatVotes')).toBeGreaterThan(0);
      expect(service.taken('adoptState')).toBe(0);
    },
  );

  test('a chosen batch is executed although the leader is gone', () => {
    const service = new FairService(count, PARAMETERS);
    service.runFor(100);
    service.loses = ({ src, msg }) => msg.type === '2b' || (src === 'a' && msg.type !== '2a');
    service.sendRequest('client', 1, ['a']);
    service.runFor(50);
    expect(service.states[1]?.acceptor.votes.size).toBe(1);
    service.loses = ({ src, dst }) => src === 'a' || dst === 'a';
    // Only the leader would reply without a retry.
    runUntilAnswered(service, 'client', 1);
    expectView(service);
  });

  test('the next leader fills a gap before a chosen operation', () => {
    const service = new FairService(count, { ...PARAMETERS, maxBatchSize: 1 });
    service.runFor(100);
    service.loses = ({ msg }) => msg.type === '2b' || (msg.type === '2a' && msg.operation === 0);
    service.sendRequest('client', 1, ['a']);
    service.sendRequest('other', 1, ['a']);
    service.runFor(30);
    expect([...(service.states[1]?.acceptor.votes.keys() ?? [])]).toEqual([1]);
    service.loses = () => false;
    service.world.restart?.(0);
    service.runUntil('there is an answer', () => service.hasAnswered('other', 1), SHORT_TIMEOUT);
    expect(service.taken('fillGap')).toBe(1);
    expect(service.hasAnswered('client', 1)).toBe(false);
    runUntilCaughtUp(service);
  });

  test('on a slow network, some leader eventually has enough time', () => {
    const service = new FairService(count, { ...PARAMETERS, baselineViewTimeout: 50 });
    service.latency = 400;
    service.loses = ({ src, dst }) => src === 'a' || dst === 'a';
    runUntilAnswered(service, 'client', 1, 4 * VIEW_CHANGE_TIMEOUT);
  });

  test('a leader that receives no votes stays leader, and catches up', () => {
    const service = new FairService(count, PARAMETERS);
    runUntilAnswered(service, 'client', 1);
    service.loses = ({ dst, msg }) => dst === 'a' && msg.type === '2b';
    for (let seqno = 2; seqno <= 4; seqno++) runUntilAnswered(service, 'client', seqno);
    service.loses = () => false;
    runUntilAnswered(service, 'client', 5);
    runUntilCaughtUp(service);
    expectView(service);
  });

  test('an unreachable leader is replaced once a request times out', () => {
    const service = new FairService(count, PARAMETERS);
    runUntilAnswered(service, 'client', 1);
    service.loses = ({ src, dst }) => src === 'a' || dst === 'a';
    runUntilAnswered(service, 'client', 2, VIEW_CHANGE_TIMEOUT);
    service.loses = () => false;
    runUntilAnswered(service, 'client', 3, VIEW_CHANGE_TIMEOUT);
    runUntilCaughtUp(service);
  });
});

test('a lagging replica retries state transfer until it succeeds', () => {
  const service = new FairService(3, PARAMETERS);
  service.loses = ({ dst, src }) => dst === 'c' || src === 'c';
  for (let seqno = 1; seqno <= 12; seqno++) runUntilAnswered(service, 'client', seqno);
  // Now c is needed but has executed nothing, and the first states sent to it are lost.
  let lost = 0;
  service.loses = ({ src, dst, msg }) =>
    src === 'a' || dst === 'a' || (msg.type === 'appStateSupply' && lost++ < 3);
  runUntilAnswered(service, 'client', 13, 3 * VIEW_CHANGE_TIMEOUT);
  expect(lost).toBeGreaterThan(0);
  service.loses = () => false;
  runUntilCaughtUp(service, VIEW_CHANGE_TIMEOUT);
  for (const { executor } of service.states) expect(executor.app).toBe(13n);
});
