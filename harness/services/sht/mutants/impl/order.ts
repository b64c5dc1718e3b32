/** # Mutants of the order in which running hosts of the hash table do things, and of when. */

import type { CampaignOptions } from '../../../../search/campaign/services.ts';
import { RECOVERS } from '../../../../testing/mutants/clauses.ts';
import { bugsIn, killedBy, type ServiceMutant } from '../../../../testing/mutants/mutant.ts';
import { DURABLE, LANDS, RESTLESS } from '../../mistakes/terms.ts';
import { HOST, MOVING, OURS, PACING, PROCESSING, RECEIVING, RESENDING } from './terms.ts';

const ORDER = 'a step receives, then reads the clock at most once, then sends: R* (C|T)? S*';

/** B2. */
export const order: readonly ServiceMutant[] = [
  ...bugsIn(RECEIVING, killedBy(ORDER), {
    'acknowledges before it receives': [
      '  const packet = io.receive();\n',
      "  io.send(h.constants.me, marshal({ type: 'ack', seqno: 0 }));\n  const packet = io.receive();\n",
    ],
  }),
  ...bugsIn(RESENDING, killedBy(ORDER, RESTLESS), {
    'reads the clock after it has sent again': [
      '  h.resentAt = now;\n',
      '  h.resentAt = io.readClock();\n',
    ],
  }),
  ...bugsIn(MOVING, killedBy(ORDER, RESTLESS), {
    'hands keys over and then looks for packets': [
      '  handOver(h, io, { low, high: next }, recipient, entries);\n',
      '  handOver(h, io, { low, high: next }, recipient, entries);\n  io.receive();\n',
    ],
  }),
];

/** B1, for the order is legal. */
export const clocks: readonly ServiceMutant[] = [
  ...bugsIn(MOVING, killedBy('the action does not read the clock', RESTLESS), {
    'reads the clock where it hands keys over': [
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
      'calls a get a set': ["'redirect' : request.type;", "'redirect' : 'set';"],
    },
  ),
  ...bugsIn(RECEIVING, killedBy('a step ends without an exception'), {
    'breaks down where a message means nothing': [
      "      h.counters.malformed++;\n      return 'ignore';",
      "      throw new RangeError('what is this?');",
    ],
  }),
  ...bugsIn(HOST, killedBy('a host that is woken by a packet receives it', OURS), {
    'receives packets only once nothing is to be handed on': [
      "    if (wake === 'packet') return receive(this, io);\n    const place = this.#placeOfNext;\n",
      "    const place = this.orders.length > 0 ? (placeOfNext(this) ?? -1) : undefined;\n    if (place === -1) return resend(this, io);\n    if (place === undefined && wake === 'packet') return receive(this, io);\n",
    ],
  }),
];

const CAN_RECOVER = 'a host can recover from what its disk has kept';

export const durable: readonly ServiceMutant[] = [
  ...bugsIn('impl/framework/snapshotChunks.ts', killedBy([RECOVERS, CAN_RECOVER], DURABLE), {
    'recovery: saves no entries but those of the last piece': [
      'if (bytes < most) continue;\n    yield group;\n',
      'if (bytes < 99) continue;\n',
    ],
  }),
];

/**
 * Each step of theirs is one of the protocol, for that leaves open when an action is taken. Only
 * who waits for something notices.
 */
export const liveness: readonly ServiceMutant[] = [
  ...bugsIn(HOST, killedBy(LANDS, RESTLESS), {
    'wakes to carry orders out and sends again instead': [
      'const place = this.#placeOfNext;\n    if (place !== undefined) {',
      'const place = this.#placeOfNext;\n    if (place !== undefined) return resend(this, io);\n    if (place !== undefined) {',
    ],
  }),
  ...bugsIn(HOST, killedBy(LANDS, { ...RESTLESS, steps: 100 }), {
    'sleeps while the recipient of an order is not connected': [
      '    if (this.#isHoldingKeys) return this.#lookedAt + resendPeriod;\n',
      '',
    ],
  }),
];

/** Values so long that whoever asks for them again is held. */
const LONG_VALUES: CampaignOptions = {
  hosts: 2,
  compatible: false,
  settings: { valueBytes: 1024 * 1024, clients: 4 },
  steps: 200,
};

const HELD = 'a host holds only clients that it hears or answers in the same step';
const RELEASED = 'once the network delivers, a host releases the clients that it holds in time';

/** B1. */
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
        "    if (wake === 'packet' && this.#held.size > 0 && io.receive()) return 'ignore';\n    const isPacing",
      ],
    ],
  }),
];

/** Liveness. */
export const releasing: readonly ServiceMutant[] = [
  ...bugsIn(PACING, killedBy(RELEASED, LONG_VALUES), {
    'pacing: sleeps while a client is to be released': [
      'return Math.min(this.#deadline, super.nextDeadline());',
      'return super.nextDeadline();',
    ],
  }),
];
