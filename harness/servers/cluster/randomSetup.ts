/** # Varies the setup of a scenario: small limits with the calls that reach them, further options, and a login */
import type { Random } from '../../simulator/random.ts';
import type { SmallLimits } from '../../simulator/smallLimits.ts';
import { KEYS, type ServiceDeployment } from './deployments.ts';
import { limitsIn, randomServerLimits, scopesOf } from './limits.ts';
import { canLoseReplies, withLostReplies } from './lostReplies.ts';
import { EPISODE_MS, nextId, type ServerScenario, type ServerScenarioOptions } from './scenario.ts';
import type { ScheduledCall } from './scheduledCall.ts';
import { randomTuning } from './serverOptions.ts';
import type { SessionSetup } from './sessions/actions.ts';

export type ClientGroup = 'keys' | 'sessions' | 'locks';

/** Lengths on both sides of the small limits. */
const VALUE_BYTES = [100, 200, 201, 600, 601, 1_000, 3_000];
/** Each behaviour draws the share of writes that have such a length. */
const LONG_VALUE_SHARES = [0.1, 0.4, 0.4, 0.9];
const MAX_FITTING_BYTES = 601;

const BURST_CLIENTS = ['library2', 'relayed2', 'redis1', 'redis2', 'redis3'];
const BURST_DEPTH = 4;

export function withRandomSetup(
  random: Random,
  served: ServiceDeployment,
  base: ServerScenario,
  options: ServerScenarioOptions,
  groups: readonly ClientGroup[],
): ServerScenario {
  const { kinds } = options;
  const hasSmallLimits = random.happens(0.8);
  const limits = hasSmallLimits
    ? { ...randomServerLimits(random, limitsIn(scopesOf(served))) }
    : {};
  const setup = { ...base.setup, limits, cutsPower: kinds.includes('powerCut') };
  // Small limits slow each of the round trips that a change of members takes, one for each operation of the window.
  if (hasSmallLimits && setup.option === 'window=256') setup.option = 'window=32';
  if (random.happens(0.3)) setup.tuning = randomTuning(random, served);
  if (groups.includes('sessions') || groups.includes('locks')) {
    // The checks of these clients do not allow for a full store.
    delete limits['storeBytes'];
    setup.sessions = randomLogin(random);
    setup.tls ||= setup.sessions.login === 'users';
  }
  const longShare = random.pick(LONG_VALUE_SHARES);
  if (!hasSmallLimits || !groups.includes('keys')) return { ...base, setup };

  const calls = withBurst(random, served, base).map((call) =>
    withLongValue(random, call, limits, longShare),
  );
  const scenario = { ...base, setup, calls };
  const losesReplies = canLoseReplies(served, options) && random.happens(0.4);
  return losesReplies ? withLostReplies(random, scenario) : scenario;
}

function randomLogin(random: Random): SessionSetup {
  const login = random.happens(0.7) ? 'users' : random.pick(['password', 'none'] as const);
  return { login, respTls: random.happens(0.15) };
}

/** Buffers fill only when several clients send pipelines at the same moment. */
function withBurst(
  random: Random,
  { operations }: ServiceDeployment,
  { calls, healsAt }: ServerScenario,
): readonly ScheduledCall[] {
  const at = random.below(Math.min(healsAt, EPISODE_MS));
  let id = nextId(calls);
  const burst = (operations.length > 0 ? BURST_CLIENTS : []).flatMap((client) =>
    Array.from({ length: BURST_DEPTH }, (_, index) => {
      const op = random.pick(['set', 'set', 'get', 'delete'] as const);
      return { client, at, op, key: random.pick(KEYS), id: id++, together: index > 0 };
    }),
  );
  return [...calls, ...burst].sort((a, b) => a.at - b.at);
}

/** A value either fits into a small store beside all others, or never. So the checker knows which writes may fail. */
function withLongValue(
  random: Random,
  call: ScheduledCall,
  { storeBytes }: SmallLimits,
  share: number,
): ScheduledCall {
  if (call.bytes === undefined && !(call.op === 'set' && random.happens(share))) return call;
  const bytes = random.pick(VALUE_BYTES);
  if (storeBytes === undefined || bytes <= MAX_FITTING_BYTES) return { ...call, bytes };
  const mayFail =
    call.op === 'set' && call.client !== 'shell' && call.at < EPISODE_MS && random.happens(0.5);
  return { ...call, bytes: mayFail ? storeBytes : MAX_FITTING_BYTES };
}
