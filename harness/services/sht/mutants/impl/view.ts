/**
 * # Mutants of the hash table of which only the clients' view is asked
 *
 * Nobody looks inside of these: neither at steps nor at packets between hosts. What is left is what
 * clients saw (B7), and that alone must refuse them.
 */
import {
  bugsIn,
  killedBy,
  type Patch,
  patch,
  type ServiceMutant,
} from '../../../../testing/mutants/mutant.ts';
import { MOVING, PEER, PROCESSING, RECEIVING, TABLE } from './terms.ts';

/** The laws of B7. */
const ONE_ORDER = 'the history is linearizable';
/** Liveness: a client gets another value than it has set, and asks on. */
const SERVED =
  'once the network delivers, all that hosts hand on lands in time, and clients are served';
const IN_ORDER = 'requests are answered in the order of their numbers';
const SAID_BEFORE = 'a repeated reply is the same as the first';
const WAS_ASKED = 'every reply answers a request';

/** No step is checked, and none from arbitrary states. */
const UNSEEN: readonly Patch[] = [
  patch(
    'harness/simulation/cluster.ts',
    '    this.#checkStep({ host, action, io: io.done, time: this.time }, impl, place);\n',
    '    this.monitor.seen.steps++;\n    this.listener?.passed();\n',
  ),
  patch(
    'harness/search/campaign/behaviour.ts',
    'comparesOnlyChanges = !isTold',
    'comparesOnlyChanges = false',
  ),
  patch('harness/services/sht/hosts.ts', 'ANY_STATES_EVERY = 4', 'ANY_STATES_EVERY = Infinity'),
];

/** Few keys that all clients use, and that come and go. No host starts again: that would be checked. */
const BUSY = {
  hosts: 3,
  compatible: false,
  settings: { clients: 6, keys: 3, delegationKeys: 2, durable: false },
} as const;

const unseen: readonly ServiceMutant[] = [
  ...bugsIn(RECEIVING, killedBy([IN_ORDER, WAS_ASKED, ONE_ORDER]), {
    'unseen: does again what comes again': [
      ['if (msg.seqno < next) return', 'if (msg.seqno < next - 1) return'],
      ['if (msg.seqno > next) h', 'if (msg.seqno > next + 1) h'],
    ],
  }),
  ...bugsIn(MOVING, killedBy(ONE_ORDER), {
    'unseen: keeps answering for what it has handed over': [
      ['  h.delegationMap.assign(range, recipient);\n', ''],
      ['  h.table.clear(range.low, range.high);\n  h.counters', '  h.counters'],
    ],
    'unseen: hands keys over without what they have': [
      "{ type: 'delegate', range, entries }",
      "{ type: 'delegate', range, entries: [] }",
    ],
    'unseen: adopts keys without what they have': ['  h.table.add(entries);\n', ''],
    'unseen: adopts keys and keeps what it had': [
      ['  h.table.clear(range.low, range.high);\n  h.counters', '  h.counters'],
      [
        '  h.table.clear(range.low, range.high);\n  h.table.add(entries);\n',
        '  for (const [key, value] of entries) if (h.table.get(key) === undefined) h.table.set(key, value);\n',
      ],
    ],
  }),
  {
    name: 'unseen: answers for all keys that it has ever had',
    clauses: [ONE_ORDER],
    patches: [
      patch(MOVING, '  h.table.clear(range.low, range.high);\n  h.counters', '  h.counters'),
      patch(
        PROCESSING,
        'if (owner !== me) return',
        'if (owner !== me && h.table.get(key) === undefined) return',
      ),
    ],
  },
  ...bugsIn(PROCESSING, killedBy(ONE_ORDER), {
    'unseen: deletes nothing': [
      'if (value === undefined) h.table.delete(key);\n  else h',
      'if (value !== undefined) h',
    ],
  }),
  ...bugsIn(
    TABLE,
    { ...killedBy([ONE_ORDER, SERVED]), refusedBy: undefined },
    {
      'unseen: clears one key too many': [
        '    this.#seek(high);\n    const [last, to] = [this.#at, this.#index];',
        '    this.#seek(high + 1n);\n    const [last, to] = [this.#at, this.#index];',
      ],
    },
  ),
  ...bugsIn(PROCESSING, killedBy([WAS_ASKED, ONE_ORDER]), {
    'unseen: answers for the key next to the one that it was asked for': [
      'value: h.table.get(key) }',
      'value: h.table.get(key ^ 1n) }',
    ],
  }),
  ...bugsIn(PEER, killedBy(SAID_BEFORE), {
    'unseen: sends its last answer to every client': [
      'io.send(dst, marshal(this.unacked[place] as SingleMessage));',
      `const { seqno } = this.unacked[place] as SingleMessage;
      const { content } = this.unacked.at(-1) as SingleMessage;
      io.send(dst, marshal({ type: 'single', seqno, dst, content }));`,
    ],
  }),
];

export const view: readonly ServiceMutant[] = unseen.map((mutant) => ({
  options: BUSY,
  ...mutant,
  patches: [...UNSEEN, ...mutant.patches],
}));
