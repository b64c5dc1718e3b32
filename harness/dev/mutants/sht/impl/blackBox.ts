/**
 * # Mutants that the clients' history alone must kill
 *
 * The checks of steps and of packets between hosts are disabled, which leaves only B7.
 */

import { bugsIn, killedBy, type Patch, patch, type ServiceMutant } from '../../mutant.ts';
import { MOVING, PEER, PROCESSING, RECEIVING, TABLE } from './sourcePaths.ts';

/** The clauses of B7. */
const LINEARIZABLE = 'the history is linearizable';
const IN_ORDER = 'requests are answered in the order of their numbers';
const SAME_REPLY = 'a repeated reply is the same as the first';
const WAS_REQUESTED = 'every reply answers a request';

/** Disables the checks of all steps, including those from arbitrary states. */
const DISABLE_STEP_CHECKS: readonly Patch[] = [
  patch(
    'harness/simulator/cluster.ts',
    '    this.#checkStep({ host, action, io: io.operations, time: this.time }, impl, context);\n',
    '    this.monitor.seen.steps++;\n    this.listener?.passed();\n',
  ),
  patch(
    'harness/campaign/behaviour/behaviour.ts',
    'comparesOnlyChanges = !isObserved',
    'comparesOnlyChanges = false',
  ),
  patch(
    'harness/services/sht/hosts.ts',
    'ARBITRARY_STATES_EVERY = 4',
    'ARBITRARY_STATES_EVERY = Infinity',
  ),
  // The audit reads the hosts' protocol states, which are then not updated.
  patch('harness/services/sht/hosts.ts', 'expect: (states) => {', 'unused: (states) => {'),
];

/** All clients share a few keys, which move often. No host restarts, because its recovery would be checked. */
const CONTENDED = {
  hosts: 3,
  compatible: false,
  settings: { clients: 6, keys: 3, delegationKeys: 2, durable: false },
} as const;

const mutants: readonly ServiceMutant[] = [
  ...bugsIn(RECEIVING, killedBy([IN_ORDER, WAS_REQUESTED, LINEARIZABLE]), {
    'unseen: executes a duplicate request again': [
      ['if (msg.seqno < next) return', 'if (msg.seqno < next - 1) return'],
      ['if (msg.seqno > next) h', 'if (msg.seqno > next + 1) h'],
    ],
  }),
  ...bugsIn(MOVING, killedBy(LINEARIZABLE), {
    'unseen: keeps serving keys that it has delegated': [
      ['  h.delegationMap.assign(range, recipient);\n', ''],
      ['  h.table.clear(range.low, range.high);\n  h.counters', '  h.counters'],
    ],
    'unseen: delegates keys without their values': [
      "{ type: 'delegate', range, entries }",
      "{ type: 'delegate', range, entries: [] }",
    ],
    'unseen: adopts keys without their values': ['  h.table.add(entries);\n', ''],
    'unseen: adopts keys but keeps its stale values': [
      ['  h.table.clear(range.low, range.high);\n  h.counters', '  h.counters'],
      [
        '  h.table.clear(range.low, range.high);\n  h.table.add(entries);\n',
        '  for (const [key, value] of entries) if (h.table.get(key) === undefined) h.table.set(key, value);\n',
      ],
    ],
  }),
  {
    name: 'unseen: answers for all keys that it has ever had',
    clauses: [LINEARIZABLE],
    patches: [
      patch(MOVING, '  h.table.clear(range.low, range.high);\n  h.counters', '  h.counters'),
      patch(
        PROCESSING,
        'if (owner !== me) return',
        'if (owner !== me && h.table.get(key) === undefined) return',
      ),
    ],
  },
  ...bugsIn(PROCESSING, killedBy(LINEARIZABLE), {
    'unseen: deletes nothing': [
      'if (value === undefined) h.table.delete(key);\n  else h',
      'if (value !== undefined) h',
    ],
  }),
  ...bugsIn(TABLE, killedBy(LINEARIZABLE), {
    'unseen: clears one key too many': [
      '    this.#seek(high);\n    const last = this.#blockIndex;',
      '    this.#seek(high + 1n);\n    const last = this.#blockIndex;',
    ],
  }),
  ...bugsIn(PROCESSING, killedBy([WAS_REQUESTED, LINEARIZABLE]), {
    'unseen: answers with the value of a neighbouring key': [
      'value: h.table.get(key) }',
      'value: h.table.get(key ^ 1n) }',
    ],
  }),
  ...bugsIn(PEER, killedBy(SAME_REPLY), {
    'unseen: sends its last answer to every client': [
      'io.send(dst, marshal(this.unacked[index] as SingleMessage));',
      `const { seqno } = this.unacked[index] as SingleMessage;
      const { content } = this.unacked.at(-1) as SingleMessage;
      io.send(dst, marshal({ type: 'single', seqno, dst, content }));`,
    ],
  }),
];

export const blackBox: readonly ServiceMutant[] = mutants.map((mutant) => ({
  options: CONTENDED,
  ...mutant,
  patches: [...DISABLE_STEP_CHECKS, ...mutant.patches],
}));
