/** # What the lock clients do, and what they report. They also watch, cache and write keys, under changing rights. */
import type { Access } from '../../../../impl/store/users.ts';
import { z } from '../../../../impl/zod.ts';

/** In a service with users, each client is the user of its name. */
export const LOCK_USERS = ['client1', 'client2', 'client3', 'client4'];
/** The client that changes the rights of `LOCK_USERS`. */
export const GRANTER = 'granter';
export const LOCK_CLIENTS = [...LOCK_USERS, GRANTER];

/** The deadlines of `properties.ts` are those of servers with this heartbeat period. */
export const HEARTBEAT_MS = 150;

/** The clock drift in these scenarios. Two opposite drifts stay within the 10 % that a lock's holder tolerates. */
export const DRIFT_PERCENT = 4;

/** The length of a fault that clients must work around instead of waiting for its end. */
export const OUTAGE_MS = 12_000;

/** A small limit on the changes that the store keeps for watches. The keys of all changes in flight still fit. */
export const SMALL_CHANGES_BYTES = 4_000;

/** The prefix of all their keys. No other client writes there. */
export const ROOT = 'k/';
/** The prefixes for which rights change. */
export const AREAS = ['k/a/', 'k/b/', 'k/lock/'];
export const KEYS = ['k/a/', 'k/a/1', 'k/a/10', 'k/b/1', 'k/b/2'];
export const LOCKS = ['k/lock/1', 'k/lock/10'];
/** No key with this prefix is written before the end of a behaviour. */
export const IDLE_PREFIX = 'k/idle/';

/**
 * The writes of a new value. `move` also deletes another key, `pair` also sets one, and `swap` reads the key and then
 * requires its revision.
 */
export const SETS = ['set', 'create', 'move', 'pair', 'swap'] as const;
export const WRITES = [...SETS, 'delete', 'deletePrefix', 'expire', 'expireAt', 'persist'] as const;
export const READS = ['get', 'ttl', 'list', 'holder'] as const;
/** `forge` sends a request that only servers or administrators may send. */
const OPERATIONS = [
  ...WRITES,
  ...READS,
  'lock',
  'tryLock',
  'watch',
  'cache',
  'forge',
  'grant',
] as const;

/** An `expireAt` with this time to live has the current time as its deadline. Any other has a distant one. */
export const DUE_TTL = 1;

/** The key that the holder of a lock writes. It has the same rights as the lock. */
export const guardedKey = (lock: string): string => `${lock}.data`;

export const withoutPadding = (value: string): string => value.replace(/\.+$/, '');

const time = z.int().min(0).max(1e6);

export const lockAction = z.strictObject({
  op: z.enum(OPERATIONS),
  key: z.string().max(100),
  /** The value is padded to this length. */
  bytes: z.int().min(0).max(1e5).optional(),
  ttl: time.optional(),
  /** How long a lock is held, how long a watcher takes for each change, or when a cache catches up. */
  holdMs: time.optional(),
  /** When the client gives up the call. */
  timeout: time.optional(),
  /** A watch follows only its key, instead of a prefix. */
  isKey: z.boolean().optional(),
  /** A watch yields whole transactions. */
  isWhole: z.boolean().optional(),
  /** The holder of a lock writes with it. */
  isFencing: z.boolean().optional(),
  user: z.string().optional(),
  /** The right that a `grant` sets. Without it, the user's rule is removed, so that the user may write again. */
  access: z.enum(['none', 'read', 'write']).optional(),
});

export type LockAction = Readonly<z.infer<typeof lockAction>>;

/** What a cache shows. Values lack their padding. */
export interface CacheState {
  readonly revision: number;
  readonly entries: readonly (readonly [key: string, value: string, revision: number])[];
  /** The store's revision before `catchUp`, if that has just returned. */
  readonly caughtUpTo?: number | undefined;
}

/** A call of the library. A `message` is a request in the history of the store, with its bytes as `value`. */
export interface LibraryCall {
  readonly op:
    | (typeof OPERATIONS)[number]
    | 'isHeld'
    | 'release'
    | 'fence'
    | 'see'
    | 'commit'
    | 'look'
    | 'message';
  /** A key, a prefix or the name of a lock. */
  readonly key: string;
  readonly value?: string | undefined;
  readonly ttl?: number | undefined;
  /** The id of the scheduled call that this call belongs to. */
  readonly id?: number | undefined;
  /** For a watch: how long its reader takes for each change. */
  readonly holdMs?: number | undefined;
  readonly isKey?: boolean | undefined;
  /** For a `commit`: its revision, and those of its changes. */
  readonly commit?: { readonly revision: number; readonly changes: readonly number[] };
  /** For a `look`. */
  readonly state?: CacheState;
  /** Its signal is aborted after this time. */
  readonly timeout?: number | undefined;
  readonly user?: string | undefined;
  readonly access?: Access | undefined;
  /** The service to which a `message` was sent. */
  readonly service?: string;
}

/** The replies of calls that end with a documented error. */
export const DENIED = '(denied)';
export const FORGOTTEN = '(forgotten)';
export const GAVE_UP = '(gave up)';
export const LOCK_LOST = '(lock lost)';
/** Only while servers of the last release may be running. */
export const OUTDATED = '(outdated)';
