/**
 * # Simulated clients that send requests
 *
 * A client uses increasing sequence numbers, and sends each request to one host or to all. It retries with the next
 * host until the first reply arrives, and then pauses. Some clients have several requests in flight. Sometimes a client
 * resends a request that was answered long ago, like a network that delays and duplicates packets. Some clients stop
 * with requests still in flight.
 *
 * A host does not answer a request once it has executed a later one, so a client with several in flight mostly resends
 * in vain. A *steady* client avoids that: a reply makes it abandon its earlier requests. It also resends only after a
 * growing timeout, stays with the host that has replied, and never stops. A *turn* is one call of `act`.
 */
import type { EndPoint, Packet } from '../../../spec/framework/environment.ts';
import type { Random } from '../random.ts';
import type { SimulatedClient } from './client.ts';

/** How to build a service's requests and match its replies. */
export interface RequestFormat<Payload> {
  /** Generates a request with this sequence number. */
  ask(seqno: number, random: Random): Payload;
  /** Returns the sequence number that a reply answers, or `undefined` if the message is not a reply. */
  answered(msg: Payload): number | undefined;
  /** Returns the sequence number up to which a message refuses all requests, if it does. */
  rejectedUpTo?(msg: Payload): number | undefined;
}

/** The probability, per turn, that a client resends an answered request. */
const STALE_RESEND_RATE = 0.05;
/** How many answered requests it remembers. */
const MAX_ANSWERED = 8;
const MAX_BACKOFF = 8;

interface Request<Payload> {
  readonly seqno: number;
  readonly msg: Payload;
}

export class RequestClient<Payload> implements SimulatedClient<Payload> {
  readonly name: EndPoint;
  wakeAt: number;
  readonly #hosts: readonly EndPoint[];
  readonly #format: RequestFormat<Payload>;
  readonly #random: Random;
  readonly #maxInFlight: number;
  /** The longest wait for a reply, and the longest pause after one, in milliseconds. */
  readonly #timeout: number;
  readonly #pause: number;
  /** True if it moves to the next host on every turn, and not only for retries. */
  readonly #rotates: boolean;
  /** The probability that it sends a message to all hosts. */
  readonly #broadcastRate: number;
  /** It acts only at multiples of this many milliseconds, so clients with the same interval act together. */
  readonly #interval: number;
  readonly #isSteady: boolean;
  /** True if a reply has arrived since the last turn, so that this turn is not a timeout. */
  #hasNewReply = false;
  /** The number of turns until it stops. */
  #turnsLeft: number;
  /** The factor on its timeout. */
  #backoff = 1;
  #seqno = 0;
  #hostIndex: number;
  #inFlight: Request<Payload>[] = [];
  readonly #answered: Request<Payload>[] = [];

  constructor(
    name: EndPoint,
    hosts: readonly EndPoint[],
    format: RequestFormat<Payload>,
    random: Random,
    interval = 1,
    isSteady = false,
  ) {
    this.name = name;
    this.#interval = interval;
    this.#isSteady = isSteady;
    this.#hosts = hosts;
    this.#format = format;
    this.#random = random;
    this.#maxInFlight = random.pick([1, 2, 4]);
    this.#timeout = random.pick(isSteady ? [50, 100] : [20, 100, 2_000]);
    this.#pause = random.pick([0, 0, 30]);
    this.#broadcastRate = random.pick([0, 0, 0.1, isSteady ? 0.3 : 1]);
    this.#turnsLeft = random.pick([5, 20, Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY]);
    this.#rotates = random.happens(0.3) && !isSteady;
    this.#hostIndex = random.below(hosts.length);
    this.wakeAt = random.below(50);
  }

  act(now: number): readonly Packet<Payload>[] {
    const random = this.#random;
    const sends: Packet<Payload>[] = [];
    const resent = this.#isSteady && this.#hasNewReply ? [] : this.#inFlight;
    this.#hasNewReply = false;
    if (this.#rotates || resent.length > 0)
      this.#hostIndex = (this.#hostIndex + 1) % this.#hosts.length;
    for (const { msg } of resent) this.#send(msg, sends);
    while (this.#inFlight.length < this.#maxInFlight) this.#send(this.#newRequest(), sends);
    const old = this.#answered;
    if (old.length > 0 && random.happens(STALE_RESEND_RATE))
      this.#send(random.pick(old).msg, sends);
    if (!this.#isSteady) this.#turnsLeft--;
    this.#backoff =
      this.#isSteady && resent.length > 0 ? Math.min(2 * this.#backoff, MAX_BACKOFF) : 1;
    this.#scheduleWake(now + 1 + random.below(this.#backoff * this.#timeout));
    return sends;
  }

  hear({ src, msg }: Packet<Payload>, now: number): void {
    const rejected = this.#format.rejectedUpTo?.(msg);
    if (rejected !== undefined) {
      this.#inFlight = this.#inFlight.filter((each) => each.seqno > rejected);
      this.#seqno = Math.max(this.#seqno, rejected);
    }
    const seqno = this.#format.answered(msg);
    const request = this.#inFlight.find((each) => each.seqno === seqno);
    if (request === undefined) return;
    this.#inFlight = this.#inFlight.filter((each) =>
      this.#isSteady ? each.seqno > request.seqno : each !== request,
    );
    this.#hasNewReply = true;
    if (this.#isSteady && this.#hosts.includes(src)) this.#hostIndex = this.#hosts.indexOf(src);
    if (this.#answered.length === MAX_ANSWERED) this.#answered.shift();
    this.#answered.push(request);
    this.#scheduleWake(now + 1 + this.#random.below(this.#pause + 1));
  }

  #scheduleWake(time: number): void {
    const rounded = Math.ceil(time / this.#interval) * this.#interval;
    this.wakeAt = this.#turnsLeft > 0 ? rounded : Number.POSITIVE_INFINITY;
  }

  /** Creates a request. Occasionally skips a sequence number. */
  #newRequest(): Payload {
    this.#seqno += this.#random.happens(0.1) ? 2 : 1;
    const seqno = this.#seqno;
    const msg = this.#format.ask(seqno, this.#random);
    this.#inFlight.push({ seqno, msg });
    return msg;
  }

  #send(msg: Payload, sends: Packet<Payload>[]): void {
    const { name: src } = this;
    if (this.#random.happens(this.#broadcastRate)) {
      for (const dst of this.#hosts) sends.push({ src, dst, msg });
      return;
    }
    sends.push({ src, dst: this.#hosts[this.#hostIndex] as EndPoint, msg });
  }
}

/** Sends one request to the same hosts periodically, and records which of them have replied. */
export class PersistentClient<Payload> implements SimulatedClient<Payload> {
  readonly name: EndPoint;
  readonly seqno: number;
  wakeAt = 0;
  readonly answeredBy: ReadonlySet<EndPoint>;
  readonly #answeredBy = new Set<EndPoint>();
  readonly #hosts: readonly EndPoint[];
  readonly #format: RequestFormat<Payload>;
  readonly #msg: Payload;
  readonly #period: number;

  /** `period` is in milliseconds. */
  constructor(
    request: { readonly client: EndPoint; readonly seqno: number; readonly msg: Payload },
    hosts: readonly EndPoint[],
    format: RequestFormat<Payload>,
    period: number,
  ) {
    this.name = request.client;
    this.seqno = request.seqno;
    this.#msg = request.msg;
    this.#hosts = hosts;
    this.#format = format;
    this.#period = period;
    this.answeredBy = this.#answeredBy;
  }

  act(now: number): readonly Packet<Payload>[] {
    this.wakeAt = now + this.#period;
    return this.#hosts.map((dst) => ({ src: this.name, dst, msg: this.#msg }));
  }

  hear({ src, msg }: Packet<Payload>): void {
    if (this.#format.answered(msg) === this.seqno) this.#answeredBy.add(src);
  }
}
