/** # Short scenarios of users, Redis transactions and subscriptions, with the clients and the checker of `campaign store` */
import type { Random } from '../../simulation/random.ts';
import { randomLimits } from '../../simulation/smallLimits.ts';
import { randomAimedFaults } from '../servers/aimedFaults.ts';
import { DEPLOYMENTS } from '../servers/deployments.ts';
import { limitsIn } from '../servers/limits.ts';
import type { ServerScenario } from '../servers/scenario.ts';
import { ROUND_MS, Rounds } from '../servers/sessionScenario.ts';
import { FOCUSES, type Focus } from '../servers/sessions/randomActions.ts';
import { SERVERS } from './deployment.ts';
import { COMMON_LIMITS, START_MS, USED_FAULTS } from './scenario.ts';

const ROUNDS = 6;

/** These limits are lowered more often, because the commands in focus reach them. */
const LIMITS_IN_FOCUS: Partial<Record<Focus, RegExp>> = {
  transaction: /^transaction/,
  commands: /^(?:group|merged|slowRequests|cachedBytes)/,
  list: /^(?:listed|cursor)/,
  listen: /^(?:resp(?:InFlight|Expected|Library)|backlog|unsent|change|range|forgotten|catchUpMs)/,
};

const REJECTING_LIMITS = limitsIn(['rejections']);

export function randomSessionScenario(
  random: Random,
  kinds = USED_FAULTS,
  hosts?: number,
): ServerScenario {
  const focus = random.pick(FOCUSES);
  // One server takes far less time, but answers so soon that no command is still waiting after a login.
  const servers = hosts ?? (focus === 'switch' || random.happens(0.25) ? SERVERS.length : 1);
  const login =
    focus === 'switch' || random.happens(0.65)
      ? 'users'
      : random.pick(['password', 'none'] as const);
  const data = random.happens(0.2);
  const inFocus = [...COMMON_LIMITS, ...REJECTING_LIMITS].filter(({ name }) =>
    LIMITS_IN_FOCUS[focus]?.test(name),
  );
  const limits = random.happens(0.75)
    ? {
        ...randomLimits(random, COMMON_LIMITS, random.pick([0.1, 0.3])),
        ...randomLimits(random, REJECTING_LIMITS, 0.25),
        ...randomLimits(random, inFocus, 0.35),
        ...(data && randomLimits(random, limitsIn(['disk']), 0.6)),
      }
    : {};
  const hasSlowReaders = 'backlog' in limits || 'unsentBytes' in limits;
  const rounds = new Rounds(random, login, servers, { focus, hasSlowReaders });
  const until = START_MS + ROUNDS * ROUND_MS;
  for (let at = START_MS; at < until; at += ROUND_MS) rounds.add(at);
  const calm: ServerScenario = {
    latency: random.pick([1, 2, 5]),
    healsAt: until,
    faults: [],
    calls: rounds.calls.sort((a, b) => a.at - b.at),
    setup: {
      servers,
      tls: login === 'users',
      data,
      trace: false,
      option: '',
      limits,
      sessions: { login, respTls: false },
    },
  };
  const count = random.pick(servers > 1 ? [0, 1, 2, 3] : [0, 0, 0, 2]);
  const faults = randomAimedFaults(random, DEPLOYMENTS.store, calm, {
    kinds,
    from: START_MS,
    until,
    count,
  });
  const restarts = Array.from(
    { length: data && kinds.includes('crash') ? random.below(4) : 0 },
    () => ({
      ...({ kind: 'crash', program: 'server1', for: 30, by: 0 } as const),
      at: START_MS + random.below(until - START_MS - ROUND_MS),
    }),
  );
  // A follower that falls behind still has its Redis clients, and then needs the state of another.
  const lags =
    servers > 1 && kinds.includes('cut') && random.happens('catchUpMs' in limits ? 0.8 : 0.3);
  const cuts = (lags ? SERVERS.slice(0, -1) : []).map((program) => ({
    ...({ kind: 'cut', program, peer: 'server3', by: 0 } as const),
    at: START_MS + ROUND_MS / 2,
    for: random.pick([1, 2, 4]) * ROUND_MS,
  }));
  // Until all servers have been connected, a store without users serves only the requests of version 1.
  const isLate =
    servers > 1 && login !== 'users' && kinds.includes('partition') && random.happens(0.6);
  const absences = (isLate ? ['server3'] : []).map((program) => ({
    ...({ kind: 'partition', program, at: 0, by: 0 } as const),
    for: START_MS + random.pick([1, 2, 4]) * ROUND_MS,
  }));
  return { ...calm, faults: [...faults, ...restarts, ...cuts, ...absences] };
}
