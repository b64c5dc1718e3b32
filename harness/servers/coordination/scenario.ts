/**
 * # Scenarios of a coordination campaign
 *
 * `randomScenario` draws one of three kinds: *lock* clients use locks and watches; *session* clients send rounds of
 * commands, with a *focus* on one feature; or in a *long* scenario, the leader changes several times. The clients are
 * those of `campaign store`, but the operator has no tasks. Times are in milliseconds.
 */
import type { Fault, FaultKind } from '../../programs/scenario.ts';
import type { Random } from '../../simulator/random.ts';
import { randomLimits, type SmallLimits } from '../../simulator/smallLimits.ts';
import { randomAimedFaults } from '../cluster/aimedFaults.ts';
import { DEPLOYMENTS, serverNames } from '../cluster/deployments.ts';
import { limitsIn, scopesOf } from '../cluster/limits.ts';
import { OUTAGE_MS, SMALL_CHANGES_BYTES } from '../cluster/locks/calls.ts';
import { LOCK_FAULTS, withLockClients } from '../cluster/locks/workload.ts';
import { canLiveLong, TERM_MS, TERMS, withLongLives } from '../cluster/longLife.ts';
import { nextId, type ServerScenario } from '../cluster/scenario.ts';
import type { SessionSetup } from '../cluster/sessions/actions.ts';
import { FOCUSES, type Focus } from '../cluster/sessions/randomActions.ts';
import { ROUND_MS, withSessions } from '../cluster/sessions/workload.ts';

export const SERVERS = serverNames(3);

/** By this time, the servers have a leader and have enabled all request types. */
const START_MS = 300;

const ROUND_TIMES = Array.from({ length: 6 }, (_, round) => START_MS + round * ROUND_MS);

/** The limits that all scenarios may lower. No checker here allows for a full store. */
const COMMON_LIMITS = limitsIn(scopesOf(DEPLOYMENTS.store)).filter(
  ({ name }) => name !== 'storeBytes',
);

/** These limits are lowered more often, because the commands in focus reach them. */
const LIMITS_IN_FOCUS: Partial<Record<Focus, RegExp>> = {
  transaction: /^transaction/,
  commands: /^(?:group|merged|cachedBytes)/,
  list: /^(?:listed|cursor)/,
  listen: /^(?:resp(?:InFlight|Expected|Library)|backlog|unsent|change|range|forgotten|catchUpMs)/,
};

/** These split lists and commits into pages, and make caches read long values or list again. */
const PAGE_LIMITS = COMMON_LIMITS.filter(({ name }) => /^(?:change|range)/.test(name));

const REJECTING_LIMITS = limitsIn(['rejections']);

export function randomScenario(
  random: Random,
  kinds = LOCK_FAULTS,
  hosts?: number,
): ServerScenario {
  if (canLiveLong(kinds) && random.happens(0.06)) return randomLongScenario(random, kinds);
  if (random.happens(0.4)) return randomSessionScenario(random, kinds, hosts);
  return randomLockScenario(random, kinds);
}

interface Setup {
  readonly servers: number;
  readonly login: SessionSetup['login'];
  readonly data: boolean;
  readonly limits: SmallLimits;
}

export const emptyScenario = (
  { login, ...setup }: Setup,
  latency: number,
  healsAt: number,
): ServerScenario => ({
  latency,
  healsAt,
  faults: [],
  calls: [],
  setup: {
    ...setup,
    tls: login === 'users',
    trace: false,
    option: '',
    sessions: { login, respTls: false },
  },
});

const randomLatency = (random: Random): number => random.pick([1, 2, 5]);

function randomLockSetup(random: Random): Setup {
  // Deadlines are checked only if no limit slows the servers.
  const limits = random.happens(0.4)
    ? {
        ...(random.happens(0.6) && randomLimits(random, COMMON_LIMITS)),
        ...randomLimits(random, PAGE_LIMITS, 0.5),
      }
    : random.pick<SmallLimits>([{}, { changesBytes: 400 }, { changesBytes: SMALL_CHANGES_BYTES }]);
  const login = random.happens(0.4) ? 'users' : 'none';
  return { servers: SERVERS.length, login, data: random.happens(0.3), limits };
}

function withAimedFaults(
  random: Random,
  base: ServerScenario,
  kinds: readonly FaultKind[],
  count: number,
  until: number,
): ServerScenario {
  const aimed = randomAimedFaults(random, DEPLOYMENTS.store, base, {
    kinds,
    from: START_MS,
    until,
    count,
  });
  return { ...base, faults: [...base.faults, ...aimed] };
}

export function randomLockScenario(random: Random, kinds = LOCK_FAULTS): ServerScenario {
  const span = random.pick([150, 400, 400, 1_000]);
  // A few behaviours outlast the timeouts of polls and ticks.
  const healsAt = START_MS + span + (random.happens(0.08) ? 3_000 : 50);
  const base = {
    ...emptyScenario(randomLockSetup(random), randomLatency(random), healsAt),
    ...(random.happens(0.3) && { applicationSeed: random.below(2 ** 31) }),
  };
  const hasOutage = kinds.includes('partition') && random.happens(0.04);
  // Deadlines are checked only while the servers have had no fault.
  const serverShare = random.pick([0, 0, 0.5, 1]);
  const workload = { starts: [START_MS], span, kinds: hasOutage ? [] : kinds, serverShare };
  const scenario = withLockClients(random, base, workload);
  if (hasOutage) return withOutage(random, scenario, span);
  if (serverShare === 0) return scenario;
  const times = random.happens(0.15) ? ROUND_TIMES.filter((at) => at < scenario.healsAt) : [];
  const mixed = times.length > 0 ? withSessions(random, scenario, { kinds: [], times }) : scenario;
  return withAimedFaults(random, mixed, kinds, 1 + random.below(3), START_MS + span);
}

/** Cuts a server off from the other servers, and sometimes from the clients too. */
function withOutage(random: Random, base: ServerScenario, span: number): ServerScenario {
  const program = random.pick(SERVERS.slice(0, 2));
  const at = START_MS + 150 + random.below(span / 5);
  const fault: Fault = { kind: 'partition', program, at, for: OUTAGE_MS, by: 0 };
  const others = SERVERS.filter((peer) => peer !== program);
  const faults = random.happens(0.3) ? [fault] : others.map((peer) => ({ ...fault, peer }));
  return { ...base, faults, healsAt: at + OUTAGE_MS };
}

function randomLongScenario(random: Random, kinds: readonly FaultKind[]): ServerScenario {
  const base = withLongLives(
    random,
    emptyScenario(randomLockSetup(random), randomLatency(random), 0),
    kinds,
  );
  const workload = { starts: TERMS, span: TERM_MS, kinds: [], serverShare: 0, isLongLived: true };
  const scenario = withLockClients(random, base, workload);
  return random.happens(0.3)
    ? withSessions(random, scenario, { kinds: [], times: TERMS, repeats: true })
    : scenario;
}

export function randomSessionScenario(
  random: Random,
  kinds = LOCK_FAULTS,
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
  const until = START_MS + ROUND_TIMES.length * ROUND_MS;
  const base = emptyScenario({ servers, login, data, limits }, randomLatency(random), until);
  const calm = withSessions(random, base, { kinds: [], times: ROUND_TIMES, focus });
  const count = random.pick(servers > 1 ? [0, 1, 2, 3] : [0, 0, 0, 2]);
  const faults = [...withAimedFaults(random, calm, kinds, count, until).faults];
  const restarts = data && kinds.includes('crash') ? random.below(4) : 0;
  for (let restart = 0; restart < restarts; restart++) {
    const at = START_MS + random.below(until - START_MS - ROUND_MS);
    faults.push({ kind: 'crash', program: 'server1', for: 30, by: 0, at });
  }
  const fewRoundsMs = (): number => random.pick([1, 2, 4]) * ROUND_MS;
  // A follower that falls behind still has its Redis clients, and then needs the state of another.
  const mayLag = servers > 1 && kinds.includes('cut');
  if (mayLag && random.happens('catchUpMs' in limits ? 0.8 : 0.3)) {
    const at = START_MS + ROUND_MS / 2;
    for (const program of SERVERS.slice(0, -1))
      faults.push({ kind: 'cut', program, peer: 'server3', by: 0, at, for: fewRoundsMs() });
  }
  const mayConnectLate = servers > 1 && kinds.includes('partition');
  if (mayConnectLate && random.happens(0.6)) {
    const absentMs = START_MS + fewRoundsMs();
    faults.push({ kind: 'partition', program: 'server3', at: 0, by: 0, for: absentMs });
  }
  return withStranger(random, { ...calm, faults });
}

/** Sometimes adds a *stranger*, a client that sends malformed input. */
function withStranger(random: Random, base: ServerScenario): ServerScenario {
  // The model of sessions does not know what a stranger uses of these limits.
  const { logins, respHeldBytes } = base.setup.limits ?? {};
  if (logins || respHeldBytes || !random.happens(0.5)) return base;
  const firstId = nextId(base.calls);
  const visits = ROUND_TIMES.map(
    (at, index) => ({ client: 'stranger', at, op: 'probe', id: firstId + index }) as const,
  );
  return { ...base, calls: [...base.calls, ...visits] };
}
