/**
 * # Requests to a store
 *
 * What all clients of a store do alike: they ask again what changes nothing, and wait a moment for servers that do not take
 * new requests yet.
 */
import { CLIENT_VERSION } from '../../../spec/apps/storeMessages.ts';
import type { Text } from '../../apps/messages.ts';
import {
  decodeReply,
  encodeRequest,
  FAILURES,
  isFailure,
  isReadOnly,
  type StoreFailure,
  type StoreReply,
  type StoreRequest,
  type UserRequest,
  versionOf,
} from '../../apps/storeMessages.ts';
import { AbortListeners } from '../../client/abortListeners.ts';
import {
  FateUnknownError,
  RequestRefusedError,
  ServersOutdatedError,
  UnexpectedReplyError,
} from '../../client/errors.ts';
import type { RslClient, SubmitOptions } from './client.ts';

/** An operation could not be executed, and nothing was changed. */
export class OperationFailedError extends RequestRefusedError {
  readonly failure: StoreFailure;
  /** The place of the operation in its transaction, from 0. */
  readonly index: number;

  constructor(failure: StoreFailure, index = 0) {
    super(`${FAILURES[failure].text}: nothing was changed`);
    this.failure = failure;
    this.index = index;
  }
}

/** The error for a reply that is not the one wanted. */
export function errorOf({ type }: StoreRequest, reply: StoreReply): Error {
  const [{ type: failure }, index] =
    reply.type === 'aborted' ? [reply.reply, reply.index] : [reply, 0];
  return isFailure(failure)
    ? new OperationFailedError(failure, index)
    : new UnexpectedReplyError(`A ${type} was answered with ${failure}; is it another service?`);
}

/** How long new requests wait for servers that have just started, and how often they look; in milliseconds. */
const UPGRADE_MS = 3_000;
const LOOK_MS = 100;

const STATUS = { type: 'status' } as const;

export class StoreRequests {
  readonly client: RslClient;
  readonly #user: Text | undefined;
  readonly #aborts = new AbortListeners();
  /** Whether the store is known to take new requests. */
  #isReady = false;
  /** How many requests have been made that may change something. */
  #writes = 0;

  /** With `user`, requests have the rights of the user with that key. Only servers may ask so. */
  constructor(client: RslClient, user?: Text) {
    this.client = client;
    this.#user = user;
  }

  async ask(asked: UserRequest, options?: SubmitOptions): Promise<StoreReply> {
    const request = this.#withUser(asked);
    const writes = isReadOnly(request) ? this.#writes : ++this.#writes;
    const wasReady = this.#isReady;
    const reply = await this.#submit(request, options);
    if (wasReady || reply.type !== 'invalid' || versionOf(request) === 1) return reply;
    await this.ready(options);
    // It must not take effect after a request that was made later.
    if (writes !== this.#writes && !isReadOnly(request)) throw this.#outdated();
    return this.#submit(request, options);
  }

  /** The reply, which must have this type. */
  async expect<Type extends StoreReply['type']>(
    type: Type,
    request: UserRequest,
    options?: SubmitOptions,
  ): Promise<StoreReply & { readonly type: Type }> {
    const reply = await this.ask(request, options);
    if (reply.type !== type) throw errorOf(request, reply);
    return reply as StoreReply & { readonly type: Type };
  }

  /** Nothing if no answer comes. */
  async poll(request: UserRequest, signal?: AbortSignal): Promise<StoreReply | undefined> {
    const reply = await this.client.poll(encodeRequest(this.#withUser(request)), signal);
    return reply && decodeReply(reply);
  }

  async ready(options?: SubmitOptions): Promise<void> {
    for (let waited = 0; !this.#isReady; waited += LOOK_MS) {
      if (waited > 0) await this.sleep(LOOK_MS, options?.signal);
      const reply = await this.#submit(STATUS, options);
      if (this.#isReady || waited < UPGRADE_MS) continue;
      throw reply.type === 'invalid' ? this.#outdated() : errorOf(STATUS, reply);
    }
  }

  /** Ends early if the signal is aborted or the client is closed. */
  sleep(milliseconds: number, signal?: AbortSignal): Promise<void> {
    const signals = [this.client.closed, ...(signal ? [signal] : [])];
    if (signals.some(({ aborted }) => aborted)) return Promise.resolve();
    return new Promise((done) => {
      const end = (): void => {
        cancel();
        for (const each of signals) this.#aborts.remove(each, sleeper);
        done();
      };
      const sleeper = { abort: end };
      const cancel = this.client.timers.after(milliseconds, end);
      for (const each of signals) this.#aborts.add(each, sleeper);
    });
  }

  #withUser(request: UserRequest): StoreRequest {
    return this.#user === undefined ? request : { type: 'as', user: this.#user, request };
  }

  #outdated(): Error {
    return new ServersOutdatedError('refused', this.client.lacking(CLIENT_VERSION));
  }

  async #submit(request: StoreRequest, options: SubmitOptions | undefined): Promise<StoreReply> {
    const bytes = encodeRequest(request);
    const changesNothing = isReadOnly(request);
    const isNew = !this.#isReady && versionOf(request) > 1;
    // A replica of an earlier release does not know that a new request only reads.
    const more = { ...options, reads: changesNothing && !isNew };
    for (;;) {
      try {
        const reply = decodeReply(await this.client.submit(bytes, more));
        if (reply === undefined) {
          throw new UnexpectedReplyError('The reply is none of a store; is it another service?');
        }
        if (isNew && reply.type !== 'invalid' && reply.type !== 'denied') this.#isReady = true;
        return reply;
      } catch (error) {
        if (!(changesNothing && error instanceof FateUnknownError)) throw error;
      }
    }
  }
}
