/**
 * # Running hosts in any state
 *
 * Puts running hosts into states that no behaviour need lead to, and there they receive packets that
 * no participant need ever send, or act of their own accord. Whatever is in such a state is of the right
 * kind and agrees with itself: a map has its ranges in order, numbers that are not acknowledged have
 * no gaps. But keys may be in a table that are another host's, orders may be for keys that are not
 * here, and anything may be waiting.
 */
import { NO_FLOW_CONTROL } from '../../../impl/framework/io.ts';
import { DelegationMap } from '../../../impl/sht/delegationMap.ts';
import type { HostLinks } from '../../../impl/sht/host.ts';
import type * as impl from '../../../impl/sht/messages.ts';
import { PacedHost } from '../../../impl/sht/pacedHost.ts';
import { Peer } from '../../../impl/sht/peer.ts';
import type { Constants, ShtConfiguration } from '../../../protocol/sht/configuration.ts';
import {
  assign,
  type DelegationMap as Ranges,
  singleOwnerMap,
} from '../../../protocol/sht/delegationMap.ts';
import type { Host } from '../../../protocol/sht/host.ts';
import type { Key } from '../../../protocol/sht/keys.ts';
import {
  bytesOf,
  type Content,
  type Message,
  type SingleMessage,
} from '../../../protocol/sht/messages.ts';
import type { Peer as PeerState } from '../../../protocol/sht/singleDelivery.ts';
import { shtRefinement } from '../../../refinement/sht/service.ts';
import { GRAMMAR, writeMessage } from '../../../refinement/sht/wire.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import { OrderedMap } from '../../../spec/framework/orderedMap.ts';
import type { ArbitraryStates, StepSetup } from '../../simulation/arbitraryStates.ts';
import { edgeCaseMessage } from '../../simulation/edgeCaseMessages.ts';
import type { Random } from '../../simulation/random.ts';
import { configurationOf, type Names, namesInBytes, type ShtConfig } from './configuration.ts';
import { contentIn, forgedMessage, type Scenery } from './forgedMessages.ts';
import { keysOf, rangeIn, valueBy } from './keys.ts';

/** How many steps are taken at a time, each from a state of its own. */
const STEPS = 24;
/** How much there is in a state, at most. */
const MOVES = 6;
const ENTRIES = 12;
const UNACKED = 4;
const ORDERS = 3;
const MAX_SEQNO = 4;
/** How often there is so much that tables are in pieces, and that not all can be told at once. */
const LARGE = 0.01;
const MANY_KEYS = 2_000;
const MANY_MOVES = 600;
/** How often a number is one of the last that there are. */
const LAST = 0.05;
/** How often a host is woken by a packet, how often something waits, and with what kind of packet. */
const RECEIVES = 0.7;
const WAITS = 0.5;
const EXTREME = 0.1;
/** How often an order to move keys is the administrator's: hosts refuse those of others. */
const ORDERED = 0.8;
/** How often a host has forgotten clients. */
const FORGETS = 0.3;
/** How often another host is not connected. */
const AWAY = 0.5;
/** How often most keys are the host's own. */
const MINE = 0.5;

/** Some steps of hosts in a configuration. */
export function anyHosts(
  config: ShtConfig,
  random: Random,
): ArbitraryStates<PacedHost, Host, Message> {
  const names = namesInBytes(config);
  const refinement = shtRefinement(configurationOf(config, names), config.parameters);
  return { refinement, situations: situationsOf(config, names, random) };
}

function* situationsOf(
  config: ShtConfig,
  names: Names,
  random: Random,
): Iterable<StepSetup<PacedHost, Host, Message>> {
  const configuration = configurationOf(config, names);
  const scenery = { config, names, keys: keysOf(config.keys) };
  const large = { ...scenery, config: { ...config, keys: MANY_KEYS }, keys: keysOf(MANY_KEYS) };
  for (let step = 0; step < STEPS; step++) {
    const scene = random.happens(LARGE) ? large : scenery;
    const host = random.below(names.hosts.length);
    const me = names.hosts[host] as EndPoint;
    const { parameters } = config;
    const state = stateIn(scene, { ...configuration, me, parameters }, random);
    const clock = state.resentAt + (random.below(5) - 2) * parameters.resendPeriod;
    yield {
      host,
      impl: hostIn(state, configuration, linksIn(names, random)),
      state,
      packet: random.happens(RECEIVES)
        ? { src: anybodyBut(me, names, random), bytes: bytesIn(scene.config, names, random) }
        : undefined,
      clock,
    };
  }
}

/** The hosts that a host is connected with, and the ones that it refuses; mostly none. */
function linksIn({ hosts }: Names, random: Random): HostLinks {
  const away = random.happens(AWAY) ? random.pick(hosts) : undefined;
  const isRefused = random.happens(0.5);
  return { isRefused: (host) => isRefused && host === away, isConnected: (host) => host !== away };
}

const bytesIn = (config: ShtConfig, names: Names, random: Random): Uint8Array =>
  random.happens(EXTREME)
    ? edgeCaseMessage(GRAMMAR, random)
    : writeMessage(forgedMessage(config, names, random), false);

/** No participant sends messages to itself. */
function anybodyBut(me: EndPoint, { hosts, ...names }: Names, random: Random): EndPoint {
  const others = hosts.filter((host) => host !== me);
  const clients = [names.client(1), names.administrator, ...names.strangers];
  return random.pick(random.happens(0.5) && others.length > 0 ? others : clients);
}

function stateIn(scenery: Scenery, constants: Constants, random: Random): Host {
  const { names, keys } = scenery;
  const { me, parameters } = constants;
  const delegationMap = mapIn(keys, me, names.hosts, random);
  const peers = peersIn(scenery, me, random);
  const msg = singleIn(scenery, 1 + random.below(MAX_SEQNO), me, random);
  const isOrdered = msg.content.type === 'shard' && random.happens(ORDERED);
  const src = isOrdered ? names.administrator : anybodyBut(me, names, random);
  return {
    constants,
    delegationMap,
    table: tableIn(scenery, random),
    peers,
    forgotten: !parameters.compatible && random.happens(FORGETS) ? MAX_SEQNO : 0,
    received: random.happens(WAITS) ? { src, dst: me, msg } : undefined,
    orders: Array.from({ length: parameters.compatible ? 0 : random.below(ORDERS + 1) }, () => ({
      range: rangeIn(keys, random),
      recipient: random.pick(names.hosts),
    })).filter(({ recipient, range }) => recipient !== me && range.low < range.high),
    numDelegations: 1 + random.below(MOVES),
    resentAt: random.below(4) * parameters.resendPeriod,
    noted: new Map(
      [...peers].filter(() => random.happens(0.7)).map(([id, { acked }]) => [id, acked + 1]),
    ),
  };
}

function mapIn(
  keys: readonly Key[],
  me: EndPoint,
  hosts: readonly EndPoint[],
  random: Random,
): Ranges {
  const most = keys.length === MANY_KEYS ? MANY_MOVES : MOVES;
  let map = singleOwnerMap(random.happens(MINE) ? me : random.pick(hosts));
  for (let moves = random.below(most); moves > 0; moves--) {
    const key = random.pick(keys);
    // Where there are many, each is of one key, so that they stay many.
    const range = most === MOVES ? rangeIn(keys, random) : { low: key, high: key + 1n };
    map = assign(map, range, random.pick(hosts));
  }
  return map;
}

function tableIn({ keys, config }: Scenery, random: Random): OrderedMap<string> {
  const { maxValueBytes } = config.parameters;
  const most = keys.length === MANY_KEYS ? MANY_KEYS : ENTRIES;
  return OrderedMap.from(
    Array.from({ length: random.below(most) }, (_, count) => {
      const value = valueBy('any', count, maxValueBytes, random) ?? '';
      return [random.pick(keys), value.slice(0, maxValueBytes)] as const;
    }),
  );
}

function peersIn(scenery: Scenery, me: EndPoint, random: Random): Map<EndPoint, PeerState> {
  const { names, config } = scenery;
  const { maxPeers } = config.parameters;
  const peers = new Map<EndPoint, PeerState>();
  for (let count = random.below(6); count > 0 && peers.size < maxPeers; count--) {
    const unackedCount = random.below(UNACKED);
    const acked = numberIn(unackedCount, config, random);
    const id = anybodyBut(me, names, random);
    const unacked = Array.from({ length: unackedCount }, (_, place) =>
      singleIn(scenery, acked + 1 + place, id, random),
    );
    const unackedBytes = unacked.reduce((sum, { content }) => sum + bytesOf(content), 0);
    peers.set(id, { accepted: numberIn(0, config, random), acked, unacked, unackedBytes });
  }
  return peers;
}

/** A number after which there are so many more. */
const numberIn = (more: number, { parameters }: ShtConfig, random: Random): number =>
  random.happens(LAST)
    ? Math.max(0, parameters.maxSeqno - more - random.below(3))
    : random.below(MAX_SEQNO);

/** A message as hosts of this kind can write it. */
function singleIn(scenery: Scenery, seqno: number, dst: EndPoint, random: Random): SingleMessage {
  for (;;) {
    const content = contentIn(scenery, random);
    const isNew = 'statusRequest status refusal done'.includes(content.type);
    if (scenery.config.parameters.compatible && isNew) continue;
    return { type: 'single', seqno, dst, content };
  }
}

/** A host that runs, of which a state of the protocol is the abstraction. */
export function hostIn(state: Host, configuration: ShtConfiguration, links?: HostLinks): PacedHost {
  const { me, parameters } = state.constants;
  const h = new PacedHost(me, configuration, parameters, {
    ...NO_FLOW_CONTROL,
    refusal: (host) => (links?.isRefused(host) ? 'it runs with other options' : undefined),
    connect: (host) => links?.isConnected(host) ?? true,
  });
  h.delegationMap = new DelegationMap(state.delegationMap);
  for (const [key, value] of state.table) h.table.set(key, value);
  for (const [id, { accepted, acked, unacked, unackedBytes }] of state.peers) {
    const peer = new Peer();
    Object.assign(peer, { accepted, acked, unacked: unacked.map(running), unackedBytes });
    h.peers.set(id, peer);
  }
  h.forgotten = state.forgotten;
  const { received } = state;
  h.received = received && { src: received.src, msg: repeating(running(received.msg)) };
  h.orders = state.orders;
  h.numDelegations = state.numDelegations;
  h.resentAt = state.resentAt;
  h.noted = state.noted;
  return h;
}

const running = ({ content, ...msg }: SingleMessage): impl.SingleMessage => ({
  ...msg,
  content: carried(content),
});

function carried(content: Content): impl.Content {
  if (content.type !== 'delegate') return content;
  const { type, range, table } = content;
  return { type, range, entries: [...table] };
}

/** Of entries with one key the first counts, whatever the others say. */
function repeating(msg: impl.SingleMessage): impl.SingleMessage {
  const { content } = msg;
  if (content.type !== 'delegate') return msg;
  const entries = [...content.entries];
  const again = entries.slice(0, 1).map(([key, value]) => [key, `${value}+`] as const);
  return { ...msg, content: { ...content, entries: [...entries, ...again] } };
}
