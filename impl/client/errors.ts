/**
 * # What can go wrong for a client
 *
 * Each kind of failure has a class of its own. What matters most about a request that failed is its
 * *fate*: one that was never sent has not been executed and never will be, nor has one of which the
 * service itself said so; the fate of any other that was sent is unknown: it may have been executed, and
 * if not, it still may be.
 */

export type Fate = 'never sent' | 'not executed' | 'unknown';

/** A request that brought no reply. */
export abstract class RequestError extends Error {
  readonly fate: Fate;

  constructor(message: string, fate: Fate, options?: ErrorOptions) {
    super(message, options);
    this.fate = fate;
  }
}

const fateOf = (sent: boolean): Fate => (sent ? 'unknown' : 'never sent');

const told = (sent: boolean): string =>
  sent ? 'it may have been executed, or still be' : 'it was not sent, and will not be executed';

/** No reply came in time. */
export class RequestTimeoutError extends RequestError {
  override readonly name = 'RequestTimeoutError';
  /** For how long it was waited, in milliseconds. */
  readonly afterMs: number;
  /** The servers that were asked, as people read them. */
  readonly asked: readonly string[];

  /** `unreachable` are the servers without a connection now, each with the reason. */
  constructor(afterMs: number, asked: readonly string[], unreachable: readonly string[]) {
    const whom = asked.length > 0 ? `from ${asked.join(', ')}` : 'because no server could be asked';
    const missing = unreachable.length > 0 ? ` (no connection with ${unreachable.join(', ')})` : '';
    super(
      `No reply within ${afterMs} ms ${whom}${missing}: ${told(asked.length > 0)}`,
      fateOf(asked.length > 0),
    );
    this.afterMs = afterMs;
    this.asked = asked;
  }
}

/** The caller's signal was aborted; its reason is the cause. */
export class RequestAbortedError extends RequestError {
  // As everything that is aborted by a signal is called.
  override readonly name = 'AbortError';

  constructor(sent: boolean, reason: unknown) {
    super(`The request was aborted: ${told(sent)}`, fateOf(sent), { cause: reason });
  }
}

/** The client was closed. */
export class ClientClosedError extends RequestError {
  override readonly name = 'ClientClosedError';

  constructor(sent: boolean) {
    super(`The client is closed: ${told(sent)}`, fateOf(sent));
  }
}

/**
 * A later request of the same client has been answered, and servers keep only the latest reply:
 * this one's is lost, or it never took effect. Only clients with several requests in flight meet this,
 * and only when servers fail.
 */
export class FateUnknownError extends RequestError {
  override readonly name = 'FateUnknownError';

  constructor() {
    super(`A later request was answered, and this one never will be: ${told(true)}`, 'unknown');
  }
}

/**
 * The request was executed, and there is no reply to be had: it is too long to be sent, or was lost
 * on its way and servers had no room to keep it. Its fate is `unknown`, like that of all requests
 * that may have had an effect, so a program that repeats only what was not executed does right.
 */
export class ReplyUnavailableError extends RequestError {
  override readonly name = 'ReplyUnavailableError';
  /** How many bytes the reply has. */
  readonly length: number;

  constructor(length: number, longest: number) {
    const why = length > longest ? `only ${longest} can be sent` : 'servers no longer keep it';
    super(`The request was executed, but its reply of ${length} bytes is lost: ${why}`, 'unknown');
    this.length = length;
  }
}

/** Servers of an earlier release do not know this request. */
export class ServersOutdatedError extends RequestError {
  override readonly name = 'ServersOutdatedError';
  /** These servers, as people read them. */
  readonly servers: readonly string[];

  /** `sent` is `refused` if the service has answered so. */
  constructor(sent: boolean | 'refused', servers: readonly string[]) {
    const names = servers.join(', ');
    super(
      sent === 'refused'
        ? 'The request is new, and was not executed. The service takes it once all its servers have run together with a '
            + `release that knows it${names && `; start, upgrade or replace ${names}`}`
        : `The request is new, and ${names} must be upgraded first: ${told(sent)}`,
      sent === 'refused' ? 'not executed' : fateOf(sent),
    );
    this.servers = servers;
  }
}

/** The request is longer than any server accepts. */
export class RequestTooLongError extends RequestError {
  override readonly name = 'RequestTooLongError';

  constructor(length: number, longest: number) {
    super(`A request of ${length} bytes is longer than the ${longest} allowed`, 'never sent');
  }
}

/** Servers refuse the client, because they are full for instance, and no other can be asked. */
export class ClientRefusedError extends RequestError {
  override readonly name = 'ClientRefusedError';
  /** Each server with the reason, as people read them. */
  readonly servers: readonly string[];

  constructor(servers: readonly string[], fate: Fate = 'never sent') {
    const end = fate === 'never sent' ? 'was not sent' : 'was not executed';
    super(`This client is refused, and the request ${end}: ${servers.join('; ')}`, fate);
    this.servers = servers;
  }
}

/** Not one server of the service could be connected to, or none accepts the client. */
export class ServiceUnreachableError extends Error {
  override readonly name = 'ServiceUnreachableError';
  /** Each server with the reason, as people read them. */
  readonly servers: readonly string[];

  constructor(service: string, afterMs: number, servers: readonly string[], isRefused = false) {
    const reasons = servers.join('; ');
    super(
      isRefused
        ? `No server of ${service} accepts this client: ${reasons}`
        : `No server of ${service} could be reached within ${afterMs} ms: ${reasons}; `
            + 'are the servers running, and is this their service file?',
    );
    this.servers = servers;
  }
}

/** The store refused the request: a key or a value is too long, or the store is full. */
export class RequestRefusedError extends Error {
  override readonly name = 'RequestRefusedError';
}

/** The service answered what such a service never answers; it may be another one. */
export class UnexpectedReplyError extends Error {
  override readonly name = 'UnexpectedReplyError';
}

/** Nothing has moved for too long. */
export class StuckError extends Error {
  override readonly name = 'StuckError';

  constructor(afterMs: number, reason: string) {
    super(`Nothing has moved for ${afterMs / 1000} s: ${reason}`);
  }
}
