/**
 * # How the network treats a replica's messages
 *
 * Messages between replicas are classified by their first bytes, for the send queues. The rest lets the network route
 * and throttle the requests of clients.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { ReceivedPacket } from '../framework/io.ts';
import { u64 } from '../framework/marshal.ts';
import type { Priority, Traffic } from '../framework/traffic.ts';
import {
  CASE_OFFSET,
  FORWARDED_CASE,
  isRequest,
  READ_CASE,
  type WireType,
  wireTypeOf,
} from './messages.ts';
import type { BackPressure } from './pendingRequests.ts';
import { parsePacket, type ReceiveContext } from './receiving.ts';
import { isSupply, prepareState } from './stateTransfer.ts';

type TrafficContext = ReceiveContext & { readonly backPressure: BackPressure };

export class ReplicaTraffic implements Traffic {
  readonly priorityOf = priorityOf;
  readonly identityOf = identityOf;
  readonly seqnoOf = seqnoOf;
  /** The client of a forwarded request may have given up meanwhile. */
  readonly prefersLossToDelay = true;
  readonly #replica: TrafficContext;

  constructor(replica: TrafficContext) {
    this.#replica = replica;
  }

  prepare({ bytes }: ReceivedPacket): Iterator<unknown> | undefined {
    return isSupply(bytes) ? prepareState(this.#replica, bytes) : undefined;
  }

  get leader(): EndPoint | undefined {
    const { membership, election } = this.#replica;
    return membership.replicas[election.view.proposer];
  }

  /** Reads are for the leader only: a follower would treat one as a pending request for the log. */
  isForLeader(request: Uint8Array): boolean {
    return request[CASE_OFFSET] === READ_CASE;
  }

  carriesRequest(message: Uint8Array): boolean {
    return isRequest(message) || message[CASE_OFFSET] === FORWARDED_CASE;
  }

  /** A leader will send a client's request on to the other members, in a proposal, unless it is a read or a retry. */
  destinations({ src, bytes }: ReceivedPacket): readonly EndPoint[] {
    const r = this.#replica;
    const msg = r.proposer.phase === 2 && isRequest(bytes) ? parsePacket(r, bytes) : undefined;
    if (msg?.type !== 'request' || msg.isRead) return [];
    const queued = r.proposer.highestRequested.get(src) ?? -1;
    const executed = r.executor.replyCache.get(src)?.seqno ?? -1;
    return msg.seqno > Math.max(queued, executed) ? r.membership.others : [];
  }

  get backlogBytes(): number {
    return this.#replica.backPressure.total;
  }

  get isSaturated(): (() => boolean) | undefined {
    return this.#replica.policy?.isSaturated;
  }

  estimateReply(message: Uint8Array): number {
    const r = this.#replica;
    const msg = isRequest(message) ? parsePacket(r, message) : undefined;
    return (msg?.type === 'request' && r.executor.app.estimateReply?.(msg.request)) || 0;
  }

  get owedReplyBytes(): number {
    const { reads, election } = this.#replica;
    return reads.replyBytes + election.waiting.replyBytes;
  }

  isWaitingForData(client: EndPoint, isDelayed: boolean): boolean {
    const { transfers, election } = this.#replica;
    return transfers.isBlocking && (isDelayed || election.waiting.has(client));
  }

  abandon(client: EndPoint, below: number): void {
    const { constants, election } = this.#replica;
    if (!constants.parameters.compatible) election.waiting.abandon(client, below);
  }
}

/**
 * Other messages keep their order. A follower relies on that to tell a lost proposal from one in transit, and a client's
 * forwarded requests must not overtake each other.
 */
const PRIORITIES: Readonly<Partial<Record<WireType, Priority>>> = {
  heartbeat: 'urgent',
  heartbeatWithReport: 'urgent',
  '1a': 'urgent',
  accepted: 'urgent',
  confirm: 'urgent',
  confirmed: 'urgent',
  voteRequest: 'urgent',
  appStateRequest: 'urgent',
  // A replica can vote while it catches up.
  decisions: 'background',
  supplyWithWholeReplies: 'background',
  supplyWithReplies: 'background',
  supplyWithMembers: 'background',
  supplyWithForgotten: 'background',
  supplyWithForgottenAndMembers: 'background',
};

export const priorityOf = (message: Uint8Array): Priority =>
  PRIORITIES[wireTypeOf(message) ?? 'request'] ?? 'ordered';

/** Sizes on the wire. */
const NUMBER = 8;
const BALLOT = 2 * NUMBER;
const FIELDS_OFFSET = CASE_OFFSET + 1;

const hex = (message: Uint8Array, offset: number, length: number): string =>
  Buffer.from(message.subarray(offset, offset + length)).toString('hex');

/** Identifies what a message carries: a proposal by its ballot and operation, for example, in either of its formats. */
export function identityOf(message: Uint8Array): string | undefined {
  const type = wireTypeOf(message);
  switch (type) {
    case '2a':
    case 'proposal':
      return `2a ${hex(message, FIELDS_OFFSET, BALLOT + NUMBER)}`;
    case '2b':
      return `2b ${hex(message, FIELDS_OFFSET, BALLOT + NUMBER)}`;
    case '1b':
      return `1b ${hex(message, FIELDS_OFFSET, BALLOT)}`;
    case 'decisions':
      // The first decision follows their number.
      return `decisions ${hex(message, FIELDS_OFFSET + NUMBER, BALLOT + NUMBER)}`;
    case 'passedRequest': {
      const clientBytes = u64.read({ bytes: message, at: FIELDS_OFFSET }) ?? 0;
      return `request ${hex(message, FIELDS_OFFSET + NUMBER, clientBytes + NUMBER)}`;
    }
    case 'supplyWithWholeReplies':
    case 'supplyWithReplies':
    case 'supplyWithMembers':
    case 'supplyWithForgotten':
    case 'supplyWithForgottenAndMembers':
      return 'snapshot';
    default:
      return undefined;
  }
}

/** The sequence number of a client's request. */
export const seqnoOf = (message: Uint8Array): number | undefined =>
  isRequest(message) ? u64.read({ bytes: message, at: FIELDS_OFFSET }) : undefined;
