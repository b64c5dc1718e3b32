/**
 * # Switching the undo of failed calls on
 *
 * The *switch* is a request in the log, after which replicas undo each write that throws; see `undoingService.ts`.
 * Release 0.7.0 does not know it. So servers send it only in the stage `active` of `impl/main/rsl/seqnoTracking.ts`,
 * when no server of 0.7.0 can execute it. New clients are deferred until the switch is executed, except in the stage
 * `known`, in which such servers may still be members.
 */
import type { Clients } from '../network/clients.ts';
import type { Replica } from '../rsl/replica.ts';
import { LocalRequests } from '../store/localRequests.ts';
import { SWITCH_BYTES, UndoingService } from './undoingService.ts';

/** How long a follower leaves the switch to the leader, and the interval between two requests. */
const RETRY_MS = 1000;

export class UndoSwitch {
  /** True while this server accepts requests that may be executed before the switch. */
  keepsFailedChanges = false;
  readonly #clients: Clients;
  readonly #requests: LocalRequests;
  readonly #announce: () => void;
  #isDone = false;
  #dueAt: number | undefined;
  #sentAt = Number.NEGATIVE_INFINITY;

  /** `announce` is called when {@link keepsFailedChanges} has changed. */
  constructor(clients: Clients, announce: () => void) {
    this.#clients = clients;
    this.#requests = new LocalRequests(clients);
    this.#announce = announce;
    clients.deferNew();
  }

  /** Call before the first step, and after each batch of steps. */
  check(replica: Replica, print: (line: string) => void): void {
    if (this.#isDone) return;
    const { app } = replica.executor;
    const { tracking, isSeqnoPending } = this.#clients.terms ?? {};
    if (app instanceof UndoingService && app.isSwitched) {
      this.#isDone = true;
      if (this.keepsFailedChanges) print('Failed calls are undone from now on');
      this.#admitDeferred(false);
    } else if (tracking === 'known' && !isSeqnoPending) {
      if (!this.keepsFailedChanges) this.#admitDeferred(true);
    } else {
      // A follower sends it too after a delay, because only a pending request makes replicas replace a dead leader.
      this.#dueAt ??= performance.now() + RETRY_MS;
      const isDue = replica.leads || performance.now() >= this.#dueAt;
      if (isDue && replica.policy.mayExecute?.() !== false) this.send();
    }
  }

  /** Sends the switch, if that is safe and was not done just now. After the first time, it is a no-op in the log. */
  send(): void {
    const now = performance.now();
    if (now < this.#sentAt + RETRY_MS || this.#clients.terms?.tracking !== 'active') return;
    this.#sentAt = now;
    this.#requests.sendBytes(SWITCH_BYTES);
  }

  #admitDeferred(keepsFailedChanges: boolean): void {
    if (keepsFailedChanges !== this.keepsFailedChanges) {
      this.keepsFailedChanges = keepsFailedChanges;
      this.#announce();
    }
    this.#clients.admitDeferred();
  }
}
