import { describe, expect, test } from 'vitest';
import { FixedLatency } from './fixedLatency.ts';

const ROUND_MS = 1000;

const reply =
  (tookMs, { waitedMs = 0, isBusy = false, answered = 1 } = {}) =>
  (latency) =>
    latency.onReply({ tookMs, waitedMs, isBusy }, answered);
const timeout = (tookMs) => (latency) => latency.onTimeout({ tookMs });

/** Plays rounds, each a list of replies and timeouts. `rises` has the result of each. */
function play(...rounds) {
  const latency = new FixedLatency();
  let now = 50_000;
  latency.advance(now, ROUND_MS);
  const rises = rounds.map((events) => {
    for (const event of events) event(latency);
    now += ROUND_MS;
    return latency.advance(now, ROUND_MS);
  });
  return { latency, now, rises };
}

const estimateAfter = (...rounds) => play(...rounds).latency.ms;

const CALM = [reply(100)];
const FAILED = [timeout(900)];

describe('the estimate rises', () => {
  test('after two rounds with the same time, and only that is reported', () => {
    const { latency, rises } = play(CALM, CALM, CALM, [reply(50)]);
    expect([latency.ms, rises]).toEqual([50, [false, true, false, false]]);
  });

  test.for([
    ['quicker replies', [reply(2), reply(100), reply(2)]],
    ['a wait of one round trip in the client', [reply(100, { waitedMs: 100 })]],
    ['a short timeout for each reply', [reply(100), timeout(50)]],
    [
      'fewer timeouts than merged requests',
      [reply(100, { answered: 3 }), timeout(50), timeout(50)],
    ],
  ])('to the slowest reply despite %s', ([, round]) => {
    expect(estimateAfter(round, round)).toBe(100);
  });

  test.for([
    [0.5, 0.5],
    [100, 101],
    [101, 100],
  ])('after rounds of %d and %d ms', ([first, second]) => {
    expect(estimateAfter([reply(first)], [reply(second)])).toBe(second);
  });
});

test.for([
  ['another time', [reply(150)]],
  ['a busy server', [reply(100, { isBusy: true }), reply(100)]],
  ['a backlog in the client', [reply(100, { waitedMs: 150 }), reply(100)]],
  ['more timeouts than replies', [reply(100), timeout(50), timeout(50)]],
  ['a timeout that is as slow as the replies', [timeout(100), timeout(50), reply(100), reply(100)]],
  ['no samples', []],
])('the estimate does not rise if either round has %s', ([, round]) => {
  expect([estimateAfter(round, CALM), estimateAfter(CALM, round)]).toEqual([0, 0]);
});

test.for([
  ['falls to a lower time, even of a busy server', [[reply(40, { isBusy: true })]], 40],
  ['survives a slower round', [[reply(300)]], 100],
  ['survives idle rounds', [[], [], []], 100],
  ['survives failed rounds that are not consecutive', [FAILED, CALM, FAILED, CALM, FAILED], 100],
  ['is dropped after consecutive failed rounds', [FAILED, FAILED], 0],
  ['is learned again after that', [FAILED, FAILED, FAILED, CALM, CALM], 100],
])('an estimate %s', ([, rounds, expected]) => {
  expect(estimateAfter(CALM, CALM, ...rounds)).toBe(expected);
});

test.for([
  ['the given minimum', { minRoundMs: 500, tookMs: 40, roundMs: 500 }],
  ['the estimate', { minRoundMs: 1, tookMs: 40, roundMs: 100 }],
  ['its slowest reply', { minRoundMs: 1, tookMs: 102, roundMs: 102 }],
])('a round lasts at least as long as %s', ([, { minRoundMs, tookMs, roundMs }]) => {
  const { latency, now } = play(CALM, CALM);
  reply(tookMs)(latency);
  latency.advance(now + roundMs - 1, minRoundMs);
  expect(latency.ms).toBe(100);
  latency.advance(now + roundMs, minRoundMs);
  expect(latency.ms).toBe(tookMs);
});

test('the first round begins with the first sample', () => {
  const latency = new FixedLatency();
  const rises = [0, 1, 2].map((rounds) => {
    reply(100)(latency);
    return latency.advance(50_000 + rounds * ROUND_MS, ROUND_MS);
  });
  expect(rises).toEqual([false, false, true]);
});
