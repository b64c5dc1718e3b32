/**
 * # The polls of a client
 *
 * They are no part of its session: each goes to one server, once, and may stay there for a while.
 *
 * Polls are sent by a timer. The answers that have arrived by then are delivered first, and the polls for one server share
 * a write.
 */
import { type Abortable, AbortListeners } from '../../client/abortListeners.ts';
import type { ServerConnections } from '../../client/network.ts';
import { Alarm } from '../../client/retry.ts';
import type { Timers } from '../../framework/timers.ts';
import { POLL_MS, pollFrame, readPoll } from '../../store/polls.ts';

interface Pending extends Abortable {
  readonly server: number;
  settle(reply?: Uint8Array): void;
}

export class Polls {
  readonly #network: ServerConnections;
  readonly #timers: Timers;
  readonly #aborts = new AbortListeners();
  readonly #pending = new Map<number, Pending>();
  /** The requests that have yet to be sent, by the numbers of their polls. */
  readonly #unsent = new Map<number, Uint8Array>();
  readonly #alarm: Alarm;
  #lastId = 0;

  constructor(network: ServerConnections, timers: Timers) {
    this.#network = network;
    this.#timers = timers;
    this.#alarm = new Alarm(timers, () => this.#flush());
  }

  /** Gives the reply; nothing if none comes in time, or the signal is aborted. */
  send(server: number, request: Uint8Array, signal?: AbortSignal): Promise<Uint8Array | undefined> {
    this.#lastId = (this.#lastId + 1) >>> 0;
    const id = this.#lastId;
    return new Promise((resolve) => {
      const settle = (reply?: Uint8Array): void => {
        cancel();
        this.#pending.delete(id);
        if (signal) this.#aborts.remove(signal, pending);
        resolve(reply);
      };
      const pending = { server, settle, abort: () => settle() };
      const cancel = this.#timers.after(2 * POLL_MS, pending.abort);
      this.#pending.set(id, pending);
      if (signal) this.#aborts.add(signal, pending);
      this.#unsent.set(id, request);
      this.#alarm.set(this.#timers.now());
    });
  }

  #flush(): void {
    for (const [id, request] of this.#unsent) {
      const poll = this.#pending.get(id);
      if (poll !== undefined) this.#network.send(poll.server, pollFrame(id, request));
    }
    this.#unsent.clear();
  }

  /** Takes a frame if it answers a poll; says whether it does. */
  take(frame: Uint8Array): boolean {
    const poll = readPoll(frame);
    // A copy, for the frame is a part of all that came with it.
    if (poll !== undefined) this.#pending.get(poll.id)?.settle(Buffer.from(poll.message));
    return poll !== undefined;
  }

  /** No answer will come from this server, or from any. */
  giveUp(server?: number): void {
    for (const each of this.#pending.values())
      if (each.server === (server ?? each.server)) each.settle();
  }
}
