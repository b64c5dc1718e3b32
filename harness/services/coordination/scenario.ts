/**
 * # Scenarios of a coordination campaign
 *
 * A scenario is short and dense. It uses only some features and some kinds of fault (swarm testing), and each fault is
 * aimed at a call: it begins while the request or its reply is in flight, or when a lock or a key is due. Times are in
 * milliseconds.
 */
import { z } from 'zod';
import { ANY_SCENARIO, FAULTS, type Fault, type FaultKind } from '../../programs/scenario.ts';
import type { Random } from '../../simulation/random.ts';
import {
  type LimitChoice,
  randomLimits,
  type SmallLimits,
  smallLimits,
} from '../../simulation/smallLimits.ts';
import { DEPLOYMENTS } from '../servers/deployments.ts';
import { limitsIn, scopesOf } from '../servers/limits.ts';
import {
  ADMIN,
  AREAS,
  CLIENTS,
  IDLE_PREFIX,
  KEYS,
  LOCKS,
  OPERATIONS,
  SERVERS,
} from './deployment.ts';

const time = z.int().min(0).max(1e6);

const plannedCall = z.strictObject({
  client: z.string(),
  at: time,
  op: z.enum(OPERATIONS),
  key: z.string().max(100),
  /** Makes the value that it writes unique. */
  id: z.int().min(0),
  /** The value is padded to this length. */
  bytes: z.int().min(0).max(1e5).optional(),
  ttl: time.optional(),
  /** How long a lock is held, or how long a watcher takes for each change. */
  holdMs: time.optional(),
  /** When the client gives up the call. */
  timeout: time.optional(),
  user: z.string().optional(),
  /** A `grant` without it revokes the right, so that the user may write again. */
  access: z.enum(['none', 'read', 'write']).optional(),
});

export const scenario = z.strictObject({
  ...ANY_SCENARIO,
  calls: z.array(plannedCall).max(10_000),
  coordination: z.strictObject({
    hasUsers: z.boolean(),
    /** Without data, a server that has ended stays down. */
    hasData: z.boolean(),
    /** The clients that connect with `relay`. */
    relayed: z.array(z.string()),
    limits: smallLimits,
  }),
  /** The seed of a request sequence with which the state machine is also checked alone (B6). */
  applicationSeed: z.int().optional(),
});

export type PlannedCall = Readonly<z.infer<typeof plannedCall>>;
export type CoordinationScenario = Readonly<z.infer<typeof scenario>>;
type Draft = Omit<PlannedCall, 'id'>;

/** By this time, the servers have a leader and have enabled all request types. */
export const START_MS = 300;

/** This budget for changes has room for the keys of all changes in flight. */
export const SMALL_CHANGES_BYTES = 4_000;

const without = (choices: readonly LimitChoice[], names: readonly string[]) =>
  choices.filter(({ name }) => !names.includes(name));

/** The limits that all scenarios may lower. No checker here allows for a full store. */
export const COMMON_LIMITS = without(limitsIn(scopesOf(DEPLOYMENTS.store)), ['storeBytes']);

/** The history of a store has the pages of a listing, and its model knows only their default size. */
const LOCK_LIMITS = without(COMMON_LIMITS, ['rangeEntries', 'rangeBytes']);

/** A holder tolerates 10 % between its clock and the leader's. */
export const DRIFT_PERCENT = 4;

/** The length of a fault that clients must work around instead of waiting for its end. */
export const OUTAGE_MS = 12_000;

const LINK_FAULTS = ['cut', 'partition', 'delay', 'split', 'reset', 'halfOpen'] as const;
const CLIENT_FAULTS = [
  ...LINK_FAULTS,
  'pause',
  'pause',
  'crash',
  'crash',
  'drift',
  'jump',
] as const;
export const USED_FAULTS: readonly FaultKind[] = [...CLIENT_FAULTS, 'partition', 'stop', 'stop'];

const randomSetup = (random: Random, clients: readonly string[]) => ({
  hasUsers: random.happens(0.4),
  hasData: random.happens(0.1),
  relayed: clients.filter(() => random.happens(0.4)),
  // Deadlines are checked only if no limit slows the servers.
  limits: random.happens(0.25)
    ? randomLimits(random, LOCK_LIMITS)
    : random.pick<SmallLimits>([{}, { changesBytes: 400 }, { changesBytes: SMALL_CHANGES_BYTES }]),
});

export function randomScenario(random: Random, kinds = USED_FAULTS): CoordinationScenario {
  const span = random.pick([150, 400, 400, 1_000]);
  const latency = random.pick([1, 2, 5]);
  const clients = CLIENTS.slice(0, random.pick([2, 3, 3, 4]));
  const coordination = randomSetup(random, clients);
  const some = (
    min: number,
    max: number,
    make: () => Omit<Draft, 'client' | 'at'> & Partial<Draft>,
  ) =>
    Array.from(
      { length: min + random.below(max - min + 1) },
      (): Draft => ({
        client: random.pick(clients),
        // Calls often coincide.
        at: START_MS + (random.happens(0.5) ? random.below(span) : (span / 5) * random.below(5)),
        ...make(),
      }),
    );
  const focus = random.pick(['locks', 'locks', 'keys', 'keys', 'both']);
  const keys = [random.pick(KEYS), random.pick(KEYS), random.pick(KEYS)];
  const prefixes = keys.map((key) =>
    random.pick(['', key.slice(0, 2), key.slice(0, 2), key, IDLE_PREFIX]),
  );
  const isolated = randomIsolatedHolder(random, focus === 'keys' ? [] : kinds, clients);
  const drafts = [
    ...isolated.drafts,
    ...(focus === 'keys' ? [] : some(4, 7, () => randomLockCall(random))),
    ...(focus === 'locks' ? [] : some(6, 14, () => randomKeyCall(random, keys))),
    ...(focus === 'locks' ? [] : some(2, 4, () => randomWatch(random, prefixes))),
    ...some(0, 2, () => ({ op: 'set', key: 'bulk', bytes: SMALL_CHANGES_BYTES })),
    ...some(0, 1, () => ({ op: 'forge', key: random.pick(['tick', 'as', 'users']) })),
    ...some(0, coordination.hasUsers ? 7 : 0, () => ({
      client: ADMIN,
      op: 'grant',
      user: random.pick(clients),
      key: random.pick(focus === 'locks' ? AREAS.slice(-1) : AREAS),
      ...(random.happens(0.8) && {
        access: random.pick(['none', 'none', 'read', 'write'] as const),
      }),
    })),
  ];
  const calls = drafts.sort((a, b) => a.at - b.at).map((draft, id) => ({ ...draft, id }));
  const faults =
    kinds.includes('partition') && random.happens(0.04)
      ? randomOutage(random, span)
      : (isolated.faults ?? randomFaults(random, kinds, { calls, latency, coordination }));
  // A few behaviours outlast the timeouts of polls and ticks.
  const endsAt = START_MS + span + (random.happens(0.08) ? 3_000 : 50);
  const healsAt = Math.max(endsAt, ...faults.map((fault) => fault.at + fault.for));
  const application = random.happens(0.3) && { applicationSeed: random.below(2 ** 31) };
  return { latency, healsAt, faults, calls, coordination, ...application };
}

function randomLockCall(random: Random) {
  const op = random.pick(['lock', 'lock', 'lock', 'lock', 'lock', 'tryLock', 'holder'] as const);
  const key = LOCKS[random.happens(0.9) ? 0 : 1] as string;
  if (op === 'holder') return { op, key };
  const ttl = random.pick([400, 800, 1_500]);
  return {
    op,
    key,
    ttl,
    holdMs: random.pick([0, 20, 20, 100, 100, 500]),
    ...(random.happens(0.6) && { at: START_MS + random.below(100) }),
    ...(random.happens(0.25) && { timeout: random.pick([1, 5, 30, 150]) }),
  };
}

/** Sometimes a holder receives an answer late, and then no more. It must give up before a waiter gets the lock. */
function randomIsolatedHolder(
  random: Random,
  kinds: readonly FaultKind[],
  [holder = '', waiter = '']: readonly string[],
): { readonly drafts: readonly Draft[]; readonly faults?: Fault[] } {
  if (!kinds.includes('pause') || !kinds.includes('partition') || !random.happens(0.1))
    return { drafts: [] };
  const lock = { op: 'lock', key: LOCKS[1] as string, ttl: 400 } as const;
  const at = START_MS + random.pick([-1, 50, 150]);
  return {
    drafts: [
      { ...lock, client: holder, at: START_MS, holdMs: 1_000 },
      { ...lock, client: waiter, at: START_MS + 50, holdMs: 100 },
    ],
    faults: [
      { kind: 'pause', program: holder, at, for: 230, by: 0, afterSending: true },
      { kind: 'partition', program: holder, at: at + 150, for: 800, by: 0 },
    ],
  };
}

function randomKeyCall(random: Random, keys: readonly string[]) {
  const others = [
    'get',
    'get',
    'delete',
    'create',
    'move',
    'expire',
    'persist',
    'ttl',
    'list',
  ] as const;
  const op = random.happens(0.4) ? ('set' as const) : random.pick(others);
  const isTimed = op === 'expire' || ((op === 'set' || op === 'create') && random.happens(0.4));
  return {
    op,
    key: random.pick(keys),
    ...(isTimed && { ttl: random.pick([1, 50, 50, 200, 200, 600, 20_000]) }),
    ...(random.happens(0.1) && { timeout: random.pick([1, 5, 100]) }),
  };
}

const randomWatch = (random: Random, prefixes: readonly string[]) => ({
  op: 'watch' as const,
  key: random.pick(prefixes),
  ...(random.happens(0.6) && { at: START_MS }),
  ...(random.happens(0.2) && { holdMs: random.pick([20, 100]) }),
  ...(random.happens(0.15) && { timeout: random.pick([1, 30, 150]) }),
});

/** Cuts a server off from the other servers, and sometimes from the clients too. */
function randomOutage(random: Random, span: number): Fault[] {
  const program = random.pick(SERVERS.slice(0, 2));
  const at = START_MS + 150 + random.below(span / 5);
  const fault = { kind: 'partition', program, at, for: OUTAGE_MS, by: 0 } as const;
  if (random.happens(0.3)) return [fault];
  return SERVERS.filter((peer) => peer !== program).map((peer) => ({ ...fault, peer }));
}

function randomFaults(
  random: Random,
  wanted: readonly FaultKind[],
  { calls, latency, coordination }: Omit<CoordinationScenario, 'faults' | 'healsAt'>,
): Fault[] {
  // Deadlines are checked only while the servers have had no fault.
  const serverShare = random.pick([0, 0, 0.5, 1]);
  const targets = calls.filter(({ client }) => client !== ADMIN);
  const faults: Fault[] = [];
  for (let count = random.below(5); count > 0; count--) {
    const { client, at, ttl = 0, holdMs = 0, timeout = 0 } = random.pick(targets);
    const isOnServer = random.happens(serverShare);
    const hasLostServer = faults.some(
      ({ kind, program }) => FAULTS[kind].mayKill && SERVERS.includes(program),
    );
    const mayKill = !isOnServer || coordination.hasData || !hasLostServer;
    const kinds = (isOnServer ? USED_FAULTS : CLIENT_FAULTS).filter(
      (kind) => wanted.includes(kind) && (mayKill || !FAULTS[kind].mayKill),
    );
    if (kinds.length === 0) continue;
    const kind = random.pick(kinds);
    // The first server leads at first.
    const server = random.pick(random.happens(0.6) ? SERVERS.slice(0, 1) : SERVERS);
    const program = isOnServer ? server : client;
    if (kind === 'drift') {
      faults.push({ kind, program, at: 0, for: 0, by: random.pick([-1, 1]) * DRIFT_PERCENT });
      continue;
    }
    const { hasPeer, isInstant, by = [0] } = FAULTS[kind];
    const delay = random.pick([0, 0, holdMs, timeout, Math.min(ttl, 600)]);
    const fault = {
      kind,
      program,
      at: at + delay + random.below(5 * latency) - 1,
      for: isInstant ? 0 : random.pick([30, 300, 1_000]),
      by: random.pick(by),
      ...(random.happens(0.5) && { afterSending: true }),
    };
    // A leader that is cut off from only the other servers still has its clients.
    const peerSets = isOnServer
      ? [[client], SERVERS.filter((each) => each !== server)]
      : [[server]];
    if (hasPeer && random.happens(0.6))
      faults.push(...random.pick(peerSets).map((peer) => ({ ...fault, peer })));
    else faults.push(fault);
  }
  return faults.sort((a, b) => a.at - b.at);
}
