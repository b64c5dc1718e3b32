/**
 * # Implementation hosts in arbitrary states
 *
 * Puts hosts into states that need not be reachable. There they receive arbitrary packets, or take spontaneous steps.
 * Each part of such a state is well formed: a map's ranges are sorted, and unacknowledged sequence numbers have no
 * gaps. But a table may hold another host's keys, a command may name keys that the host does not own, and any message
 * may be pending.
 */
import { NO_FLOW_CONTROL } from '../../../impl/framework/io.ts';
import { DelegationMap } from '../../../impl/sht/delegationMap.ts';
import type { HostLinks } from '../../../impl/sht/host.ts';
import type * as impl from '../../../impl/sht/messages.ts';
import { PacedHost } from '../../../impl/sht/pacedHost.ts';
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
import { edgeCaseMessage } from '../../simulator/faults/edgeCaseMessages.ts';
import type { ArbitraryStates, StepSetup } from '../../simulator/hosts/arbitraryStates.ts';
import type { Random } from '../../simulator/random.ts';
import { configurationOf, hexNames, type ShtConfig, type ShtNames } from './configuration.ts';
import { forgedMessage, randomContent, type ShtForgeryContext } from './forgedMessages.ts';
import { keysOf, randomRange, randomValue } from './keys.ts';

/** The number of steps in a sample. Each starts from a fresh state. */
const STEPS = 24;
/** Size limits of a generated state. */
const MAX_MOVES = 6;
const MAX_ENTRIES = 12;
const MAX_UNACKED = 4;
const MAX_COMMANDS = 3;
const MAX_SEQNO = 4;
/** The probability of a state so large that tables have several chunks and a status needs several messages. */
const LARGE_STATE_RATE = 0.01;
const MANY_KEYS = 2_000;
const MANY_MOVES = 600;
/** The probability of a sequence number close to `maxSeqno`. */
const NEAR_MAX_SEQNO_RATE = 0.05;
/** The probabilities that a packet arrives, that a message is pending, and that the packet is an edge case. */
const RECEIVE_RATE = 0.7;
const PENDING_RATE = 0.5;
const EDGE_CASE_RATE = 0.1;
/** The probability that a shard command is from the administrator. Hosts reject those of other senders. */
const FROM_ADMIN_RATE = 0.8;
/** The probability that a host has forgotten clients. */
const FORGOTTEN_RATE = 0.3;
/** The probability that another host is disconnected. */
const DISCONNECTED_RATE = 0.5;
/** The probability that the host owns all keys before the random moves. */
const OWNER_RATE = 0.5;

/** Generates steps from arbitrary host states in a configuration. */
export function arbitraryHosts(
  config: ShtConfig,
  random: Random,
): ArbitraryStates<PacedHost, Host, Message> {
  const names = hexNames(config);
  const refinement = shtRefinement(configurationOf(config, names), config.parameters);
  return { refinement, situations: randomStepSetups(config, names, random) };
}

function* randomStepSetups(
  config: ShtConfig,
  names: ShtNames,
  random: Random,
): Iterable<StepSetup<PacedHost, Host, Message>> {
  const configuration = configurationOf(config, names);
  const small = { config, names, keys: keysOf(config.keys) };
  const large = { ...small, config: { ...config, keys: MANY_KEYS }, keys: keysOf(MANY_KEYS) };
  for (let step = 0; step < STEPS; step++) {
    const context = random.happens(LARGE_STATE_RATE) ? large : small;
    const host = random.below(names.hosts.length);
    const me = names.hosts[host] as EndPoint;
    const { parameters } = config;
    const state = randomState(context, { ...configuration, me, parameters }, random);
    const clock = state.resentAt + (random.below(5) - 2) * parameters.resendPeriod;
    yield {
      host,
      impl: hostFromState(state, configuration, randomLinks(names, random)),
      state,
      packet: random.happens(RECEIVE_RATE)
        ? {
            src: randomPeerOf(me, names, random),
            bytes: randomPacketBytes(context.config, names, random),
          }
        : undefined,
      clock,
    };
  }
}

/** At most one host is disconnected, and that one may also be rejected. */
function randomLinks({ hosts }: ShtNames, random: Random): HostLinks {
  const disconnected = random.happens(DISCONNECTED_RATE) ? random.pick(hosts) : undefined;
  const isRejected = random.happens(0.5);
  return {
    isRejected: (host) => isRejected && host === disconnected,
    isConnected: (host) => host !== disconnected,
  };
}

const randomPacketBytes = (config: ShtConfig, names: ShtNames, random: Random): Uint8Array =>
  random.happens(EDGE_CASE_RATE)
    ? edgeCaseMessage(GRAMMAR, random)
    : writeMessage(forgedMessage(config, names, random), false);

/** No participant sends messages to itself. */
function randomPeerOf(me: EndPoint, { hosts, ...names }: ShtNames, random: Random): EndPoint {
  const others = hosts.filter((host) => host !== me);
  const clients = [names.client(1), names.administrator, ...names.strangers];
  return random.pick(random.happens(0.5) && others.length > 0 ? others : clients);
}

function randomState(context: ShtForgeryContext, constants: Constants, random: Random): Host {
  const { names, keys } = context;
  const { me, parameters } = constants;
  const delegationMap = randomDelegationMap(keys, me, names.hosts, random);
  const peers = randomPeers(context, me, random);
  const msg = randomSingleMessage(context, 1 + random.below(MAX_SEQNO), me, random);
  const isFromAdmin = msg.content.type === 'shard' && random.happens(FROM_ADMIN_RATE);
  const src = isFromAdmin ? names.administrator : randomPeerOf(me, names, random);
  return {
    constants,
    delegationMap,
    table: randomTable(context, random),
    peers,
    forgotten: !parameters.compatible && random.happens(FORGOTTEN_RATE) ? MAX_SEQNO : 0,
    received: random.happens(PENDING_RATE) ? { src, dst: me, msg } : undefined,
    orders: Array.from(
      { length: parameters.compatible ? 0 : random.below(MAX_COMMANDS + 1) },
      () => ({
        range: randomRange(keys, random),
        recipient: random.pick(names.hosts),
      }),
    ).filter(({ recipient, range }) => recipient !== me && range.low < range.high),
    numDelegations: 1 + random.below(MAX_MOVES),
    resentAt: random.below(4) * parameters.resendPeriod,
    noted: new Map(
      [...peers].filter(() => random.happens(0.7)).map(([id, { acked }]) => [id, acked + 1]),
    ),
  };
}

function randomDelegationMap(
  keys: readonly Key[],
  me: EndPoint,
  hosts: readonly EndPoint[],
  random: Random,
): Ranges {
  const limit = keys.length === MANY_KEYS ? MANY_MOVES : MAX_MOVES;
  let map = singleOwnerMap(random.happens(OWNER_RATE) ? me : random.pick(hosts));
  for (let moves = random.below(limit); moves > 0; moves--) {
    const key = random.pick(keys);
    // In a large state each move covers one key, so that many ranges remain.
    const range = limit === MAX_MOVES ? randomRange(keys, random) : { low: key, high: key + 1n };
    map = assign(map, range, random.pick(hosts));
  }
  return map;
}

function randomTable({ keys, config }: ShtForgeryContext, random: Random): OrderedMap<string> {
  const { maxValueBytes } = config.parameters;
  const limit = keys.length === MANY_KEYS ? MANY_KEYS : MAX_ENTRIES;
  return OrderedMap.from(
    Array.from({ length: random.below(limit) }, (_, count) => {
      const value = randomValue('any', count, maxValueBytes, random) ?? '';
      return [random.pick(keys), value.slice(0, maxValueBytes)] as const;
    }),
  );
}

function randomPeers(
  context: ShtForgeryContext,
  me: EndPoint,
  random: Random,
): Map<EndPoint, PeerState> {
  const { names, config } = context;
  const { maxPeers } = config.parameters;
  const peers = new Map<EndPoint, PeerState>();
  for (let count = random.below(6); count > 0 && peers.size < maxPeers; count--) {
    const unackedCount = random.below(MAX_UNACKED);
    const acked = randomSeqno(unackedCount, config, random);
    const id = randomPeerOf(me, names, random);
    const unacked = Array.from({ length: unackedCount }, (_, index) =>
      randomSingleMessage(context, acked + 1 + index, id, random),
    );
    const unackedBytes = unacked.reduce((sum, { content }) => sum + bytesOf(content), 0);
    peers.set(id, { accepted: randomSeqno(0, config, random), acked, unacked, unackedBytes });
  }
  return peers;
}

/** Returns a sequence number that leaves `headroom` further numbers available. */
const randomSeqno = (headroom: number, { parameters }: ShtConfig, random: Random): number =>
  random.happens(NEAR_MAX_SEQNO_RATE)
    ? Math.max(0, parameters.maxSeqno - headroom - random.below(3))
    : random.below(MAX_SEQNO);

/** Returns a message that hosts can encode in the configured mode. */
function randomSingleMessage(
  context: ShtForgeryContext,
  seqno: number,
  dst: EndPoint,
  random: Random,
): SingleMessage {
  for (;;) {
    const content = randomContent(context, random);
    const isExtension = 'statusRequest status refusal done'.includes(content.type);
    if (context.config.parameters.compatible && isExtension) continue;
    return { type: 'single', seqno, dst, content };
  }
}

/** Builds an implementation host whose abstraction is the given protocol state. */
export function hostFromState(
  state: Host,
  configuration: ShtConfiguration,
  links?: HostLinks,
): PacedHost {
  const { me, parameters } = state.constants;
  const h = new PacedHost(me, configuration, parameters, {
    ...NO_FLOW_CONTROL,
    rejectionOf: (host) => (links?.isRejected(host) ? 'it runs with other options' : undefined),
    connect: (host) => links?.isConnected(host) ?? true,
  });
  h.delegationMap = new DelegationMap(state.delegationMap);
  for (const [key, value] of state.table) h.table.set(key, value);
  for (const [id, { accepted, acked, unacked }] of state.peers) {
    const peer = Object.assign(h.peerOf(id), { accepted, acked });
    for (const msg of unacked) peer.append(toImplMessage(msg));
  }
  h.forgotten = state.forgotten;
  const { received } = state;
  h.received = received && {
    src: received.src,
    msg: withDuplicateKey(toImplMessage(received.msg)),
  };
  h.orders = state.orders;
  h.numDelegations = state.numDelegations;
  h.resentAt = state.resentAt;
  h.noted = state.noted;
  return h;
}

const toImplMessage = ({ content, ...msg }: SingleMessage): impl.SingleMessage => ({
  ...msg,
  content: toImplContent(content),
});

function toImplContent(content: Content): impl.Content {
  if (content.type !== 'delegate') return content;
  const { type, range, table } = content;
  return { type, range, entries: [...table] };
}

/** Repeats the first key of a delegation with another value. The host must keep the first entry. */
function withDuplicateKey(msg: impl.SingleMessage): impl.SingleMessage {
  const { content } = msg;
  if (content.type !== 'delegate') return msg;
  const entries = [...content.entries];
  const duplicate = entries.slice(0, 1).map(([key, value]) => [key, `${value}+`] as const);
  return { ...msg, content: { ...content, entries: [...entries, ...duplicate] } };
}
