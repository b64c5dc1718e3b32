/** # Mutants of the hash table's implementation: I/O order, recovery, scheduling and pacing */

import type { CampaignOptions } from '../../../../campaign/generation/settings.ts';
import { DURABLE, FREQUENT_MOVES, PROGRESS } from '../../../../services/sht/mistakes/builders.ts';
import { RECOVERS } from '../../clauses.ts';
import { bugsIn, killedBy, type ServiceMutant } from '../../mutant.ts';
import { STUCK } from './library.ts';
import {
  DEFAULT_MODE,
  HOST,
  MOVING,
  PACING,
  PROCESSING,
  RECEIVING,
  RESENDING,
} from './sourcePaths.ts';

const IO_ORDER = 'a step receives, then reads the clock at most once, then sends: R* (C|T)? S*';

/** Killed at B2. */
export const ioOrder: readonly ServiceMutant[] = [
  ...bugsIn(RECEIVING, killedBy(IO_ORDER), {
    'acknowledges before it receives': [
      '  const packet = io.receive();\n',
      "  io.send(h.constants.me, marshal({ type: 'ack', seqno: 0 }));\n  const packet = io.receive();\n",
    ],
  }),
  ...bugsIn(RESENDING, killedBy(IO_ORDER, FREQUENT_MOVES), {
    'reads the clock after it has sent again': [
      '  h.resentAt = now;\n',
      '  h.resentAt = io.readClock();\n',
    ],
  }),
  ...bugsIn(MOVING, killedBy(IO_ORDER, FREQUENT_MOVES), {
    'receives after it has sent a delegation': [
      '  sendDelegation(h, io, { low, high: next }, recipient, entries);\n',
      '  sendDelegation(h, io, { low, high: next }, recipient, entries);\n  io.receive();\n',
    ],
  }),
];

/** Killed at B1: the order of I/O is legal, but the step does not match its action. */
export const wrongIo: readonly ServiceMutant[] = [
  ...bugsIn(MOVING, killedBy('the action does not read the clock', FREQUENT_MOVES), {
    'reads the clock when it delegates': [
      '  h.numDelegations++;\n  // The',
      '  io.readClock();\n  h.numDelegations++;\n  // The',
    ],
  }),
  ...bugsIn(
    RECEIVING,
    killedBy(['only an idle step finds no packet', 'an action receives at most one packet']),
    {
      'receives two packets in a step': [
        '  const packet = io.receive();\n',
        '  const packet = io.receive();\n  io.receive();\n',
      ],
    },
  ),
  ...bugsIn(HOST, killedBy('the action receives nothing'), {
    'receives a packet and processes what was waiting in one step': [
      'if (this.received !== undefined && this.isBusy) return',
      "if (this.isBusy && wake === 'packet') io.receive();\n    if (this.received !== undefined && this.isBusy) return",
    ],
  }),
  ...bugsIn(
    PROCESSING,
    killedBy('the action is enabled: it is of a type that the action processes'),
    {
      'reports a get as a set': ["? 'get' : 'set';", "? 'set' : 'set';"],
    },
  ),
  ...bugsIn(RECEIVING, killedBy('a step ends without an exception'), {
    'throws on a malformed message': [
      "      h.counters.malformed++;\n      return 'ignore';",
      "      throw new RangeError('what is this?');",
    ],
  }),
  ...bugsIn(HOST, killedBy('a host that is woken by a packet receives it', DEFAULT_MODE), {
    'receives packets only when no shard command is queued': [
      "    if (wake === 'packet') return receive(this, io);\n    const index = this.#nextCommandIndex;\n",
      "    const index = this.orders.length > 0 ? (nextCommandIndex(this) ?? -1) : undefined;\n    if (index === -1) return resend(this, io);\n    if (index === undefined && wake === 'packet') return receive(this, io);\n",
    ],
  }),
];

const CAN_RECOVER = 'a host can recover from what its disk has kept';

export const recovery: readonly ServiceMutant[] = [
  ...bugsIn('impl/framework/snapshotChunks.ts', killedBy([RECOVERS, CAN_RECOVER], DURABLE), {
    'recovery: saves only the entries of the last chunk': [
      'if (bytes < targetBytes) continue;\n    yield group;\n',
      'if (bytes < 99) continue;\n',
    ],
  }),
];

/**
 * Every step of these mutants is legal, because the protocol does not specify when an action is taken. Only the
 * liveness check detects them.
 */
export const liveness: readonly ServiceMutant[] = [
  ...bugsIn(HOST, killedBy(PROGRESS, FREQUENT_MOVES), {
    'resends instead of executing shard commands': [
      'const index = this.#nextCommandIndex;\n    if (index !== undefined) {',
      'const index = this.#nextCommandIndex;\n    if (index !== undefined) return resend(this, io);\n    if (index !== undefined) {',
    ],
  }),
  ...bugsIn(HOST, killedBy(PROGRESS, { ...FREQUENT_MOVES, steps: 100 }), {
    'sleeps while the recipient of a command is disconnected': [
      '    if (this.#isWaitingForRecipient) return this.#linksCheckedAt + resendPeriod;\n',
      '',
    ],
  }),
];

/** Values so long that a client is throttled if it repeats a request for one. */
const LONG_VALUES: CampaignOptions = {
  hosts: 2,
  compatible: false,
  settings: { valueBytes: 1024 * 1024, clients: 4 },
  steps: 200,
};

const HELD = 'a host holds only clients that it hears or answers in the same step';
const RELEASED = 'once the network delivers, a host releases the clients that it holds in time';

/** Killed at B1. */
export const pacing: readonly ServiceMutant[] = [
  ...bugsIn(PACING, killedBy(HELD, LONG_VALUES), {
    'pacing: holds the client that it has known longest': [
      '    this.#flow.hold(client);',
      '    this.#flow.hold([...this.peers.keys()][0] ?? client);',
    ],
  }),
  ...bugsIn(PACING, killedBy('the action is enabled', LONG_VALUES), {
    'pacing: drops the packets of a client instead of letting them wait': [
      ['    this.#flow.hold(client);\n', ''],
      [
        '    const isPacing',
        "    if (wake === 'packet' && this.#throttled.size > 0 && io.receive()) return 'ignore';\n    const isPacing",
      ],
    ],
  }),
];

/** Killed by the liveness check. */
export const pacingLiveness: readonly ServiceMutant[] = [
  ...bugsIn(PACING, killedBy([RELEASED, ...PROGRESS, ...STUCK], LONG_VALUES), {
    'pacing: sleeps while a client is to be released': [
      'return Math.min(this.#deadline, super.nextDeadline());',
      'return super.nextDeadline();',
    ],
  }),
];
