/** # Variants of a scenario: with small limits, with aimed faults, or calm. Times are in milliseconds. */
import type { Random } from '../../simulation/random.ts';
import { randomAimedFaults } from './aimedFaults.ts';
import { KEYS, OPERATOR, type ServiceDeployment } from './deployments.ts';
import { limitsOf, randomLimits } from './limits.ts';
import { CALM_FROM_MS } from './pauseCheck.ts';
import {
  EPISODE_MS,
  randomScenario,
  type ServerScenario,
  type ServerScenarioOptions,
} from './scenario.ts';
import type { ScheduledCall } from './scheduledCall.ts';

/** Lengths on both sides of the small limits. */
const VALUE_BYTES = [100, 200, 201, 600, 601, 1_000, 3_000];

/** Aimed faults come in one episode of each such period, so that the service has to recover in between. */
const AIM_INTERVAL_MS = 90_000;

/** In a calm scenario, each of these clients writes at this interval, so that no pause goes unnoticed. */
const [STEADY_CLIENTS, STEADY_GAP_MS] = [['library2', 'relayed2', 'redis3'], 250];

/** The changes that must not interrupt the service, among the tasks that the options allow. */
export const plannedTasks = (
  served: ServiceDeployment,
  { tasks = served.tasks, servers = 3, earlier, duration }: ServerScenarioOptions,
) =>
  servers < 3 || earlier !== undefined || duration <= CALM_FROM_MS
    ? []
    : tasks.filter((task) => task === 'restart' || task === 'replace');

export function randomVariant(
  random: Random,
  served: ServiceDeployment,
  options: ServerScenarioOptions,
): ServerScenario {
  const { kinds, duration, earlier } = options;
  const base = randomScenario(random, served, options);
  if (plannedTasks(served, options).length > 0 && random.happens(0.15))
    return randomCalmScenario(random, served, options);
  const isSmall = random.happens(0.7);
  // Random faults often stop the service, and then there are few events to aim at.
  const isOnlyAimed = random.happens(0.4);
  const faults = base.faults.filter(
    ({ kind, fromStart }) => !isOnlyAimed || fromStart || kind === 'jump' || kind === 'drift',
  );
  for (let from = 0; from < duration; from += AIM_INTERVAL_MS) {
    const until = Math.min(duration, from + EPISODE_MS);
    const count = Math.ceil((until - from) / (isOnlyAimed ? 600 : 2_000));
    faults.push(...randomAimedFaults(random, served, base, { kinds, from, until, count }));
  }
  const withLongValue = (call: ScheduledCall): ScheduledCall =>
    call.bytes !== undefined || (call.op === 'set' && random.happens(0.4))
      ? { ...call, bytes: random.pick(VALUE_BYTES) }
      : call;
  return {
    ...{ ...base, faults, calls: isSmall ? base.calls.map(withLongValue) : base.calls },
    setup: {
      ...base.setup,
      limits: isSmall ? randomLimits(random, limitsOf(served, earlier)) : {},
      cutsPower: kinds.includes('powerCut'),
    },
  };
}

/** A scenario with one planned change and no fault. */
function randomCalmScenario(
  random: Random,
  served: ServiceDeployment,
  options: ServerScenarioOptions,
): ServerScenario {
  const tasks = [random.pick(plannedTasks(served, options))];
  const base = randomScenario(random, served, { ...options, tasks, kinds: [] });
  const calls = base.calls.map((call) =>
    call.client === OPERATOR ? { ...call, at: CALM_FROM_MS + random.below(STEADY_GAP_MS) } : call,
  );
  let id = calls.reduce((max, call) => Math.max(max, call.id), 0);
  const watchers = [...new Set(calls.flatMap(({ op, client }) => (op === 'watch' ? client : [])))];
  for (let at = 0; at < Math.min(options.duration, EPISODE_MS); at += STEADY_GAP_MS) {
    for (const client of STEADY_CLIENTS)
      calls.push({ client, at, op: 'set', key: random.pick(KEYS), id: ++id });
    if (watchers.length > 0)
      calls.push({ client: random.pick(watchers), at, op: 'watch', id: ++id });
  }
  return {
    ...{ ...base, calls: calls.sort((a, b) => a.at - b.at) },
    setup: { ...base.setup, data: true, limits: {}, calm: true },
  };
}
