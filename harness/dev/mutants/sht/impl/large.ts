/** # Mutants of a hash table host that need large numbers, many ranges or long queues */
import { ISOLATED } from '../../../../simulator/hosts/snapshotIsolation.ts';
import { RECOVERS, SENDS, STATE } from '../../clauses.ts';
import { bugsIn, killedBy, type ServiceMutant } from '../../mutant.ts';
import { PEER, PROCESSING } from './sourcePaths.ts';

const IN_A_STEP = killedBy([SENDS, STATE], {}, 'lone hosts');

/** Killed at B1. */
export const largeSteps: readonly ServiceMutant[] = [
  ...bugsIn(PEER, IN_A_STEP, {
    'large: keeps 32 bits of an acknowledgement': [
      'this.acked = seqno;',
      'this.acked = seqno >>> 0;',
    ],
    'large: drops at most 256 acknowledged messages': [
      'seqno - this.acked, this.unacked.length)',
      'seqno - this.acked, this.unacked.length, 256)',
    ],
  }),
  ...bugsIn('impl/sht/table.ts', killedBy([SENDS, STATE]), {
    'large: keeps the bound of the block after a range that has returned': [
      'next <= first + blocks.length &&',
      'next < first + blocks.length &&',
    ],
  }),
  ...bugsIn(PROCESSING, IN_A_STEP, {
    'large: skips a range between two pages of its status': [
      'ranges[first + MAX_STATUS_RANGES]',
      'ranges[first + MAX_STATUS_RANGES + 1]',
    ],
  }),
];

/** Killed at B5. */
export const largeRecovery: readonly ServiceMutant[] = [
  ...bugsIn('impl/sht/snapshot.ts', killedBy(RECOVERS, {}, 'lone hosts'), {
    'large: saves 32 bits of the forgotten sequence numbers': [
      'last: forgotten }',
      'last: forgotten >>> 0 }',
    ],
  }),
  ...bugsIn('impl/sht/table.ts', killedBy([ISOLATED, RECOVERS], {}, 'lone hosts'), {
    'large: splits a block that a snapshot shares, to insert a delegation': [
      'const left = this.#writableBlockAt(blockIndex);\n      after.halves',
      'const left = this.#blockAt(blockIndex); if (left.packed) unpack(left); after.halves',
    ],
  }),
];
