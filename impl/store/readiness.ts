/**
 * # When a server may serve clients, and when it may reject them
 *
 * Until its own store has been upgraded and has executed the {@link StoreSetup}, a server would reject most requests, or
 * serve the keys and revisions of a backup. So client requests wait in their inboxes until then. Everything received later
 * is ordered after the setup. They also wait briefly for a further upgrade that is imminent, as in a new service.
 *
 * A lagging server may not know a recently added user. So it rejects an unknown key only while it is in contact with a
 * quorum and has caught up with it. Otherwise the store decides when it executes the request.
 */
import { REQUESTS } from '../../spec/apps/storeMessages.ts';
import { monotonicClock } from '../framework/hostRunner.ts';
import type { Transport } from '../network/transport.ts';
import type { Replica } from '../rsl/replica.ts';
import { type LocalRequests, NO_OP } from './localRequests.ts';
import type { StoreStateMachine } from './machine/store.ts';
import type { StoreSetup } from './setup.ts';

/** How long a follower that has caught up waits for the leader's setup, in milliseconds. */
const SETUP_TIMEOUT_MS = 1_000;

/** From this version on, a store serves the calls of the previous release. */
const COMPLETE_VERSION = REQUESTS.enqueue.since;

type Network = Pick<Transport, 'clients' | 'servers'>;

export class Readiness {
  #isServing = false;
  readonly #network: Network;
  readonly #requests: LocalRequests;
  readonly #setup: StoreSetup;
  readonly #replica: () => Replica | undefined;
  readonly #isUpgradeImminent: () => boolean;
  /** When the store was first seen to be set up. */
  #setUpAt: number | undefined;
  /** How many operations the replica had executed when it started. */
  #recovered: number | undefined;
  /** Since when the replica has been idle, waiting only for the setup. */
  #idleSince: number | undefined;

  /** `requests` has joined the transport already, so it does not wait with the clients. */
  constructor(
    network: Network,
    requests: LocalRequests,
    setup: StoreSetup,
    replica: () => Replica | undefined,
    isUpgradeImminent: () => boolean,
  ) {
    this.#network = network;
    this.#requests = requests;
    this.#setup = setup;
    this.#replica = replica;
    this.#isUpgradeImminent = isUpgradeImminent;
    network.clients.deferNew();
  }

  get isServing(): boolean {
    return this.#isServing;
  }

  /** True if the local store is up to date, as far as this server knows. */
  get isCurrent(): boolean {
    const replica = this.#replica();
    if (replica === undefined || !this.#isServing || !this.hasCaughtUp(replica)) return false;
    // After a restart, the latest requests may be on disk only as votes.
    const { operationsComplete: next } = replica.executor;
    return next !== this.#recovered || !replica.acceptor.hasVotedFrom(next);
  }

  /** Call after the replica has started or taken steps. */
  check(): void {
    const replica = this.#replica();
    this.#recovered ??= replica?.executor.operationsComplete;
    if (this.#isServing || replica === undefined) return;
    const store = replica.executor.app as StoreStateMachine;
    if (store.version >= COMPLETE_VERSION && this.#setup.isDone(store)) {
      const now = monotonicClock();
      this.#setUpAt ??= now;
      this.#isServing = !this.#isUpgradeImminent() || now - this.#setUpAt >= SETUP_TIMEOUT_MS;
    }
    if (this.#isServing) this.#network.clients.admitDeferred();
    else this.#watchLeader(replica);
  }

  /**
   * Sends a no-op if the setup is overdue. Client requests are deferred, and without a pending request the replica
   * would never replace a dead leader.
   */
  #watchLeader(replica: Replica): void {
    const now = monotonicClock();
    const isIdle = !replica.leads && replica.election.waiting.isEmpty && this.hasCaughtUp(replica);
    this.#idleSince = isIdle ? (this.#idleSince ?? now) : undefined;
    if (now - (this.#idleSince ?? now) < SETUP_TIMEOUT_MS || this.#requests.isBusy) return;
    this.#idleSince = undefined;
    this.#requests.send(NO_OP);
  }

  /** Whether a quorum has sent heartbeats lately, and none of them was ahead of this replica. */
  hasCaughtUp({ constants, membership, executor, acceptor, retry }: Replica): boolean {
    const now = monotonicClock();
    const { operationsComplete } = executor;
    const alive = [...this.#network.servers.reached]
      .flatMap((server) => membership.indices.get(server) ?? [])
      .filter((index) => retry.isAlive(index, now));
    return (
      membership.isQuorum(operationsComplete, new Set([constants.index, ...alive]))
      && acceptor.lastCheckpointed.every((checkpoint) => checkpoint <= operationsComplete)
    );
  }
}
