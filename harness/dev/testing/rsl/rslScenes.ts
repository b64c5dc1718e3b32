/**
 * # Scenes of a replicated service
 *
 * A scene is a hand-built global state: here, replicas that have decided an operation, and the packets sent so far.
 * Tests change one detail and check which invariants are violated.
 */
import type { Message, Promise1b, Request } from '../../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../../protocol/rsl/replica.ts';
import { ghostOf, type RslSetting } from '../../../../refinement/rsl/ghost.ts';
import { invariants } from '../../../../refinement/rsl/invariants.ts';
import { counter } from '../../../../spec/apps/counter.ts';
import { u64 } from '../../../../spec/framework/bytes.ts';
import type { EndPoint, Packet } from '../../../../spec/framework/environment.ts';
import { violationsInScene } from '../checkers/violatedInvariants.ts';
import {
  ballot,
  PARAMETERS,
  promise1b,
  REPLICAS,
  type ReplicaOverrides,
  replica,
  request,
  toAll,
  withParts,
} from './rslReplicas.ts';

export interface RslScene {
  readonly packets: readonly Packet<Message>[];
  readonly states: readonly Replica[];
}

export const SETTING: RslSetting = {
  application: counter,
  replicas: REPLICAS,
  parameters: PARAMETERS,
};

/** Returns the packet that carries a client's request to replica a. */
export const requestPacket = ({ client, seqno, request: payload }: Request): Packet<Message> => ({
  src: client,
  dst: 'a',
  msg: { type: 'request', seqno, request: payload },
});

/** The ballot led by replica a. */
export const FIRST_BALLOT = ballot(1, 0);
export const X = request('x', 1);
export const Y = request('y', 1);

const PROPOSAL = { ballot: FIRST_BALLOT, operation: 0, batch: [X] };
const PROMISE: Promise1b = promise1b(FIRST_BALLOT);

const VOTED = {
  maxBallot: FIRST_BALLOT,
  votes: new Map([[0, { ballot: FIRST_BALLOT, batch: [X] }]]),
};

/** The executor's state after x's request. */
const EXECUTED = {
  app: 1n,
  operationsComplete: 1,
  maxBallotReflected: FIRST_BALLOT,
  replyCache: new Map([['x', { seqno: 1, reply: u64(1) }]]),
  forgotten: 0,
};

/**
 * Replica a leads the first ballot and has proposed x's request for operation 0. All have promised,
 * a and b have voted, so that it is chosen. Replica c has learned it and executed it, and keeps a
 * checkpoint of that; it has not voted.
 */
export const CHOSEN: RslScene = {
  packets: [
    requestPacket(X),
    requestPacket(Y),
    ...toAll({ type: '1a', ballot: FIRST_BALLOT }, 'a'),
    ...REPLICAS.map((src) => ({ src, dst: 'a', msg: PROMISE })),
    ...toAll({ type: 'startingPhase2', ballot: FIRST_BALLOT, logTruncationPoint: 0 }, 'a'),
    ...toAll({ type: '2a', ...PROPOSAL }, 'a'),
    ...toAll({ type: '2b', ...PROPOSAL }, 'a'),
    ...toAll({ type: '2b', ...PROPOSAL }, 'b'),
    { src: 'c', dst: 'x', msg: { type: 'reply', seqno: 1, reply: u64(1) } },
    ...toAll({ type: 'heartbeat', view: FIRST_BALLOT, suspicious: true, checkpoint: 1 }, 'c'),
  ],
  states: [
    state('a', {
      proposer: {
        phase: 2,
        maxBallotSent1a: FIRST_BALLOT,
        nextOperation: 1,
        received1bs: new Map(REPLICAS.map((each) => [each, PROMISE])),
        proposed: new Map([[0, [X]]]),
      },
      acceptor: { ...VOTED, lastCheckpointed: [0, 0, 1] },
      learner: {
        maxBallotSeen: FIRST_BALLOT,
        tallies: new Map([[0, { voters: new Set([0, 1]), batch: [X] }]]),
      },
      executor: { decided: { batch: [X], ballot: FIRST_BALLOT } },
      election: { suspectors: new Set([2]) },
    }),
    state('b', { acceptor: VOTED, election: { receivedThisEpoch: [Y] } }),
    state('c', {
      acceptor: { maxBallot: FIRST_BALLOT },
      learner: { maxBallotSeen: FIRST_BALLOT },
      executor: { ...EXECUTED, checkpoint: EXECUTED },
    }),
  ],
};

function state(me: EndPoint, parts: ReplicaOverrides): Replica {
  return replica(parts, PARAMETERS, me);
}

/** Returns the scene with additional sent packets. */
export const withPackets = (
  { packets, states }: RslScene,
  ...more: readonly Packet<Message>[]
): RslScene => ({
  packets: [...packets, ...more],
  states,
});

/** Returns the scene with parts of replica `me` overridden. */
export const withReplica = (
  { packets, states }: RslScene,
  me: EndPoint,
  parts: ReplicaOverrides,
): RslScene => ({
  packets,
  states: states.map((r) => (r.constants.me === me ? withParts(r, parts) : r)),
});

/** Checks the entire scene and returns the violated invariants. */
export const violationsIn = (scene: RslScene): readonly string[] =>
  violationsInScene(invariants, scene, ghostOf(scene.packets, SETTING));
