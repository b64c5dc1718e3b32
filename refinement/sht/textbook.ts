/**
 * # The textbook refinement of a hash table
 *
 * The abstraction function as the theory defines it, from every packet ever sent. It is too slow for a campaign, but
 * short enough to be reviewed. A test shows that the ghost state, which follows each step, agrees with it.
 *
 *     map[k]    =  the value of k in a delegation that its recipient has not accepted,
 *                  or else in a delegation that waits at a host,
 *                  or else in the table of the host that owns k by its map
 *     executed  =  the requests that were replied to, in the order of the replies
 *
 * Follows `Protocol/SHT/RefinementProof/Refinement.i.dfy` of IronFleet.
 */
import type { Host } from '../../protocol/sht/host.ts';
import type { Key, Value } from '../../protocol/sht/keys.ts';
import type { Message, SingleMessage } from '../../protocol/sht/messages.ts';
import type { Packet } from '../../spec/framework/environment.ts';
import { Log } from '../../spec/framework/log.ts';
import { OrderedMap } from '../../spec/framework/orderedMap.ts';
import type { Verdict } from '../../spec/framework/verdict.ts';
import * as service from '../../spec/sht/service.ts';
import { contains, ownerAt, peerOf, singlesIn } from './definitions.ts';
import type { ShtSetting } from './ghost.ts';
import type { Delegation } from './keyLocations.ts';

/** A behaviour so far: all packets sent, the current states of the hosts, and the requests that were replied to. */
export interface BehaviourPrefix {
  readonly setting: ShtSetting;
  readonly packets: readonly Packet<Message>[];
  readonly hosts: readonly Host[];
  readonly executed: readonly service.ExecutedRequest[];
}

/** The single messages that hosts have sent. */
const sentByHosts = ({ setting, packets }: BehaviourPrefix): readonly Packet<SingleMessage>[] =>
  packets.filter(
    (packet): packet is Packet<SingleMessage> =>
      packet.msg.type === 'single' && setting.configuration.hosts.includes(packet.src),
  );

/** The delegations between hosts that were sent and not accepted. */
const inFlight = (behaviour: BehaviourPrefix): readonly Delegation[] =>
  sentByHosts(behaviour).flatMap(({ src, dst, msg }) => {
    const { seqno, content } = msg;
    const recipient = behaviour.hosts.find(({ constants }) => constants.me === dst);
    if (recipient === undefined || content.type !== 'delegate') return [];
    return seqno > peerOf(recipient, src).accepted ? [content] : [];
  });

/** The delegation from another host that waits at a host, if there is one. */
const waitingDelegation = ({ constants, received }: Host): Delegation | undefined =>
  received !== undefined
  && constants.hosts.includes(received.src)
  && received.msg.content.type === 'delegate'
    ? received.msg.content
    : undefined;

const ownsByMap = ({ constants, delegationMap }: Host, key: Key): boolean =>
  ownerAt(delegationMap, key) === constants.me;

const hasWaiting = (h: Host, key: Key): boolean => {
  const delegation = waitingDelegation(h);
  return delegation !== undefined && contains(delegation.range, key);
};

/** Yields the tables that claim a key, in order of precedence. */
function* tablesFor(behaviour: BehaviourPrefix, key: Key): Generator<OrderedMap<Value>> {
  for (const { range, table } of inFlight(behaviour)) if (contains(range, key)) yield table;
  for (const h of behaviour.hosts)
    if (hasWaiting(h, key)) yield (waitingDelegation(h) as Delegation).table;
  for (const h of behaviour.hosts) if (ownsByMap(h, key)) yield h.table;
}

/** Every key that any table has. */
const keysOf = (behaviour: BehaviourPrefix): readonly Key[] =>
  [
    ...inFlight(behaviour),
    ...behaviour.hosts,
    ...behaviour.hosts.flatMap((h) => waitingDelegation(h) ?? []),
  ].flatMap(({ table }) => Array.from(table, ([key]) => key));

/** The state of the service after a behaviour. */
export function abstractState(behaviour: BehaviourPrefix): service.State {
  let map = OrderedMap.empty<Value>();
  for (const key of keysOf(behaviour)) {
    const [table] = tablesFor(behaviour, key);
    const value = table?.get(key);
    if (value !== undefined) map = map.with(key, value);
  }
  const servers = new Set(behaviour.setting.configuration.hosts);
  return { servers, map, executed: Log.of(...behaviour.executed) };
}

/** B4: all packets agree with the state of the service. */
export const corresponds = (
  { packets }: Pick<BehaviourPrefix, 'packets'>,
  s: service.State,
): Verdict => service.correspondence(packets.flatMap(toSpecPackets), s);

type SpecPacket = Packet<service.RequestMessage | service.ReplyMessage | service.DoneMessage>;

/** Converts a packet to the specification's requests and replies. Other messages are dropped. */
function toSpecPackets(packet: Packet<Message>): readonly SpecPacket[] {
  const { src, dst } = packet;
  return singlesIn(packet).flatMap(({ seqno, content }): readonly SpecPacket[] => {
    switch (content.type) {
      case 'get':
      case 'set':
        return [{ src, dst, msg: { type: 'request', seqno, request: content } }];
      case 'reply':
      case 'done':
        return [{ src, dst, msg: { ...content, seqno } }];
      default:
        return [];
    }
  });
}
