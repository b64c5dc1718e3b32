/**
 * # Errors of the hash table client
 *
 * These add to the errors common to all clients.
 */
import { type Fate, RequestError } from '../../client/errors.ts';

export { StuckError } from '../../client/errors.ts';

/** The host rejected the request, with a reason. */
export class RefusedError extends RequestError {
  override readonly name = 'RefusedError';
  readonly reason: string;

  /** `detail` is the rest of a sentence that begins with the reason. */
  constructor(server: string, reason: string, fate: Fate = 'not executed', detail = '') {
    const verb = fate === 'never sent' ? 'does not accept the request' : 'rejected the request';
    super(`${server} ${verb}, which was ${fate}: ${reason}${detail}`, fate);
    this.reason = reason;
  }
}

/** The host closed each connection over which the request was sent. */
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

/** The host accepted the request but discarded it, as the original does with values that are too long. */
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

/** An answer was lost with a broken connection, and the host does not resend it. Original hosts never do. */
export class AnswerLostError extends RequestError {
  override readonly name = 'AnswerLostError';

  constructor(server: string) {
    super(
      `An answer from ${server} was lost and will not be resent: the request may have been executed`,
      'unknown',
    );
  }
}

/** The key's owner is not listed in the service file. */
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

/** The client has too many unsettled requests to accept another. */
export class QueueFullError extends RequestError {
  override readonly name = 'QueueFullError';

  constructor(requests: number, bytes: number) {
    super(
      `${requests} requests of ${bytes} bytes are already queued: the request was not sent`,
      'never sent',
    );
  }
}

/** A host did not report its status. */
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

/** A host permanently rejected a shard command. */
export class OrderRefusedError extends Error {
  override readonly name = 'OrderRefusedError';
  readonly reason: string;

  constructor(server: string, reason: string) {
    super(`${server} rejected the shard command: ${reason}`);
    this.reason = reason;
  }
}
