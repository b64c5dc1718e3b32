/** # The timed part of a store scenario: times to live, watches, locks and clock faults. Times are in milliseconds. */
import type { Fault, FaultKind } from '../../programs/scenario.ts';
import type { Random } from '../../simulator/random.ts';
import { KEYS, TTL_KEYS } from './deployments.ts';
import type { ScheduledCall } from './scheduledCall.ts';

const WATCHERS = ['library1', 'relayed1'];
const HOLDERS = ['library2', 'relayed2'];

/** A holder relies on 90 % of its time to live, so locks are safe only while servers' clocks gain less than this. */
const MAX_LOCK_DRIFT_PERCENT = 10;

export interface Episode {
  readonly servers: readonly string[];
  readonly kinds: readonly FaultKind[];
  readonly start: number;
  readonly length: number;
}

/** How much faster than real time the fastest clock runs, and how much slower the slowest: factors of at least 1. */
export function clockRates(faults: readonly Fault[]): { fastest: number; slowest: number } {
  const rates = faults.flatMap(({ kind, by }) => (kind === 'drift' ? [1 + by / 100] : []));
  return { fastest: Math.max(1, ...rates), slowest: 1 / Math.min(1, ...rates) };
}

/** Returns the timed calls of an episode, and appends related faults to `faults`. */
export function randomTimedCalls(
  random: Random,
  { servers, kinds, start, length }: Episode,
  faults: Fault[],
): readonly Omit<ScheduledCall, 'id'>[] {
  const calls: Omit<ScheduledCall, 'id'>[] = [];
  const randomTime = (): number => start + 1 + random.below(length);
  const addFault = (
    kind: FaultKind,
    program: string,
    at: number,
    duration: number,
    by = 0,
  ): void => {
    const until = Math.min(at + duration, start + length);
    if (kinds.includes(kind) && at <= until)
      faults.push({ kind, program, at, for: until - at, by });
  };
  for (const server of random.happens(0.8) ? servers : [])
    addFault('jump', server, randomTime(), 0, random.pick([-5_000, 5_000, 60_000]));
  // The first server leads at first, and hands over while timers run.
  if (random.happens(0.5))
    addFault('stop', servers[0] ?? '', start + 200 + random.below(length / 2), 100);
  if (random.happens(0.3))
    addFault('pause', random.pick(servers), randomTime(), random.pick([300, 2_500]));
  for (const client of WATCHERS) {
    if (start === 0) calls.push({ client, at: 0, op: 'watch' });
    if (random.happens(0.5)) addFault('partition', client, randomTime(), 1_000);
    if (random.happens(0.5)) addFault('reset', client, randomTime(), 0);
  }

  // Some key has a timer nearly all the time.
  const [longLivedKey = '', ...otherKeys] = TTL_KEYS;
  const ttl = random.pick([4_000, 5_000]);
  calls.push({ client: 'library1', at: start + 100, op: 'set', key: longLivedKey, ttl });
  for (let count = 0; count < length / 700; count++) {
    const op = random.pick(['set', 'set', 'set', 'set', 'expire', 'persist', 'ttl'] as const);
    calls.push({
      client: random.pick([...WATCHERS, ...HOLDERS, 'redis1', 'redis2']),
      at: randomTime(),
      op,
      key: random.pick(random.happens(0.7) ? otherKeys : KEYS),
      ...((op === 'set' || op === 'expire') && {
        ttl: random.pick([1, 200, 200, 600, 2_000, 20_000]),
      }),
    });
  }
  calls.push({ client: random.pick(HOLDERS), at: randomTime(), op: 'tick' });

  const isSafe = clockRates(faults).fastest < 1 + MAX_LOCK_DRIFT_PERCENT / 100;
  for (const client of isSafe ? [...HOLDERS, ...HOLDERS] : []) {
    const at = randomTime();
    const ttl = random.pick([400, 1_000]);
    calls.push({ client, at, op: 'lock', ttl });
    if (random.happens(0.4)) addFault('pause', client, at + random.below(ttl), 2 * ttl);
  }
  // Requests at random times seldom overlap, so the first one gets two competitors.
  const first = calls.find(({ op }) => op === 'lock');
  if (first) calls.push(...HOLDERS.map((client) => ({ ...first, client })));
  return calls;
}

/** After the last fault each watcher must catch up. */
export const lastCalls = (at: number): readonly Omit<ScheduledCall, 'id'>[] =>
  WATCHERS.map((client) => ({ client, at, op: 'watch' }));
