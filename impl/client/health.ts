/**
 * # How the servers of a service are doing
 *
 * As each of them tells every client.
 */
import { systemTimers } from '../framework/timers.ts';
import type { Credentials } from '../identity/certificate.ts';
import type { ServerIdentity, ServiceIdentity } from '../identity/identity.ts';
import { transientIdentity } from '../identity/transientIdentity.ts';
import type { Hello } from '../network/hello.ts';
import { STILL_CONNECTING } from './serverLink.ts';
import { ServerLinks } from './serverLinks.ts';

export interface ServerHealth {
  readonly server: ServerIdentity;
  /** Why there is no connection with it; nothing if there is one. */
  readonly trouble: string | undefined;
  /** What it tells: its release, and how it is doing. Nothing from servers of the original. */
  readonly told: Pick<Hello, 'version' | 'health' | 'refusal'> | undefined;
}

/** How often is looked whether all have answered, in milliseconds. */
const LOOK_MS = 10;

/** Stays connected with all servers, also with those that join meanwhile. */
export class HealthWatch {
  readonly #links: ServerLinks;
  /** What each told the last time, by its number. */
  readonly #told = new Map<number, Hello | undefined>();

  private constructor(service: ServiceIdentity, me: Credentials) {
    const ignore = () => {};
    this.#links = new ServerLinks(service, me, systemTimers, {
      connected: ignore,
      disconnected: ignore,
      drained: ignore,
      received: ignore,
      membersChanged: ignore,
    });
  }

  static async connect(service: ServiceIdentity): Promise<HealthWatch> {
    return new HealthWatch(service, await transientIdentity(service));
  }

  /** What all members tell now, as far as they do so in time, in milliseconds. */
  async ask(timeout: number): Promise<readonly ServerHealth[]> {
    const links = this.#links;
    for (const server of this.#members) links.greet(server);
    const isAwaited = (server: number): boolean => {
      const trouble = links.trouble(server);
      if (trouble !== undefined) return trouble === STILL_CONNECTING;
      const greeting = links.greeting(server);
      return greeting !== undefined && greeting === this.#told.get(server);
    };
    const end = systemTimers.now() + timeout;
    while (this.#members.some(isAwaited) && systemTimers.now() < end) {
      await new Promise<void>((resolve) => void systemTimers.after(LOOK_MS, resolve));
    }
    return this.#members.map((server) => {
      const told = links.greeting(server);
      this.#told.set(server, told);
      return {
        server: links.servers[server] as ServerIdentity,
        trouble: links.trouble(server),
        told,
      };
    });
  }

  close(): void {
    this.#links.close();
  }

  get #members(): readonly number[] {
    return [...this.#links.names.keys()].filter((server) => this.#links.isMember(server));
  }
}
