/**
 * # Errors of the hash table client
 *
 * These add to the errors common to all clients.
 */
import { type Fate, RequestError } from '../../client/errors.ts';

/**
 * A host of a sharded hash table rejected the request.
 *
 * @executed No.
 * @remedy Keep values within `valuebytes=`. If the host is full, delete keys or move some with `ironfleet sht-admin`.
 * @example
 * if (error instanceof RefusedError && error.reason === 'the store is full') console.error('Delete some keys');
 */
export class RefusedError extends RequestError {
  override readonly name = 'RefusedError';
  /** Why, such as `the value is too long` or `the store is full`. */
  readonly reason: string;

  /** `detail` is the rest of a sentence that begins with the reason. */
  constructor(server: string, reason: string, fate: Fate = 'not executed', detail = '') {
    const verb = fate === 'never sent' ? 'does not accept the request' : 'rejected the request';
    super(`${server} ${verb}, which was ${fate}: ${reason}${detail}`, fate);
    this.reason = reason;
  }
}

/**
 * A host of a sharded hash table closed each connection over which the request was sent.
 *
 * @executed Possibly.
 * @remedy Send a shorter value, and check the host's `valuebytes=`.
 * @example
 * if (error instanceof CutOffError) console.error('Try a shorter value:', error.message);
 */
export class CutOffError extends RequestError {
  override readonly name = 'CutOffError';

  constructor(server: string, length: number) {
    super(
      `${server} closed the connection each time that this request of ${length} bytes was sent, which `
        + 'may be too long for it: the request is not sent again, and may have been executed',
      'unknown',
    );
  }
}

/**
 * A host of a sharded hash table discarded the request. Only the original IronFleet and hosts with `compatible=true` do
 * that.
 *
 * @executed No.
 * @remedy Keep values within 1,023 bytes, and delete keys if the host is full.
 * @example
 * if (error instanceof UnansweredError) console.error('The value was not set:', error.message);
 */
export class UnansweredError extends RequestError {
  override readonly name = 'UnansweredError';

  constructor(server: string) {
    super(
      `${server} discarded the request, as hosts in compatible mode do with `
        + 'values of more than 1,023 bytes, and with writes to a full store',
      'not executed',
    );
  }
}

/**
 * A reply from a sharded hash table was lost with a broken connection, and the host does not resend it. Hosts of the
 * original IronFleet never do, nor does a host that has forgotten the client because of `peers=`.
 *
 * @executed Possibly.
 * @remedy Repeat the request only if it is idempotent. Otherwise read the state to find out what happened.
 * @example
 * if (error instanceof AnswerLostError) console.log('The value is', await table.get(7));
 */
export class AnswerLostError extends RequestError {
  override readonly name = 'AnswerLostError';

  constructor(server: string) {
    super(
      `An answer from ${server} was lost and will not be resent: the request may have been executed`,
      'unknown',
    );
  }
}

/**
 * The host that owns the key is not listed in the service file of the sharded hash table.
 *
 * @executed No.
 * @remedy Connect with the service file that the hosts were started with.
 * @example
 * if (error instanceof UnknownOwnerError) console.error('Check the service file:', error.message);
 */
export class UnknownOwnerError extends RequestError {
  override readonly name = 'UnknownOwnerError';

  constructor(server: string, key: bigint) {
    super(
      `${server} reports that a host missing from the service file owns key ${key}; `
        + 'is it the file that the hosts were started with?',
      'not executed',
    );
  }
}

/**
 * The client of a sharded hash table has too many pending requests to accept another.
 *
 * @executed No.
 * @remedy Await earlier requests before you send more, or raise the options `maxRequests` and `maxRequestBytes`.
 * @example
 * if (error instanceof QueueFullError) await Promise.allSettled(pendingRequests);
 */
export class QueueFullError extends RequestError {
  override readonly name = 'QueueFullError';

  constructor(requests: number, bytes: number) {
    super(
      `${requests} requests of ${bytes} bytes are already queued: the request was not sent`,
      'never sent',
    );
  }
}

/**
 * A host of a sharded hash table did not report its status to an administrator.
 *
 * @executed A status request changes nothing, but a move that has begun continues.
 * @remedy Check that the host runs, and that no other program uses the same administrator's key. Hosts with
 * `compatible=true` never report their status.
 * @example
 * if (error instanceof SilentHostError && !error.isOriginal) console.error('A host', error.matter);
 */
export class SilentHostError extends Error {
  override readonly name = 'SilentHostError';
  /** The problem, phrased to follow the host's name in a sentence. */
  readonly matter: string;
  /** True if the host is in compatible mode, which has no status reports. */
  readonly isOriginal: boolean;

  /** `connectionError` is the reason why the host is disconnected, if it is. */
  constructor(
    server: string,
    afterMs: number,
    connectionError: string | undefined,
    isOriginal = false,
  ) {
    let matter =
      `did not answer within ${afterMs} ms; it is paused or busy, or another program uses the same `
      + "administrator's key";
    if (connectionError !== undefined) matter = `is not connected: ${connectionError}`;
    if (isOriginal) matter = 'runs in compatible mode (compatible=true) and cannot report its keys';
    super(`${server} ${matter}`);
    this.matter = matter;
    this.isOriginal = isOriginal;
  }
}

/**
 * A host of a sharded hash table permanently rejected a command to move keys.
 *
 * @executed Not this command, but other ranges of the same call may have moved.
 * @remedy Correct what `reason` names, and repeat the call. `ironfleet sht-admin show` lists where the keys are.
 * @example
 * if (error instanceof OrderRefusedError) console.error('Not moved:', error.reason);
 */
export class OrderRefusedError extends Error {
  override readonly name = 'OrderRefusedError';
  /** Why, such as `only an administrator may move keys`. */
  readonly reason: string;

  constructor(server: string, reason: string) {
    super(`${server} rejected the shard command: ${reason}`);
    this.reason = reason;
  }
}
