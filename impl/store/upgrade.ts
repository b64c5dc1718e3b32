/**
 * # New requests in a rolling upgrade
 *
 * A replica of an earlier release refuses a request that a later one would execute. So a store executes new requests only
 * after `upgrade` in its log, and that gets there in two steps:
 *
 * 1. A server that sees that all members know a version *requires* it. It writes that into its data, which earlier
 *    releases then do not open, and tells it to other servers, so that those of earlier releases refuse it.
 * 2. The leader sends `upgrade` when all members require the version. None of them can go back any more.
 *
 * A store goes only as far as its clients and its {@link Setup} need, so that servers can go back where possible. The leader
 * then sends the requests of the setup.
 */
import { CLIENT_VERSION, LATEST_VERSION } from '../../spec/apps/storeMessages.ts';
import { REQUESTS_VERSION } from '../apps/service.ts';
import type { StoreStateMachine } from '../apps/store.ts';
import { UsageError } from '../commandLine/usageError.ts';
import type { Hello } from '../network/hello.ts';
import type { Transport } from '../network/transport.ts';
import type { DurableStore as Data } from '../storage/durableStore.ts';
import type { OwnRequests } from './ownRequests.ts';
import type { Setup } from './setup.ts';

/** How often a server looks at what the others have told, until the upgrade is done; in milliseconds. */
const LOOK_MS = 50;

const requiredBy = (told: Hello | undefined): number =>
  Number(told?.parameters?.[REQUESTS_VERSION] ?? 1);

interface Upgraded {
  store(): StoreStateMachine | undefined;
  leads(): boolean;
}

export class Upgrade {
  readonly #transport: Transport;
  readonly #requests: OwnRequests;
  readonly #replica: Upgraded;
  readonly #setup: Setup;
  /** The version that the store is to reach. */
  readonly #target: number;
  #data: Data | undefined;
  #required = 1;
  #print = (_: string): void => {};
  /** Nothing once all is done. */
  #timer: NodeJS.Timeout | undefined;

  constructor(transport: Transport, requests: OwnRequests, replica: Upgraded, setup: Setup) {
    this.#transport = transport;
    this.#requests = requests;
    this.#replica = replica;
    this.#setup = setup;
    this.#target = Math.max(CLIENT_VERSION, setup.version);
    this.#require(1);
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
    this.#require(data.requestsVersion);
  }

  begin(print: (line: string) => void): void {
    this.#print = print;
    this.#timer = setInterval(() => this.check(), LOOK_MS);
    // Before the replica votes, so that no earlier release can open a log with requests of the setup.
    this.check();
  }

  /** The state, the leader or what others have told may have changed. */
  check(): void {
    const store = this.#timer && this.#replica.store();
    if (store === undefined) return;
    const common = Math.min(this.#target, Math.max(store.version, this.#commonVersion()));
    if (common > this.#required && (this.#data?.requireRequests(common) ?? true)) {
      this.#require(common);
      this.#print(
        `All servers know the requests of version ${common}; earlier releases are refused from now on`,
      );
    }
    const version = this.#requiredByAll();
    if (version <= store.version && this.#setup.isDone(store)) {
      if (Math.min(store.version, this.#required) >= this.#target) this.close();
    } else if (this.#replica.leads() && !this.#requests.isBusy) {
      const request =
        version > store.version
          ? ({ type: 'upgrade', version } as const)
          : this.#setup.nextRequest(store);
      this.#requests.ask(request, () => this.check());
    }
  }

  close(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  #require(required: number): void {
    this.#required = required;
    this.#transport.versions = {
      known: LATEST_VERSION,
      required: Math.max(required, this.#setup.version),
    };
  }

  /** The latest version that all members know, or that one of them requires. */
  #commonVersion(): number {
    const { others } = this.#transport;
    const known = others.map(
      ({ hello: told, isReached }) => (isReached && told?.knowsRequests) || 1,
    );
    const required = others.map(({ hello: told }) => requiredBy(told));
    return Math.max(this.#setup.version, Math.min(...known), ...required);
  }

  #requiredByAll(): number {
    const { others } = this.#transport;
    const required = others.map(({ hello: told }) =>
      Math.max(this.#setup.version, requiredBy(told)),
    );
    return Math.min(this.#required, ...required);
  }
}
