/** # What the states of servers must be once faults and writes have stopped. Each function yields what is wrong. */

import type { Gauges } from '../../../../impl/framework/probes.ts';
import type { Replica } from '../../../../impl/rsl/replica.ts';
import type { PacedHost } from '../../../../impl/sht/pacedHost.ts';
import { plural } from '../../../../impl/support/counts.ts';
import { textOf } from '../twins/hostTwin.ts';
import { replicatedFacts } from '../twins/replicaPart.ts';
import type { ServerView } from './serverView.ts';

type Views = readonly ServerView[];

export const operationOf = ({ replica }: ServerView): number =>
  replica?.executor.operationsComplete ?? 0;

export function* laggingReplicas(views: Views): Iterable<string> {
  const [ahead, ...others] = views.toSorted((a, b) => operationOf(b) - operationOf(a));
  for (const view of others)
    if (ahead && operationOf(view) < operationOf(ahead))
      yield `${view.name} has executed ${plural(operationOf(view), 'operation')}, and ${ahead.name} ${operationOf(ahead)}.`;
}

/** Compares the replicas' states. Call it only when they have executed the same number of operations. */
export function* differingReplicas([first, ...others]: Views): Iterable<string> {
  if (first?.replica === undefined) return;
  const expected = replicatedFacts(first.replica);
  for (const { name, replica } of others)
    for (const [fact, value] of Object.entries(replica ? replicatedFacts(replica) : {}))
      if (textOf(value) !== textOf(expected[fact]))
        yield `After ${plural(operationOf(first), 'operation')}, ${first.name} and ${name} differ in ${fact}.`;
}

/** The first key of each range that any host knows. Ownership changes only at these keys. */
export const boundsOf = (views: Views): ReadonlySet<bigint> =>
  new Set(views.flatMap(({ table }) => table?.delegationMap.ranges.map(({ low }) => low) ?? []));

export const ownersOf = (views: Views, key: bigint): readonly string[] =>
  views.flatMap(({ name, table }) => (table?.isMine(key) ? name : []));

export const formatOwners = (key: bigint, owners: readonly string[]): string =>
  `The keys from ${key} on belong to ${owners.join(' and ') || 'no host: they are in transit, or lost'}.`;

export function* unfinishedMoves(views: Views): Iterable<string> {
  for (const key of boundsOf(views)) {
    const owners = ownersOf(views, key);
    if (owners.length !== 1) yield formatOwners(key, owners);
  }
  for (const { name, table } of views)
    if (table?.orders.length)
      yield `${name} still has ${plural(table.orders.length, 'shard command')}.`;
}

const bytesOf = (batches: readonly { readonly bytes: Uint8Array }[]): number =>
  batches.reduce((sum, { bytes }) => sum + bytes.length, 0);

function replicaGauges(replica: Replica): Gauges {
  const { queue, waiting, waitingLonger, reads } = replica.snapshot();
  const { acceptor, proposer } = replica;
  const votes = Array.from(acceptor.votes.values(), ({ batch }) => batch);
  const proposals = [...proposer.proposed.values()];
  return {
    'requests queued for a batch': queue,
    'pending requests': waiting + waitingLonger,
    'pending reads': reads,
    'bytes of votes that are not in the log': acceptor.voteBytes - bytesOf(votes),
    'bytes of proposals that are gone': proposer.proposedBytes - bytesOf(proposals),
    'requests of proposals that are gone':
      proposer.requestsInFlight - proposals.flatMap(({ requests }) => requests).length,
  };
}

/** Unacknowledged replies to clients do not count, because a host keeps them in case the client returns. */
const tableGauges = ({ peers, constants, received }: PacedHost): Gauges => ({
  'unprocessed messages': Number(received !== undefined),
  'unacknowledged messages to hosts': [...peers]
    .filter(([peer]) => constants.hosts.has(peer))
    .reduce((sum, [, { unacked }]) => sum + unacked.length, 0),
});

const nonzero = (machine: string, gauges: Gauges): readonly string[] =>
  Object.entries(gauges)
    .filter(([, value]) => value !== 0)
    .map(([gauge, value]) => `${machine} still has ${gauge}: ${value}.`);

/** The queues of servers and clients that are not empty. Call it when all calls have ended. */
export function* backlogs(views: Views): Iterable<string> {
  for (const view of views) {
    for (const read of view.backlogs) yield* nonzero(view.name, read());
    if (view.replica) yield* nonzero(view.name, replicaGauges(view.replica));
    if (view.table) yield* nonzero(view.name, tableGauges(view.table));
  }
}

/** The resources that servers have not released. Call it when all clients have left. */
export function* heldResources(views: Views): Iterable<string> {
  for (const { name, gauges } of views) for (const read of gauges) yield* nonzero(name, read());
}

export function* brokenLinks(views: Views, members: readonly string[]): Iterable<string> {
  for (const { name, links } of views)
    for (const { host, isBroken } of links)
      if (members.includes(host) && isBroken())
        yield `A client on ${name} has no connection with ${host}.`;
}
