/**
 * # Scenes of a hash table
 *
 * Three hosts in the middle of things, and the packets sent so far. Everything that an invariant is about is there, and
 * right. Tests change one thing, and check which invariants do not hold.
 */
import { expect, test } from 'vitest';
import type { Host } from '../../protocol/sht/host.ts';
import { KEY_INF } from '../../protocol/sht/keys.ts';
import type { Content, Message, SingleMessage } from '../../protocol/sht/messages.ts';
import type { Peer } from '../../protocol/sht/singleDelivery.ts';
import { bytesOf } from '../../refinement/sht/definitions.ts';
import { Ghost, type ShtSetting } from '../../refinement/sht/ghost.ts';
import { invariants } from '../../refinement/sht/invariants.ts';
import type { EndPoint, Packet } from '../../spec/framework/environment.ts';
import { HOSTS, host, PARAMETERS, type Parts, table } from './shtHosts.ts';
import {
  expectAllClausesTested,
  expectViolated,
  violatedInvariants,
  violationsAfterSteps,
  violationsInScene,
} from './violatedInvariants.ts';

export interface Scene {
  readonly packets: readonly Packet<Message>[];
  readonly hosts: readonly Host[];
}

/** The service that a scene is of. */
function settingOf({ hosts }: Scene): ShtSetting {
  const { administrators, parameters } = (hosts[0] as Host).constants;
  return { configuration: { hosts: HOSTS, administrators }, parameters };
}

/** A packet with a single message. */
export const says = (
  src: EndPoint,
  dst: EndPoint,
  seqno: number,
  content: Content,
): Packet<SingleMessage> => ({ src, dst, msg: { type: 'single', seqno, dst, content } });

const ack = (src: EndPoint, dst: EndPoint, seqno: number): Packet<Message> => ({
  src,
  dst,
  msg: { type: 'ack', seqno },
});

/** What a host remembers of a peer that has not acknowledged these. */
export function peerWith(
  accepted: number,
  acked: number,
  ...unacked: readonly Packet<SingleMessage>[]
): Peer {
  const messages = unacked.map(({ msg }) => msg);
  const unackedBytes = messages.reduce((sum, { content }) => sum + bytesOf(content), 0);
  return { accepted, acked, unacked: messages, unackedBytes };
}

export const delegation = (low: bigint, high: bigint, ...entries: [bigint, string][]): Content => ({
  type: 'delegate',
  range: { low, high },
  table: table(...entries),
});

const REPLY = says('a', 'x', 1, { type: 'reply', key: 1n, value: 'one' });
/** On its way to b. */
export const FLYING = says('a', 'b', 1, delegation(10n, 20n, [12n, 'k']));
/** Accepted by c, where it waits. */
export const LANDED = says('a', 'c', 1, delegation(20n, 30n));
const ASKED = says('x', 'b', 1, { type: 'get', key: 1n });
/** Sent to client y, which has not acknowledged it. */
const REDIRECT = says('c', 'y', 1, { type: 'redirect', key: 5n, owner: 'a' });

const MAP = [
  { low: 0n, owner: 'a' },
  { low: 10n, owner: 'b' },
  { low: 20n, owner: 'c' },
  { low: 30n, owner: 'a' },
];

const state = (me: EndPoint, parts: Parts): Host => host(parts, PARAMETERS, {}, me);

/** Host a is handing keys to b and c, and is to hand on more; clients have been answered. */
export const MOVING: Scene = {
  packets: [
    says('x', 'a', 1, { type: 'set', key: 1n, value: 'one' }),
    ack('a', 'x', 1),
    REPLY,
    FLYING,
    LANDED,
    ack('c', 'a', 1),
    ASKED,
    ack('b', 'x', 1),
    says('y', 'c', 1, { type: 'get', key: 5n }),
    REDIRECT,
  ],
  hosts: [
    state('a', {
      table: table([1n, 'one'], [31n, 'z']),
      delegationMap: MAP,
      peers: new Map([
        ['x', peerWith(1, 0, REPLY)],
        ['b', peerWith(0, 0, FLYING)],
        ['c', peerWith(0, 0, LANDED)],
      ]),
      orders: [{ range: { low: 30n, high: KEY_INF }, recipient: 'b' }],
      numDelegations: 3,
      resentAt: 7,
      noted: new Map([['b', 1]]),
    }),
    state('b', { received: ASKED, peers: new Map([['x', peerWith(1, 0)]]) }),
    state('c', {
      received: LANDED,
      peers: new Map([
        ['a', peerWith(1, 0)],
        ['y', peerWith(1, 0, REDIRECT)],
      ]),
    }),
  ],
};

/** The scene in which these packets were sent as well. */
export const plus = ({ packets, hosts }: Scene, ...more: readonly Packet<Message>[]): Scene => ({
  packets: [...packets, ...more],
  hosts,
});

/** The scene in which some parts of a host are others. */
export const but = ({ packets, hosts }: Scene, me: EndPoint, parts: Partial<Host>): Scene => ({
  packets,
  hosts: hosts.map((h) => (h.constants.me === me ? { ...h, ...parts } : h)),
});

/** The scene in which a host has told somebody something more. */
export function told(
  scene: Scene,
  src: EndPoint,
  dst: EndPoint,
  ...contents: readonly Content[]
): Scene {
  const { peers } = scene.hosts.find(({ constants }) => constants.me === src) as Host;
  const { accepted, acked, unacked } = peers.get(dst) ?? peerWith(0, 0);
  const before = unacked.map((msg) => ({ src, dst, msg }));
  const from = acked + unacked.length + 1;
  const sent = contents.map((content, index) => says(src, dst, from + index, content));
  const peer = peerWith(accepted, acked, ...before, ...sent);
  return plus(but(scene, src, { peers: new Map([...peers, [dst, peer]]) }), ...sent);
}

/** The scene in which host a delegates [30, ∞) to c, with these entries. */
export function moved(...entries: [bigint, string][]): Scene {
  const scene = told(MOVING, 'a', 'c', delegation(30n, KEY_INF, ...entries));
  return but(scene, 'a', {
    table: table([1n, 'one']),
    delegationMap: MAP.with(3, { low: 30n, owner: 'b' }),
    orders: [],
    numDelegations: 4,
  });
}

function ghostOf({ packets, hosts }: Scene, setting: ShtSetting): Ghost {
  const ghost = new Ghost(setting, hosts);
  for (const packet of packets) ghost.onExternalPacket(packet);
  return ghost;
}

const momentOf = ({ packets, hosts: states }: Scene) => ({ packets, states });

/** Every invariant that a scene breaks, evaluated for everything. */
export const brokenIn = (scene: Scene, setting = settingOf(scene)): readonly string[] =>
  violationsInScene(invariants, momentOf(scene), ghostOf(scene, setting));

/**
 * Every invariant that a step breaks. If a packet was received in it, the invariants of the host are among them; then the
 * host also sends everything that its sender has not acknowledged.
 */
export function brokenBy(before: Host, after: Host, packet?: Packet<Message>): readonly string[] {
  const found = violatedInvariants(invariants.stepInvariants, before, after);
  if (packet === undefined) return found;
  const { me, parameters } = before.constants;
  const index = HOSTS.indexOf(me);
  const states = HOSTS.map((id) => (id === me ? before : state(id, {})));
  const ghost = new Ghost({ configuration: { hosts: HOSTS }, parameters }, states);
  const unacked = after.peers.get(packet.src)?.unacked ?? [];
  const sends = unacked.map((msg) => ({ src: me, dst: packet.src, msg }));
  ghost.onStep({ host: index, action: 'receive', before, packet, step: { state: after, sends } });
  return [
    ...found,
    ...violatedInvariants(invariants.hostInvariants, after, { states, ghost }, index),
  ];
}

/**
 * A clause and what breaks it: a scene, or a host before and after a step, and what it received. The number of its
 * invariant comes first, followed by the others that do not hold either.
 */
type Wrong = readonly [
  numbers: string,
  clause: string,
  wrong: Scene | readonly [before: Host, after: Host, packet?: Packet<Message>],
];

function expectWrong(numbers: string, because: string, wrong: Wrong[2]): void {
  expectViolated('hosts' in wrong ? brokenIn(wrong) : brokenBy(...wrong), numbers, because);
  if (!('hosts' in wrong)) return;
  const ghost = ghostOf(MOVING, settingOf(wrong));
  const after = violationsAfterSteps(
    invariants,
    momentOf(MOVING),
    momentOf(wrong),
    ghost,
    (packet) => ghost.onExternalPacket(packet),
  );
  expect(after).toContain(`${numbers.split(' ')[0]}: ${because}`);
}

/** Tests that every clause of a module of invariants is seen to fail. */
export function testClauses(module: URL, rows: readonly Wrong[]): void {
  test.each(rows)('%s: ✗ %s', expectWrong);
  test('every clause is seen to fail', () => {
    expectAllClausesTested(module, ...rows.map(([, because]) => [because] as const));
  });
}
