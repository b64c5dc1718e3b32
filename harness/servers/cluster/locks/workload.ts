/**
 * # The calls of the lock clients, and faults that are aimed at them
 *
 * A burst of calls is short and dense, and uses only some features (swarm testing). Each fault begins while a request
 * or its reply is in flight, or when a lock or a key is due. Times are in milliseconds. One value is drawn from each
 * list, so a repeated value is more likely. A share is a probability.
 */
import { FAULTS, type Fault, type FaultKind } from '../../../programs/scenario.ts';
import type { Random } from '../../../simulator/random.ts';
import { serverNames } from '../deployments.ts';
import { nextId, type ServerScenario } from '../scenario.ts';
import {
  AREAS,
  DRIFT_PERCENT,
  DUE_TTL,
  GRANTER,
  IDLE_PREFIX,
  KEYS,
  LOCK_USERS,
  LOCKS,
  type LockAction,
  ROOT,
  SMALL_CHANGES_BYTES,
} from './calls.ts';

/** A call without an id. `at` counts from the start of a burst, until `withLockClients` adds that start. */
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

/** The lock clients do not expect a full store. */
const UNSUPPORTED_LIMITS = ['storeBytes'];

/** Two clients contend for a lock. From three on, the order of its queue matters. */
const CLIENT_COUNTS = [2, 3, 3, 4];
/** A behaviour usually has both direct and relayed clients. */
const RELAYED_SHARE = 0.4;

export function withLockClients(
  random: Random,
  base: ServerScenario,
  workload: LockWorkload,
): ServerScenario {
  const { starts, kinds, isLongLived } = workload;
  const clients = LOCK_USERS.slice(0, random.pick(CLIENT_COUNTS));
  const focus = random.pick<Focus>(
    isLongLived ? ['both'] : ['locks', 'locks', 'keys', 'keys', 'both'],
  );
  const isolated = focus !== 'keys' && !isLongLived && randomIsolatedHolder(random, kinds, clients);
  const hasUsers = base.setup.sessions?.login === 'users';
  const drafts = [
    ...(isolated ? isolated.drafts : []),
    ...randomDrafts(random, { ...workload, clients, focus, hasUsers }),
  ].sort((a, b) => a.at - b.at);
  // A watch or a cache without a timeout lasts until the end.
  const isRepeated = ({ op, timeout }: Draft): boolean =>
    !isLongLived || (op !== 'watch' && op !== 'cache') || timeout !== undefined;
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
      relayed: clients.filter(() => random.happens(RELAYED_SHARE)),
    },
  };
}

/** Locks are safe only if the clocks of holder and leader run at nearly the same rate. */
const withTolerableDrift = (fault: Fault): Fault =>
  fault.kind === 'drift' ? { ...fault, by: Math.sign(fault.by) * DRIFT_PERCENT } : fault;

type Focus = 'locks' | 'keys' | 'both';

interface DraftOptions extends LockWorkload {
  readonly clients: readonly string[];
  readonly focus: Focus;
  readonly hasUsers: boolean;
}

type CountRange = readonly [min: number, max: number];

/** The calls of a burst. They are few, because the search for a linearization is exponential in those that overlap. */
const CALL_COUNTS = {
  locks: [4, 7],
  keys: [6, 14],
  watches: [2, 4],
  caches: [0, 3],
  /** Each fills a small budget for changes, so that a slow watcher falls behind. */
  bulkWrites: [0, 2],
  forgeries: [0, 1],
  grants: [0, 7],
} as const;
/** A long-lived workload has many bursts, so each is smaller. */
const LONG_LIVED_CALL_COUNTS = {
  ...CALL_COUNTS,
  locks: [2, 3],
  keys: [3, 6],
  caches: [0, 1],
  grants: [0, 2],
} as const;
/** The last area holds the locks. */
const LOCK_AREAS = AREAS.slice(-1);
const NO_CALLS: CountRange = [0, 0];

/** This share of the calls starts at any time. The others start in one of a few slots, so that they coincide. */
const UNALIGNED_SHARE = 0.5;
const START_SLOTS = 5;
/** The other `grant` calls remove the user's rule for the area, so that its initial write access applies again. */
const EXPLICIT_ACCESS_SHARE = 0.8;

function randomDrafts(
  random: Random,
  { clients, focus, hasUsers, span, isLongLived }: DraftOptions,
): readonly Draft[] {
  const some = ([min, max]: CountRange, make: () => LockAction & Partial<Draft>) =>
    Array.from(
      { length: min + random.below(max - min + 1) },
      (): Draft => ({
        client: random.pick(clients),
        at: random.happens(UNALIGNED_SHARE)
          ? random.below(span)
          : Math.floor(span / START_SLOTS) * random.below(START_SLOTS),
        ...make(),
      }),
    );
  const keys = [random.pick(KEYS), random.pick(KEYS), random.pick(KEYS)];
  const prefixes = keys.map((key) => {
    const area = key.slice(0, key.lastIndexOf('/') + 1);
    return random.pick([ROOT, area, area, key, IDLE_PREFIX]);
  });
  const counts = isLongLived ? LONG_LIVED_CALL_COUNTS : CALL_COUNTS;
  const randomLock = isLongLived ? randomLongLock : randomLockCall;
  return [
    ...(focus === 'keys' ? [] : some(counts.locks, () => randomLock(random))),
    ...(focus === 'locks' ? [] : some(counts.keys, () => randomKeyCall(random, keys))),
    ...(focus === 'locks' ? [] : some(counts.watches, () => randomWatch(random, keys, prefixes))),
    ...(focus === 'locks' ? [] : some(counts.caches, () => randomCache(random, prefixes))),
    ...some(counts.bulkWrites, () => ({
      op: 'set',
      key: `${ROOT}bulk`,
      bytes: SMALL_CHANGES_BYTES,
    })),
    ...some(counts.forgeries, () => ({ op: 'forge', key: random.pick(['tick', 'as', 'users']) })),
    ...some(hasUsers ? counts.grants : NO_CALLS, () => ({
      client: GRANTER,
      op: 'grant',
      user: random.pick(clients),
      key: random.pick(focus === 'locks' ? LOCK_AREAS : AREAS),
      ...(random.happens(EXPLICIT_ACCESS_SHARE) && {
        access: random.pick(['none', 'none', 'read', 'write'] as const),
      }),
    })),
  ];
}

const SHORT_LOCK = {
  /** Nearly all calls contend for one lock. */
  firstLockShare: 0.9,
  /** The longest fault outlasts some of these, but not all. */
  ttls: [400, 800, 1_500],
  /** Mostly short, so that the lock changes hands often. The longest needs a renewal of the shortest TTL. */
  holdTimes: [0, 20, 20, 100, 100, 500],
  /** Early calls come at the start of the burst, so that a queue forms. */
  earlyShare: 0.6,
  earlyMs: 100,
  /** Some clients give up, while their request is in flight or in the queue. */
  timeoutShare: 0.25,
  timeouts: [1, 5, 30, 150],
  /** These holders write with their lock, for as long as they believe that they hold it. */
  fencingShare: 0.4,
};

function randomLockCall(random: Random) {
  const op = random.pick(['lock', 'lock', 'lock', 'lock', 'lock', 'tryLock', 'holder'] as const);
  const key = LOCKS[random.happens(SHORT_LOCK.firstLockShare) ? 0 : 1] as string;
  if (op === 'holder') return { op, key };
  const ttl = random.pick(SHORT_LOCK.ttls);
  return {
    op,
    key,
    ttl,
    holdMs: random.pick(SHORT_LOCK.holdTimes),
    isFencing: random.happens(SHORT_LOCK.fencingShare),
    ...(random.happens(SHORT_LOCK.earlyShare) && { at: random.below(SHORT_LOCK.earlyMs) }),
    ...(random.happens(SHORT_LOCK.timeoutShare) && { timeout: random.pick(SHORT_LOCK.timeouts) }),
  };
}

const LONG_LOCK = {
  /** Calls usually contend for one lock, but the other is often held at the same time. */
  firstLockShare: 0.75,
  /** A lock survives a change of leader, and may be held throughout one. */
  ttls: [1_500, 2_500, 2_500],
  holdTimes: [100, 1_000, 3_000],
  /** Waiters give up, or the queue would grow with each burst. */
  timeouts: [1_000, 3_000],
};

const randomLongLock = (random: Random) => ({
  op: 'lock' as const,
  key: LOCKS[random.happens(LONG_LOCK.firstLockShare) ? 0 : 1] as string,
  ttl: random.pick(LONG_LOCK.ttls),
  holdMs: random.pick(LONG_LOCK.holdTimes),
  timeout: random.pick(LONG_LOCK.timeouts),
});

const ISOLATED_HOLDER = {
  /** Rare, because its two faults replace the random ones. */
  share: 0.1,
  ttl: 400,
  /** The holder still wants the lock when it expires. */
  holdMs: 1_000,
  /** The waiter comes second, and only needs to get the lock. */
  waiterAt: 50,
  waiterHoldMs: 100,
  /** The pause follows the holder's next packet: its request for the lock, or a renewal. */
  pauseStarts: [-1, 50, 150],
  /** Over half of the TTL, so a holder that counted from the reply would rely on the lock for too long. */
  pauseMs: 230,
  /** The partition begins before the pause ends, and outlasts the TTL, so that no further renewal succeeds. */
  partitionDelayMs: 150,
  partitionMs: 800,
  /** Only an isolated holder depends on its clock. The clock jumps this long after the pause ends. */
  jumpDelayMs: 20,
};

/** Sometimes a holder receives an answer late, and then no more. It must give up before a waiter gets the lock. */
function randomIsolatedHolder(
  random: Random,
  kinds: readonly FaultKind[],
  [holder = '', waiter = '']: readonly string[],
): { readonly drafts: readonly Draft[]; readonly faults: readonly Fault[] } | undefined {
  if (
    !kinds.includes('pause')
    || !kinds.includes('partition')
    || !random.happens(ISOLATED_HOLDER.share)
  )
    return undefined;
  const { ttl, holdMs, waiterAt, waiterHoldMs } = ISOLATED_HOLDER;
  const { pauseStarts, pauseMs, partitionDelayMs, partitionMs } = ISOLATED_HOLDER;
  const lock = { op: 'lock', key: LOCKS[1] as string, ttl } as const;
  const at = random.pick(pauseStarts);
  const jumpAt = at + pauseMs + ISOLATED_HOLDER.jumpDelayMs;
  const jumps: readonly Fault[] =
    kinds.includes('jump') && random.happens(0.6)
      ? [
          {
            kind: 'jump',
            program: holder,
            at: jumpAt,
            for: 0,
            by: random.pick([-5_000, -1_000, 1_000]),
          },
        ]
      : [];
  return {
    drafts: [
      {
        ...lock,
        client: holder,
        at: 0,
        holdMs,
        isFencing: random.happens(SHORT_LOCK.fencingShare),
      },
      { ...lock, client: waiter, at: waiterAt, holdMs: waiterHoldMs },
    ],
    faults: [
      { kind: 'pause', program: holder, at, for: pauseMs, by: 0, afterSending: true },
      { kind: 'partition', program: holder, at: at + partitionDelayMs, for: partitionMs, by: 0 },
      ...jumps,
    ],
  };
}

const KEY_CALL = {
  /** Sets are frequent, so that the other calls find keys, and watchers get changes. */
  setShare: 0.4,
  /** Writes with and without a TTL replace each other. */
  ttlShare: 0.4,
  /** A key expires at once, among the other calls, after the faults, or long after the burst. */
  ttls: [1, 50, 50, 200, 200, 600, 2_500, 20_000],
  /** An `expireAt` that draws at most this is due at once. */
  maxDueTtl: 200,
  /** These values are so long that a small limit omits them from their changes. */
  longShare: 0.3,
  longBytes: 650,
  /** Rare, because a write with an unknown result makes the history harder to check. */
  timeoutShare: 0.1,
  timeouts: [1, 5, 100],
};

const ttlOf = (op: string, ttl: number): number =>
  op === 'expireAt' && ttl <= KEY_CALL.maxDueTtl ? DUE_TTL : ttl;

function randomKeyCall(random: Random, keys: readonly string[]) {
  const others = [
    'get',
    'get',
    'delete',
    'create',
    'move',
    'pair',
    'pair',
    'pair',
    'swap',
    'swap',
    'deletePrefix',
    'expire',
    'expireAt',
    'persist',
    'ttl',
    'list',
  ] as const;
  const op = random.happens(KEY_CALL.setShare) ? ('set' as const) : random.pick(others);
  const isTimed =
    op.startsWith('expire')
    || ((op === 'set' || op === 'create') && random.happens(KEY_CALL.ttlShare));
  return {
    op,
    key: random.pick(keys),
    ...(random.happens(KEY_CALL.longShare) && { bytes: KEY_CALL.longBytes }),
    ...(isTimed && { ttl: ttlOf(op, random.pick(KEY_CALL.ttls)) }),
    ...(random.happens(KEY_CALL.timeoutShare) && { timeout: random.pick(KEY_CALL.timeouts) }),
  };
}

const WATCH = {
  /** Early watches begin with the burst, and see its writes. The others begin among them. */
  earlyShare: 0.6,
  /** A slow watcher takes this long for each change, and falls behind. */
  slowShare: 0.2,
  timesPerChange: [20, 100],
  /** Some watches are cancelled, while they start or while they wait. */
  timeoutShare: 0.15,
  timeouts: [1, 30, 150],
  /** These watch one key, and these whole transactions. */
  keyShare: 0.2,
  wholeShare: 0.4,
};

const randomWatch = (random: Random, keys: readonly string[], prefixes: readonly string[]) => ({
  op: 'watch' as const,
  ...(random.happens(WATCH.keyShare)
    ? { key: random.pick(keys), isKey: true }
    : { key: random.pick(prefixes) }),
  isWhole: random.happens(WATCH.wholeShare),
  ...(random.happens(WATCH.earlyShare) && { at: 0 }),
  ...(random.happens(WATCH.slowShare) && { holdMs: random.pick(WATCH.timesPerChange) }),
  ...(random.happens(WATCH.timeoutShare) && { timeout: random.pick(WATCH.timeouts) }),
});

/** A cache catches up at once, or among later writes. */
const CATCH_UP_TIMES = [0, 20, 100];

/** A cache opens among the writes, so that they come between its list and its watch. */
const randomCache = (random: Random, prefixes: readonly string[]) => ({
  op: 'cache' as const,
  key: random.pick([ROOT, ...prefixes]),
  holdMs: random.pick(CATCH_UP_TIMES),
  ...(random.happens(WATCH.timeoutShare) && { timeout: random.pick(WATCH.timeouts) }),
});

const AIMED_FAULT = {
  /** Faults can combine, but leave time for calls to succeed. */
  maxCount: 4,
  /** The first server leads at first. */
  firstServerShare: 0.6,
  /** A fault that is aimed at a later expiry comes after this time, so that the behaviour stays short. */
  maxExpiryDelayMs: 600,
  /** The start varies by this many packet delays. A request, its proposal, a vote and the reply take four. */
  packetDelays: 5,
  /** The earliest start is just before the call. */
  leadMs: 1,
  /** A fault delays a call, delays a renewal, or lets a lock expire. */
  durations: [30, 300, 1_000],
  /** These wait until their program sends a packet, so that one is in flight. */
  afterSendingShare: 0.5,
  /** These affect only some links, so that the program still has other peers. */
  partialShare: 0.6,
};

function randomFaults(
  random: Random,
  { setup, latency, healsAt }: ServerScenario,
  { kinds: wanted, serverShare }: LockWorkload,
  calls: readonly Draft[],
): Fault[] {
  const servers = serverNames(setup.servers);
  const targets = calls.filter(({ client, at }) => client !== GRANTER && at < healsAt);
  const faults: Fault[] = [];
  const count = targets.length > 0 ? random.below(AIMED_FAULT.maxCount + 1) : 0;
  for (let index = 0; index < count; index++) {
    const { client, at, ttl = 0, holdMs = 0, timeout = 0 } = random.pick(targets);
    const isOnServer = random.happens(serverShare);
    const hasLostServer = faults.some(
      ({ kind, program }) => FAULTS[kind].mayKill && servers.includes(program),
    );
    // Without durable data, at most one of these faults kills a server.
    const allowsKill = !isOnServer || setup.data || !hasLostServer;
    const kinds = (isOnServer ? LOCK_FAULTS : CLIENT_FAULTS).filter(
      (kind) => wanted.includes(kind) && (allowsKill || !FAULTS[kind].mayKill),
    );
    if (kinds.length === 0) continue;
    const kind = random.pick(kinds);
    const server = random.pick(
      random.happens(AIMED_FAULT.firstServerShare) ? servers.slice(0, 1) : servers,
    );
    const program = isOnServer ? server : client;
    if (kind === 'drift') {
      faults.push({ kind, program, at: 0, for: 0, by: random.pick([-1, 1]) * DRIFT_PERCENT });
      continue;
    }
    const { hasPeer, isInstant, by = [0] } = FAULTS[kind];
    const delay = random.pick([0, 0, holdMs, timeout, Math.min(ttl, AIMED_FAULT.maxExpiryDelayMs)]);
    const jitter = random.below(AIMED_FAULT.packetDelays * latency) - AIMED_FAULT.leadMs;
    const fault = {
      kind,
      program,
      at: Math.max(0, at + delay + jitter),
      for: isInstant ? 0 : random.pick(AIMED_FAULT.durations),
      by: random.pick(by),
      ...(random.happens(AIMED_FAULT.afterSendingShare) && { afterSending: true }),
    };
    // A leader that is cut off from only the other servers still has its clients.
    const peerSets = isOnServer
      ? [[client], servers.filter((each) => each !== server)]
      : [[server]];
    if (hasPeer && random.happens(AIMED_FAULT.partialShare))
      faults.push(...random.pick(peerSets).map((peer) => ({ ...fault, peer })));
    else faults.push(fault);
  }
  return faults;
}
