/**
 * # Calls as programs saw them
 *
 * Records the requests that programs made through a client library, and the result that the library reported: a reply,
 * or an error with the request's fate. A request that was *never sent* or *not executed* is not part of the service's
 * history. One whose fate is *unknown* may have taken effect at any time after it was made.
 *
 * The specification's log shows which requests took effect. A client library guarantees that no request takes effect
 * twice, and that none takes effect if it was reported as never sent or not executed. Identical requests from one
 * program are counted together.
 */
import type { Fate, RequestError } from '../../../impl/client/errors.ts';
import { toBytes } from '../../../refinement/framework/byteStrings.ts';
import type { CallHistory } from '../../../refinement/framework/linearizability.ts';
import type { Bytes } from '../../../spec/framework/bytes.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';

const AT_MOST_ONCE = 'a request that a client library was given takes effect at most once';
const ONE_RESULT = 'a client library gives each request one reply or one error';
const NO_EFFECT = 'a request that was reported as never sent or not executed does not take effect';

interface CallRecord {
  readonly client: EndPoint;
  readonly invoked: number;
  readonly request: Bytes;
  answer: { readonly completed: number; readonly reply: Bytes } | undefined;
  fate: Fate;
}

/** Counts for identical requests from one program. */
interface RequestCounts {
  readonly request: Bytes;
  /** The latest error that reported it as without effect. */
  error?: string;
  made: number;
  /** How many were reported as never sent, or not executed. */
  withoutEffect: number;
  tookEffect: number;
}

interface CallViolation {
  readonly clause: string;
  readonly client: EndPoint;
  readonly request: Bytes;
  readonly error?: string | undefined;
}

/** A request that took effect. */
export interface ExecutedRequest {
  readonly client: EndPoint;
  readonly request: Bytes;
  /** True for a read that the library may issue by itself, or repeat. It is not counted. */
  readonly isRepeatable?: boolean;
}

/** Callbacks that record the result of a call. */
export interface ReportedCall {
  replied(reply: Uint8Array): void;
  failed(error: RequestError): void;
  violates(clause: string): void;
}

export class ReportedCalls {
  /** The names of all errors so far, each with the fate that it reported. */
  readonly #errors = new Set<string>();
  readonly #calls: CallRecord[] = [];
  /** By client and request. */
  readonly #counts = new Map<EndPoint, Map<Bytes, RequestCounts>>();
  #violation: CallViolation | undefined;
  /** The names of the programs. */
  readonly programs: ReadonlySet<EndPoint>;
  #now = 0;

  constructor(programs: readonly EndPoint[]) {
    this.programs = new Set(programs);
  }

  /** A logical clock: no two events have the same time. */
  get now(): number {
    return this.#now;
  }

  /** Returns the timestamp for an event that happens now. */
  tick(): number {
    return this.#now++;
  }

  /** Records the invocation of a call. */
  recordCall(client: EndPoint, request: Uint8Array): ReportedCall {
    const call: CallRecord = {
      client,
      invoked: this.tick(),
      request: toBytes(request),
      answer: undefined,
      fate: 'unknown',
    };
    this.#calls.push(call);
    const count = this.#countOf(call);
    count.made++;
    let results = 0;
    const violates = (clause: string): void => {
      this.#violation ??= { clause, client, request: call.request };
    };
    const isFirstResult = (): boolean => {
      if (++results > 1) violates(ONE_RESULT);
      return results === 1;
    };
    return {
      violates,
      replied: (reply) => {
        if (!isFirstResult()) return;
        call.answer = { completed: this.tick(), reply: toBytes(reply) };
      },
      failed: ({ name, fate }) => {
        if (!isFirstResult()) return;
        call.fate = fate;
        this.#errors.add(`${name}, ${fate}`);
        if (fate === 'unknown') return;
        count.withoutEffect++;
        count.error = `${name}, with the fate "${fate}"`;
        this.#checkCounts(client, count);
      },
    };
  }

  /** Records that a request took effect. Ignores requests from senders other than the programs. */
  recordEffect(effect: ExecutedRequest): void {
    const { client } = effect;
    if (!this.programs.has(client) || effect.isRepeatable) return;
    const count = this.#countOf(effect);
    count.tookEffect++;
    this.#checkCounts(client, count);
  }

  /** The first guarantee that the client library violated, if any, and the affected client. */
  get violation(): CallViolation | undefined {
    return this.#violation;
  }

  #countOf({ client, request }: ExecutedRequest): RequestCounts {
    let counts = this.#counts.get(client);
    if (counts === undefined) {
      counts = new Map();
      this.#counts.set(client, counts);
    }
    let count = counts.get(request);
    if (count === undefined) {
      count = { request, made: 0, withoutEffect: 0, tookEffect: 0 };
      counts.set(request, count);
    }
    return count;
  }

  #checkCounts(client: EndPoint, counts: RequestCounts): void {
    const { request, error, made, withoutEffect, tookEffect } = counts;
    if (tookEffect <= made - withoutEffect) return;
    const clause = tookEffect > made ? AT_MOST_ONCE : NO_EFFECT;
    this.#violation ??= { clause, client, request, error };
  }

  /** Returns a coverage goal for each of these errors, met if the error has occurred. */
  sometimes(errors: readonly string[]): Readonly<Record<string, boolean>> {
    return Object.fromEntries(
      errors.map((error) => [`a caller was told: ${error}`, this.#errors.has(error)]),
    );
  }

  /** Adds every call that may have taken effect to the history. */
  addTo(history: CallHistory): void {
    for (const { client, invoked, request, answer, fate } of this.#calls) {
      if (answer === undefined && fate !== 'unknown') continue;
      const { completed, reply } = answer ?? { completed: undefined, reply: undefined };
      history.add({ client, invoked, request, completed, reply });
    }
  }
}
