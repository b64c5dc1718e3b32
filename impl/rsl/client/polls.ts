/**
 * # A client's long polls
 *
 * A *poll* is a read that a store's server holds until there is a change. Watches and locks use them. Each is sent
 * once, to one server, without the session's retries. In a *stream*, one poll gets several replies, with consecutive
 * ids.
 *
 * Polls are sent from a timer, so that replies that have already arrived are delivered first, and the polls for one
 * server share a write.
 */
import { type Abortable, AbortListeners } from '../../client/abortListeners.ts';
import type { ServerConnections } from '../../client/network.ts';
import { Alarm } from '../../client/retry.ts';
import type { Timers } from '../../framework/timers.ts';
import { POLL_MS, type PollFrame, pollFrame, readPoll, STREAM_LENGTH } from '../pollFrames.ts';

/** The next reply and, if the server continues, the rest of the stream. `undefined` on timeout or abort. */
export type PollStream = Promise<
  { readonly message: Uint8Array; readonly next: PollStream | undefined } | undefined
>;

interface PendingPoll extends Abortable {
  readonly server: number;
  settle(frame?: PollFrame): void;
}

export class Polls {
  readonly #network: ServerConnections;
  readonly #timers: Timers;
  readonly #aborts = new AbortListeners();
  readonly #pending = new Map<number, PendingPoll>();
  /** Frames that have yet to be sent, by poll id. */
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
    return this.stream(server, request, signal).then((reply) => reply?.message);
  }

  /** With `shouldFollow`, allows the server a stream, and follows it as long as that function returns true. */
  stream(
    server: number,
    request: Uint8Array,
    signal?: AbortSignal,
    shouldFollow?: () => boolean,
  ): PollStream {
    this.#lastId = (this.#lastId + STREAM_LENGTH.value) >>> 0;
    const id = this.#lastId;
    this.#unsent.set(id, pollFrame(id, request, shouldFollow !== undefined));
    this.#alarm.set(this.#timers.now());
    const expect = (index: number): PollStream =>
      new Promise((resolve) => {
        const settle = (frame?: PollFrame): void => {
          cancel();
          this.#pending.delete(id + index);
          const continues = frame?.isStream && index + 1 < STREAM_LENGTH.value && shouldFollow?.();
          const next = continues ? expect(index + 1) : undefined;
          if (signal) this.#aborts.remove(signal, pending);
          // Copy, because the frame is a view of a larger receive buffer.
          resolve(frame && { message: Buffer.from(frame.message), next });
        };
        const pending = { server, settle, abort: () => settle() };
        const cancel = this.#timers.after(2 * POLL_MS.value, pending.abort);
        this.#pending.set(id + index, pending);
        if (signal) this.#aborts.add(signal, pending);
      });
    return expect(0);
  }

  #flush(): void {
    for (const [id, frame] of this.#unsent) {
      const poll = this.#pending.get(id);
      if (poll !== undefined) this.#network.send(poll.server, frame);
    }
    this.#unsent.clear();
  }

  isWaitingFor(server: number): boolean {
    for (const poll of this.#pending.values()) if (poll.server === server) return true;
    return false;
  }

  /** Consumes the frame and returns true if it is a reply to a poll. */
  handleFrame(frame: Uint8Array): boolean {
    const poll = readPoll(frame);
    if (poll !== undefined) this.#pending.get(poll.id)?.settle(poll);
    return poll !== undefined;
  }

  /** Resolves the polls for this server, or for all servers, with `undefined`. */
  cancel(server?: number): void {
    for (const poll of this.#pending.values())
      if (poll.server === (server ?? poll.server)) poll.settle();
  }
}
