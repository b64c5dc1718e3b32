/** # Mutants of a replica that need large numbers, many replicas or long queues */
import { ENABLED, RECOVERS, SENDS, STATE } from '../../clauses.ts';
import { bugsIn, killedBy, type ServiceMutant } from '../../mutant.ts';
import { BALLOT } from './sourcePaths.ts';

const IN_A_STEP = {
  ...killedBy([ENABLED, SENDS, STATE], {}, 'lone hosts'),
  caughtBy: 'B1',
} as const;
const IN_RECOVERY = { ...killedBy(RECOVERS, {}, 'lone hosts'), caughtBy: 'B5' } as const;

export const large: readonly ServiceMutant[] = [
  ...bugsIn(BALLOT, IN_A_STEP, {
    'large: compares ballots as 32-bit integers': [
      'a.seqno < b.seqno ||',
      '(a.seqno | 0) < (b.seqno | 0) ||',
    ],
  }),
  ...bugsIn('impl/rsl/acceptor.ts', IN_A_STEP, {
    'large: compares the checkpoint of replica 64 with that of replica 0': [
      'checkpoint <= (this.lastCheckpointed[replicaIndex] ?? 0)',
      'checkpoint <= (this.lastCheckpointed[replicaIndex % 64] ?? 0)',
    ],
  }),
  ...bugsIn('impl/rsl/requestQueue.ts', IN_A_STEP, {
    'large: queues at most 128 requests': [
      'this.#items.push(request);',
      'if (this.length < 128) this.#items.push(request);',
    ],
  }),
  ...bugsIn('impl/rsl/recovery.ts', IN_RECOVERY, {
    'large: recovers 32 bits of its checkpoint': [
      'executor.checkpoint = operation;',
      'executor.checkpoint = operation >>> 0;',
    ],
  }),
];
