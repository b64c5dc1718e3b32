/** # Reports the calls of one client to the checker */

import { RequestError, ServersOutdatedError } from '../../../../impl/client/errors.ts';
import { LockLostError } from '../../../../impl/store/client/lock.ts';
import { OperationFailedError } from '../../../../impl/store/client/storeRequests.ts';
import { ChangesForgottenError } from '../../../../impl/store/client/storeWatch.ts';
import type { Shell } from '../../../programs/world/shell.ts';
import {
  type CacheState,
  DENIED,
  FORGOTTEN,
  GAVE_UP,
  type LibraryCall,
  LOCK_LOST,
  OUTDATED,
} from '../locks/calls.ts';
import { failureOf } from './script.ts';

const MAX_SHOWN_LENGTH = 24;

const formatState = ({ revision, entries }: CacheState): string =>
  `at revision ${revision}: {${entries.map(([key, value, at]) => `${key}: ${value.slice(-MAX_SHOWN_LENGTH)} of ${at}`).join(', ')}}`;

const formatCall = ({ op, user, access, key, value, ttl, state, commit }: LibraryCall): string =>
  [
    op,
    user,
    access,
    key,
    op !== 'message' && value?.slice(0, MAX_SHOWN_LENGTH),
    ttl && `for ${ttl} ms`,
    state && formatState(state),
    commit && `at revision ${commit.revision}, with the changes ${commit.changes.join(', ')}`,
  ]
    .filter(Boolean)
    .join(' ');

export class CallReporter {
  readonly #shell: Shell;
  readonly #mayBeOutdated: boolean;
  #count = 0;

  constructor(shell: Shell, mayBeOutdated: boolean) {
    this.#mayBeOutdated = mayBeOutdated;
    this.#shell = shell;
  }

  /** Reports a call and its outcome, and passes the outcome on. */
  async record<Reply>(request: LibraryCall, execute: () => Reply | Promise<Reply>): Promise<Reply> {
    const call = ++this.#count;
    const text = formatCall(request);
    this.#shell.addOutput({ type: 'call', call, value: request, text });
    try {
      const value = await execute();
      const isShown = value !== undefined && request.op !== 'message';
      const result = isShown ? `returns ${`${value}`.slice(0, MAX_SHOWN_LENGTH)}` : 'is done';
      this.#shell.addOutput({ type: 'reply', call, value, text: `${text} ${result}` });
      return value;
    } catch (error) {
      this.#shell.addOutput(failureOf(call, `${text}: ${error}`, error));
      throw error;
    }
  }

  /** Like `record`, but leaves documented errors to the checker. Any other error crashes the client. */
  async attempt(
    request: LibraryCall,
    execute: () => Promise<unknown>,
    signal?: AbortSignal,
  ): Promise<unknown> {
    const replyFor = (error: unknown): string => {
      if (error instanceof OperationFailedError && error.failure === 'denied') return DENIED;
      if (error instanceof ChangesForgottenError) return FORGOTTEN;
      if (error instanceof LockLostError && request.op === 'fence') return LOCK_LOST;
      if (error instanceof ServersOutdatedError && this.#mayBeOutdated) return OUTDATED;
      if (signal?.aborted && (error instanceof RequestError || error === signal.reason))
        return GAVE_UP;
      throw error;
    };
    return this.record(request, () => execute().catch(replyFor)).catch((error) => {
      if (error instanceof RequestError) return error;
      throw error;
    });
  }

  /** Reports a violation of `clause` unless it holds. */
  require(holds: boolean, clause: string, ...detail: readonly string[]): void {
    if (!holds) this.#shell.addOutput({ type: 'violation', clause, detail });
  }
}
