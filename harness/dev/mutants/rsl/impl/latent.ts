/** # Mutants whose damage the next write or snapshot would repair, or hide. A default campaign must kill them. */

import { CATCHES_UP } from '../../../../services/rsl/audit.ts';
import { CAUGHT_UP, QUIESCENT } from '../../../../services/rsl/mistakes/builders.ts';
import { IDLE } from '../../../../simulator/idle.ts';
import { RECOVERS, SENDS } from '../../clauses.ts';
import { patch, type ServiceMutant } from '../../mutant.ts';
import { CAN_RECOVER } from './durable.ts';
import { CATCH_UP, EXECUTOR, HEARTBEAT, JOURNAL, READS, RETRY } from './sourcePaths.ts';

const STAYS_BEHIND = [CATCHES_UP, CAUGHT_UP, QUIESCENT];

export const latent: readonly ServiceMutant[] = [
  {
    name: 'saves its own older snapshot after it has adopted one',
    patches: [patch(JOURNAL, 'this.captured?.return?.();\n    this.captured = undefined;', '')],
    caughtBy: 'B5',
    clauses: [CAN_RECOVER, RECOVERS],
  },
  {
    name: 'removes unlisted files at its start, before the manifest is durable',
    patches: [
      patch(
        'impl/storage/durableStore.ts',
        'disk.names.flushNow();\n    for (const name of unlisted) disk.remove(name);',
        'for (const name of unlisted) disk.remove(name);\n    disk.names.flushNow();',
      ),
    ],
    caughtBy: 'B5',
    clauses: [CAN_RECOVER],
  },
  {
    name: 'caches the replies to reads until it executes, also across a state transfer',
    patches: [
      patch(EXECUTOR, 'r.journal?.onExecuted(', 'e.readReplies = {}; r.journal?.onExecuted('),
      patch(
        READS,
        'applyRequest(r, client, request)',
        '((r.executor.readReplies ??= {})[request.join()] ??= applyRequest(r, client, request))',
      ),
    ],
    caughtBy: 'B1',
    clauses: [SENDS],
  },
  {
    name: 'both levels: never sends a decision that is longer than a message',
    patches: [
      patch(CATCH_UP, '(bytes > maxBytes && decisions.length > 0)', 'bytes > maxBytes'),
      patch(
        CATCH_UP,
        'if (decisions.length === 0)',
        'if (!r.catchUp.log.some((each) => each.operation === operation - 1))',
      ),
      patch('protocol/rsl/catchUp.ts', 'Math.max(1, count)', 'count'),
    ],
    caughtBy: 'liveness',
    clauses: STAYS_BEHIND,
  },
  {
    name: 'once idle, catches up only when a request or a vote arrives',
    patches: [
      patch(
        RETRY,
        'return isWaiting(r) ?',
        'return isWaiting(r) && (r.learner.tallies.size > 0 || !r.election.waiting.isEmpty) ?',
      ),
    ],
    caughtBy: 'liveness',
    clauses: STAYS_BEHIND,
  },
  {
    name: 'keeps charging a client for reads that it has given up',
    patches: [patch(READS, 'this.#forget(waiting);', '')],
    caughtBy: 'liveness',
    clauses: [IDLE],
  },
  {
    name: 'takes a checkpoint only after many operations',
    patches: [patch(HEARTBEAT, '= checkpoint < executor.operationsComplete;', '= false;')],
    caughtBy: 'liveness',
    clauses: [IDLE, CATCHES_UP, 'a durable replica takes checkpoints'],
  },
];
