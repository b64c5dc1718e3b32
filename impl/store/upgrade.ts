/**
 * # Enabling new request types in a rolling upgrade
 *
 * A replica of an earlier release rejects a request that a later release would execute. So a store executes new request
 * types only after an `upgrade` entry in its log. That takes two steps:
 *
 * 1. Each server *requires* the version once all members *allow* it; see `impl/network/versionAgreement.ts`. Earlier
 *    releases then do not open its data.
 * 2. The leader sends `upgrade` when all members require the version. From then on, none can be downgraded.
 *
 * A store upgrades only as far as its clients and its {@link StoreSetup} need, to keep downgrades possible. The leader
 * then sends the setup's requests. Once a store serves all calls, its servers allow a later version only with the option
 * `storeversion=`. So the operator decides when to give up the rollback. A new store has none to lose.
 */
import { CLIENT_VERSION, LATEST_VERSION, REQUESTS } from '../../spec/apps/storeMessages.ts';
import type { StoreStateMachine } from '../apps/store.ts';
import { UsageError } from '../commandLine/usageError.ts';
import type { Transport } from '../network/transport.ts';
import { VersionAgreement } from '../network/versionAgreement.ts';
import type { DurableStore as Data } from '../storage/durableStore.ts';
import type { LocalRequests } from './localRequests.ts';
import type { StoreSetup } from './setup.ts';

/** How often a server checks the other servers' hellos, until the upgrade is done. */
const POLL_INTERVAL_MS = 50;

/** From this version on, a store serves every call. Later ones make calls faster. */
export const COMPLETE_VERSION = REQUESTS.enqueue.since;

/** The latest version up to `known` that added requests for clients. */
const clientVersionUpTo = (known: number): number =>
  Math.max(...Object.values(REQUESTS).map(({ since }) => (since <= known ? since : 1)));

interface UpgradeContext {
  store(): StoreStateMachine | undefined;
  leads(): boolean;
}

export class Upgrade {
  readonly #agreement: VersionAgreement;
  readonly #requests: LocalRequests;
  readonly #replica: UpgradeContext;
  readonly #setup: StoreSetup;
  /** The value of `storeversion=`. */
  readonly #chosen: number | undefined;
  #data: Data | undefined;
  #print = (_: string): void => {};
  /** The version of the store, as last announced. `undefined` until the server has begun. */
  #executed: number | undefined;
  /** False once the setup is done, and no further upgrade is possible. */
  #isActive = false;
  /** Runs until the store has the version that this server allows. */
  #timer: NodeJS.Timeout | undefined;

  constructor(
    transport: Transport,
    requests: LocalRequests,
    replica: UpgradeContext,
    setup: StoreSetup,
    chosen?: number,
  ) {
    this.#requests = requests;
    this.#replica = replica;
    this.#setup = setup;
    this.#chosen = chosen;
    this.#agreement = new VersionAgreement(transport, {
      terms: () => ({
        known: LATEST_VERSION,
        min: setup.version,
        allowed: this.#allowed,
        executed: this.#executed ?? 1,
      }),
      latestUseful: clientVersionUpTo,
      persist: (version) => this.#data?.requireRequests(version) ?? true,
    });
    this.#agreement.announce();
  }

  /** Throws a {@link UsageError} if the log may have requests that this release does not know. */
  opened(data: Data): void {
    if (data.requestsVersion > LATEST_VERSION) {
      throw new UsageError(
        `The store has requests of version ${data.requestsVersion}, and this release knows 1 to ${LATEST_VERSION}; `
          + 'start the server with the release that wrote it, or a later one',
      );
    }
    this.#data = data;
    this.#agreement.announce(data.requestsVersion);
  }

  begin(print: (line: string) => void): void {
    this.#print = print;
    this.#isActive = true;
    this.#timer = setInterval(() => this.check(), POLL_INTERVAL_MS);
    // Before the replica votes, so that no earlier release can open a log with requests of the setup.
    this.check();
  }

  /** Call whenever the state, the leader or another server's hello may have changed. */
  check(): void {
    const store = this.#isActive ? this.#replica.store() : undefined;
    if (store === undefined) return;
    if (store.version !== this.#executed) {
      this.#executed = store.version;
      this.#agreement.announce();
    }
    this.#agreement.check(this.#print);
    const { required, requiredByAll: version } = this.#agreement;
    if (version <= store.version && this.#setup.isDone(store)) {
      if (Math.min(store.version, required) >= this.#allowed) this.#onReached(store);
    } else if (this.#replica.leads() && !this.#requests.isBusy) {
      const request =
        version > store.version
          ? ({ type: 'upgrade', version } as const)
          : this.#setup.nextRequest(store);
      this.#requests.submit(request, () => this.check());
    }
  }

  /** Another member may still require a later version, which this server has allowed before a restart. */
  #onReached({ version }: StoreStateMachine): void {
    this.#isActive = version < CLIENT_VERSION;
    if (this.#timer === undefined) return;
    this.#stopPolling();
    if (version > (this.#chosen ?? version)) {
      this.#print(
        `WARNING - storeversion=${this.#chosen} has no effect: the store already has version ${version}`,
      );
    } else if (version < CLIENT_VERSION) {
      this.#print(
        `The store stays at version ${version}, so that you can roll back; when you no longer need that, `
          + `restart each server with storeversion=${CLIENT_VERSION}, which lets all concurrent calls share a request`,
      );
    }
  }

  close(): void {
    this.#isActive = false;
    this.#stopPolling();
  }

  #stopPolling(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  /** A server allows no upgrade before it has read its data. */
  get #allowed(): number {
    const { required } = this.#agreement;
    if (this.#executed === undefined) return required;
    const current = Math.max(required, this.#executed);
    const byDefault = current < COMPLETE_VERSION ? CLIENT_VERSION : current;
    return Math.max(current, this.#chosen ?? byDefault);
  }
}
