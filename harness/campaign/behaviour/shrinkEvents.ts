/**
 * # Removing events from a schedule
 *
 * A schedule identifies a received packet by the number of packets sent after it on its link. Removing events changes
 * these numbers. This module adjusts them so that the remaining events receive the same packets, and also removes
 * events whose packet is no longer sent.
 */
import type { ScheduledEvent } from './schedule.ts';

/** The link of each packet that an event sent, in the format of {@link linkOf}. */
export type SentLinks = readonly string[];

export const linkOf = (src: string, dst: string): string => `${src}>${dst}`;

/** Returns the link and `back` offset of the packet that an event receives or replays, if any. */
function packetUsedBy(event: ScheduledEvent) {
  if ('repeats' in event) {
    const { src, dst, back } = event.repeats;
    return { link: linkOf(src, dst), back };
  }
  if (!('step' in event) || event.receives === undefined) return undefined;
  const { src, back } = event.receives;
  return { link: linkOf(src, event.step), back };
}

/** Returns a copy of the event that refers to the packet at offset `back`. */
function withPacket(event: ScheduledEvent, back: number): ScheduledEvent {
  if ('repeats' in event) return { ...event, repeats: { ...event.repeats, back } };
  if (!('step' in event) || event.receives === undefined) return event;
  return { ...event, receives: { ...event.receives, back } };
}

const hostOf = (event: ScheduledEvent): string =>
  'step' in event
    ? event.step
    : 'restart' in event
      ? event.restart
      : 'disk' in event
        ? event.disk
        : '';

type EventPredicate = (event: ScheduledEvent, index: number) => boolean;

export class EventList {
  readonly all: readonly ScheduledEvent[];
  readonly #sent: readonly SentLinks[];
  /** For each event, the position of its packet among all packets sent on that link. */
  readonly #packetPositions: readonly (number | undefined)[];
  /** For each event, the index of the event that sent its packet. */
  readonly #senders: (number | undefined)[] = [];

  /** `sent` has, for each event, the links on which it sent packets. */
  constructor(all: readonly ScheduledEvent[], sent: readonly SentLinks[]) {
    this.all = all;
    this.#sent = sent;
    const senders = new Map<string, number[]>();
    this.#packetPositions = all.map((event, index) => {
      const used = packetUsedBy(event);
      const onLink = (used && senders.get(used.link)) ?? [];
      const position = used && onLink.length - 1 - used.back;
      this.#senders.push(onLink[position ?? -1]);
      for (const link of sent[index] ?? []) senders.getOrInsert(link, []).push(index);
      return position;
    });
  }

  /** Narrows a predicate to the events that happen before the last one, in Lamport's sense. */
  inCausalPast(predicate: EventPredicate): EventPredicate {
    const stays: boolean[] = [];
    for (const [index, event] of this.all.entries())
      stays.push(predicate(event, index) && stays[this.#senders[index] ?? -1] !== false);
    const past = new Set([stays.length - 1]);
    const hosts = new Set<string>();
    for (const [index, event] of [...this.all.entries()].reverse()) {
      const host = hostOf(event);
      if (!stays[index] || !(past.has(index) || hosts.has(host) || 'heal' in event)) continue;
      past.add(index).add(this.#senders[index] ?? index);
      if (host) hosts.add(host);
    }
    return (_, index) => stays[index] === true && past.has(index);
  }

  /** Returns the events that satisfy the predicate and whose packets are still sent. */
  filter(predicate: EventPredicate): ScheduledEvent[] {
    const kept: ScheduledEvent[] = [];
    /** By link, the new position of each packet, or `undefined` if it is no longer sent. */
    const positions = new Map<string, (number | undefined)[]>();
    const counts = new Map<string, number>();
    this.all.forEach((event, index) => {
      const used = packetUsedBy(event);
      const position = used && positions.get(used.link)?.[this.#packetPositions[index] as number];
      const stays = predicate(event, index) && (used === undefined || position !== undefined);
      if (stays) {
        const back = used && (counts.get(used.link) as number) - 1 - (position as number);
        kept.push(back === undefined || back === used?.back ? event : withPacket(event, back));
      }
      for (const link of this.#sent[index] ?? []) {
        const count = counts.get(link) ?? 0;
        const linkPositions = positions.get(link) ?? [];
        positions.set(link, linkPositions);
        linkPositions.push(stays ? count : undefined);
        if (stays) counts.set(link, count + 1);
      }
    });
    return kept;
  }
}

/** Decrements a message's sequence number, if it has one. The message is a record or hexadecimal bytes. */
function decrementSeqno(payload: unknown): unknown {
  if (typeof payload === 'string') {
    // In the wire format the 8-byte sequence number follows the 8-byte message tag.
    const wireSeqno = BigInt(`0x0${/^[0-9a-f]{16}([0-9a-f]{16})/.exec(payload)?.[1] ?? ''}`);
    if (wireSeqno === 0n) return payload;
    return `${payload.slice(0, 16)}${(wireSeqno - 1n).toString(16).padStart(16, '0')}${payload.slice(32)}`;
  }
  const { seqno } = Object(payload) as { readonly seqno?: unknown };
  return typeof seqno === 'number' && seqno > 0
    ? { ...Object(payload), seqno: seqno - 1 }
    : payload;
}

/**
 * Removes a sender's message and decrements the sequence numbers of later messages on the same link. Returns
 * `undefined` if the event is not a message, or is the last on its link.
 */
export function withoutNumbered(events: EventList, index: number): ScheduledEvent[] | undefined {
  const removed = events.all[index];
  if (removed === undefined || !('says' in removed)) return undefined;
  const isLater = (event: ScheduledEvent): boolean =>
    'says' in event && event.from === removed.from && event.to === removed.to;
  const later = new Set(events.all.slice(index + 1).filter(isLater));
  if (later.size === 0) return undefined;
  return events
    .filter((_, i) => i !== index)
    .map((event) =>
      'says' in event && later.has(event) ? { ...event, says: decrementSeqno(event.says) } : event,
    );
}

/** Swaps the names of two hosts in all events, including inside messages. */
export function withNamesSwapped(
  events: readonly ScheduledEvent[],
  [one, other]: readonly [string, string],
): ScheduledEvent[] {
  const swapped = (name: string): string => (name === one ? other : name === other ? one : name);
  const rename = (value: unknown): unknown => {
    // Binary names and binary messages are both in hexadecimal.
    if (typeof value === 'string') {
      return /^([0-9a-f]{2})+$/.test(value) ? value.replace(/../g, swapped) : swapped(value);
    }
    if (Array.isArray(value)) return value.map(rename);
    if (typeof value !== 'object' || value === null) return value;
    return Object.fromEntries(
      Object.entries(value).map(([key, content]) => [key, rename(content)]),
    );
  };
  return events.map((event) => rename(event) as ScheduledEvent);
}
