/**
 * # Mutants of the running replica that crashes betray
 *
 * B5: what a replica recovers is not what the protocol's restart step keeps, or others learn of
 * something that it can still forget.
 */
import type { CampaignOptions } from '../../../../search/campaign/services.ts';
import { RECOVERS } from '../../../../testing/mutants/clauses.ts';
import { bugsIn, by, type ServiceMutant } from '../../../../testing/mutants/mutant.ts';
import { EXECUTOR, JOURNAL, RECOVERY, WHOLE_STATE } from './terms.ts';

const CAN_RECOVER = 'a host can recover from what its disk has kept';

const PEERS = 'impl/storage/peerStores.ts';

const DURABLE: CampaignOptions = { settings: { durable: true } };
/** A replica alone often starts again. */
const ALONE: CampaignOptions = { hosts: 1, settings: { durable: true } };

const FORGETS = by([RECOVERS, CAN_RECOVER], DURABLE);
const FORGETS_ALONE = by([RECOVERS, CAN_RECOVER], ALONE);

export const durable: readonly ServiceMutant[] = [
  ...bugsIn(PEERS, FORGETS, {
    'a server with an empty disk needs no other server to begin': [
      '2 * confirming.length > others.length',
      'others.length > 0',
    ],
    'which stores others have is forgotten when the power goes': [
      'takeNow(replaceCheckedFile(this.#disk, FILE, remembered));',
      'for (const _ of replaceCheckedFile(this.#disk, FILE, remembered));',
    ],
  }),
  ...bugsIn(RECOVERY, FORGETS_ALONE, {
    'does not write down what it promises': [
      'return isForAcceptor(bytes)',
      'return isForAcceptor(bytes) && bytes[7] === 3',
    ],
    'does not write down its votes': [
      'return isForAcceptor(bytes)',
      'return isForAcceptor(bytes) && bytes[7] === 1',
    ],
  }),
  ...bugsIn(RECOVERY, FORGETS, {
    'does not write down the state that it adopts': [
      '> r.executor.operationsComplete;',
      '> Number.MAX_VALUE;',
    ],
  }),
  ...bugsIn(RECOVERY, by([RECOVERS, CAN_RECOVER]), {
    'recovers from the latest state that it was handed, though it had ignored that': [
      '[...this.#beyond(msg.operation), msg]',
      '[msg]',
    ],
    'recovers from the first state that it was handed, though a later one has replaced it': [
      'this.#supplies = [...this.#beyond(msg.operation), msg];',
      'if (this.#supplies.length === 0) this.#supplies = [msg];',
    ],
  }),
  ...bugsIn(JOURNAL, FORGETS, {
    'takes it that it has voted for all that was executed': [
      '=> !isSameBatch(',
      '=> batch.bytes.length === 0 && !isSameBatch(',
    ],
  }),
  ...bugsIn(EXECUTOR, FORGETS, {
    'forgets what it has executed since it began a checkpoint': [
      '  r.journal?.noteExecuted(operation, batch);\n',
      '',
    ],
  }),
  ...bugsIn(WHOLE_STATE, FORGETS_ALONE, {
    'saves the replies as they are when it is asked for them': [
      'const replies = [...executor.replyCache];',
      'const replies = { *[Symbol.iterator]() { yield* executor.replyCache; } };',
    ],
  }),
];
