/**
 * # A client's long polls
 *
 * Polls bypass the session. Each is sent once, to one server, which may hold it for a while.
 *
 * Polls are sent from a timer, so that replies that have already arrived are delivered first, and the polls for one
 * server share a write.
 */
import { type Abortable, AbortListeners } from '../../client/abortListeners.ts';
import type { ServerConnections } from '../../client/network.ts';
import { Alarm } from '../../client/retry.ts';
import type { Timers } from '../../framework/timers.ts';
import { POLL_MS, pollFrame, readPoll } from '../pollFrames.ts';

interface PendingPoll extends Abortable {
  readonly server: number;
  settle(reply?: Uint8Array): void;
}

export class Polls {
  readonly #network: ServerConnections;
  readonly #timers: Timers;
  readonly #aborts = new AbortListeners();
  readonly #pending = new Map<number, PendingPoll>();
  /** Requests that have yet to be sent, by poll id. */
  readonly #unsent = new Map<number, Uint8Array>();
  readonly #alarm: Alarm;
  #lastId = 0;

  constructor(network: ServerConnections, timers: Timers) {
    this.#network = network;
    this.#timers = timers;
    this.#alarm = new Alarm(timers, () => this.#flush());
  }

  /** Returns the reply, or `undefined` on timeout or abort. */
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

  /** Consumes the frame and returns true if it is a reply to a poll. */
  handleFrame(frame: Uint8Array): boolean {
    const poll = readPoll(frame);
    // Copy, because the frame is a view of a larger receive buffer.
    if (poll !== undefined) this.#pending.get(poll.id)?.settle(Buffer.from(poll.message));
    return poll !== undefined;
  }

  /** Resolves the polls for this server, or for all servers, with `undefined`. */
  cancel(server?: number): void {
    for (const poll of this.#pending.values())
      if (poll.server === (server ?? poll.server)) poll.settle();
  }
}
