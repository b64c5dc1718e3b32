/**
 * # The durable part of a host of the hash table
 *
 * Only its timers and connections are volatile. They decide when it resends, and which shard command it continues.
 */
import { NO_STORAGE } from '../../../../impl/framework/durable.ts';
import { NO_FLOW_CONTROL } from '../../../../impl/framework/io.ts';
import { parse } from '../../../../impl/sht/messages.ts';
import { delegate } from '../../../../impl/sht/moving.ts';
import { PacedHost } from '../../../../impl/sht/pacedHost.ts';
import { snapshotOf } from '../../../../impl/sht/snapshot.ts';
import type { DurablePart, Replay } from './hostTwin.ts';

export function shtPart(
  original: PacedHost,
  [me, configuration, parameters]: Readonly<ConstructorParameters<typeof PacedHost>>,
): DurablePart<PacedHost> {
  // A host preserves its peers for only one snapshot at a time, and may be saving one.
  const peersNow = () =>
    Array.from(
      original.peers,
      ([id, peer]) => [id, { ...peer, unacked: [...peer.unacked] }] as const,
    );
  return {
    createEmpty: () => new PacedHost(me, configuration, parameters, NO_FLOW_CONTROL, NO_STORAGE),
    snapshot: () => (original.isBusy ? undefined : snapshotOf({ ...original, peersNow })),
    factsOf: (host) => ({
      'the owners of the keys': host.delegationMap.ranges,
      'the entries': host.table,
      'the size of the table': host.table.bytes,
      'the sequence numbers and unacknowledged messages': host.peers,
      'the last sequence number of forgotten clients': host.forgotten,
      'the size of the answers to clients': host.answers.bytes,
      'the shard commands': host.orders,
      'the number of delegations': host.numDelegations,
    }),
    parse: (bytes) => parse(bytes, false),
    beginStep(wake) {
      const { orders, isBusy } = original;
      return (action): Replay<PacedHost> | undefined => {
        if (isBusy || wake === 'packet' || action === 'forgetClients')
          return (copy, io) => copy.step(io, wake);
        if (action !== 'delegate') return undefined;
        const index = orders.findIndex((order, each) => order !== original.orders[each]);
        return (copy, io) => delegate(copy, io, index);
      };
    },
  };
}
