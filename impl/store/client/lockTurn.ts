/**
 * # Waiting in a lock's queue
 *
 * A waiter long-polls for its turn, and a server answers when the waiter has left the queue. So a release wakes only
 * the next holder. A poll stays pending while the waiter renews its time to live.
 */
import type { Text } from '../../apps/messages.ts';
import { POLL_MS } from '../../rsl/pollFrames.ts';
import type { StoreReply } from '../machine/storeMessages.ts';
import { errorOf, isLostReply, type StoreRequests, UNTIL_ANSWERED } from './storeRequests.ts';

/** The interval between ordinary reads while polls are rejected. */
const READ_INTERVAL_MS = 100;

type Holder = StoreReply & { readonly type: 'holder' };

export class LockTurn {
  readonly #requests: StoreRequests;
  readonly #key: Text;
  readonly #signal: AbortSignal | undefined;
  #poll: { readonly ticket: number; readonly reply: Promise<StoreReply | undefined> } | undefined;

  constructor(requests: StoreRequests, key: Text, signal: AbortSignal | undefined) {
    this.#requests = requests;
    this.#key = key;
    this.#signal = signal;
  }

  /** Returns the lock's holder once the ticket has left the queue, or `undefined` after `timeoutMs`. */
  async wait(ticket: number, timeoutMs: number): Promise<Holder | undefined> {
    const requests = this.#requests;
    const signal = this.#signal;
    const { timers } = this.#requests.client;
    const request = { type: 'turn', key: this.#key, ticket } as const;
    let leaderSeenAt = timers.now();
    for (const deadline = leaderSeenAt + timeoutMs; timers.now() < deadline;) {
      if (this.#poll?.ticket !== ticket)
        this.#poll = { ticket, reply: requests.poll(request, signal) };
      const polled = await this.#within(deadline - timers.now(), this.#poll.reply);
      if (polled === 'timeout') break;
      this.#poll = undefined;
      if (polled?.type === 'holder') return polled;
      // The polled server may be partitioned. An ordinary read finds the leader, as a renewal does.
      if (polled?.type === 'ticket' && timers.now() - leaderSeenAt < 2 * POLL_MS.value) continue;
      try {
        const reply = await requests.ask(request, { ...UNTIL_ANSWERED, signal });
        if (reply.type === 'holder') return reply;
        if (reply.type !== 'ticket') throw errorOf(request, reply);
      } catch (error) {
        if (!isLostReply(error)) throw error;
      }
      leaderSeenAt = timers.now();
      if (polled !== undefined && polled.type !== 'ticket')
        await requests.sleep(Math.min(READ_INTERVAL_MS, deadline - leaderSeenAt), signal);
    }
    return undefined;
  }

  #within<Result>(timeoutMs: number, result: Promise<Result>): Promise<Result | 'timeout'> {
    return new Promise((resolve, reject) => {
      const cancel = this.#requests.client.timers.after(timeoutMs, () => resolve('timeout'));
      void result.then(resolve, reject).finally(cancel);
    });
  }
}
