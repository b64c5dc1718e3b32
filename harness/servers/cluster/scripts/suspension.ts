/**
 * # Clients that the operator suspends
 *
 * The oracles of sessions and locks follow one history, in which no acknowledged call is undone. So their clients
 * disconnect before a backup is made, and continue in the restored service. They also wait for an upgrade that they need.
 */
import { writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Shell } from '../../../programs/world/shell.ts';
import { HOME } from '../../../programs/worldMessages.ts';
import type { ServiceDirectory } from '../deployments.ts';
import { directory } from './script.ts';

/** A client writes to this file when it has disconnected. */
const ACKNOWLEDGEMENT = `${HOME}/disconnected`;
const POLL_MS = 20;

/** The operator's side. `announce` lists the clients as suspended in their directory. */
export async function suspend(
  shell: Shell,
  clients: readonly string[],
  announce: () => void,
): Promise<void> {
  for (const name of clients) shell.write(name, ACKNOWLEDGEMENT, Buffer.of());
  announce();
  for (const name of clients)
    while (shell.isRunning(name) && !shell.read(name, ACKNOWLEDGEMENT)?.length)
      await sleep(POLL_MS);
}

/** A client's side. */
export class Suspension {
  /** Closes all connections. */
  disconnect = (): void => {};
  readonly #name: string;

  constructor(name: string) {
    this.#name = name;
    process.on('SIGHUP', () => {
      if (!this.#isSuspended()) return;
      this.disconnect();
      writeFileSync(ACKNOWLEDGEMENT, 'yes');
    });
  }

  #isSuspended(): boolean {
    return directory().suspended.includes(this.#name);
  }

  async waitUntilResumed(): Promise<void> {
    while (this.#isSuspended()) await sleep(POLL_MS);
  }

  /** Returns a connection to the current service, once the client may have one. */
  async connect<Connection extends { close(): void } | undefined>(
    open: (current: ServiceDirectory) => Promise<Connection>,
  ): Promise<Connection> {
    for (;;) {
      await this.waitUntilResumed();
      const current = directory();
      const connection = await open(current);
      if (!this.#isSuspended() && directory().service === current.service) return connection;
      connection?.close();
    }
  }
}
