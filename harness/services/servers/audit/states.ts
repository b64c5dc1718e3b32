/** # What the states of servers must be once faults and writes have stopped. Each function yields what is wrong. */
import { plural } from '../../../../impl/commandLine/counts.ts';
import type { Gauges } from '../../../../impl/framework/probes.ts';
import type { Replica } from '../../../../impl/rsl/replica.ts';
import type { PacedHost } from '../../../../impl/sht/pacedHost.ts';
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

/** The replicas must have executed the same number of operations. */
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

function replicaGauges(replica: Replica): Gauges {
  const { queue, waiting, waitingLonger, reads } = replica.snapshot();
  return {
    'requests queued for a batch': queue,
    'pending requests': waiting + waitingLonger,
    'pending reads': reads,
    'bytes charged for pending requests': replica.backPressure.total,
    'paused clients': replica.backPressure.held,
  };
}

/** A host keeps its unacknowledged replies for a client that may return. */
const tableGauges = ({ peers, constants, received }: PacedHost): Gauges => ({
  'unprocessed messages': Number(received !== undefined),
  'unacknowledged messages to hosts': [...peers]
    .filter(([peer]) => constants.hosts.has(peer))
    .reduce((sum, [, { unacked }]) => sum + unacked.length, 0),
});

export function* backlogs(views: Views): Iterable<string> {
  for (const { name, gauges, replica, table } of views) {
    const all = gauges.map((read) => read());
    if (replica) all.push(replicaGauges(replica));
    if (table) all.push(tableGauges(table));
    for (const [gauge, value] of all.flatMap(Object.entries))
      if (value !== 0) yield `${name} still has ${gauge}: ${value}.`;
  }
}
