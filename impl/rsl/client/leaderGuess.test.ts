import { describe, expect, test } from 'vitest';
import { LeaderGuess } from './leaderGuess.ts';

const RETRY = 1000;
const ALL_SERVERS = [0, 1, 2];

/** A guess among three servers, which are connected unless listed in `away`. */
function setUp({ away = [] as readonly number[] } = {}) {
  const guess = new LeaderGuess(3, RETRY);
  const answered = (by: number, sentTo: readonly number[], { tookMs = 1, now = 0 } = {}): void => {
    guess.onReply(by);
    guess.onFirstReply({ by, asked: sentTo, tookMs }, now, (server) => !away.includes(server));
  };
  /** Confirms server 0, with a latency of one millisecond. */
  const warmUp = (): void => {
    for (let each = 0; each < 50; each++) answered(0, [0]);
  };
  return { guess, answered, warmUp };
}

describe('the guess', () => {
  test('is confirmed by any reply to a request sent only to the target', () => {
    const { guess, answered } = setUp();
    expect([guess.target, guess.confirmed]).toEqual([0, undefined]);
    answered(0, ALL_SERVERS);
    expect(guess.confirmed).toBe(undefined);
    answered(2, [0]);
    expect(guess.confirmed).toBe(0);
  });

  test('may be a server that was ruled out before a connection broke', () => {
    const { guess, answered } = setUp();
    guess.onTimeout();
    guess.onDisconnect();
    answered(0, ALL_SERVERS);
    expect(guess.target).toBe(0);
  });

  test('is not confirmed by a request sent only to another server', () => {
    const { guess, answered } = setUp();
    guess.forget();
    answered(1, ALL_SERVERS);
    answered(0, [0]);
    expect([guess.target, guess.confirmed]).toEqual([1, undefined]);
  });

  test('is the first server to reply to a broadcast', () => {
    const { guess, answered, warmUp } = setUp();
    warmUp();
    guess.onTimeout();
    expect(guess.target).toBe(undefined);
    answered(2, ALL_SERVERS);
    answered(1, ALL_SERVERS);
    expect([guess.target, guess.confirmed]).toEqual([2, undefined]);
    answered(2, [2]);
    expect([guess.confirmed, guess.changes]).toEqual([2, 1]);
  });

  test('skips servers that failed their trial, until all have failed or one is confirmed', () => {
    const { guess, answered, warmUp } = setUp();
    warmUp();
    guess.onTimeout(); // A timeout does not rule out a confirmed leader.
    const tried: (number | undefined)[] = [];
    for (let each = 0; each < 4; each++) {
      answered(0, ALL_SERVERS);
      tried.push(guess.target);
      guess.onTimeout();
    }
    expect(tried).toEqual([0, 1, 2, 0]);
    answered(1, ALL_SERVERS);
    answered(1, [1]);
    guess.onTimeout();
    answered(0, ALL_SERVERS);
    expect(guess.target).toBe(0);
  });

  test('is dropped periodically while replies are slow enough to have been forwarded', () => {
    const { guess, answered, warmUp } = setUp();
    warmUp();
    const targetAfterSlowReply = (now: number, isLong = false): number | undefined => {
      guess.onFirstReply({ by: 0, asked: [0], tookMs: 1500, isLong }, now, () => true);
      return guess.target;
    };
    expect([targetAfterSlowReply(20_000, true), targetAfterSlowReply(20_000)]).toEqual([
      0,
      undefined,
    ]);
    answered(0, ALL_SERVERS, { now: 20_001 });
    expect([targetAfterSlowReply(29_999), targetAfterSlowReply(30_000)]).toEqual([0, undefined]);
  });

  test('skips disconnected servers', () => {
    const { guess, answered } = setUp({ away: [1] });
    guess.onTimeout();
    answered(0, [0, 2]);
    expect(guess.target).toBe(2);
  });

  test('ignores a reply whose request also went to a server that is now down', () => {
    const { guess, answered } = setUp({ away: [0] });
    guess.forget();
    answered(2, ALL_SERVERS);
    expect(guess.target).toBe(undefined);
    answered(1, [1, 2]);
    expect(guess.target).toBe(1);
  });
});

describe('the timeout', () => {
  test('is short during a trial, and the retry time once the leader is confirmed', () => {
    const { guess, answered, warmUp } = setUp();
    expect(guess.timeoutMs).toBe(500);
    warmUp();
    expect([guess.timeoutMs, guess.trialMs]).toEqual([RETRY, 100]);
    guess.forget();
    answered(1, ALL_SERVERS);
    expect(guess.timeoutMs).toBe(100);
  });

  test('grows with the latency, within limits', () => {
    const { guess, answered } = setUp();
    for (let each = 0; each < 100; each++) answered(0, [0], { tookMs: 60 });
    expect(guess.trialMs).toBeCloseTo(240, 0);
    for (let each = 0; each < 100; each++) answered(0, [0], { tookMs: 700 });
    expect(guess.trialMs).toBe(RETRY);
    expect(guess.timeoutMs).toBeCloseTo(2800, 0);
    for (let each = 0; each < 100; each++) answered(0, [0], { tookMs: 60_000 });
    expect(guess.timeoutMs).toBe(8 * RETRY);
  });

  test('is barely affected by a long leader outage', () => {
    const { guess, answered, warmUp } = setUp();
    warmUp();
    guess.onTimeout();
    answered(1, ALL_SERVERS, { tookMs: 30_000 });
    expect(guess.trialMs).toBeLessThan(RETRY);
  });

  test('doubles at most twice, and resets after a reply', () => {
    const { guess, answered, warmUp } = setUp();
    warmUp();
    const rounds = Array.from({ length: 4 }, () => {
      guess.onTimeout();
      return guess.timeoutMs;
    });
    expect(rounds).toEqual([RETRY, 2 * RETRY, 4 * RETRY, 4 * RETRY]);
    answered(0, ALL_SERVERS);
    answered(0, [0]);
    expect(guess.timeoutMs).toBe(RETRY);
  });
});

test('the target is suspected when another server replies, until it replies itself', () => {
  const { guess, answered, warmUp } = setUp();
  warmUp();
  expect(guess.suspicionDeadline).toBe(Number.POSITIVE_INFINITY);
  answered(1, [0], { now: 50 });
  answered(2, [0], { now: 70 });
  expect(guess.suspicionDeadline).toBe(50 + guess.trialMs);
  guess.onReply(1);
  expect(guess.suspicionDeadline).toBe(50 + guess.trialMs);
  guess.onReply(0);
  expect(guess.suspicionDeadline).toBe(Number.POSITIVE_INFINITY);
});

test('requests in flight rely on the target, or on all servers if it is a relay', () => {
  const { guess } = setUp();
  expect(ALL_SERVERS.map((server) => guess.reliesOn(server))).toEqual([true, false, false]);
  guess.prefer(1);
  expect(ALL_SERVERS.map((server) => guess.reliesOn(server))).toEqual([true, true, true]);
});

describe('a preferred server', () => {
  const withPreferred = (away: readonly number[] = []) => {
    const fixture = setUp({ away });
    fixture.guess.prefer(2);
    return fixture;
  };

  test('becomes the target, whichever server replies first to a broadcast', () => {
    const { guess, answered } = withPreferred();
    expect(guess.target).toBe(2);
    guess.forget();
    answered(0, ALL_SERVERS);
    expect(guess.target).toBe(2);
    answered(2, [2]);
    expect(guess.confirmed).toBe(2);
  });

  test('is skipped while it is disconnected, or after a failed trial', () => {
    const away = [2];
    const { guess, answered } = withPreferred(away);
    guess.forget();
    answered(0, [0, 1]);
    expect(guess.target).toBe(0);
    away.length = 0;
    guess.forget();
    answered(0, ALL_SERVERS);
    guess.onTimeout();
    answered(1, ALL_SERVERS);
    expect(guess.target).toBe(1);
  });

  test('is retried once it is available, at a limited rate', () => {
    const away = [2];
    const { guess, answered } = withPreferred(away);
    guess.forget();
    answered(0, [0, 1]);
    answered(0, [0]);
    expect(guess.confirmed).toBe(0);
    away.length = 0;
    answered(0, [0]);
    expect(guess.target).toBe(undefined);
    answered(0, ALL_SERVERS);
    expect(guess.target).toBe(2);
    guess.onTimeout();
    answered(0, ALL_SERVERS);
    answered(0, [0], { now: 9_999 });
    expect(guess.confirmed).toBe(0);
    answered(0, [0], { now: 10_000 });
    expect(guess.target).toBe(undefined);
  });
});

test('only another confirmed server counts as a change, and a relay needs its own confirmation', () => {
  const { guess, answered } = setUp();
  const changes = [0, 0, 1].map((leader) => {
    guess.forget();
    answered(leader, ALL_SERVERS);
    answered(leader, [leader]);
    return guess.changes;
  });
  guess.prefer(2);
  expect([changes, guess.confirmed]).toEqual([[0, 0, 1], undefined]);
});

test.for([
  [499, [0], 0],
  [500, [0], undefined],
  [500, ALL_SERVERS, 0],
])('a reply after %d ms to a request for %j leaves the target %s', ([tookMs, sentTo, target]) => {
  const { guess, answered } = setUp();
  answered(0, [0], { tookMs: 100 });
  answered(0, sentTo, { tookMs });
  expect([guess.target, guess.trialMs]).toEqual([target, 4 * (100 + (tookMs - 100) / 8)]);
});

test('polls avoid a silent relay server, although requests try it again', () => {
  const guess = new LeaderGuess(3, 1000);
  const reply = (by, asked) => guess.onFirstReply({ by, asked, tookMs: 1 }, 0, () => true);
  guess.prefer(0);
  reply(0, [0]);
  expect(guess.pollTarget).toBe(0);
  guess.onTimeout();
  expect(guess.pollTarget).toBeUndefined();
  reply(2, [0, 1, 2]);
  expect([guess.target, guess.pollTarget]).toEqual([0, 2]);
  guess.onTimeout();
  reply(2, [0, 1, 2]);
  reply(2, [2]);
  expect([guess.target, guess.pollTarget]).toEqual([undefined, 2]);
});
