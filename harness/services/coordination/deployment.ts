/** # The machines, files and keys of a coordination campaign, and what its clients report */
import type { Access } from '../../../impl/store/users.ts';

export const SERVERS = ['server1', 'server2', 'server3'];
/** In a service with users, each client is the user of its name. */
export const CLIENTS = ['client1', 'client2', 'client3', 'client4'];
export const ADMIN = 'admin';

export const HEARTBEAT_MS = 150;
/** The servers listen by this time. */
export const CONNECT_AT_MS = 100;

export const serviceFile = (hasUsers: boolean): string =>
  `${hasUsers ? 'Users' : 'Open'}.service.txt`;
export const keyFile = (owner: string): string => `${owner}.private.txt`;

/** The prefixes for which rights change. */
export const AREAS = ['a/', 'b/', 'lock/'];
export const KEYS = ['a/', 'a/1', 'a/10', 'b/1', 'b/2'];
export const LOCKS = ['lock/1', 'lock/10'];
/** No key with this prefix is written before the end of a behaviour. */
export const IDLE_PREFIX = 'idle/';

export const WRITES = ['set', 'delete', 'create', 'move', 'expire', 'persist'] as const;
export const READS = ['get', 'ttl', 'list', 'holder'] as const;
/** `forge` sends a request that only servers or administrators may send. */
export const OPERATIONS = [
  ...WRITES,
  ...READS,
  'lock',
  'tryLock',
  'watch',
  'forge',
  'grant',
] as const;

/** A call of the library. A `message` is a request in the history of the store, with its bytes as `value`. */
export interface LibraryCall {
  readonly op: (typeof OPERATIONS)[number] | 'isHeld' | 'release' | 'see' | 'message';
  /** A key, a prefix or the name of a lock. */
  readonly key: string;
  readonly value?: string | undefined;
  readonly ttl?: number | undefined;
  /** The id of the scheduled call that this call belongs to. */
  readonly id?: number | undefined;
  /** For a watch: how long its reader takes for each change. */
  readonly holdMs?: number | undefined;
  /** Its signal is aborted after this time. */
  readonly timeout?: number | undefined;
  readonly user?: string | undefined;
  readonly access?: Access | undefined;
}

/** The replies of calls that end with a documented error. */
export const DENIED = '(denied)';
export const FORGOTTEN = '(forgotten)';
export const GAVE_UP = '(gave up)';
