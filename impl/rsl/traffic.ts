/**
 * # How the network treats a replica's messages
 *
 * Classifies encoded messages by their first bytes, for the send queues; see `impl/network/flow/sendQueue.ts`.
 */
import type { Priority } from '../framework/io.ts';
import { u64 } from '../framework/marshal.ts';
import { CASE_OFFSET, isRequest, type WireType, wireTypeOf } from './messages.ts';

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
