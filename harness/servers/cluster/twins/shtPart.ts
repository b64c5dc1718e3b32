/**
 * # The durable part of a host of the hash table
 *
 * To test snapshots, `hostTwin.ts` restores a running host's snapshot into a copy, repeats the host's next steps on
 * that copy, and compares the two. This file defines what is compared, and which steps are repeated.
 *
 * A snapshot lacks the host's timers and connections. They decide when it resends, and which shard command it
 * continues. So the copy skips resends, and is given the command that the original chose.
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
  // Replaces the host's own `peersNow`, which supports one snapshot at a time: the server may be saving one.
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
      const { orders: commandsBefore, isBusy: hadPendingMessage } = original;
      return (action): Replay<PacedHost> | undefined => {
        if (hadPendingMessage || wake === 'packet' || action === 'forgetClients')
          return (copy, io) => copy.step(io, wake);
        if (action !== 'delegate') return undefined;
        // `delegate` has shortened or removed the command that it continued.
        const index = commandsBefore.findIndex((command, i) => command !== original.orders[i]);
        return (copy, io) => delegate(copy, io, index);
      };
    },
  };
}
