/**
 * # The lock service
 *
 * A fixed set of hosts passes one lock around. The state is the history of the lock: all its holders so far, oldest
 * first. The n-th holder, counting from one, holds the lock in *epoch* n. Only the last one has the lock, or the lock
 * is on its way to it.
 *
 *     Init  ≜  ∃ h ∈ hosts : history = ⟨h⟩
 *     Next  ≜  ∃ h ∈ hosts : history′ = history ∘ ⟨h⟩
 *
 * Follows `Services/Lock/AbstractService.s.dfy` of IronFleet.
 */
import type { EndPoint, Packet } from '../framework/environment.ts';
import { equal } from '../framework/equal.ts';
import type { Log } from '../framework/log.ts';
import { clause, forAll, type Verdict } from '../framework/verdict.ts';

export interface State {
  readonly hosts: ReadonlySet<EndPoint>;
  /** Every holder so far, oldest first. */
  readonly history: Log<EndPoint>;
}

/** Initially one of the hosts holds the lock. */
export const init = (s: State, hosts: ReadonlySet<EndPoint>): Verdict =>
  clause('the hosts are the configured ones', equal(s.hosts, hosts))
  ?? clause('there has been exactly one holder', s.history.length === 1)
  ?? clause('the first holder is a host', isHost(s.history.last, s));

/** The only step: the lock goes to a host, which may be the one that held it. */
export const next = (s: State, t: State): Verdict =>
  clause('the hosts never change', equal(s.hosts, t.hosts))
  ?? clause('history is never rewritten', s.history.isPrefixOf(t.history))
  ?? clause('the lock changes hands exactly once', t.history.length === s.history.length + 1)
  ?? clause('the new holder is a host', isHost(t.history.last, t));

/** Announces that a host has received the lock. */
export interface Locked {
  readonly type: 'locked';
  readonly epoch: number;
}

/** The sender of each `locked` message held the lock in the epoch that the message names. */
export const correspondence = (sent: Iterable<Packet<Locked>>, s: State): Verdict =>
  forAll(sent, (packet) => announcedByHolder(packet, s));

/** The correspondence of one packet. It restricts only what hosts send to hosts. */
export const announcedByHolder = ({ src, dst, msg }: Packet<Locked>, s: State): Verdict =>
  s.hosts.has(src) && s.hosts.has(dst)
    ? (clause('epochs count from one', msg.epoch >= 1)
      ?? clause('the epoch has begun', msg.epoch <= s.history.length)
      ?? clause(
        'the sender of locked held the lock in that epoch',
        s.history.at(msg.epoch - 1) === src,
      ))
    : undefined;

const isHost = (host: EndPoint | undefined, { hosts }: State): boolean =>
  host !== undefined && hosts.has(host);
