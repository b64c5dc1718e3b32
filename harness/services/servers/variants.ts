/** # Variants of a scenario: with small limits, with aimed faults, or calm. Times are in milliseconds. */
import type { Random } from '../../simulation/random.ts';
import type { SmallLimits } from '../../simulation/smallLimits.ts';
import { randomAimedFaults } from './aimedFaults.ts';
import { KEYS, OPERATOR, type ServiceDeployment } from './deployments.ts';
import { limitsIn, randomServerLimits, scopesOf } from './limits.ts';
import { canLoseReplies, withLostReplies } from './lostReplies.ts';
import { BUSY_CLIENTS, CALM_FROM_MS } from './pauseCheck.ts';
import {
  EPISODE_MS,
  randomScenario,
  type ServerScenario,
  type ServerScenarioOptions,
} from './scenario.ts';
import type { ScheduledCall } from './scheduledCall.ts';
import { randomTuning } from './serverOptions.ts';
import { canHaveSessions, randomSessionScenario } from './sessionScenario.ts';

/** Lengths on both sides of the small limits. */
const VALUE_BYTES = [100, 200, 201, 600, 601, 1_000, 3_000];
const MAX_FITTING_BYTES = 601;

const BURST_CLIENTS = ['library2', 'relayed2', 'redis1', 'redis2', 'redis3'];
const BURST_DEPTH = 4;

/** Aimed faults come in one episode of each such period, so that the service has to recover in between. */
const AIM_INTERVAL_MS = 90_000;

/** In a calm scenario, each busy client writes at this interval, so that no pause goes unnoticed. */
const STEADY_GAP_MS = 250;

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
  const hasSessions = canHaveSessions(served, options) && random.happens(0.4);
  const base = (hasSessions ? randomSessionScenario : randomScenario)(random, served, options);
  if (plannedTasks(served, options).length > 0 && random.happens(0.15))
    return randomCalmScenario(random, served, options);
  const isSmall = random.happens(0.8);
  // Random faults often stop the service, and then there are few events to aim at.
  const isOnlyAimed = random.happens(0.4);
  const faults = base.faults.filter(
    ({ kind, fromStart }) => !isOnlyAimed || fromStart || kind === 'jump' || kind === 'drift',
  );
  for (let from = 0; from < duration; from += AIM_INTERVAL_MS) {
    const until = Math.min(duration, from + EPISODE_MS);
    const count = Math.ceil((until - from) / (isOnlyAimed ? 750 : 2_000));
    faults.push(...randomAimedFaults(random, served, base, { kinds, from, until, count }));
  }
  const limits = isSmall
    ? { ...randomServerLimits(random, limitsIn(scopesOf(served, earlier))) }
    : {};
  // The model of sessions has no budget.
  if (hasSessions) delete limits['storeBytes'];
  const tuning = earlier === undefined && random.happens(0.3) && randomTuning(random, served);
  const variant = {
    ...base,
    faults,
    calls:
      isSmall && !hasSessions
        ? withBurst(random, served, base).map((call) => withLongValue(random, call, limits))
        : base.calls,
    setup: {
      ...base.setup,
      // Small limits slow each of the round trips that a change of members takes, one for each operation of the window.
      ...(isSmall && base.setup.option === 'window=256' && { option: 'window=32' }),
      limits,
      cutsPower: kinds.includes('powerCut'),
      ...(tuning && { tuning }),
    },
  };
  const losesReplies = isSmall && !hasSessions && canLoseReplies(served, options);
  return losesReplies && random.happens(0.4) ? withLostReplies(random, variant) : variant;
}

/** Buffers fill only when several clients send pipelines at the same moment. */
function withBurst(
  random: Random,
  { operations }: ServiceDeployment,
  { calls, healsAt }: ServerScenario,
): readonly ScheduledCall[] {
  const at = random.below(Math.min(healsAt, EPISODE_MS));
  let id = lastId(calls);
  const burst = (operations.length > 0 ? BURST_CLIENTS : []).flatMap((client) =>
    Array.from({ length: BURST_DEPTH }, (_, index) => {
      const op = random.pick(['set', 'set', 'get', 'delete'] as const);
      return { client, at, op, key: random.pick(KEYS), id: ++id, together: index > 0 };
    }),
  );
  return [...calls, ...burst].sort((a, b) => a.at - b.at);
}

const lastId = (calls: readonly ScheduledCall[]): number =>
  calls.reduce((max, { id }) => Math.max(max, id), 0);

/** A value either fits into a small store beside all others, or never. So the checker knows which writes may fail. */
function withLongValue(
  random: Random,
  call: ScheduledCall,
  { storeBytes }: SmallLimits,
): ScheduledCall {
  if (call.bytes === undefined && !(call.op === 'set' && random.happens(0.4))) return call;
  const bytes = random.pick(VALUE_BYTES);
  if (storeBytes === undefined || bytes <= MAX_FITTING_BYTES) return { ...call, bytes };
  const mayFail =
    call.op === 'set' && call.client !== 'shell' && call.at < EPISODE_MS && random.happens(0.5);
  return { ...call, bytes: mayFail ? storeBytes : MAX_FITTING_BYTES };
}

/** A scenario with one planned change and no fault. */
function randomCalmScenario(
  random: Random,
  served: ServiceDeployment,
  options: ServerScenarioOptions,
): ServerScenario {
  const tasks = [random.pick(plannedTasks(served, options))];
  const base = randomScenario(random, served, { ...options, tasks, kinds: [] });
  // A long value takes many round trips.
  const calls = base.calls.map(({ bytes: _, ...call }) =>
    call.client === OPERATOR ? { ...call, at: CALM_FROM_MS + random.below(STEADY_GAP_MS) } : call,
  );
  let id = lastId(calls);
  const watchers = [...new Set(calls.flatMap(({ op, client }) => (op === 'watch' ? client : [])))];
  for (let at = 0; at < Math.min(options.duration, EPISODE_MS); at += STEADY_GAP_MS) {
    for (const client of Object.keys(BUSY_CLIENTS))
      calls.push({ client, at, op: 'set', key: random.pick(KEYS), id: ++id });
    if (watchers.length > 0)
      calls.push({ client: random.pick(watchers), at, op: 'watch', id: ++id });
  }
  return {
    ...base,
    calls: calls.sort((a, b) => a.at - b.at),
    setup: { ...base.setup, data: true, limits: {}, calm: true },
  };
}
