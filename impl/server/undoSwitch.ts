/**
 * # Switching the undo of failed calls on
 *
 * A server of 0.7.0 must not execute the switch of `undoingService.ts`. So servers send it once `impl/main/rsl/seqnoTracking.ts`
 * has shut those out. Clients wait for the switch, unless the server may still run beside one of 0.7.0.
 */
import type { Transport } from '../network/transport.ts';
import type { Replica } from '../rsl/replica.ts';
import { LocalRequests } from '../store/localRequests.ts';
import { SWITCH_BYTES, UndoingService } from './undoingService.ts';

/** How long a follower leaves the switch to the leader, and the interval between two requests. */
const RETRY_MS = 1000;

export class UndoSwitch {
  /** True while this server accepts requests that may be executed before the switch. */
  keepsFailedChanges = false;
  readonly #transport: Transport;
  readonly #requests: LocalRequests;
  readonly #announce: () => void;
  #isDone = false;
  #dueAt: number | undefined;
  #sentAt = Number.NEGATIVE_INFINITY;

  /** `announce` is called when {@link keepsFailedChanges} has changed. */
  constructor(transport: Transport, announce: () => void) {
    this.#transport = transport;
    this.#requests = new LocalRequests(transport);
    this.#announce = announce;
    transport.deferNewClients();
  }

  /** Call before the first step, and after each batch of steps. */
  check(replica: Replica, print: (line: string) => void): void {
    if (this.#isDone) return;
    const { app } = replica.executor;
    if (app instanceof UndoingService && app.isSwitched) {
      this.#isDone = true;
      if (this.keepsFailedChanges) print('Failed calls are undone from now on');
      this.#admitClients(false);
    } else if (this.#transport.terms?.tracking === 'known') {
      if (!this.keepsFailedChanges) this.#admitClients(true);
    } else {
      // A follower's pending request also replaces a dead leader.
      this.#dueAt ??= performance.now() + RETRY_MS;
      const isDue = replica.leads || performance.now() >= this.#dueAt;
      if (isDue && replica.policy.mayExecute?.() !== false) this.send();
    }
  }

  /** Sends the switch, if that is safe and was not done just now. After the first time, it is a no-op in the log. */
  send(): void {
    const now = performance.now();
    if (now < this.#sentAt + RETRY_MS || this.#transport.terms?.tracking !== 'active') return;
    this.#sentAt = now;
    this.#requests.sendBytes(SWITCH_BYTES);
  }

  #admitClients(keepsFailedChanges: boolean): void {
    if (keepsFailedChanges !== this.keepsFailedChanges) {
      this.keepsFailedChanges = keepsFailedChanges;
      this.#announce();
    }
    this.#transport.admitClients();
  }
}
