/**
 * # Comparing hosts with summaries (B1)
 *
 * A trace records only counts and sizes, not full host states. The checker replays the packets through the protocol to
 * compute the full state, and compares each number with it. A difference that the summary hides shows up later, in the
 * packets that the host sends.
 */

import type { HostSummary } from '../../impl/sht/hostState.ts';
import type { Parameters } from '../../impl/sht/parameters.ts';
import type { ShtConfiguration } from '../../protocol/sht/configuration.ts';
import type { Host } from '../../protocol/sht/host.ts';
import type { Message } from '../../protocol/sht/messages.ts';
import type { State } from '../../spec/sht/service.ts';
import { summaryComparison } from '../framework/comparison.ts';
import type { Refinement } from '../framework/monitor.ts';
import { peerOf } from './definitions.ts';
import type { Ghost } from './ghost.ts';
import { messageReaders, shtSystem } from './service.ts';

/** Finds where a summary differs from a state of the protocol. */
export const compareSummary = summaryComparison<HostSummary, Host>({
  keys: ({ table }) => table.size,
  ranges: ({ delegationMap }) => delegationMap.length,
  peers: ({ peers }) => peers.size,
  unacked: (h) => {
    let unacked = 0;
    for (const host of h.constants.hosts) unacked += peerOf(h, host).unacked.length;
    return unacked;
  },
  waiting: ({ received }) => received !== undefined,
  orders: ({ orders }) => orders.length,
  numDelegations: ({ numDelegations }) => numDelegations,
  resentAt: ({ resentAt }) => resentAt,
  noted: ({ noted }) => noted.size,
});

/**
 * All checks of hosts of which only summaries are known. Throws a RangeError with the reason if the configuration or
 * the parameters are not valid.
 */
export const summaryRefinement = (
  configuration: ShtConfiguration,
  parameters: Parameters,
): Refinement<HostSummary, Host, Message, Ghost, State> => ({
  ...shtSystem(configuration, parameters),
  ...messageReaders(parameters),
  compare: compareSummary,
});
