/**
 * # Mutations of the hash table's protocol
 *
 * Each must be killed by one of the invariants that it names.
 */

import type { Host } from '../../../protocol/sht/host.ts';
import type { Message } from '../../../protocol/sht/messages.ts';
import type { Mutation } from '../../campaign/generation/mutation.ts';
import { editsGuard, type ProtocolChange } from '../../simulator/mutation/protocolChanges.ts';
import { batchMutations } from './mistakes/batches.ts';
import { delivery, liveness } from './mistakes/delivery.ts';
import { moveMutations } from './mistakes/moving.ts';
import { requests } from './mistakes/requests.ts';

/** Variants of the protocol that preserve safety. */
export const SAFE_VARIANTS: readonly (readonly [
  name: string,
  change: ProtocolChange<Host, Message>,
])[] = [
  ['does as ours', (protocol) => protocol],
  [
    'sends again at any time',
    editsGuard('resend', (h, _, isEnabled) => isEnabled || h.noted.size > 0),
  ],
  ...liveness.map(({ name, change }) => [name, change] as const),
];

export const MUTATIONS: readonly Mutation<Host, Message>[] = [
  ...delivery,
  ...moveMutations,
  ...requests,
  ...batchMutations,
  ...liveness,
];
