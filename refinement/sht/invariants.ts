/**
 * # The invariants of a hash table
 *
 * They hold in every reachable state, and explain why several hosts look like one table: each key has one location
 * (S4), and the messages that move it are delivered exactly once (S7 to S13). Each is stated once, in one of these
 * modules, to be read in this order:
 *
 * 1. `invariants/keys.ts`: each key has one location (S1 to S6, S14, S26)
 * 2. `invariants/delivery.ts`: each message is accepted once and in order (S7 to S13, S17, S19, S22)
 * 3. `invariants/orders.ts`: keys move only by shard command, and none is lost (S18, S21, S23, S29)
 * 4. `invariants/statusReplies.ts`: requests are answered, and answers are true (S24, S25, S28)
 * 5. `invariants/bounds.ts`: limits on memory and messages (S15, S16, S20, S27)
 * 6. `invariants/budget.ts`: what a host with a full table accepts (S30)
 *
 * Look this up when you need it:
 *
 * - `invariants/quantifiers.ts`: the quantifiers of these statements
 *
 * ## Departures from IronFleet
 *
 * S1 to S15 are those of IronFleet. S16 to S30 are about what this protocol adds.
 */

import type { Host } from '../../protocol/sht/host.ts';
import type { Message } from '../../protocol/sht/messages.ts';
import { invariantTables } from '../framework/invariantTables.ts';
import type { Ghost } from './ghost.ts';
import { bounds } from './invariants/bounds.ts';
import { budget } from './invariants/budget.ts';
import { delivery } from './invariants/delivery.ts';
import { keys } from './invariants/keys.ts';
import { orders } from './invariants/orders.ts';
import { statusReplies } from './invariants/statusReplies.ts';

export const invariants = invariantTables<Host, Message, Ghost>(
  ({ src }, ghost) => ghost.indexOf(src),
  [keys, delivery, orders, statusReplies, bounds, budget],
);
