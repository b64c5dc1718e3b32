/**
 * # The service behind Redis commands
 *
 * Each command becomes one atomic request of the replicated store. Other services support a subset of these requests
 * and reject the rest.
 */

import { ClientClosedError, formatStoreLimit } from '../client/errors.ts';
import {
  FAILURES,
  isFailure,
  LIMITS_TEXT,
  type StoreReply,
  type StoreRequest,
} from '../store/machine/storeMessages.ts';
import { ErrorReply, type RespReply } from './replies.ts';

/** One connection's view of a service. Requests for the same key take effect in the order of submission. */
export interface Keyspace {
  /**
   * Calls `done` once. The call may come from inside the service's client, which is not re-entrant. If `user`, a user's
   * key, is given, the request has only that user's rights.
   */
  execute(
    request: StoreRequest,
    done: (reply: StoreReply | ErrorReply) => void,
    user?: string,
  ): void;
}

/** A service, shared by all connections. */
export interface KeyspaceOwner {
  readonly store?: StoreFeatures | undefined;
  /** Returns the keyspace for a new connection. `signal` withdraws its requests. */
  connect(signal?: AbortSignal): Keyspace;
  /** Returns a message to the service with the same reply as the request, if that may be long. */
  messageFor?(request: StoreRequest): Uint8Array | undefined;
  /** Fails all requests in flight. */
  close(): void;
}

export interface KeyEvent {
  readonly type: 'set' | 'deleted' | 'expired';
  readonly revision: number;
  readonly key: Buffer;
  /** Whether `key` may be only a prefix of the key. */
  readonly isTruncated?: boolean;
}

/**
 * Returns the next changes after `since`, for a watch that is behind the store's history. This server's replica may
 * still know their keys. The list is empty if it does not, and `undefined` if it has not yet forgotten any after
 * `since`.
 */
export type ForgottenEvents = (since: number) => readonly KeyEvent[] | undefined;

/** Features specific to a service of type `IronRSLStore`. */
export interface StoreFeatures {
  /** The store has at least this version. */
  readonly version: number;
  /** The changes of all keys after a revision. */
  watch(since: number, signal: AbortSignal): AsyncIterable<KeyEvent>;
  /** Returns the key of the user with this name and password. Absent if the service has no users. */
  readonly login?: ((name: Buffer, password: Buffer) => Promise<string | undefined>) | undefined;
}

/** Aborts a multi-step command with an error reply. */
export class CommandError extends Error {
  readonly failure: ErrorReply;

  constructor(failure: ErrorReply) {
    super(failure.text);
    this.failure = failure;
  }
}

export const NO_PERMISSION = new ErrorReply(
  'NOPERM this user has no permissions to access one of the keys used as arguments, or has been removed',
);

const STORE_FULL = new ErrorReply("OOM command not allowed when used memory > 'maxmemory'.");

/** Adds the limit to the errors of a full store, also among the results of `EXEC`. The store's reply lacks it. */
export function withStoreLimit(reply: RespReply, storeBytes: number | undefined): RespReply {
  if (reply === STORE_FULL)
    return new ErrorReply(`${STORE_FULL.text}${formatStoreLimit(storeBytes)}`);
  return Array.isArray(reply) && reply.includes(STORE_FULL)
    ? reply.map((each) => withStoreLimit(each, storeBytes))
    : reply;
}

/** The Redis error text for each failure of the store. */
const REDIS_ERRORS: Partial<Record<keyof typeof FAILURES, string>> = {
  invalid: `ERR the store rejected the request: a key or a value is too long, or there are too many (${LIMITS_TEXT})`,
  notNumber: 'ERR value is not an integer or out of range',
  overflow: 'ERR increment or decrement would overflow',
};

/** Returns the Redis error for a store reply, or `undefined` if the request succeeded. */
export function errorFromReply(reply: StoreReply): ErrorReply | undefined {
  const { type } = reply.type === 'aborted' ? reply.reply : reply;
  if (type === 'denied') return NO_PERMISSION;
  if (type === 'full') return STORE_FULL;
  return isFailure(type)
    ? new ErrorReply(REDIS_ERRORS[type] ?? `ERR ${FAILURES[type].text}`)
    : undefined;
}

/** Converts an error of the client library into a Redis error. */
export function errorFromException(error: Error): ErrorReply {
  if (error instanceof CommandError) return error.failure;
  if (!(error instanceof ClientClosedError)) return new ErrorReply(`ERR ${error.message}`);
  const outcome = error.fate === 'unknown' ? 'may have been executed' : 'was not executed';
  return new ErrorReply(`ERR this server is stopping: the request ${outcome}`);
}

/** Returns an error unless the request is one of the simple operations that every service supports. */
export const rejectUnsupported = ({ type }: StoreRequest): ErrorReply | undefined =>
  type === 'get' || type === 'set' || type === 'delete' || type === 'length'
    ? undefined
    : new ErrorReply(
        'ERR this service can only get, set and delete one key at a time; one of type IronRSLStore can do more',
      );
