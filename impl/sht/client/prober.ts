/**
 * # Probing one host
 *
 * Tracks for `router.ts` whether a host responds, and which keys it has recently *claimed*: reported as its own. A
 * *probe* queries it for the owners of keys. That is a request for its *status*, which lists ranges with their owners,
 * or a get if the host is not known to report one. At most one probe is outstanding, so probes neither pile up at a
 * dead host nor crowd out the calls to a healthy one.
 */
import { Probe } from '../../framework/probes.ts';
import { type Bound, KEY_INF, KEY_ZERO, type Status } from '../messages.ts';
import type { ShtCall } from './call.ts';
import type { HostSession } from './hostSession.ts';
import type { ShtHosts } from './hosts.ts';
import { getRequest, statusRequest } from './messages.ts';
import { ownerIn, type Range } from './owners.ts';
import type { ShtOutcome } from './requestQueue.ts';

/**
 * A claim is valid for this long, plus some round trips: on a slow link it must last until it has been refreshed. A
 * longer time would save probes, but more writes could be stuck at a former owner.
 */
const MIN_CLAIM_MS = 250;
const CLAIM_ROUND_TRIPS = 4;
const MAX_CLAIM_MS = 2000;

/** Stands for an owner that is not in the service file. */
const UNKNOWN_HOST = -1;

// A `Probe` object is a coverage goal for campaigns, not a query to a host.
const PROBE_LOST = new Probe('tableClient', 'a client loses the answer to a probe');
const CLAIM_REFRESHED = new Probe('tableClient', 'a client refreshes the claims of a host');

/** The answer to a probe. */
export interface ProbeResult {
  /** The probed keys, each with the index of its owner according to this host, if the service file has that owner. */
  readonly owners: readonly (readonly [key: bigint, owner: number | undefined])[];
  /** The host's status, if the probe was a status request. */
  readonly status?: Status;
  /** Other queued keys whose calls may now be sent: if a host reports no status, any answer counts as its claim. */
  readonly admitted: readonly bigint[];
}

/** A host's latest status, which covers the keys in [from, until). */
interface Claims {
  readonly ranges: readonly Range[];
  readonly from: Bound;
  readonly until: Bound;
  readonly refreshAt: number;
  readonly expiresAt: number;
}

const covers = ({ from, until }: Claims, key: bigint): boolean => from <= key && key < until;

export class Prober {
  readonly #hosts: ShtHosts;
  readonly #session: HostSession;
  readonly #host: number;
  readonly #onResult: (result: ProbeResult) => void;
  /** The keys to probe. Repeated probes come last, so that the keys of a dead owner do not delay the others. */
  readonly #keys = new Set<bigint>();
  readonly #repeatedKeys = new Set<bigint>();
  #isProbing = false;
  #claims: Claims | undefined;
  /** The bound at which a status that starts at the lowest key ends. */
  #firstPageEnd: Bound = KEY_INF;
  /** The session's number of answers at the last `checkProgress`, if requests were pending then. */
  #answersAtCheck: number | undefined;
  /** The session's answer count when it was found to have stalled. The next answer ends the stall. */
  #answersAtStall: number | undefined;

  /** `host` is the index of the session's host. */
  constructor(
    hosts: ShtHosts,
    session: HostSession,
    host: number,
    onResult: (result: ProbeResult) => void,
  ) {
    this.#hosts = hosts;
    this.#session = session;
    this.#host = host;
    this.#onResult = onResult;
  }

  /** True if the host is disconnected, or has answered nothing since it left requests pending between two checks. */
  get isUnresponsive(): boolean {
    return !this.#session.isConnected || this.#answersAtStall === this.#session.counters.answers;
  }

  get rejectsClient(): boolean {
    return this.#hosts.network.helloOf?.(this.#host)?.refusal !== undefined;
  }

  /** Must be called periodically while there are unsettled calls. */
  checkProgress(): void {
    const { counters, hasPending } = this.#session;
    if (hasPending && this.#answersAtCheck === counters.answers) {
      this.#answersAtStall = counters.answers;
    }
    this.#answersAtCheck = hasPending ? counters.answers : undefined;
  }

  /** Returns true if a call may be passed to the session without a probe. Refreshes the claims if they are aging. */
  admits(call: ShtCall, now: number): boolean {
    if (this.isUnresponsive) return false;
    if (!call.isWrite) return true;
    // The session rejects a value that is too long without sending it.
    return this.#hasClaimed(call.key, now) || this.#session.rejects(call);
  }

  /** Queues a probe for the owner of `key`. */
  probe(key: bigint): void {
    this.#repeatedKeys.delete(key);
    this.#keys.add(key);
    this.#sendNext();
  }

  /** Like {@link probe}, with a lower priority. */
  probeAgain(key: bigint): void {
    if (!this.#keys.has(key)) this.#repeatedKeys.add(key);
    this.#sendNext();
  }

  /** True if a probe for `key` is queued and unanswered. */
  isQueued(key: bigint): boolean {
    return this.#keys.has(key) || this.#repeatedKeys.has(key);
  }

  /** Removes `key` from the queue. */
  cancel(key: bigint): void {
    this.#keys.delete(key);
    this.#repeatedKeys.delete(key);
  }

  get #reportsStatus(): boolean {
    return this.#session.isOriginal === false;
  }

  #hasAnsweredRecently(now: number): boolean {
    return now < this.#session.answeredAt + MIN_CLAIM_MS;
  }

  #hasClaimed(key: bigint, now: number): boolean {
    if (!this.#reportsStatus) return this.#hasAnsweredRecently(now);
    const claims = this.#claims;
    if (claims === undefined || now >= claims.expiresAt) return false;
    // A status lists a limited number of ranges. For a key outside them, the client trusts its cache of owners.
    if (covers(claims, key) && ownerIn(claims.ranges, key) !== this.#host) return false;
    if (CLAIM_REFRESHED.hitIf(now >= claims.refreshAt && !this.#isProbing))
      this.#requestStatus(key);
    return true;
  }

  #sendNext(): void {
    if (this.#isProbing) return;
    const [key] = this.#keys.size > 0 ? this.#keys : this.#repeatedKeys;
    if (key === undefined) return;
    if (this.#reportsStatus) this.#requestStatus(key);
    else this.#requestValue(key);
  }

  /** If the answer is lost, the keys stay queued until the next probe is requested. */
  #sendProbe(
    content: Uint8Array,
    toResult: (outcome: ShtOutcome) => ProbeResult | undefined,
  ): void {
    this.#isProbing = true;
    const ended = (outcome: ShtOutcome): void => {
      const result = toResult(outcome);
      if (result !== undefined) this.#onResult(result);
      this.#isProbing = false;
      if (result !== undefined) this.#sendNext();
    };
    this.#session.ask({ content, ended });
  }

  /** Requests a page of ranges, without sample keys: the first page if it may cover `key`, else the page from `key`. */
  #requestStatus(key: bigint): void {
    const from = key < this.#firstPageEnd ? KEY_ZERO : key;
    const sentAt = this.#hosts.timers.now();
    this.#sendProbe(statusRequest(from, 0), (status) => {
      PROBE_LOST.hitIf(status.type === 'lost');
      if (status.type !== 'status') return undefined;
      if (from === KEY_ZERO) this.#firstPageEnd = status.until;
      const claims = this.#claimsOf(status, from, sentAt);
      this.#claims = claims;
      const keys = [...this.#keys, ...this.#repeatedKeys].filter((each) => covers(claims, each));
      for (const each of keys) this.cancel(each);
      const owners = keys.map((each) => {
        const owner = ownerIn(claims.ranges, each);
        return [each, owner === UNKNOWN_HOST ? undefined : owner] as const;
      });
      return { owners, status, admitted: [] };
    });
  }

  #claimsOf({ ranges, until }: Status, from: Bound, sentAt: number): Claims {
    const now = this.#hosts.timers.now();
    const validMs = Math.min(MIN_CLAIM_MS + CLAIM_ROUND_TRIPS * (now - sentAt), MAX_CLAIM_MS);
    return {
      ranges: ranges.map(({ low, owner }) => ({
        low,
        owner: this.#hosts.numberOf(owner) ?? UNKNOWN_HOST,
      })),
      from,
      until,
      refreshAt: now + validMs / 2,
      expiresAt: now + validMs,
    };
  }

  /** Probes with a get. If the host `wasIdle`, its claim had expired, and the answer renews it for the queued keys. */
  #requestValue(key: bigint): void {
    const wasIdle = !this.#hasAnsweredRecently(this.#hosts.timers.now());
    this.#sendProbe(getRequest(key), (answer) => {
      PROBE_LOST.hitIf(answer.type === 'lost');
      if (answer.type !== 'reply' && answer.type !== 'redirect') return undefined;
      this.cancel(key);
      const owner = answer.type === 'reply' ? this.#host : this.#hosts.numberOf(answer.owner);
      const admitted = wasIdle && !this.#reportsStatus ? [...this.#keys] : [];
      return { owners: [[key, owner]], admitted };
    });
  }
}
