/**
 * # What Redis commands need of a service
 *
 * Each command becomes one request of the replicated store, which takes effect at one moment. Other services do
 * what they can of that, and refuse the rest.
 */
import { FAILURES, isFailure, type StoreReply, type StoreRequest } from '../apps/storeMessages.ts';
import { ClientClosedError } from '../client/errors.ts';
import { Failure } from './replies.ts';

/** A service as one connection sees it: requests for the same key take effect in the order in which they are made. */
export interface Keyspace {
  /**
   * Calls back once, perhaps from within the client of the service, which must not be used then. With `user`, the key of
   * a user, the request has only that user's rights.
   */
  execute(request: StoreRequest, done: (reply: StoreReply | Failure) => void, user?: string): void;
}

/** A service. */
export interface KeyspaceOwner {
  readonly store?: StoreFeatures | undefined;
  /** For a new connection. */
  connect(): Keyspace;
  /** Requests that are under way fail. */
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
 * Returns the next changes after a revision that this server's replica has forgotten: none if it does not know their keys,
 * and undefined if it has not yet forgotten any.
 */
export type ForgottenEvents = (since: number) => readonly KeyEvent[] | undefined;

/** What only a service of type `IronRSLStore` has. */
export interface StoreFeatures {
  /** Whether the store is known to execute the requests of version 2. */
  readonly isReady: boolean;
  /** Resolves once that is so. Rejects after a few seconds if it is not. */
  ready(): Promise<void>;
  /** The changes of all keys after a revision. */
  watch(since: number, signal: AbortSignal): AsyncIterable<KeyEvent>;
  /** Gives the key of the user with this name and password. Absent if the service has no users. */
  readonly login?: ((name: Buffer, password: Buffer) => Promise<string | undefined>) | undefined;
}

/** Ends a command of several steps with this reply. */
export class CommandError extends Error {
  readonly failure: Failure;

  constructor(failure: Failure) {
    super(failure.text);
    this.failure = failure;
  }
}

export const NO_PERMISSION = new Failure(
  'NOPERM this user has no permissions to access one of the keys used as arguments, or has been removed',
);

/** What Redis says where the store says this. */
const TEXTS: Partial<Record<keyof typeof FAILURES, string>> = {
  full: "OOM command not allowed when used memory > 'maxmemory'.",
  invalid: 'ERR the store refuses the request: a key or a value is too long, or there are too many',
  notNumber: 'ERR value is not an integer or out of range',
  overflow: 'ERR increment or decrement would overflow',
};

/** Why the store did nothing, if that is so. */
export function failureIn(reply: StoreReply): Failure | undefined {
  const { type } = reply.type === 'aborted' ? reply.reply : reply;
  if (type === 'denied') return NO_PERMISSION;
  return isFailure(type) ? new Failure(TEXTS[type] ?? `ERR ${FAILURES[type].text}`) : undefined;
}

/** What Redis clients are told of an error of the client library. */
export function failureOf(error: Error): Failure {
  if (error instanceof CommandError) return error.failure;
  if (!(error instanceof ClientClosedError)) return new Failure(`ERR ${error.message}`);
  const fate = error.fate === 'unknown' ? 'may have been executed' : 'was not executed';
  return new Failure(`ERR this server is stopping: the request ${fate}`);
}

/** Why a service that has only the simple operations does not execute this. */
export const tooMuch = ({ type }: StoreRequest): Failure | undefined =>
  type === 'get' || type === 'set' || type === 'delete' || type === 'length'
    ? undefined
    : new Failure(
        'ERR this service can only get, set and delete one key at a time; one of type IronRSLStore can do more',
      );
