/**
 * # The calls of the lock clients, and faults that are aimed at them
 *
 * A burst of calls is short and dense, and uses only some features (swarm testing). Each fault begins while a request
 * or its reply is in flight, or when a lock or a key is due. Times are in milliseconds.
 */
import { FAULTS, type Fault, type FaultKind } from '../../../programs/scenario.ts';
import type { Random } from '../../../simulation/random.ts';
import { serverNames } from '../deployments.ts';
import { nextId, type ServerScenario } from '../scenario.ts';
import {
  AREAS,
  DRIFT_PERCENT,
  GRANTER,
  IDLE_PREFIX,
  KEYS,
  LOCK_USERS,
  LOCKS,
  type LockAction,
  ROOT,
  SMALL_CHANGES_BYTES,
} from './calls.ts';

/** `at` counts from the start of a burst. */
type Draft = LockAction & { readonly client: string; readonly at: number };

export interface LockWorkload {
  /** The start of each burst. All bursts have the same calls. */
  readonly starts: readonly number[];
  readonly span: number;
  readonly kinds: readonly FaultKind[];
  /** The share of the faults that hit servers. */
  readonly serverShare: number;
  /** True if locks and timers are to outlast changes of leader. */
  readonly isLongLived?: boolean;
}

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
export const LOCK_FAULTS: readonly FaultKind[] = [...CLIENT_FAULTS, 'partition', 'stop', 'stop'];

/** The history of a store has the pages of a listing, and its model knows only their default size. */
const UNSUPPORTED_LIMITS = ['rangeEntries', 'rangeBytes', 'storeBytes'];

export function withLockClients(
  random: Random,
  base: ServerScenario,
  workload: LockWorkload,
): ServerScenario {
  const { starts, kinds, isLongLived } = workload;
  const clients = LOCK_USERS.slice(0, random.pick([2, 3, 3, 4]));
  const focus = random.pick<Focus>(
    isLongLived ? ['both'] : ['locks', 'locks', 'keys', 'keys', 'both'],
  );
  const isolated = focus !== 'keys' && !isLongLived && randomIsolatedHolder(random, kinds, clients);
  const hasUsers = base.setup.sessions?.login === 'users';
  const drafts = [
    ...(isolated ? isolated.drafts : []),
    ...randomDrafts(random, { ...workload, clients, focus, hasUsers }),
  ].sort((a, b) => a.at - b.at);
  // A watch without a timeout lasts until the end.
  const isRepeated = ({ op, timeout }: Draft): boolean =>
    !isLongLived || op !== 'watch' || timeout !== undefined;
  const timed = starts.flatMap((start, index) =>
    drafts
      .filter((draft) => index === 0 || isRepeated(draft))
      .map((draft) => ({ ...draft, at: start + draft.at })),
  );
  const firstId = nextId(base.calls);
  const calls = timed.map(({ client, at, ...library }, index) => ({
    client,
    at,
    op: 'library' as const,
    id: firstId + index,
    library,
  }));
  const faults = isolated
    ? isolated.faults.map((fault) => ({ ...fault, at: Math.max(0, (starts[0] ?? 0) + fault.at) }))
    : randomFaults(random, base, workload, timed);
  const limits = Object.entries(base.setup.limits ?? {}).filter(
    ([name]) => !UNSUPPORTED_LIMITS.includes(name),
  );
  return {
    ...base,
    healsAt: Math.max(base.healsAt, ...faults.map((fault) => fault.at + fault.for)),
    faults: [...base.faults.map(withTolerableDrift), ...faults],
    calls: [...base.calls, ...calls].sort((a, b) => a.at - b.at),
    setup: {
      ...base.setup,
      limits: Object.fromEntries(limits),
      relayed: clients.filter(() => random.happens(0.4)),
    },
  };
}

const withTolerableDrift = (fault: Fault): Fault =>
  fault.kind === 'drift' ? { ...fault, by: Math.sign(fault.by) * DRIFT_PERCENT } : fault;

type Focus = 'locks' | 'keys' | 'both';

interface DraftOptions extends LockWorkload {
  readonly clients: readonly string[];
  readonly focus: Focus;
  readonly hasUsers: boolean;
}

function randomDrafts(
  random: Random,
  { clients, focus, hasUsers, span, isLongLived }: DraftOptions,
): readonly Draft[] {
  const some = (min: number, max: number, make: () => LockAction & Partial<Draft>) =>
    Array.from(
      { length: min + random.below(max - min + 1) },
      (): Draft => ({
        client: random.pick(clients),
        // Calls often coincide.
        at: random.happens(0.5) ? random.below(span) : Math.floor(span / 5) * random.below(5),
        ...make(),
      }),
    );
  const keys = [random.pick(KEYS), random.pick(KEYS), random.pick(KEYS)];
  const prefixes = keys.map((key) => {
    const area = key.slice(0, key.lastIndexOf('/') + 1);
    return random.pick([ROOT, area, area, key, IDLE_PREFIX]);
  });
  const locks = isLongLived
    ? () => some(2, 3, () => randomLongLock(random))
    : () => some(4, 7, () => randomLockCall(random));
  return [
    ...(focus === 'keys' ? [] : locks()),
    ...(focus === 'locks'
      ? []
      : some(isLongLived ? 3 : 6, isLongLived ? 6 : 14, () => randomKeyCall(random, keys))),
    ...(focus === 'locks' ? [] : some(2, 4, () => randomWatch(random, prefixes))),
    ...some(0, 2, () => ({ op: 'set', key: `${ROOT}bulk`, bytes: SMALL_CHANGES_BYTES })),
    ...some(0, 1, () => ({ op: 'forge', key: random.pick(['tick', 'as', 'users']) })),
    ...some(0, hasUsers ? (isLongLived ? 2 : 7) : 0, () => ({
      client: GRANTER,
      op: 'grant',
      user: random.pick(clients),
      key: random.pick(focus === 'locks' ? AREAS.slice(-1) : AREAS),
      ...(random.happens(0.8) && {
        access: random.pick(['none', 'none', 'read', 'write'] as const),
      }),
    })),
  ];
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
    ...(random.happens(0.6) && { at: random.below(100) }),
    ...(random.happens(0.25) && { timeout: random.pick([1, 5, 30, 150]) }),
  };
}

/** Waiters give up, or the queue would grow with each burst. */
const randomLongLock = (random: Random) => ({
  op: 'lock' as const,
  key: LOCKS[random.happens(0.75) ? 0 : 1] as string,
  ttl: random.pick([1_500, 2_500, 2_500]),
  holdMs: random.pick([100, 1_000, 3_000]),
  timeout: random.pick([1_000, 3_000]),
});

/** Sometimes a holder receives an answer late, and then no more. It must give up before a waiter gets the lock. */
function randomIsolatedHolder(
  random: Random,
  kinds: readonly FaultKind[],
  [holder = '', waiter = '']: readonly string[],
): { readonly drafts: readonly Draft[]; readonly faults: readonly Fault[] } | undefined {
  if (!kinds.includes('pause') || !kinds.includes('partition') || !random.happens(0.1))
    return undefined;
  const lock = { op: 'lock', key: LOCKS[1] as string, ttl: 400 } as const;
  const at = random.pick([-1, 50, 150]);
  return {
    drafts: [
      { ...lock, client: holder, at: 0, holdMs: 1_000 },
      { ...lock, client: waiter, at: 50, holdMs: 100 },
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
    ...(isTimed && { ttl: random.pick([1, 50, 50, 200, 200, 600, 2_500, 20_000]) }),
    ...(random.happens(0.1) && { timeout: random.pick([1, 5, 100]) }),
  };
}

const randomWatch = (random: Random, prefixes: readonly string[]) => ({
  op: 'watch' as const,
  key: random.pick(prefixes),
  ...(random.happens(0.6) && { at: 0 }),
  ...(random.happens(0.2) && { holdMs: random.pick([20, 100]) }),
  ...(random.happens(0.15) && { timeout: random.pick([1, 30, 150]) }),
});

function randomFaults(
  random: Random,
  { setup, latency, healsAt }: ServerScenario,
  { kinds: wanted, serverShare }: LockWorkload,
  calls: readonly Draft[],
): Fault[] {
  const servers = serverNames(setup.servers);
  const targets = calls.filter(({ client, at }) => client !== GRANTER && at < healsAt);
  const faults: Fault[] = [];
  for (let count = targets.length > 0 ? random.below(5) : 0; count > 0; count--) {
    const { client, at, ttl = 0, holdMs = 0, timeout = 0 } = random.pick(targets);
    const isOnServer = random.happens(serverShare);
    const hasLostServer = faults.some(
      ({ kind, program }) => FAULTS[kind].mayKill && servers.includes(program),
    );
    const mayKill = !isOnServer || setup.data || !hasLostServer;
    const kinds = (isOnServer ? LOCK_FAULTS : CLIENT_FAULTS).filter(
      (kind) => wanted.includes(kind) && (mayKill || !FAULTS[kind].mayKill),
    );
    if (kinds.length === 0) continue;
    const kind = random.pick(kinds);
    // The first server leads at first.
    const server = random.pick(random.happens(0.6) ? servers.slice(0, 1) : servers);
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
      at: Math.max(0, at + delay + random.below(5 * latency) - 1),
      for: isInstant ? 0 : random.pick([30, 300, 1_000]),
      by: random.pick(by),
      ...(random.happens(0.5) && { afterSending: true }),
    };
    // A leader that is cut off from only the other servers still has its clients.
    const peerSets = isOnServer
      ? [[client], servers.filter((each) => each !== server)]
      : [[server]];
    if (hasPeer && random.happens(0.6))
      faults.push(...random.pick(peerSets).map((peer) => ({ ...fault, peer })));
    else faults.push(fault);
  }
  return faults;
}
