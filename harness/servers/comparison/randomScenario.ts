/**
 * # Generates the scenarios of a comparison
 *
 * Each load has only a few kinds of call or all of them (swarm testing), since a slow kind would hide the others.
 */
import type { Random } from '../../simulator/random.ts';
import { bytesOf, callsOf, STORED_KEYS } from './calls.ts';
import {
  CLIENTS,
  type ComparisonScenario,
  type Load,
  OPERATIONS,
  roundTripMs,
  routeOf,
  type Setup,
} from './scenario.ts';

export interface ScenarioOptions extends Pick<Setup, 'earlier' | 'later'> {
  readonly servers?: number | undefined;
  readonly isMixed: boolean;
}

const ROUNDS = 4;
const LAN_MS = 0.25;
const FAR_MS = [10, 25, 40, 75];

/** The length of a round with tight timeouts. */
const TIGHT_ROUND_TRIPS = 20;

/** Below this, the granularity of timers would decide whether a call meets a tight timeout. */
const MIN_TIGHT_ROUND_TRIP_MS = 20;

/** A lock's time to live leaves its renewals at least this many round trips. */
const MIN_TTL_ROUND_TRIPS = 12;
const LONG_TTL_MS = 10_000;

/** A load occupies the leader's link for at most this share of a lock's time to live. Beyond it, luck keeps a lock. */
const MAX_TRANSFER_SHARE = 1 / 8;

export function randomScenario(random: Random, options: ScenarioOptions): ComparisonScenario {
  const setup = randomSetup(random, options);
  const rounds = Array.from({ length: ROUNDS }, (_, index) =>
    randomRound(random, setup, index + 1),
  );
  const locks = random.happens(0.4) ? [randomHolder(random, setup)] : [];
  const calls = [...locks, ...rounds.flat(), ...randomTightRound(random, setup, ROUNDS + 1)];
  return { latency: 1, healsAt: 0, faults: [], setup, calls };
}

/** Steady calls with a timeout of a few round trips, beside health checks that often miss a shorter one. */
function randomTightRound(random: Random, setup: Setup, round: number): readonly Load[] {
  const roundTrip = roundTripMs(setup);
  // Timeouts are the clients' business, so both runs would have the same code for them.
  if (setup.upgraded === 'servers' || roundTrip < MIN_TIGHT_ROUND_TRIP_MS) return [];
  const client = random.pick(['library1', 'library2'] as const);
  const arrivals = (perRoundTrip: number, timeoutRoundTrips: number): Load => ({
    ...randomLoad(random, setup, client, round),
    pattern: { type: 'arrivals', gapMs: roundTrip / perRoundTrip },
    count: Math.ceil(perRoundTrip * TIGHT_ROUND_TRIPS),
    operations: ['get', 'set'],
    longShare: 0,
    restrictedShare: 0,
    timeoutMs: timeoutRoundTrips * roundTrip,
  });
  return [
    arrivals(random.pick([4, 8]), random.pick([3.3, 3.5, 4])),
    arrivals(random.pick([0.3, 0.7]), random.pick([1.1, 1.3])),
  ];
}

/** Takes locks before all other rounds, so that their renewals compete with every load. */
const randomHolder = (random: Random, setup: Setup): Load => ({
  ...randomLoad(random, setup, random.pick(['library1', 'library2']), 0),
  pattern: { type: 'burst' },
  count: random.pick([1, 10, 50, 200]),
  operations: ['hold'],
  longShare: 0,
});

function randomSetup(random: Random, options: ScenarioOptions): Setup {
  const { earlier, later, isMixed, servers = random.pick([3, 3, 3, 5]) } = options;
  const farMs = random.pick(FAR_MS);
  const distances = random.pick([
    { clientMs: LAN_MS, serverMs: LAN_MS },
    { clientMs: farMs, serverMs: LAN_MS },
    { clientMs: LAN_MS, serverMs: farMs },
    { clientMs: farMs, serverMs: farMs },
  ]);
  const delays = { ...distances, flushMs: random.pick([1, 3, 10]) };
  const hasUsers = random.happens(0.4);
  const shortTtlMs = Math.max(1_000, Math.ceil(MIN_TTL_ROUND_TRIPS * roundTripMs(delays)));
  return {
    earlier,
    later,
    upgraded: isMixed ? random.pick(['all', 'all', 'all', 'clients', 'servers']) : 'all',
    servers,
    tls: hasUsers || random.happens(0.2),
    hasUsers,
    ...delays,
    megabits: random.happens(0.25) ? random.pick([20, 100, 1_000]) : undefined,
    redisAt: random.pick(['leader', 'follower']),
    lockTtlMs: random.happens(0.5) ? shortTtlMs : LONG_TTL_MS,
  };
}

/** Most loads of a round share a client, where they can delay each other. */
function randomRound(random: Random, setup: Setup, round: number): readonly Load[] {
  const shared = random.pick(CLIENTS);
  return Array.from({ length: random.pick([1, 2, 2, 3]) }, () => {
    const client = random.happens(0.75) ? shared : random.pick(CLIENTS);
    return withLimitedData(random, setup, randomLoad(random, setup, client, round));
  });
}

function randomLoad(random: Random, setup: Setup, client: Load['client'], round: number): Load {
  const roundTrip = roundTripMs(setup);
  const possible = OPERATIONS[routeOf({ client })];
  const few = Array.from({ length: random.pick([1, 1, 2, 4]) }, () => random.pick(possible));
  return {
    client,
    seed: random.below(1_000_000),
    round,
    delayMs: random.pick([0, 0, 0.25, 1.5]) * roundTrip,
    ...randomPattern(random, roundTrip),
    operations: random.pick([few, few, [...few, 'get', 'set'], [...possible]]),
    longShare: random.pick([0, 0, 0.03, 0.3, 1]),
    longBytes: random.pick([5_000, 40_000, 300_000, 1_200_000]),
    restrictedShare: setup.hasUsers ? random.pick([0, 0.02, 0.3]) : 0,
    width: random.pick([2, 5, 30, 300]),
    connections: random.pick([1, 4, 12, 100]),
  };
}

function randomPattern(random: Random, roundTrip: number): Pick<Load, 'pattern' | 'count'> {
  const type = random.pick(['burst', 'burst', 'workers', 'arrivals'] as const);
  if (type === 'burst') return { pattern: { type }, count: random.pick([1, 20, 100, 300, 800]) };
  if (type === 'arrivals') {
    const perRoundTrip = random.pick([0.5, 4, 20]);
    const count = perRoundTrip * random.pick([6, 16]);
    return { pattern: { type, gapMs: roundTrip / perRoundTrip }, count };
  }
  const workers = random.pick([1, 8, 50]);
  return { pattern: { type, workers }, count: workers * random.pick([4, 8]) };
}

/** Halves the calls, and then the values, until their data fits a budget, which is large only rarely because bytes cost real time. */
function withLimitedData(random: Random, setup: Setup, load: Load): Load {
  const { megabits, servers, lockTtlMs } = setup;
  const bytesPerMs = ((megabits ?? Number.POSITIVE_INFINITY) * 1_000) / 8;
  const budget = Math.min(
    random.pick([1, 1, 4, 4, 4, 4, 12, 48]) * 1_000_000,
    (bytesPerMs * lockTtlMs * MAX_TRANSFER_SHARE) / (servers - 1),
  );
  let limited = load;
  const isTooLarge = (): boolean => bytesOf(callsOf(limited)) > budget;
  while (limited.count > 1 && isTooLarge())
    limited = { ...limited, count: Math.ceil(limited.count / 2) };
  while (limited.longBytes > budget / STORED_KEYS && isTooLarge())
    limited = { ...limited, longBytes: Math.ceil(limited.longBytes / 2) };
  return limited;
}
