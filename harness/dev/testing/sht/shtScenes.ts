/**
 * # Scenes of a hash table
 *
 * A scene is a hand-built global state: three busy hosts and the packets sent so far. The base scene exercises every
 * invariant and satisfies them all. Tests change one detail and check which invariants are violated.
 */
import { expect, test } from 'vitest';
import type { Host } from '../../../../protocol/sht/host.ts';
import { KEY_INF } from '../../../../protocol/sht/keys.ts';
import type { Content, Message, SingleMessage } from '../../../../protocol/sht/messages.ts';
import type { Peer } from '../../../../protocol/sht/singleDelivery.ts';
import { bytesOf } from '../../../../refinement/sht/definitions.ts';
import { Ghost, type ShtSetting } from '../../../../refinement/sht/ghost.ts';
import { invariants } from '../../../../refinement/sht/invariants.ts';
import type { EndPoint, Packet } from '../../../../spec/framework/environment.ts';
import {
  expectAllClausesTested,
  expectViolated,
  violatedInvariants,
  violationsAfterSteps,
  violationsInScene,
} from '../checkers/violatedInvariants.ts';
import { HOSTS, type HostOverrides, host, PARAMETERS, table } from './shtHosts.ts';

export interface ShtScene {
  readonly packets: readonly Packet<Message>[];
  readonly hosts: readonly Host[];
}

/** Returns the configuration and parameters of a scene's hosts. */
function settingOf({ hosts }: ShtScene): ShtSetting {
  const { administrators, parameters } = (hosts[0] as Host).constants;
  return { configuration: { hosts: HOSTS, administrators }, parameters };
}

export const singlePacket = (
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

/** Builds a host's state for a peer that has not acknowledged these packets. */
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

const REPLY = singlePacket('a', 'x', 1, { type: 'reply', key: 1n, value: 'one' });
export const IN_FLIGHT_DELEGATION = singlePacket('a', 'b', 1, delegation(10n, 20n, [12n, 'k']));
/** Accepted by c but not yet processed. */
export const ACCEPTED_DELEGATION = singlePacket('a', 'c', 1, delegation(20n, 30n));
const GET_REQUEST = singlePacket('x', 'b', 1, { type: 'get', key: 1n });
/** Sent to client y, which has not acknowledged it. */
const REDIRECT = singlePacket('c', 'y', 1, { type: 'redirect', key: 5n, owner: 'a' });

const MAP = [
  { low: 0n, owner: 'a' },
  { low: 10n, owner: 'b' },
  { low: 20n, owner: 'c' },
  { low: 30n, owner: 'a' },
];

const state = (me: EndPoint, parts: HostOverrides): Host => host(parts, PARAMETERS, {}, me);

/** Host a is delegating keys to b and c, and has another move queued. Some clients have been answered. */
export const MOVING: ShtScene = {
  packets: [
    singlePacket('x', 'a', 1, { type: 'set', key: 1n, value: 'one' }),
    ack('a', 'x', 1),
    REPLY,
    IN_FLIGHT_DELEGATION,
    ACCEPTED_DELEGATION,
    ack('c', 'a', 1),
    GET_REQUEST,
    ack('b', 'x', 1),
    singlePacket('y', 'c', 1, { type: 'get', key: 5n }),
    REDIRECT,
  ],
  hosts: [
    state('a', {
      table: table([1n, 'one'], [31n, 'z']),
      delegationMap: MAP,
      peers: new Map([
        ['x', peerWith(1, 0, REPLY)],
        ['b', peerWith(0, 0, IN_FLIGHT_DELEGATION)],
        ['c', peerWith(0, 0, ACCEPTED_DELEGATION)],
      ]),
      orders: [{ range: { low: 30n, high: KEY_INF }, recipient: 'b' }],
      numDelegations: 3,
      resentAt: 7,
      noted: new Map([['b', 1]]),
    }),
    state('b', { received: GET_REQUEST, peers: new Map([['x', peerWith(1, 0)]]) }),
    state('c', {
      received: ACCEPTED_DELEGATION,
      peers: new Map([
        ['a', peerWith(1, 0)],
        ['y', peerWith(1, 0, REDIRECT)],
      ]),
    }),
  ],
};

/** Returns the scene with additional sent packets. */
export const withPackets = (
  { packets, hosts }: ShtScene,
  ...more: readonly Packet<Message>[]
): ShtScene => ({
  packets: [...packets, ...more],
  hosts,
});

/** Returns the scene with fields of host `me` overridden. */
export const withHost = (
  { packets, hosts }: ShtScene,
  me: EndPoint,
  parts: Partial<Host>,
): ShtScene => ({
  packets,
  hosts: hosts.map((h) => (h.constants.me === me ? { ...h, ...parts } : h)),
});

/** Returns the scene after host `src` has also sent these messages to `dst`. */
export function withSent(
  scene: ShtScene,
  src: EndPoint,
  dst: EndPoint,
  ...contents: readonly Content[]
): ShtScene {
  const { peers } = scene.hosts.find(({ constants }) => constants.me === src) as Host;
  const { accepted, acked, unacked } = peers.get(dst) ?? peerWith(0, 0);
  const before = unacked.map((msg) => ({ src, dst, msg }));
  const from = acked + unacked.length + 1;
  const sent = contents.map((content, index) => singlePacket(src, dst, from + index, content));
  const peer = peerWith(accepted, acked, ...before, ...sent);
  return withPackets(withHost(scene, src, { peers: new Map([...peers, [dst, peer]]) }), ...sent);
}

/** The scene in which host a delegates [30, ∞) to c, with these entries. */
export function withDelegation(...entries: [bigint, string][]): ShtScene {
  const scene = withSent(MOVING, 'a', 'c', delegation(30n, KEY_INF, ...entries));
  return withHost(scene, 'a', {
    table: table([1n, 'one']),
    delegationMap: MAP.with(3, { low: 30n, owner: 'b' }),
    orders: [],
    numDelegations: 4,
  });
}

function ghostOf({ packets, hosts }: ShtScene, setting: ShtSetting): Ghost {
  const ghost = new Ghost(setting, hosts);
  for (const packet of packets) ghost.onExternalPacket(packet);
  return ghost;
}

const toGenericScene = ({ packets, hosts: states }: ShtScene) => ({ packets, states });

/** Checks the entire scene and returns the violated invariants. */
export const violationsIn = (scene: ShtScene, setting = settingOf(scene)): readonly string[] =>
  violationsInScene(invariants, toGenericScene(scene), ghostOf(scene, setting));

/**
 * Returns the step invariants that a step violates. If the step received `packet`, the host invariants are checked too,
 * assuming that the host sends every message that the packet's sender has not acknowledged.
 */
export function violationsOfStep(
  before: Host,
  after: Host,
  packet?: Packet<Message>,
): readonly string[] {
  const violations = violatedInvariants(invariants.stepInvariants, before, after);
  if (packet === undefined) return violations;
  const { me, parameters } = before.constants;
  const index = HOSTS.indexOf(me);
  const states = HOSTS.map((id) => (id === me ? before : state(id, {})));
  const ghost = new Ghost({ configuration: { hosts: HOSTS }, parameters }, states);
  const unacked = after.peers.get(packet.src)?.unacked ?? [];
  const sends = unacked.map((msg) => ({ src: me, dst: packet.src, msg }));
  ghost.onStep({ host: index, action: 'receive', before, packet, step: { state: after, sends } });
  return [
    ...violations,
    ...violatedInvariants(invariants.hostInvariants, after, { states, ghost }, index),
  ];
}

/**
 * A clause and a counterexample: a scene, or a host before and after a step with the packet that it received. `numbers`
 * lists the clause's invariant first, then all others that are violated.
 */
type ViolationCase = readonly [
  numbers: string,
  clause: string,
  counterexample: ShtScene | readonly [before: Host, after: Host, packet?: Packet<Message>],
];

function expectViolation(numbers: string, clause: string, counterexample: ViolationCase[2]): void {
  expectViolated(
    'hosts' in counterexample ? violationsIn(counterexample) : violationsOfStep(...counterexample),
    numbers,
    clause,
  );
  if (!('hosts' in counterexample)) return;
  const ghost = ghostOf(MOVING, settingOf(counterexample));
  const after = violationsAfterSteps(
    invariants,
    toGenericScene(MOVING),
    toGenericScene(counterexample),
    ghost,
    (packet) => ghost.onExternalPacket(packet),
  );
  expect(after).toContain(`${numbers.split(' ')[0]}: ${clause}`);
}

/** Defines tests that make every clause of an invariant module fail. */
export function testClauses(module: URL, rows: readonly ViolationCase[]): void {
  test.each(rows)('%s: ✗ %s', expectViolation);
  test('every clause has a counterexample', () => {
    expectAllClausesTested(module, ...rows.map(([, clause]) => [clause] as const));
  });
}
