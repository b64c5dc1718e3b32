/**
 * # Keyspace notifications
 *
 * While a server has subscribers, it watches all keys of the store, once for all of them. Each change is published on
 * two channels:
 *
 *     __keyspace@0__:KEY     with the event: set, del or expired
 *     __keyevent@0__:EVENT   with the key
 *
 * A subscriber gets every change after its subscription's reply, in order, or it is disconnected.
 */

import { GAUGES } from '../framework/probes.ts';
import { literalPrefix } from './glob.ts';
import type { KeyEvent, StoreFeatures } from './keyspace.ts';
import type { RespReply } from './replies.ts';
import { WORD_COST } from './requestReader.ts';
import type { Subscriptions } from './subscriptions.ts';

const EVENTS = { set: 'set', deleted: 'del', expired: 'expired' } as const;

/** The part of a connection that receives notifications. */
export interface Subscriber {
  readonly session: { readonly subscriptions: Subscriptions };
  /** Sends messages about a key, if the user may read it. `cost` is their size in bytes. */
  notify(key: Buffer, messages: readonly (readonly RespReply[])[], cost: number): void;
  /** Closes the connection after the pending replies. */
  close(): void;
}

export class Notifications {
  readonly #store: StoreFeatures;
  readonly #subscribers = new Set<Subscriber>();
  #watchController: AbortController | undefined;

  constructor(store: StoreFeatures) {
    this.#store = store;
    GAUGES.emit(() => ({
      subscribers: this.#subscribers.size,
      'watches for subscribers': Number(this.#watchController !== undefined),
    }));
  }

  /** A watch that is running may be past `revision`, but only by changes that precede the subscription's reply. */
  add(subscriber: Subscriber, revision: number): void {
    this.#subscribers.add(subscriber);
    if (this.#watchController !== undefined) return;
    this.#watchController = new AbortController();
    void this.#watch(revision, this.#watchController.signal);
  }

  remove(subscriber: Subscriber): void {
    if (!this.#subscribers.delete(subscriber) || this.#subscribers.size > 0) return;
    this.#watchController?.abort();
    this.#watchController = undefined;
  }

  async #watch(since: number, signal: AbortSignal): Promise<void> {
    try {
      for await (const change of this.#store.watch(since, signal)) {
        if (signal.aborted) return;
        if (change.isTruncated) this.#dropAffected(change);
        else this.#publish(change);
      }
    } catch {
      if (signal.aborted) return;
      for (const subscriber of [...this.#subscribers]) this.#drop(subscriber);
    }
  }

  #publish({ type, revision, key: keyView }: KeyEvent): void {
    // A copy, so that pending messages do not keep the values of the changes in memory.
    const key = Buffer.from(keyView);
    const event = EVENTS[type];
    const published = [
      { text: `__keyspace@0__:${key.toString('latin1')}`, payload: event },
      { text: `__keyevent@0__:${event}`, payload: key },
    ].map((each) => ({ ...each, channel: Buffer.from(each.text, 'latin1') }));
    for (const subscriber of this.#subscribers) {
      const { channels, patterns } = subscriber.session.subscriptions;
      const messages: RespReply[][] = [];
      try {
        for (const { text, channel, payload } of published) {
          const subscription = channels.get(text);
          if (subscription !== undefined && revision > subscription.since)
            messages.push(['message', channel, payload]);
          for (const { since, name, matches } of patterns.values()) {
            if (revision > since && matches?.(channel))
              messages.push(['pmessage', name, channel, payload]);
          }
        }
      } catch {
        // A pattern has exceeded its budget of comparisons; see `glob.ts`.
        this.#drop(subscriber);
      }
      if (messages.length === 0) continue;
      subscriber.notify(key, messages, messages.length * (key.length + 2 * WORD_COST));
    }
  }

  /** Disconnects the subscribers that a change may concern. It cannot be published, because its key is truncated. */
  #dropAffected({ type, revision, key }: KeyEvent): void {
    const keyspace = `__keyspace@0__:${key.toString('latin1')}`;
    const keyevent = `__keyevent@0__:${EVENTS[type]}`;
    for (const subscriber of this.#subscribers) {
      const { channels, patterns } = subscriber.session.subscriptions;
      const isAffected = [...channels.values(), ...patterns.values()].some(
        ({ since, name, matches }) => {
          const start = Buffer.from(matches ? literalPrefix(name) : name).toString('latin1');
          const mayMatch = [keyspace, keyevent].some((channel) => channel.startsWith(start));
          const extendsTruncatedKey = start.startsWith(keyspace);
          return revision > since && (mayMatch || extendsTruncatedKey);
        },
      );
      if (isAffected) this.#drop(subscriber);
    }
  }

  /**
   * Disconnects a subscriber that would miss a change. No error is sent, since libraries fail on unsolicited replies.
   */
  #drop(subscriber: Subscriber): void {
    this.remove(subscriber);
    subscriber.close();
  }
}
