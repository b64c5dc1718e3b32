/**
 * # Replicas for tests
 *
 * Builds replicas in any given state. They are deeply frozen, to catch actions that mutate their input.
 */
import type { Ballot } from '../../../../protocol/rsl/ballot.ts';
import {
  DEFAULT,
  type MembershipOptions,
  type Parameters,
} from '../../../../protocol/rsl/configuration.ts';
import type {
  MemberConfiguration,
  Message,
  Operation,
  Promise1b,
  Request,
  Votes,
} from '../../../../protocol/rsl/messages.ts';
import { initReplica, type Replica } from '../../../../protocol/rsl/replica.ts';
import { constantsOf } from '../../../../protocol/rsl/rsl.ts';
import { counter, INCREMENT } from '../../../../spec/apps/counter.ts';
import type { EndPoint, Packet } from '../../../../spec/framework/environment.ts';
import { deepFreeze } from '../../../../spec/framework/support/deepFreeze.ts';

export const REPLICAS: readonly EndPoint[] = ['a', 'b', 'c'];

/** Small values, all distinct. */
export const PARAMETERS: Parameters = {
  ...DEFAULT,
  maxLogLength: 4,
  maxBatchSize: 3,
  maxBatchBytes: 30,
  maxBatchDelay: 10,
  baselineViewTimeout: 1_000,
  heartbeatPeriod: 100,
  retryPeriod: 50,
  maxInteger: 1_000_000,
  maxCachedReplies: 2,
  maxCachedBytes: 20,
};

export const COMPATIBLE: Parameters = {
  ...PARAMETERS,
  maxBatchBytes: Number.MAX_SAFE_INTEGER,
  maxCachedBytes: Number.MAX_SAFE_INTEGER,
  compatible: true,
  durable: false,
};

/** The fields in which a replica differs from the initial state. */
export type ReplicaOverrides = {
  readonly [Part in Exclude<keyof Replica, 'constants'>]?: Replica[Part] extends number
    ? number
    : Partial<Replica[Part]>;
};

/** Builds a replica. The default is b, which has no special role. */
export function replica(
  parts: ReplicaOverrides = {},
  parameters: Parameters = PARAMETERS,
  me: EndPoint = 'b',
  replicas: readonly EndPoint[] = REPLICAS,
  members?: MembershipOptions,
): Replica {
  const r = initReplica(constantsOf(replicas, parameters, me, members), counter);
  return deepFreeze(withParts(r, parts));
}

/** Returns a copy with some parts changed. The other parts keep their object identity. */
export function withParts(
  r: Replica,
  { nextHeartbeat = r.nextHeartbeat, ...parts }: ReplicaOverrides,
): Replica {
  const changed = Object.entries(parts).map(([part, changes]) => [
    part,
    { ...r[part as keyof typeof parts], ...changes },
  ]);
  return { ...r, nextHeartbeat, ...Object.fromEntries(changed) };
}

/** A service of a, b and c that d and e may join, and whose members `admin` may change. */
export const MEMBERS: MembershipOptions = { founders: 3, administrators: ['admin'] };

/** Builds a configuration. Voters and learners are replica indices. */
export const configuration = (
  number: number,
  from: Operation,
  voters: readonly number[],
  learners: readonly number[] = [],
  next = Math.max(3, ...voters.map((index) => index + 1), ...learners.map((index) => index + 1)),
): MemberConfiguration => ({ number, from, voters, learners, next, file: `file ${number}` });

/** Builds a replica (by default b) of the {@link MEMBERS} service that knows these configurations. */
export const member = (
  configurations: readonly MemberConfiguration[],
  { executor, ...parts }: ReplicaOverrides = {},
  me: EndPoint = 'b',
  parameters = PARAMETERS,
): Replica =>
  replica(
    { ...parts, executor: { ...executor, configurations } },
    parameters,
    me,
    [...REPLICAS, 'd', 'e'],
    MEMBERS,
  );

/** Returns a copy with one part changed, for asserting that an action changes nothing else. */
export const withPart = <Part extends Exclude<keyof Replica, 'constants' | 'nextHeartbeat'>>(
  r: Replica,
  part: Part,
  changes: Partial<Replica[Part]>,
): Replica => ({ ...r, [part]: { ...r[part], ...changes } });

export const ballot = (seqno: number, proposer: number): Ballot => ({ seqno, proposer });

/** Builds an increment request. */
export const request = (client: EndPoint, seqno: number): Request => ({
  client,
  seqno,
  request: INCREMENT,
});

/** Builds votes from `[operation, ballot seqno, client]`. Every ballot belongs to replica a. */
export const votesOf = (...votes: readonly [Operation, number, EndPoint][]): Votes =>
  new Map(
    votes.map(([operation, seqno, client]) => [
      operation,
      { ballot: ballot(seqno, 0), batch: [request(client, 1)] },
    ]),
  );

export const promise1b = (
  promisedBallot: Ballot,
  logTruncationPoint: Operation = 0,
  votes: Votes = new Map(),
): Promise1b => ({ type: '1b', ballot: promisedBallot, logTruncationPoint, votes });

/** Returns the packets of a broadcast to all replicas. */
export const toAll = (msg: Message, src: EndPoint = 'b'): readonly Packet<Message>[] =>
  REPLICAS.map((dst) => ({ src, dst, msg }));
