/**
 * # A session
 *
 * One client's requests, from the first number to the last, and all that keeps them sound: they are
 * numbered upward, so many of them may be in flight at once, and each server is sent them in the
 * order of their numbers. Whenever the session turns to another server, or reconnects to one, or
 * asks again, it first sends there all that are unanswered, in order, before any newer one. So no
 * server ever learns of a request without having been told of all before it that still matter: for
 * a server that has executed one passes over lower numbers as settled.
 *
 * That is kept by construction. Every connection has one place in the order of numbers, up to which
 * all unanswered requests have been sent over it; from there it only goes on, or back to the oldest
 * unanswered one.
 *
 * A read goes to the leader alone, and only once. When it has to be sent again it is a request like others.
 *
 * Follows the client of IronFleet's replicated services, IronRSLClient/RSLClient.cs; departs from
 * it in that several requests may be in flight, that a broken connection is noticed at once, that
 * every request has a time limit, and that malformed replies are counted rather than fatal.
 */

import type { NetworkListener, ServerConnections } from '../../client/network.ts';
import { Alarm, inTransitUntil } from '../../client/retry.ts';
import type { Timers } from '../../framework/timers.ts';
import { LeaderGuess } from './leaderGuess.ts';
import { readMessage, readReply } from './messages.ts';
import { type Request, type RequestLimits, Requests, type Waiter } from './requests.ts';

export interface SessionLimits extends RequestLimits {
  /** After how long without any answer all servers are asked again, in milliseconds. */
  readonly retryMs: number;
  /** After how long without a message from any server connections are replaced, in milliseconds. */
  readonly silenceMs: number;
}

interface Link {
  connected: boolean;
  /** Whether the server is a member of the service: no other is sent requests. */
  member: boolean;
  /** Whether new requests are sent to it. */
  wanted: boolean;
  /** All requests in flight with lower numbers have been sent over this connection. */
  next: number;
  /** Whether the network has no room for more. */
  full: boolean;
}

/** All numbers count from the start of the session. */
export interface SessionCounters {
  replies: number;
  /** Replies to requests that had their reply already, or were abandoned. */
  repeatedReplies: number;
  malformedReplies: number;
  /** How often all servers were asked again because no answer had come for long. */
  retries: number;
  /** How many times a request was sent that had been sent before. */
  resent: number;
  timeouts: number;
  overtaken: number;
  /** Those that broke, and those that were replaced because all servers were silent. */
  connectionsLost: number;
}

/** A message of this many bytes takes a while to be sent over a slow connection. */
const LONG_MESSAGE = 64 * 1024;

const NEVER = Number.POSITIVE_INFINITY;

/** Connections that stay silent are replaced at least so often, in milliseconds. */
const LONGEST_RENEWAL_MS = 60_000;

export class Session implements NetworkListener {
  readonly counters: SessionCounters = {
    replies: 0,
    repeatedReplies: 0,
    malformedReplies: 0,
    retries: 0,
    resent: 0,
    timeouts: 0,
    overtaken: 0,
    connectionsLost: 0,
  };
  readonly guess: LeaderGuess;
  /** Whether all servers take reads, as far as they have told. */
  takesReads = false;
  readonly #network: ServerConnections;
  readonly #requests: Requests;
  readonly #silenceMs: number;
  readonly #timers: Timers;
  readonly #links: Link[] = [];
  /**
   * When something was last answered, or something to be answered was first sent after that; or,
   * where long messages are on their way, until when their silence means nothing.
   */
  #progressAt = 0;
  /** When a server was last heard, or first asked after that. */
  #heardAt = 0;
  /** After how long of silence connections are replaced next, in milliseconds. */
  #renewalMs: number;
  readonly #alarm: Alarm;

  constructor(network: ServerConnections, servers: number, limits: SessionLimits, timers: Timers) {
    this.#network = network;
    this.#requests = new Requests(limits);
    this.#silenceMs = limits.silenceMs;
    this.#renewalMs = limits.silenceMs;
    this.#timers = timers;
    this.#alarm = new Alarm(timers, () => this.#wake());
    this.guess = new LeaderGuess(servers, limits.retryMs);
    this.setMembers(servers, [...Array(servers).keys()]);
  }

  /** From now on there are as many servers, of which these are members of the service. */
  setMembers(servers: number, members: readonly number[]): void {
    while (this.#links.length < servers) {
      this.#links.push({ connected: false, member: true, wanted: false, next: 0, full: false });
    }
    for (const [server, link] of this.#links.entries()) link.member = members.includes(server);
    this.guess.servers = servers;
    this.#direct();
    this.#setAlarm();
  }

  /** How many requests wait for their turn. */
  get waiting(): number {
    return this.#requests.waiting;
  }

  /** How many requests are in flight. */
  get inFlight(): number {
    return this.#requests.inFlight;
  }

  /**
   * Makes a request, whose bytes are copied. `deadline` is by the timers' clock, and `reads` says whether the
   * request changes nothing.
   */
  submit(bytes: Uint8Array, deadline: number, waiter: Waiter, reads?: boolean): Request {
    const request = this.#requests.add(bytes, deadline, waiter, reads);
    this.#admit();
    this.#setAlarm();
    return request;
  }

  /** The caller has given up. If the request has been sent, its number is used up. */
  abandon(request: Request): void {
    this.#requests.remove(request);
    this.#admit();
    this.#setAlarm();
  }

  /** Abandons all requests, and stops. */
  close(): void {
    this.#requests.clear();
    for (const link of this.#links) link.connected = false;
    this.#alarm.cancel();
  }

  connected(server: number): void {
    const link = this.#links[server] as Link;
    Object.assign(link, { connected: true, wanted: false, full: false });
    this.#direct();
    this.#setAlarm();
  }

  disconnected(server: number): void {
    const link = this.#links[server] as Link;
    this.counters.connectionsLost++;
    Object.assign(link, { connected: false, wanted: false });
    if (this.guess.reliesOn(server)) {
      this.guess.forget();
      this.#progressAt = this.#timers.now();
    }
    this.#direct();
    this.#setAlarm();
  }

  drained(server: number): void {
    (this.#links[server] as Link).full = false;
    this.#pump(server);
  }

  received(server: number, message: Uint8Array): void {
    const requests = this.#requests;
    const read = readReply(message);
    const request = read && requests.get(read.seqno);
    if (read === undefined || read.seqno >= requests.next || request?.asked.length === 0) {
      this.counters.malformedReplies++;
      return;
    }
    const now = this.#timers.now();
    this.#noteHeard(now);
    this.guess.heard(server);
    if (requests.oldest < read.seqno) requests.overtake(read.seqno, now);
    if (request === undefined) {
      this.counters.repeatedReplies++;
    } else {
      this.counters.replies++;
      requests.remove(request);
      this.#progressAt = now;
      const answer = {
        by: server,
        asked: request.asked,
        tookMs: now - request.sentAt,
        isLong: request.message.length > LONG_MESSAGE,
      };
      this.guess.answered(answer, now, this.#canBeAsked);
      this.#direct();
      this.#admit();
    }
    this.#setAlarm();
    request?.waiter.replied(read.reply);
  }

  /** Sends those whose turn has come. */
  #admit(): void {
    const idle = this.#requests.inFlight === 0;
    if (!this.#requests.admit(this.takesReads && this.guess.confirmed !== undefined)) return;
    if (idle) {
      this.#progressAt = this.#timers.now();
      this.#noteHeard(this.#progressAt); // Silence before the first request means nothing.
    }
    this.#direct();
  }

  /** Sends requests where they should go: to the server that is guessed to lead, or to all. */
  #direct(): void {
    if (this.#requests.inFlight === 0) return;
    const { guess } = this;
    if (guess.target !== undefined && !this.#canBeAsked(guess.target)) guess.forget();
    for (let server = 0; server < this.#links.length; server++) {
      const link = this.#links[server] as Link;
      const wanted = link.member && (guess.target === undefined || guess.target === server);
      if (wanted && !link.wanted) link.next = this.#requests.oldest;
      link.wanted = wanted;
      if (wanted) this.#pump(server);
    }
  }

  /** Sends a server what it has not been sent, as far as there is room. */
  #pump(server: number): void {
    const link = this.#links[server] as Link;
    if (!link.connected || !link.wanted) return;
    for (; link.next < this.#requests.next && !link.full; link.next++) {
      const request = this.#requests.get(link.next);
      if (request === undefined) continue;
      const isNew = request.asked.length === 0;
      if (isNew) request.sentAt = this.#timers.now();
      else this.counters.resent++;
      if (!request.asked.includes(server)) request.asked.push(server);
      const isRead = request.isRead && isNew && server === this.guess.confirmed;
      const message = isRead ? readMessage(request.message) : request.message;
      link.full = !this.#network.send(server, message);
    }
  }

  /** All servers are asked for everything that is unanswered. */
  #askAgain(now: number): void {
    this.counters.retries++;
    this.guess.despair();
    this.#progressAt = now;
    this.#renewIfSilent(now);
    for (const link of this.#links) {
      // What is still to leave need not be sent again.
      if (!link.full) link.next = this.#requests.oldest;
    }
    this.#direct();
  }

  #noteHeard(now: number): void {
    this.#heardAt = now;
    this.#renewalMs = this.#silenceMs;
  }

  /**
   * Connections can be stuck for long after the network was. Only the leader answers, so it
   * takes silence of all to suspect that; and more of it each time, for new connections cost much.
   */
  #renewIfSilent(now: number): void {
    if (now - Math.max(this.#heardAt, this.#silentUntil) < this.#renewalMs) return;
    this.#renewalMs += Math.min(this.#renewalMs, LONGEST_RENEWAL_MS);
    for (const [server, link] of this.#links.entries()) {
      if (link.connected) this.#network.renew(server);
    }
  }

  /** Until when the silence of the servers that are asked means nothing. */
  get #silentUntil(): number {
    const bytes = this.#requests.bytesInFlight;
    const times = this.#links.map(({ connected, wanted }, server) =>
      connected && wanted ? inTransitUntil(this.#network.movement?.(server), bytes) : 0,
    );
    return Math.max(...times);
  }

  readonly #canBeAsked = (server: number): boolean => {
    const link = this.#links[server];
    return link?.connected === true && link.member;
  };

  /** Does what is due. */
  #wake(): void {
    const now = this.#timers.now();
    const failed = this.#requests.expire(now, this.guess.trialMs);
    if (now >= this.guess.doubtDeadline) {
      this.guess.doubt();
      this.#direct();
    }
    if (this.#isOverdue(now)) {
      this.#progressAt = Math.max(this.#progressAt, this.#silentUntil);
      if (this.#isOverdue(now)) this.#askAgain(now);
    }
    this.#admit();
    this.#setAlarm();
    for (const [request, why] of failed) {
      if (why === 'timeout') this.counters.timeouts++;
      else this.counters.overtaken++;
      request.waiter.failed(why);
    }
  }

  #isOverdue(now: number): boolean {
    return this.#requests.inFlight > 0 && now >= this.#progressAt + this.guess.patienceMs;
  }

  /** Sees to it that {@link #wake} is called when something is due, or earlier. */
  #setAlarm(): void {
    const { firstDeadline, firstOvertaken, inFlight } = this.#requests;
    const due = Math.min(
      firstDeadline,
      firstOvertaken + this.guess.trialMs,
      this.guess.doubtDeadline,
      inFlight > 0 ? this.#progressAt + this.guess.patienceMs : NEVER,
    );
    this.#alarm.set(due);
  }
}
