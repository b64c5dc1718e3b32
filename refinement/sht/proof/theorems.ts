/**
 * # The theorems
 *
 * Consequences of the invariants that go beyond `../statement.ts`. A key in a delegation in flight is nowhere else
 * (S4), and has the value of the specification's table, "the one table". The statement guarantees only that some host
 * retains each key; a theorem here shows that it is the sender or the recipient of the key's last delegation.
 */
import type { Host } from '../../../protocol/sht/host.ts';
import type { Key } from '../../../protocol/sht/keys.ts';
import type { Content, Message, SingleMessage } from '../../../protocol/sht/messages.ts';
import type { EndPoint, Packet } from '../../../spec/framework/environment.ts';
import { ifDefined, implies } from '../../framework/proof/facts.ts';
import type { LayeredProof } from '../../framework/proof/layeredProof.ts';
import { contains, keysOf, peerOf } from '../definitions.ts';
import { boundsOfHosts, claims } from '../statement.ts';
import { everyKey, ofType } from '../vocabulary.ts';
import { carrierOf, isSameCarrier } from './carriers.ts';
import { boundsOf, type History } from './history.ts';
import { lastProcessed } from './link.ts';

type Packets = readonly Packet<Message>[];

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
    return ifDefined(delegation, (content) =>
      implies(
        hosts.some((host) => host.constants.me === dst && msg.seqno > lastProcessed(host, src)),
        () => holds({ ...content, src, dst, seqno: msg.seqno }),
      ),
    );
  });

/** The stored copy of message `seqno`: the recipient's pending message if accepted, or else the sender's. */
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
  // A lookup in this Set gives the solver a trigger for that host.
  const indices = new Set(hosts.keys());
  const holdsAt = (name: EndPoint, holds: (host: Host) => boolean): boolean =>
    indices.has(h.hosts.indexOf(name))
    && hosts.every((host) => implies(host.constants.me === name, () => holds(host)));
  const hasKey = (msg: SingleMessage | undefined): boolean => {
    const delegation = ofType(msg?.content, 'delegate');
    return delegation !== undefined && contains(delegation.range, key);
  };
  return holdsAt(dst, (recipient) =>
    holdsAt(src, (sender) => claims(recipient, key) || hasKey(retained(sender, recipient, seqno))),
  );
}

export const theorems: LayeredProof<History, Host, Message>['theorems'] = {
  'no host claims a key of a delegation in flight': (_, hosts, sent) =>
    everyInFlight(hosts, sent, ({ range }) =>
      everyKey(
        () => [range.low, ...boundsOfHosts(hosts)],
        (key) => implies(contains(range, key), () => !hosts.some((host) => claims(host, key))),
      ),
    ),

  'a key is in at most one delegation in flight, which is its last one': (h, hosts, sent) =>
    everyInFlight(hosts, sent, (delegation) =>
      everyKey(
        () => [delegation.range.low, ...boundsOf(h)],
        (key) =>
          implies(contains(delegation.range, key), () =>
            isSameCarrier(delegation, carrierOf(h.carriers, key)),
          ),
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
};
