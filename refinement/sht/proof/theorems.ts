/**
 * # The theorems
 *
 * Every key is in exactly one place (S4), with the value that the specification's table has for it. Every reply is the
 * one that the specification gives.
 */
import type { Host } from '../../../protocol/sht/host.ts';
import type { Bound, Key } from '../../../protocol/sht/keys.ts';
import type { Content, Message, SingleMessage } from '../../../protocol/sht/messages.ts';
import type { EndPoint, Packet } from '../../../spec/framework/environment.ts';
import type { LayeredProof } from '../../framework/proof/layeredProof.ts';
import { contains, ownerAt, peerOf } from '../definitions.ts';
import { carrierOf, isSameCarrier } from './carriers.ts';
import { ofType } from './contents.ts';
import { boundsOf, type History, isHost } from './history.ts';
import { boundsOfMap, everyKey, keysOf } from './keys.ts';
import { lastProcessed } from './link.ts';
import { corresponds, isReachable } from './specification.ts';

type Packets = readonly Packet<Message>[];

const claims = ({ constants, delegationMap }: Host, key: Key): boolean =>
  ownerAt(delegationMap, key) === constants.me;

/** A delegation that a host has sent and its recipient has not yet adopted. */
interface InFlight extends Extract<Content, { readonly type: 'delegate' }> {
  readonly src: EndPoint;
  readonly dst: EndPoint;
  readonly seqno: number;
}

const everyInFlight = (
  hosts: readonly Host[],
  sent: Packets,
  holds: (delegation: InFlight) => boolean,
): boolean =>
  sent.every(({ src, dst, msg }) => {
    if (msg.type !== 'single') return true;
    const delegation = ofType(msg.content, 'delegate');
    return (
      delegation === undefined
      || hosts.every((host) => host.constants.me !== dst || msg.seqno <= lastProcessed(host, src))
      || holds({ ...delegation, src, dst, seqno: msg.seqno })
    );
  });

/** The message with a number that is pending at its recipient, or that is not yet accepted and will be resent. */
function retained(sender: Host, recipient: Host, seqno: number): SingleMessage | undefined {
  const { received } = recipient;
  if (seqno <= peerOf(recipient, sender.constants.me).accepted) {
    return received?.src === sender.constants.me ? received.msg : undefined;
  }
  const { acked, unacked } = peerOf(sender, recipient.constants.me);
  return unacked[seqno - acked - 1];
}

/** Whether the recipient of a key's last delegation claims the key, or either host retains the delegation. */
function isRetained(h: History, hosts: readonly Host[], key: Key): boolean {
  const { src, dst, seqno } = carrierOf(h.carriers, key);
  const holdsAt = (name: EndPoint, holds: (host: Host) => boolean): boolean =>
    isHost(h, name) && hosts.every((host) => host.constants.me !== name || holds(host));
  const hasKey = (msg: SingleMessage | undefined): boolean => {
    const delegation = ofType(msg?.content, 'delegate');
    return delegation !== undefined && contains(delegation.range, key);
  };
  return holdsAt(dst, (recipient) =>
    holdsAt(src, (sender) => claims(recipient, key) || hasKey(retained(sender, recipient, seqno))),
  );
}

const boundsOfHosts = (hosts: readonly Host[]): readonly Bound[] =>
  hosts.flatMap(({ delegationMap, table }) => [...boundsOfMap(delegationMap), ...keysOf(table)]);

export const theorems: LayeredProof<History, Host, Message>['theorems'] = {
  'no two hosts claim a key': (_, hosts) =>
    everyKey(
      () => boundsOfHosts(hosts),
      (key) =>
        hosts.every((a) =>
          hosts.every(
            (b) => a.constants.me === b.constants.me || !claims(a, key) || !claims(b, key),
          ),
        ),
    ),

  'no host claims a key of a delegation in flight': (_, hosts, sent) =>
    everyInFlight(hosts, sent, ({ range }) =>
      everyKey(
        () => [range.low, ...boundsOfHosts(hosts)],
        (key) => !contains(range, key) || !hosts.some((host) => claims(host, key)),
      ),
    ),

  'a key is in at most one delegation in flight, which is its last one': (h, hosts, sent) =>
    everyInFlight(hosts, sent, (delegation) =>
      everyKey(
        () => [delegation.range.low, ...boundsOf(h)],
        (key) =>
          !contains(delegation.range, key) || isSameCarrier(delegation, carrierOf(h.carriers, key)),
      ),
    ),

  'every key is claimed by a host, or is in a delegation that is pending or unacknowledged': (
    h,
    hosts,
  ) =>
    everyKey(
      () => [...boundsOf(h), ...boundsOfHosts(hosts)],
      (key) => isRetained(h, hosts, key),
    ),

  'a host has the values of the one table for the keys that it claims, and no others': (h, hosts) =>
    hosts.every((host) =>
      everyKey(
        () => [...boundsOf(h), ...boundsOfHosts([host])],
        (key) => host.table.get(key) === (claims(host, key) ? h.table.get(key) : undefined),
      ),
    ),

  'a delegation in flight has the values of the one table for its range, and no others': (
    h,
    hosts,
    sent,
  ) =>
    everyInFlight(hosts, sent, ({ range, table }) =>
      everyKey(
        () => [...keysOf(h.table), ...keysOf(table)],
        (key) => table.get(key) === (contains(range, key) ? h.table.get(key) : undefined),
      ),
    ),

  'the table and the log are a reachable state of the specification, so no request takes effect twice':
    isReachable,

  'every reply, individual or batched, is in the log, and the log has only requests that were received':
    (h, _, sent) => corresponds(h, sent),
};
