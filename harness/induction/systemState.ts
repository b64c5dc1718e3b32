/**
 * # States of a system
 *
 * A state for each host, and a set of sent packets without any further history. Such a state need not be reachable.
 */
import type { Protocol } from '../../protocol/framework/action.ts';
import type { Packet } from '../../spec/framework/environment.ts';
import { fingerprint } from '../../spec/framework/support/fingerprint.ts';

export interface InductionState<State, Message> {
  /** In the order of the configuration. */
  readonly hosts: readonly State[];
  /** Each packet once, in no particular order. */
  readonly sent: readonly Packet<Message>[];
}

export const initialState = <State, Message>({
  hosts,
  init,
}: Protocol<State, Message>): InductionState<State, Message> => ({
  hosts: hosts.map((me) => init(me)),
  sent: [],
});

const keys = new WeakMap<object, string>();

/** Equal packets have the same key. Different packets collide with probability 2⁻⁶⁴. */
function keyOf({ src, dst, msg }: Packet<object>): string {
  let key = keys.get(msg);
  if (key === undefined) {
    const { hi, lo } = fingerprint(msg);
    key = `${hi.toString(36)} ${lo.toString(36)}`;
    keys.set(msg, key);
  }
  return `${src} ${dst} ${key}`;
}

/** The packets that are not in `sent` yet, each once. */
export function newPackets<Message extends object>(
  sent: readonly Packet<Message>[],
  packets: readonly Packet<Message>[],
): readonly Packet<Message>[] {
  if (packets.length === 0) return packets;
  const seen = new Set(sent.map(keyOf));
  return packets.filter((packet) => {
    const key = keyOf(packet);
    return !seen.has(key) && seen.add(key);
  });
}

/** Adds packets to a state. Returns `s` itself if none is new. */
export function withPackets<State, Message extends object>(
  s: InductionState<State, Message>,
  packets: readonly Packet<Message>[],
): InductionState<State, Message> {
  const added = newPackets(s.sent, packets);
  return added.length === 0 ? s : { ...s, sent: [...s.sent, ...added] };
}

/** Replaces the state of one host. */
export const withHost = <State, Message>(
  s: InductionState<State, Message>,
  host: number,
  state: State,
): InductionState<State, Message> => ({ ...s, hosts: s.hosts.with(host, state) });

/** The key of a system's state, whatever the order of its packets. */
export function keyOfState<Message extends object>({
  hosts,
  sent,
}: InductionState<unknown, Message>): string {
  const { hi, lo } = fingerprint([hosts, sent.map(keyOf).sort()]);
  return `${hi.toString(36)} ${lo.toString(36)}`;
}
