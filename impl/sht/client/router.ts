/**
 * # Routing calls to the owners of their keys
 *
 * A call needs only the owner of its key. The cached owner may be out of date, and the host that would redirect the
 * call may be down or silent. The router then *searches*: it probes all hosts, and sends the call to the one that
 * claims the key. A probe is read-only: a status request, or a get for a host that is not known to report its status.
 *
 * **A get** is sent to the presumed owner at once. If that host does not answer, the get may be sent again to another.
 *
 * **A write** that is in flight stays with its host until that host answers. The host may have executed it before the
 * key moved, or may execute it after the key has moved back, so a second copy could take effect twice. A write to a
 * silent former owner would therefore be stuck, and is sent only to a host that has recently claimed the key. While
 * writes keep coming, the claim is refreshed in the background. The first write after a pause waits for one probe.
 *
 * A write can still be stuck, until its timeout, if its key moves *and* the former owner stops while the claim is
 * valid. Hosts in compatible mode report no ranges, so any recent answer counts as their claim to the cached keys.
 */

import type { LinkedList } from '../../client/linkedList.ts';
import { Alarm } from '../../client/retry.ts';
import { BACKLOGS, Probe } from '../../framework/probes.ts';
import type { Timers } from '../../framework/timers.ts';
import type { ShtCall } from './call.ts';
import type { ShtHosts } from './hosts.ts';
import type { OwnerCache, StatusLearner } from './owners.ts';
import { type ProbeResult, Prober } from './prober.ts';

/** How often hosts are checked for progress. */
const CHECK_INTERVAL_MS = 250;

/** How often a search probes all hosts while the presumed owner is unresponsive. */
const BROADCAST_INTERVAL_MS = 1000;

/** A request backs off once it has been redirected as often as there are hosts: its key is in transit. */
const MIN_BACKOFF_MS = 1;
const MAX_BACKOFF_MS = 64;

export const backoffMs = (extraHops: number): number =>
  Math.min(MIN_BACKOFF_MS * 2 ** Math.max(extraHops, 0), MAX_BACKOFF_MS);

const BACKS_OFF = new Probe('tableClient', 'a search for an owner backs off');
const CALL_MOVED = new Probe('tableClient', 'a client moves a queued call to another host');

/** The search for the owner of one key. */
interface Search {
  readonly key: bigint;
  /** Never empty. Some may also be queued at an unresponsive host, which can still answer them. */
  readonly calls: Set<ShtCall>;
  /** The presumed owner. */
  host: number;
  /** How often the presumed owner has named another. */
  hops: number;
  /** True while the next probe of the presumed owner is delayed. */
  isBackingOff: boolean;
  /** When all hosts were last probed, if ever. */
  broadcastAt: number | undefined;
}

export class Router {
  /** How often the owner of a key was found while its presumed owner was unresponsive. */
  reroutes = 0;
  /** How often the presumed owner of a key answered a probe by naming another. */
  redirects = 0;
  readonly #hosts: ShtHosts;
  readonly #owners: OwnerCache;
  readonly #learner: StatusLearner;
  readonly #timers: Timers;
  readonly #openCalls: LinkedList<ShtCall>;
  /** By host index. */
  readonly #probers: readonly Prober[];
  /** By key. Bounded by the number of unsettled calls. */
  readonly #searches = new Map<bigint, Search>();
  readonly #alarm: Alarm;

  /** `openCalls` is the client's list of unsettled calls. */
  constructor(
    hosts: ShtHosts,
    owners: OwnerCache,
    learner: StatusLearner,
    openCalls: LinkedList<ShtCall>,
  ) {
    this.#hosts = hosts;
    this.#owners = owners;
    this.#learner = learner;
    this.#timers = hosts.timers;
    this.#openCalls = openCalls;
    this.#probers = hosts.sessions.map(
      (session, host) =>
        new Prober(hosts, session, host, (result) => this.#onProbeResult(host, result)),
    );
    this.#alarm = new Alarm(hosts.timers, () => this.#check());
    BACKLOGS.emit(() => ({ 'searches for owners': this.#searches.size }));
  }

  /** Sends a call to `host`, its presumed owner, or holds it until the owner is found. */
  route(call: ShtCall, host: number, now: number): void {
    if (this.#probers.length === 1) {
      this.#send(call, host);
      return;
    }
    this.#alarm.set(now + CHECK_INTERVAL_MS);
    // A call does not overtake the held calls for its key.
    const isHeld = this.#searches.size > 0 && this.#searches.has(call.key);
    if (!isHeld && this.#probers[host]?.admits(call, now)) this.#send(call, host);
    else this.#join(call, host);
  }

  /** Removes a call from its search. Called when it is settled or redirected. */
  remove(call: ShtCall): void {
    const search = this.#searches.size > 0 ? this.#searches.get(call.key) : undefined;
    if (search?.calls.delete(call) && search.calls.size === 0) this.#end(search);
  }

  /** Returns the index of the host that a call is waiting for. */
  presumedOwnerOf(call: ShtCall): number {
    const search = call.isQueued ? undefined : this.#searches.get(call.key);
    return search?.host ?? call.host;
  }

  /** Returns an unsent call that waits for an unresponsive host, if a call for `key` would not have to. */
  blockedCall(key: bigint): ShtCall | undefined {
    if (this.#isUnresponsive(this.#owners.ownerOf(key))) return undefined;
    if (!this.#probers.some(({ isUnresponsive }) => isUnresponsive)) return undefined;
    for (const { host, calls } of this.#searches.values()) {
      if (!this.#isUnresponsive(host)) continue;
      for (const call of calls) if (!call.isInFlight) return call;
    }
    return undefined;
  }

  close(): void {
    this.#alarm.cancel();
  }

  #isUnresponsive(host: number): boolean {
    return this.#probers[host]?.isUnresponsive ?? true;
  }

  #send(call: ShtCall, host: number): void {
    call.host = host;
    call.isQueued = true;
    this.#hosts.sessions[host]?.ask(call);
  }

  /** Adds a call to the search for its key, and starts the search at `host` if there is none. */
  #join(call: ShtCall, host: number): void {
    const { key } = call;
    const running = this.#searches.get(key);
    if (running !== undefined) {
      running.calls.add(call);
      return;
    }
    const search: Search = {
      key,
      calls: new Set([call]),
      host,
      hops: 0,
      isBackingOff: false,
      broadcastAt: undefined,
    };
    this.#searches.set(key, search);
    this.#probe(search);
  }

  #end({ key }: Search): void {
    this.#searches.delete(key);
    for (const prober of this.#probers) prober.cancel(key);
  }

  /** Probes the presumed owner, and all other hosts if it is unresponsive. */
  #probe(search: Search): void {
    this.#probers[search.host]?.probe(search.key);
    if (!this.#isUnresponsive(search.host)) return;
    this.#broadcast(search);
    this.#endIfRejected(search);
  }

  #broadcast(search: Search): void {
    const { key, broadcastAt } = search;
    const now = this.#timers.now();
    if (broadcastAt !== undefined && now < broadcastAt + BROADCAST_INTERVAL_MS) return;
    search.broadcastAt = now;
    for (const prober of this.#probers) {
      if (broadcastAt === undefined) prober.probe(key);
      else prober.probeAgain(key);
    }
  }

  /** If the presumed owner rejects this client and no other host has claimed the key, its session fails the calls. */
  #endIfRejected(search: Search): void {
    const { key, host, broadcastAt } = search;
    if (broadcastAt === undefined || !this.#probers[host]?.rejectsClient) return;
    if (this.#probers.some((prober) => !prober.isUnresponsive && prober.isQueued(key))) return;
    this.#release(search, host);
  }

  #onProbeResult(host: number, { owners, status, admitted }: ProbeResult): void {
    const isNews = ([key, owner]: readonly [bigint, number | undefined]): boolean =>
      (owner === host) !== (this.#owners.ownerOf(key) === host);
    if (status !== undefined && owners.some(isNews)) this.#learner.apply(host, status);
    for (const [key, owner] of owners) {
      const search = this.#searches.get(key);
      if (search === undefined) continue;
      if (owner === host) this.#onClaimed(search, host);
      else if (host !== search.host) this.#endIfRejected(search);
      // The owner is not in the service file. The host's redirect makes the calls fail with that reason.
      else if (owner === undefined) this.#release(search, host);
      else this.#follow(search, owner);
    }
    for (const key of admitted) {
      const search = this.#searches.get(key);
      if (search?.host === host) this.#release(search, host);
    }
  }

  #onClaimed(search: Search, owner: number): void {
    if (owner !== search.host && this.#isUnresponsive(search.host)) this.reroutes++;
    this.#owners.applyRedirect(search.key, owner);
    this.#release(search, owner);
  }

  /** Continues a search at the host that the presumed owner has named. */
  #follow(search: Search, owner: number): void {
    this.redirects++;
    search.host = owner;
    if (search.isBackingOff) return;
    const extraHops = ++search.hops - this.#probers.length;
    if (extraHops < 0 || this.#isUnresponsive(owner)) {
      this.#probe(search);
      return;
    }
    BACKS_OFF.hit();
    search.isBackingOff = true;
    this.#timers.after(backoffMs(extraHops), () => {
      search.isBackingOff = false;
      if (this.#searches.get(search.key) === search) this.#probe(search);
    });
  }

  /** Ends a search, and sends its calls to `host` in the order in which they were made. */
  #release(search: Search, host: number): void {
    this.#end(search);
    for (const call of [...search.calls].sort((a, b) => a.serial - b.serial)) {
      if (call.isQueued) {
        if (call.host === host || !call.isMovable) continue;
        this.#hosts.sessions[call.host]?.abandon(call);
        call.abandoned();
        CALL_MOVED.hit();
      }
      this.#send(call, host);
    }
  }

  /** Repeats the searches, and starts one for each movable call that is queued at an unresponsive host. */
  #check(): void {
    const now = this.#timers.now();
    for (const prober of this.#probers) prober.checkProgress();
    for (const search of this.#searches.values()) {
      if (!search.isBackingOff) this.#probe(search);
    }
    if (this.#probers.some(({ isUnresponsive }) => isUnresponsive)) {
      for (const call of this.#openCalls.items) {
        if (call.isQueued && call.isMovable && this.#isUnresponsive(call.host)) {
          this.#join(call, call.host);
        }
      }
    }
    if (this.#openCalls.length > 0) this.#alarm.set(now + CHECK_INTERVAL_MS);
  }
}
