/** # How the network queues a host's messages */
import { u64 } from '../framework/marshal.ts';
import type { Traffic } from '../framework/traffic.ts';

/** Each message begins with its case number. */
const CASE_BYTES = 8;
const SINGLE_CASE = 0;
const ACK_CASE = 1;
const caseOf = (bytes: Uint8Array): number | undefined => u64.read({ bytes, at: 0 });

export const SHT_TRAFFIC: Traffic = {
  /** A host drops messages that arrive out of order, so only acknowledgements may pass others. */
  priorityOf: (message) => (caseOf(message) === ACK_CASE ? 'urgent' : 'ordered'),

  /** A retransmission has the sequence number of its original. */
  identityOf(message) {
    if (caseOf(message) !== SINGLE_CASE) return undefined;
    return `${u64.read({ bytes: message, at: CASE_BYTES })}`;
  },
};
