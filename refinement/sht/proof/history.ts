/**
 * # The history of a hash table
 *
 * The state of the abstract protocol. Hosts are connected by reliable channels, in which delegations move keys. The
 * values are in one table, wherever their keys are.
 */
import type { Bound, Key, Value } from '../../../protocol/sht/keys.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import { OrderedMap } from '../../../spec/framework/orderedMap.ts';
import type { ExecutedRequest } from '../../../spec/sht/service.ts';
import type { Observed } from '../../framework/proof/statement.ts';
import { keysOf } from '../definitions.ts';
import type { ShtTypes } from '../statement.ts';
import { boundsOfCarriers, type Carrier, type Carriers, carrierOf } from './carriers.ts';

/** How many delegations from one host to another have reached each stage. They are numbered from 1. */
export interface Channel {
  readonly sent: number;
  readonly accepted: number;
  readonly adopted: number;
}

/** A row of the specification's log. The log has the rows in the order of their times. */
export interface Execution extends ExecutedRequest {
  readonly time: number;
}

export interface History extends Observed<ShtTypes> {
  readonly hosts: readonly EndPoint[];
  /** By sender, then by recipient. */
  readonly channels: ReadonlyMap<EndPoint, ReadonlyMap<EndPoint, Channel>>;
  readonly carriers: Carriers;
  /** The same for the delegations of each sender alone. Redirects follow these. */
  readonly carriersBySender: ReadonlyMap<EndPoint, Carriers>;
  /** The specification's table. */
  readonly table: OrderedMap<Value>;
  readonly executions: readonly Execution[];
  /** A logical clock, later than all executions. */
  readonly clock: number;
}

/** The first host owns all keys, as if it had sent them to itself in a delegation with number 0. */
function initialCarriers([first = '']: readonly EndPoint[]): Carriers {
  return { initial: { src: first, dst: first, seqno: 0 }, moves: [] };
}

export function initialHistory(
  hosts: readonly EndPoint[],
): Omit<History, keyof Observed<ShtTypes>> {
  return {
    hosts,
    channels: new Map(),
    carriers: initialCarriers(hosts),
    carriersBySender: new Map(),
    table: OrderedMap.empty(),
    executions: [],
    clock: 0,
  };
}

export const isHost = (h: History, id: EndPoint): boolean => h.hosts.includes(id);

export const channelOf = (h: History, src: EndPoint, dst: EndPoint): Channel =>
  h.channels.get(src)?.get(dst) ?? { sent: 0, accepted: 0, adopted: 0 };

export const sentBy = (h: History, src: EndPoint): Carriers =>
  h.carriersBySender.get(src) ?? initialCarriers(h.hosts);

export const isAdopted = (h: History, { src, dst, seqno }: Carrier): boolean =>
  seqno <= channelOf(h, src, dst).adopted;

/** A host owns a key if it has adopted the last delegation of that key. Until then no host owns it. */
export function owns(h: History, host: EndPoint, key: Key): boolean {
  const carrier = carrierOf(h.carriers, key);
  return carrier.dst === host && isAdopted(h, carrier);
}

/** The keys at which the owner or the value may differ from that of lower keys. */
export const boundsOf = (h: History): readonly Bound[] => [
  ...boundsOfCarriers(h.carriers),
  ...keysOf(h.table),
];
