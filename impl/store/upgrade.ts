/**
 * # The version of a store's requests
 *
 * A store's state begins at version 1, so that every stored log replays as it was written. An `upgrade` entry in the log
 * enables the requests of a later version. The leader sends it when all members *require* that version, so that none can
 * run a release that would reject those requests; see `impl/network/versionAgreement.ts`.
 *
 * Every server requires {@link MIN_VERSION} from its start. So a leader raises a new or older store to it at once, without
 * waiting for the other servers. It then sends the requests of the {@link StoreSetup}.
 */
import { LATEST_VERSION, REQUESTS } from '../../spec/apps/storeMessages.ts';
import type { Transport } from '../network/transport.ts';
import { VersionAgreement } from '../network/versionAgreement.ts';
import type { DurableStore as Data } from '../storage/durableStore.ts';
import { UsageError } from '../support/usageError.ts';
import type { LocalRequests } from './localRequests.ts';
import type { StoreStateMachine } from './machine/store.ts';
import type { StoreSetup } from './setup.ts';

/** How often a server checks the other servers' hellos, until the upgrade is done. */
const POLL_INTERVAL_MS = 50;

/** Every release that can run beside this one knows this version. Servers of others are rejected. */
export const MIN_VERSION = REQUESTS.each.since;

interface UpgradeContext {
  store(): StoreStateMachine | undefined;
  leads(): boolean;
}

export class Upgrade {
  readonly #agreement: VersionAgreement;
  readonly #requests: LocalRequests;
  readonly #replica: UpgradeContext;
  readonly #setup: StoreSetup;
  /** The latest version to which this server lets the store upgrade: the value of `storeversion=`. */
  readonly #allowed: number;
  #data: Data | undefined;
  #print = (_: string): void => {};
  /** The version of the store, as last announced. `undefined` until the server has begun. */
  #executed: number | undefined;
  /** Runs until the setup is done, and the store has the version that this server allows. */
  #timer: NodeJS.Timeout | undefined;

  constructor(
    transport: Transport,
    requests: LocalRequests,
    replica: UpgradeContext,
    setup: StoreSetup,
    allowed = LATEST_VERSION,
  ) {
    this.#requests = requests;
    this.#replica = replica;
    this.#setup = setup;
    this.#allowed = allowed;
    this.#agreement = new VersionAgreement(transport, {
      terms: () => ({
        known: LATEST_VERSION,
        min: MIN_VERSION,
        allowed,
        executed: this.#executed ?? 1,
      }),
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

  /** True if all members allow a version that the store does not have yet. */
  get isImminent(): boolean {
    return this.#agreement.required > (this.#replica.store()?.version ?? 1);
  }

  begin(print: (line: string) => void): void {
    this.#print = print;
    this.#timer = setInterval(() => this.check(), POLL_INTERVAL_MS);
    // Check before the replica's first vote, so that the data folder records the version before it has such requests.
    this.check();
  }

  /** Call whenever the state, the leader or another server's hello may have changed. */
  check(): void {
    const store = this.#timer && this.#replica.store();
    if (store === undefined) return;
    if (store.version !== this.#executed) {
      // A new store or member starts at version 1, so leaving that version is not logged as an upgrade.
      if ((this.#executed ?? 1) > 1)
        this.#print(`The store now has the requests of version ${store.version}`);
      this.#executed = store.version;
      this.#agreement.announce();
    }
    this.#agreement.check(this.#print);
    const { required, requiredByAll: version } = this.#agreement;
    if (version <= store.version && this.#setup.isDone(store)) {
      if (Math.min(store.version, required) >= this.#allowed) this.close();
    } else if (this.#replica.leads() && !this.#requests.isBusy) {
      const request =
        version > store.version
          ? ({ type: 'upgrade', version } as const)
          : this.#setup.nextRequest(store);
      this.#requests.submit(request, () => this.check());
    }
  }

  close(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
  }
}
