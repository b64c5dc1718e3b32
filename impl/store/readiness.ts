/**
 * # When a server may serve clients, and when it may refuse them
 *
 * Until its own store has executed the {@link Setup}, a server would serve the keys and revisions of a backup. So the
 * requests of clients wait in their inboxes until then. All that is received later is ordered after the setup.
 *
 * A server that lags may not know a user that was added lately. So it refuses an unknown key only while it is in contact
 * with a quorum and has caught up with it. Otherwise the store decides, when it executes the request.
 */
import type { StoreStateMachine } from '../apps/store.ts';
import { monotonicClock } from '../framework/hostRunner.ts';
import type { Transport } from '../network/transport.ts';
import type { Replica } from '../rsl/replica.ts';
import { NO_OP, type OwnRequests } from './ownRequests.ts';
import type { Setup } from './setup.ts';

/** How long a follower that has caught up waits for the leader's setup, in milliseconds. */
const SETUP_TIMEOUT_MS = 1_000;

type Network = Pick<Transport, 'deferNewClients' | 'admitClients' | 'reached'>;

export class Readiness {
  #isServing: boolean;
  readonly #network: Network;
  readonly #requests: OwnRequests;
  readonly #setup: Setup;
  readonly #replica: () => Replica | undefined;
  /** How many operations the replica had executed when it started. */
  #recovered: number | undefined;
  /** Since when it has waited for nothing but the setup. */
  #idleSince: number | undefined;

  /** `requests` has joined the transport already, so it does not wait with the clients. */
  constructor(
    network: Network,
    requests: OwnRequests,
    setup: Setup,
    replica: () => Replica | undefined,
  ) {
    this.#network = network;
    this.#requests = requests;
    this.#setup = setup;
    this.#replica = replica;
    this.#isServing = !setup.isNeeded;
    if (setup.isNeeded) network.deferNewClients();
  }

  get isServing(): boolean {
    return this.#isServing;
  }

  /** Whether the store has all that the service has executed, as far as this server knows. */
  get isCurrent(): boolean {
    const replica = this.#replica();
    if (replica === undefined || !this.#isServing || !this.#hasCaughtUp(replica)) return false;
    // After a restart, the latest requests may be on disk only as votes.
    const { operationsComplete: next } = replica.executor;
    return next !== this.#recovered || !replica.acceptor.hasVotedFrom(next);
  }

  /** The replica has started, or has taken steps. */
  check(): void {
    const replica = this.#replica();
    this.#recovered ??= replica?.executor.operationsComplete;
    if (this.#isServing || replica === undefined) return;
    this.#isServing = this.#setup.isDone(replica.executor.app as StoreStateMachine);
    if (this.#isServing) this.#network.admitClients();
    else this.#watchLeader(replica);
  }

  /** No request of a client reaches the replica, and without a request it would never replace a leader that is down. */
  #watchLeader(replica: Replica): void {
    const now = monotonicClock();
    const isIdle = !replica.leads && replica.election.waiting.isEmpty && this.#hasCaughtUp(replica);
    this.#idleSince = isIdle ? (this.#idleSince ?? now) : undefined;
    if (now - (this.#idleSince ?? now) < SETUP_TIMEOUT_MS || this.#requests.isBusy) return;
    this.#idleSince = undefined;
    this.#requests.send(NO_OP);
  }

  /** Whether a quorum has sent heartbeats lately, and none of them was ahead of this replica. */
  #hasCaughtUp({ constants, membership, executor, acceptor, retry }: Replica): boolean {
    const [now, { operationsComplete }] = [monotonicClock(), executor];
    const alive = [...this.#network.reached]
      .flatMap((server) => membership.indices.get(server) ?? [])
      .filter((index) => retry.isAlive(index, now));
    return (
      membership.isQuorum(operationsComplete, new Set([constants.index, ...alive]))
      && acceptor.lastCheckpointed.every((checkpoint) => checkpoint <= operationsComplete)
    );
  }
}
