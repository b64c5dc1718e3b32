/**
 * # The session of a Redis client
 *
 * The state that commands read and change: the connection's login, subscriptions and pending transaction, and the
 * state that all connections share.
 */

import { MAX_LIST_LENGTH } from '../apps/messages.ts';
import { Limit } from '../framework/probes.ts';
import type { RespAccess } from './access.ts';
import type { Logins } from './logins.ts';
import type { Notifications, Subscriber } from './notifications.ts';
import type { RedisUser } from './options.ts';
import type { Password } from './password.ts';
import { ErrorReply, type RespReply, type RespVersion, StatusReply } from './replies.ts';
import type { DataCommand, Execute, RequestPlan } from './requestPlan.ts';
import type { Words } from './requestReader.ts';
import type { ScanCursors } from './scanCursors.ts';
import { Subscriptions } from './subscriptions.ts';

/** The per-connection state that a client's commands set. */
export class RespSession {
  name = '';
  protocol: RespVersion = 2;
  isAuthenticated: boolean;
  /** The logged-in user, if the service has users. */
  user: RedisUser | undefined;
  /** True if the client selected a database that does not exist. Its later commands must not affect database 0. */
  hasInvalidDatabase = false;
  transaction = new RedisTransaction();
  readonly subscriptions = new Subscriptions();
  /** The number of upcoming replies to suppress; see `CLIENT REPLY`. */
  repliesToSkip = 0;

  constructor({ server, peer }: Pick<ClientState, 'server' | 'peer'>) {
    this.isAuthenticated = !server.access.needsLogin(peer.host);
  }

  /**
   * In protocol 2, replies cannot be distinguished from pushed messages, so a subscriber may send only a few commands.
   */
  get isInSubscriberMode(): boolean {
    return this.protocol === 2 && this.subscriptions.count > 0;
  }
}

/** The `name:value` lines of `INFO`, by section. */
export type InfoSections = Readonly<Record<string, Readonly<Record<string, string | number>>>>;

/** The part of the server that connection commands use. */
export interface ServerState {
  readonly access: RespAccess;
  readonly password: Password | undefined;
  /** Present if the service has users. */
  readonly logins: Logins | undefined;
  /** Present if the service is a store. */
  readonly notifications: Notifications | undefined;
  readonly scans: ScanCursors;
  readonly clients: readonly ClientState[];
  info(): InfoSections;
}

/** The part of a connection that connection commands use. */
export interface ClientState extends Subscriber {
  readonly id: number;
  readonly server: ServerState;
  readonly peer: { readonly host: string; readonly port: number; readonly connectedAtMs: number };
  session: RespSession;
  /** True if the connection closes after the next reply. */
  isEnding: boolean;
  readonly isClosed: boolean;
  /** The request takes effect after the client's earlier ones, and has the rights of its user. */
  readonly execute: Execute;
}

export interface ConnectionCommand {
  /** In the notation of `commands.ts`. */
  readonly syntax: string;
  readonly summary: string;
  /** True if the command is allowed before authentication. */
  readonly isOpen?: boolean;
  /** True if the command runs immediately inside a transaction. */
  readonly isImmediate?: boolean;
  /**
   * True if the command is queued inside a transaction. It must then return a plain reply and have no side effect.
   * Commands that are neither queued nor immediate are rejected there.
   */
  readonly isQueued?: boolean;
  /** Whether a subscriber may send it in protocol 2. */
  readonly isForSubscribers?: boolean;
  /** Returning a promise blocks the client's later commands; returning a plan does not. */
  run(state: ClientState, words: readonly Buffer[]): RespReply | Promise<RespReply> | RequestPlan;
}

export type RedisCommand = (ConnectionCommand | DataCommand) & {
  /** The number of words, including the name; −2 means two or more. */
  readonly arity: number;
};

/** The memory budget for a connection's queued commands and watched keys. */
export const MAX_TRANSACTION_BYTES = new Limit(32 * 1024 * 1024, {
  name: 'transactionBytes',
  scope: 'rejections',
  small: [300, 900, 1_500],
  goal: 'a Redis transaction is too large',
});

const QUEUED = new StatusReply('QUEUED');
export const NOT_ALLOWED_IN_TRANSACTION = new ErrorReply(
  'ERR Command not allowed inside a transaction',
);
export const TRANSACTION_TOO_LARGE = new ErrorReply(
  `ERR a transaction has at most ${MAX_LIST_LENGTH} commands, ${MAX_LIST_LENGTH} watched keys and ${MAX_TRANSACTION_BYTES.standard} bytes`,
);

/** What `EXEC` requires of a watched key. */
export type WatchCondition =
  | { readonly type: 'untouched'; readonly revision: number; readonly timerChanges: number }
  | { readonly type: 'unchanged'; readonly since: number };

/** The next transaction of a connection. Its words are copies: a short word must not keep a large buffer in memory. */
export class RedisTransaction {
  /** Absent before `MULTI`. */
  queue: { readonly command: RedisCommand; readonly words: Words }[] | undefined;
  /** The condition from each key's first `WATCH`. Keys are in latin1, one character per byte. */
  readonly watched = new Map<string, WatchCondition>();
  bytes = 0;
  /** True if a command or a `WATCH` was rejected, so that `EXEC` must fail. */
  isAborted = false;

  add(command: RedisCommand, words: Words, cost: number): RespReply {
    const { queue = [] } = this;
    if (!command.isQueued) return this.#abort(NOT_ALLOWED_IN_TRANSACTION);
    if (queue.length >= MAX_LIST_LENGTH || MAX_TRANSACTION_BYTES.isExceededBy(this.bytes + cost))
      return this.#abort(TRANSACTION_TOO_LARGE);
    queue.push({ command, words: words.map((word) => Buffer.from(word)) });
    this.bytes += cost;
    return QUEUED;
  }

  #abort(failure: ErrorReply): ErrorReply {
    this.isAborted = true;
    return failure;
  }
}
