/**
 * # Mutants of the lock that pass the checks of a single host
 *
 * Either the implementation and the protocol share a bug, or the checker misinterprets a step, or the hosts are safe
 * but make no progress.
 */

import { MUTATIONS } from '../../../services/lock/mistakes.ts';
import { mutantsOfBothLevels } from '../bothLevels.ts';
import { bugsIn, killedBy, patch, type ServiceMutant } from '../mutant.ts';

const HOST = 'impl/lock/host.ts';

const GRANTS =
  "    io.send(this.#successor, marshal({ type: 'transfer', epoch: this.epoch + 1 }));\n";

export const bothLevels = mutantsOfBothLevels(MUTATIONS, {
  'accepts its own epoch again': [
    patch(HOST, '!this.held && epoch > this.epoch', '!this.held && epoch >= this.epoch'),
  ],
  'keeps the lock that it grants': [patch(HOST, '    this.held = false;\n', '')],
  'accepts from strangers': [patch(HOST, "    if (!this.#ring.has(src)) return 'ignore';\n", '')],
  'grants without raising the epoch': [
    patch(HOST, `${GRANTS}    return 'grant';`, `${GRANTS.replace(' + 1', '')}    return 'grant';`),
  ],
  'grants to the host after the next': [
    patch(HOST, 'ring[(position + 1) % ring.length]', 'ring[(position + 2) % ring.length]'),
  ],
  'says locked for the next epoch': [
    patch(
      HOST,
      `      this.#announce('I hold the lock!');
      io.send(src, marshal({ type: 'locked', epoch }));`,
      `      this.#announce('I hold the lock!');
      io.send(src, marshal({ type: 'locked', epoch: epoch + 1 }));`,
    ),
  ],
  'says locked for the epoch before its own': [
    patch(
      HOST,
      `    if (epoch === this.epoch && !this.#options.compatible) {
      io.send(src, marshal({ type: 'locked', epoch }));`,
      `    if (epoch === this.epoch && !this.#options.compatible) {
      io.send(src, marshal({ type: 'locked', epoch: epoch - 1 }));`,
    ),
  ],
  'says locked for no epoch when it grants': [
    patch(
      HOST,
      `${GRANTS}    return 'grant';`,
      `${GRANTS}    io.send(this.#successor, marshal({ type: 'locked', epoch: 0 }));
    return 'grant';`,
    ),
  ],
});

/** B3: the abstraction function is wrong. */
export const abstraction: readonly ServiceMutant[] = [
  ...bugsIn(
    'refinement/lock/service.ts',
    killedBy(
      'L8: a host that has held the lock and no longer does has granted it to its successor',
    ),
    {
      'abstraction: the host that grants is put into history': [
        'const destination = sends[0]?.dst;',
        'const destination = sends[0]?.src;',
      ],
      'abstraction: history grows when a transfer is accepted': [
        "return action === 'grant' && destination !== undefined",
        "return action === 'accept' && destination !== undefined",
      ],
    },
  ),
  ...bugsIn(
    'refinement/lock/service.ts',
    killedBy('L2: the epoch of a host is not below the last one that it granted away'),
    {
      'abstraction: every transfer is put into history, offered again or not': [
        "return action === 'grant' && destination !== undefined",
        "return (action === 'grant' || action === 'offer') && destination !== undefined",
      ],
    },
  ),
];

/** B4: the packets on the network contradict the specification. */
export const packets: readonly ServiceMutant[] = [
  ...bugsIn(
    'harness/simulator/faults/network.ts',
    killedBy('a packet is received only after it was sent'),
    {
      'network: packets reach other recipients': [
        '    return this.#indexOf.get(dst);',
        '    return ((this.#indexOf.get(dst) ?? 0) + 1) % this.#indexOf.size;',
      ],
    },
  ),
];
/** Liveness: the hosts are safe but make no progress. */
export const liveness: readonly ServiceMutant[] = [
  ...bugsIn(HOST, killedBy('once the network delivers, every host comes to accept in time'), {
    'sets no timer to repeat an offer': [
      'return this.offeredAt + this.#options.retryPeriod;',
      'return Number.POSITIVE_INFINITY;',
    ],
    'sets no timer to grant the lock': [
      'if (this.#heldSince === undefined) return Number.NEGATIVE_INFINITY;',
      'if (this.#heldSince === undefined) return Number.POSITIVE_INFINITY;',
    ],
  }),
];

export const determinism: readonly ServiceMutant[] = [
  ...bugsIn(HOST, killedBy('the same seed leads to the same behaviour'), {
    'waits a random time before it offers again': [
      'return this.offeredAt + this.#options.retryPeriod;',
      'return this.offeredAt + this.#options.retryPeriod + 20 * Math.random();',
    ],
  }),
];
