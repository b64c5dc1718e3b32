/** # What `ironfleet prove sht` proves: see refinement/framework/proof/statement.ts */
import type { Protocol } from '../../protocol/framework/action.ts';
import type { Host } from '../../protocol/sht/host.ts';
import type { Bound, Key } from '../../protocol/sht/keys.ts';
import type { Content, Message, SingleMessage } from '../../protocol/sht/messages.ts';
import type { Packet } from '../../spec/framework/environment.ts';
import * as service from '../../spec/sht/service.ts';
import type { Observation, Statement, Types } from '../framework/proof/statement.ts';
import { boundsOfMap, contains, keysOf, ownerAt, peerOf, singlesIn } from './definitions.ts';
import { type ContentOf, everyKey, ofType } from './vocabulary.ts';

export interface ShtTypes extends Types {
  readonly setting: Pick<Protocol<Host, Message>, 'hosts' | 'restart'>;
  readonly host: Host;
  readonly message: Message;
  readonly state: service.State;
  readonly request: service.RequestMessage;
  readonly reply: service.ReplyMessage | service.DoneMessage;
}

/** Converts a get or a set to the specification's request. Returns an empty list for any other content. */
export function requestsOf(content: Content | undefined): readonly service.Request[] {
  const get = ofType(content, 'get');
  if (get !== undefined) return [{ type: 'get', key: get.key }];
  const set = ofType(content, 'set');
  return set === undefined ? [] : [{ type: 'set', key: set.key, value: set.value }];
}

/** The content if it reports that a request took effect. */
export const replyIn = (content: Content): ContentOf<'reply' | 'done'> | undefined =>
  ofType(content, 'reply') ?? ofType(content, 'done');

export const requestsIn = (packet: Packet<Message>): readonly Packet<ShtTypes['request']>[] =>
  singlesIn(packet).flatMap(({ seqno, content }) =>
    requestsOf(content).map((request) => ({
      src: packet.src,
      dst: packet.dst,
      msg: { type: 'request', seqno, request },
    })),
  );

const repliesIn = (packet: Packet<Message>): readonly Packet<ShtTypes['reply']>[] =>
  singlesIn(packet).flatMap(({ seqno, content }) => {
    const reply = replyIn(content);
    return reply === undefined
      ? []
      : [{ src: packet.src, dst: packet.dst, msg: { ...reply, seqno } }];
  });

export const claims = ({ constants, delegationMap }: Host, key: Key): boolean =>
  ownerAt(delegationMap, key) === constants.me;

/**
 * Whether some copy of a key has a property, if all packets are lost and all durable hosts restart. A copy is in the table
 * of a host that claims the key, or in a delegation that awaits adoption.
 */
function someCopy(
  { setting: { restart } }: Observation<ShtTypes>,
  running: readonly Host[],
  key: Key,
  holds: (value: service.Value | undefined) => boolean,
): boolean {
  const isIn = ({ content }: SingleMessage): boolean => {
    const moved = ofType(content, 'delegate');
    return moved !== undefined && contains(moved.range, key) && holds(moved.table.get(key));
  };
  const isPending = ({ constants, received }: Host): boolean =>
    received !== undefined && constants.hosts.includes(received.src) && isIn(received.msg);
  const isToBeResent = (sender: Host, recipient: Host): boolean =>
    peerOf(sender, recipient.constants.me).unacked.some(
      (msg) => msg.seqno > peerOf(recipient, sender.constants.me).accepted && isIn(msg),
    );
  const hosts = running.map((host) => (restart === undefined ? host : restart(host)));
  return hosts.some(
    (host) =>
      (claims(host, key) && holds(host.table.get(key)))
      || isPending(host)
      || hosts.some((sender) => isToBeResent(sender, host)),
  );
}

/** The keys at which an owner or a value may change at some host: the keys that `everyKey` tries in Node. */
export const boundsOfHosts = (hosts: readonly Host[]): readonly Bound[] =>
  hosts.flatMap(({ delegationMap, table }) => [...boundsOfMap(delegationMap), ...keysOf(table)]);

export const shtStatement: Statement<ShtTypes> = {
  requestsIn,
  repliesIn,

  init: (s, { hosts }) => service.init(s, new Set(hosts)),
  next: service.next,
  correspondence: service.correspondence,

  meaning: {
    init: 'the table and the log are empty',
    next: 'gets and sets take effect on one table, each at most once, and the log keeps them',
    correspondence:
      'the log has only requests that clients sent, and every reply to a get or a set',
  },

  guarantees: {
    'no two hosts claim a key': (_, hosts) =>
      everyKey(
        () => boundsOfHosts(hosts),
        (key) =>
          hosts.every((a, i) =>
            hosts.every((b, j) => i === j || !claims(a, key) || !claims(b, key)),
          ),
      ),

    'every key survives restarts and the loss of all packets: a host claims it, or retains a delegation of it that awaits adoption':
      (now, hosts) =>
        everyKey(
          () => boundsOfHosts(hosts),
          (key) => someCopy(now, hosts, key, () => true),
        ),

    "each such copy of a key has the value of the specification's table": (now, hosts) =>
      everyKey(
        () => [...boundsOfHosts(hosts), ...keysOf(now.state.map)],
        (key) => !someCopy(now, hosts, key, (value) => value !== now.state.map.get(key)),
      ),
  },
};
