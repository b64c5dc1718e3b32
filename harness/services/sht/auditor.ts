/**
 * # The client of the audit
 *
 * A new client that sends given requests to given hosts. It follows redirects, and retries until an owner has replied.
 * B4 and B7 check its replies like any others.
 */
import { type Host, peerAt } from '../../../protocol/sht/host.ts';
import type { Message, Request, SingleMessage } from '../../../protocol/sht/messages.ts';
import { canAdmit } from '../../../protocol/sht/senders.ts';
import { lastSent } from '../../../protocol/sht/singleDelivery.ts';
import { singlesIn } from '../../../refinement/sht/definitions.ts';
import type { EndPoint, Packet } from '../../../spec/framework/environment.ts';
import type { SimulatedClient } from '../../simulator/clients/client.ts';
import { mayAnswer } from './client.ts';

const NEVER = Number.POSITIVE_INFINITY;
const MAX_BATCH = 32;

/** The number of requests that are sent to a host in one message. */
export const batchSizeOf = ({ constants: { parameters } }: Host): number =>
  parameters.compatible ? 1 : Math.min(parameters.maxUnacked, MAX_BATCH);

interface Session {
  readonly host: EndPoint;
  readonly batchSize: number;
  /** The unanswered requests. Their sequence numbers follow `answered`. */
  readonly requests: Request[];
  /** The requests that this host has executed. */
  readonly executed: Set<Request>;
  answered: number;
  /** The sequence number of the host's latest answer. */
  received: number;
  /** When to send next. Never, once all answers have arrived and are acknowledged. */
  sendAt: number;
  /** Describes the latest answer, unless it was a reply. */
  remark: string;
}

export class Auditor implements SimulatedClient<Message> {
  readonly name: EndPoint;
  readonly #states: readonly Host[];
  readonly #sessions: readonly Session[];
  readonly #retryMs: number;

  /** Continues the sessions of an earlier audit, which the hosts in `states` may remember. */
  constructor(name: EndPoint, states: readonly Host[], retryMs: number) {
    this.name = name;
    this.#states = states;
    this.#retryMs = retryMs;
    this.#sessions = states.map((h) => ({
      host: h.constants.me,
      batchSize: batchSizeOf(h),
      requests: [],
      executed: new Set(),
      answered: h.peers.has(name) ? peerAt(h, name).accepted : 0,
      received: h.peers.has(name) ? lastSent(peerAt(h, name)) : 0,
      sendAt: NEVER,
      remark: '',
    }));
  }

  /** Queues a request, unless this same object is queued at the host or was executed there. */
  send(host: EndPoint, request: Request): void {
    const session = this.#sessionWith(host);
    if (!session || session.executed.has(request) || session.requests.includes(request)) return;
    if (session.requests.length === 0) session.sendAt = 0;
    session.requests.push(request);
  }

  get wakeAt(): number {
    return Math.min(...this.#busySessions.map(({ sendAt }) => sendAt));
  }

  /** Describes the oldest unanswered request at each host. */
  get waitsFor(): readonly string[] {
    return this.#busySessions.map(({ host, requests: [request], remark }) =>
      request === undefined
        ? `${this.name}'s acknowledgement to ${host}`
        : `${this.name}'s ${request.type} of key ${request.key} at ${host}${remark}`,
    );
  }

  act(now: number): readonly Packet<Message>[] {
    const due = this.#busySessions.filter(({ sendAt }) => sendAt <= now);
    return due.flatMap((session) => {
      session.sendAt = session.requests.length > 0 ? now + this.#retryMs : NEVER;
      return nextMessages(session).map((msg) => ({ src: this.name, dst: session.host, msg }));
    });
  }

  hear(packet: Packet<Message>): void {
    const { src, msg } = packet;
    const session = this.#sessionWith(src);
    if (session === undefined) return;
    if (msg.type === 'beginAfter' && msg.last > session.answered) {
      session.answered = msg.last;
      session.received = msg.last;
      session.sendAt = 0;
    }
    for (const answer of singlesIn(packet)) this.#onAnswer(session, answer);
  }

  #onAnswer(session: Session, { seqno, content }: SingleMessage): void {
    const [request] = session.requests;
    if (request === undefined || seqno !== session.received + 1) return;
    if (content.type === 'refusal' || !mayAnswer(content, request)) {
      session.remark = ` (it answers with a wrong ${content.type})`;
      return;
    }
    session.requests.shift();
    session.answered++;
    session.received++;
    session.sendAt = 0;
    session.remark = content.type === 'redirect' ? ` (it last redirected to ${content.owner})` : '';
    if (content.type === 'redirect') this.send(content.owner, request);
    else session.executed.add(request);
  }

  /** Leaves out the hosts that have no capacity for this client. */
  get #busySessions(): readonly Session[] {
    return this.#sessions.filter(
      ({ sendAt }, host) => sendAt < NEVER && canAdmit(this.#states[host] as Host, this.name),
    );
  }

  #sessionWith(host: EndPoint): Session | undefined {
    return this.#sessions.find((session) => session.host === host);
  }
}

function nextMessages(session: Session): readonly Message[] {
  const { host, batchSize, requests, answered, received } = session;
  const [content] = requests;
  const seqno = answered + 1;
  const acks: readonly Message[] = received > 0 ? [{ type: 'ack', seqno: received }] : [];
  if (content === undefined) return acks;
  if (batchSize === 1) return [...acks, { type: 'single', seqno, dst: host, content }];
  return [{ type: 'ask', seqno, arrived: received, requests: requests.slice(0, batchSize) }];
}
