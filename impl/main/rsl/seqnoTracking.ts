/**
 * # Tracked sequence numbers on a server
 *
 * A sequence number from `FIRST_TRACKED_SEQNO` on is *tracked*: its request is executed at most once, even if the reply
 * cache evicts its client. For that, replicas reject tracked numbers of unknown clients up to the highest that they
 * have evicted; see `impl/rsl/replyCache.ts`. So a server's hello has a `firstSeqno`, above all that it has executed,
 * at which clients continue. Such a request is rejected only once a client that was served later has been evicted, and
 * the server sends a new hello well before that. Safety does not depend on this: a client with an outdated number only
 * fails.
 *
 * A replica of release 0.7.0 would execute such a request, and diverge. So servers go through three stages:
 *
 * 1. `known`: the server works beside those of 0.7.0.
 * 2. `required`: all members know tracking, or one requires it. The server raises the format of its data, which 0.7.0
 *    then does not open, and rejects servers of 0.7.0. The founders of a new service begin here. A server whose
 *    code has changed is not the first, until it has taken over (`codeChange.ts`): if refused, it needs 0.7.0 again.
 * 3. `active`: a majority requires it, so no server of 0.7.0 learns of another decision. Only now does the hello have a
 *    `firstSeqno`.
 */
import { FIRST_TRACKED_SEQNO, isTracked } from '../../../spec/replication/seqnos.ts';
import type { Transport } from '../../network/transport.ts';
import type { TrackingStage } from '../../network/wire/hello.ts';
import type { Replica } from '../../rsl/replica.ts';
import { seqnoOf } from '../../rsl/traffic.ts';
import type { ServerExtension } from '../../server/serverSettings.ts';
import type { DurableStore } from '../../storage/durableStore.ts';
import { TRACKING_FORMAT } from '../../storage/manifest.ts';

/** Clients are sent a new `firstSeqno` this often while new clients take all spare entries of the reply cache. */
const HELLOS_PER_TURNOVER = 4;

/**
 * One request with the highest possible number would leave none for other clients. Correct clients stay below
 * `MAX_ORDINARY_SEQNO` for decades. Beyond it, each executed request raises the limit by at most `MAX_SEQNO_JUMP`.
 */
const MAX_ORDINARY_SEQNO = FIRST_TRACKED_SEQNO + 2 ** 50;
const MAX_SEQNO_JUMP = 2 ** 20;

type TrackedTransport = Pick<Transport, 'servers' | 'clients' | 'announce' | 'reportLimit'>;
type TrackedReplica = Pick<Replica, 'executor' | 'constants' | 'policy'>;
type TrackedData = Pick<DurableStore, 'isNew' | 'format' | 'requireFormat'>;

interface Announcement {
  readonly firstSeqno: number;
  /** The next one is due when the reply cache has admitted this many clients. */
  readonly dueAt: number;
  /**
   * The service's instance at the announcement. Another instance shows that a snapshot has replaced the reply cache.
   */
  readonly app: unknown;
}

export class SeqnoTracking {
  readonly #transport: TrackedTransport;
  readonly #isFounder: boolean;
  #stage: TrackingStage = 'known';
  /** True until the server is `active`, or serves beside one of 0.7.0. Clients send it no new requests meanwhile. */
  #isPending = true;
  #data: TrackedData | undefined;
  #replica: TrackedReplica | undefined;
  #print = (_: string): void => {};
  #announced: Announcement | undefined;

  constructor(transport: TrackedTransport, isFounder: boolean) {
    this.#transport = transport;
    this.#isFounder = isFounder;
    transport.clients.validateWith((message) => this.#isValid(message));
    this.#announce();
  }

  opened(data: TrackedData): void {
    this.#data = data;
    if (data.format < TRACKING_FORMAT) return;
    this.#stage = 'required';
    this.#announce();
  }

  serves(replica: TrackedReplica, print: (line: string) => void): void {
    this.#replica = replica;
    this.#print = print;
    this.#advance(replica);
    this.#announce();
  }

  /** Call after each batch of steps. */
  check(): void {
    const replica = this.#replica;
    if (replica === undefined) return;
    const isDue = this.#stage === 'active' ? this.#isOutdated(replica) : this.#advance(replica);
    if (isDue) this.#announce();
  }

  /** Returns true if the stage has changed. */
  #advance({ executor, policy }: TrackedReplica): boolean {
    const before = this.#stage;
    const { others } = this.#transport.servers;
    const stages = others.map(({ hello, isReached }) => (isReached ? hello?.tracking : undefined));
    const isActive = isTracked(executor.replyCache.highestSeqno) || stages.includes('active');
    if (before === 'known') {
      const mayBegin = !stages.includes(undefined) && !policy.mayNeedPreviousCode?.();
      const isAgreed = mayBegin || stages.includes('required');
      if (!(isActive || isAgreed || this.#foundsService)) {
        this.#isPending = false;
        return false;
      }
      if (this.#data?.requireFormat(TRACKING_FORMAT) === false) return false;
      this.#stage = 'required';
      if (this.#data?.isNew === false) this.#print(UPGRADED_LINE);
    }
    const requiring = 1 + stages.filter((stage) => stage === 'required').length;
    if (isActive || 2 * requiring > 1 + others.length) {
      this.#stage = 'active';
      this.#isPending = false;
    }
    return this.#stage !== before;
  }

  /** A server that joins later may find servers of 0.7.0, and so may a founder that starts long after them. */
  get #foundsService(): boolean {
    const isEarlier = ({ hello }: TrackedTransport['servers']['others'][number]): boolean =>
      hello !== undefined && hello.tracking === undefined;
    const isNew = this.#isFounder && (this.#data?.isNew ?? true);
    return isNew && !this.#transport.servers.others.some(isEarlier);
  }

  #isOutdated({ executor: { app, replyCache } }: TrackedReplica): boolean {
    const announced = this.#announced;
    return (
      announced?.app !== app
      || replyCache.admissions >= announced.dueAt
      || replyCache.forgotten >= announced.firstSeqno
    );
  }

  /**
   * The next announcement is due after a share of the cache's spare entries has gone to new clients. The entries of
   * connected clients are not spare, because those clients may be served again at any time.
   */
  #nextAnnouncement({ executor: { app, replyCache }, constants }: TrackedReplica): Announcement {
    const capacity = Math.max(constants.parameters.maxCachedReplies, app.minCachedReplies ?? 0);
    const inUse = this.#transport.clients.endPoints.filter((client) =>
      replyCache.has(client),
    ).length;
    return {
      firstSeqno: Math.max(FIRST_TRACKED_SEQNO, replyCache.highestSeqno + 1),
      dueAt: replyCache.admissions + Math.max(1, (capacity - inUse) / HELLOS_PER_TURNOVER),
      app,
    };
  }

  #announce(): void {
    const replica = this.#replica;
    if (replica !== undefined && this.#stage === 'active')
      this.#announced = this.#nextAnnouncement(replica);
    this.#transport.announce.tracking({
      tracking: this.#stage,
      firstSeqno: this.#announced?.firstSeqno,
      isSeqnoPending: this.#isPending || undefined,
    });
  }

  #isValid(message: Uint8Array): boolean {
    const seqno = seqnoOf(message) ?? 0;
    if (!isTracked(seqno)) return true;
    const highest = this.#replica?.executor.replyCache.highestSeqno ?? 0;
    const limit = Math.max(MAX_ORDINARY_SEQNO, highest) + MAX_SEQNO_JUMP;
    const mayHaveEarlierPeers = this.#replica !== undefined && this.#stage === 'known';
    if (!mayHaveEarlierPeers && seqno <= limit) return true;
    this.#transport.reportLimit(
      "A client's sequence number is far above any that this server has announced: its request is dropped",
    );
    return false;
  }
}

const UPGRADED_LINE =
  'All servers can refuse a forgotten retry; earlier releases are refused from now on';

/** Adds tracking to a service's own extension, if it has one. */
export const withSeqnoTracking =
  (isFounder: boolean) =>
  (extension: ServerExtension | undefined, transport: Transport): ServerExtension => {
    const tracking = new SeqnoTracking(transport, isFounder);
    return {
      ...extension,
      opened(data) {
        extension?.opened(data);
        tracking.opened(data);
      },
      serves(host, print, wake) {
        // The extension sets the policy that tracking reads.
        extension?.serves(host, print, wake);
        tracking.serves(host as Replica, print);
      },
      afterBatch() {
        tracking.check();
        extension?.afterBatch();
      },
      close: () => extension?.close(),
    };
  };
