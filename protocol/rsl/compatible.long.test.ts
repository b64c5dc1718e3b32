import { describe, expect, test } from 'vitest';
import { simulate } from '../../harness/dev/testing/checkers/simulate.ts';
import {
  ORIGINAL_ACTIONS,
  originalReceive,
} from '../../harness/dev/testing/original/originalRsl.ts';
import { serviceOf } from '../../harness/dev/testing/rsl/services.ts';
import { type ReplicaSituation, situations } from '../../harness/dev/testing/rsl/situations.ts';
import type { RslConfig } from '../../harness/services/rsl/configuration.ts';
import { rslProtocol } from '../../harness/services/rsl/hosts.ts';
import type { Packet } from '../../spec/framework/environment.ts';
import { equal } from '../../spec/framework/equal.ts';
import type { Step } from '../framework/action.ts';
import { stepsOf } from '../framework/steps.ts';
import { COMPATIBLE, type Parameters } from './configuration.ts';
import type { Message, Request } from './messages.ts';
import type { Replica } from './replica.ts';

type Outcome = Step<Replica, Message>;

/** Small limits, so that windows, batches and reply caches fill up. */
const SMALL: Parameters = {
  ...COMPATIBLE,
  maxLogLength: 3,
  maxBatchSize: 2,
  baselineViewTimeout: 250,
  maxCachedReplies: 2,
};

const ORIGINAL_MESSAGE_TYPES: ReadonlySet<string> = new Set<Message['type']>([
  'request',
  'reply',
  '1a',
  '1b',
  '2a',
  '2b',
  'heartbeat',
  'startingPhase2',
  'appStateRequest',
  'appStateSupply',
  'invalid',
]);

/** Situations from a behaviour, some with the replica replaced by a random leader. */
function* situationsOf(config: RslConfig, seed: number) {
  for (const situation of situations(config, seed, 1_500)) {
    const { r, random } = situation;
    yield random.happens(0.3) ? { ...situation, r: randomLeader(r, random) } : situation;
  }
}

/** A random leader state, possibly unreachable, in which proposals are enabled or nearly so. */
function randomLeader(r: Replica, random: ReplicaSituation['random']): Replica {
  const { replicas, parameters } = r.constants;
  const ballot = { seqno: 1 + random.below(3), proposer: r.constants.index };
  const from = Math.max(0, r.acceptor.logTruncationPoint - 1);
  const nearbyOperation = (): number => from + random.below(parameters.maxLogLength + 2);
  const randomRequest = (): Request => ({
    client: `client${random.below(3)}`,
    seqno: 7,
    request: '',
  });
  const received1bs = new Map(
    replicas
      .filter(() => random.happens(0.8))
      .map((src) => {
        const votes = Array.from({ length: random.below(3) }, () => {
          const voted = { seqno: random.below(2), proposer: random.below(replicas.length) };
          // Each ballot has only one value.
          const seqno = voted.seqno * replicas.length + voted.proposer;
          return [
            nearbyOperation(),
            { ballot: voted, batch: [{ ...randomRequest(), client: 'c', seqno }] },
          ] as const;
        });
        const logTruncationPoint = random.happens(0.9) ? from : nearbyOperation();
        return [src, { type: '1b', ballot, logTruncationPoint, votes: new Map(votes) }] as const;
      }),
  );
  const view = random.happens(0.9) ? ballot : { ...ballot, seqno: 9 };
  const proposer: Replica['proposer'] = {
    ...r.proposer,
    phase: random.pick([1, 2, 2, 2]),
    maxBallotSent1a: ballot,
    nextOperation: nearbyOperation(),
    received1bs,
    requestQueue: Array.from({ length: random.below(4) }, randomRequest),
    batchDeadline: random.pick([undefined, 0, 6_000]),
  };
  const receivedEarlier = random.pick([r.election.receivedEarlier, proposer.requestQueue]);
  return { ...r, proposer, election: { ...r.election, view, receivedEarlier } };
}

const expectEqual = (actual: unknown, expected: unknown): void => {
  // `equal` is fast; `expect` is needed only to print a difference.
  if (!equal(actual, expected)) expect(actual).toEqual(expected);
};

const RUNS: readonly (readonly [string, RslConfig])[] = [
  ['three replicas', serviceOf(3, SMALL)],
  ['five replicas', serviceOf(5, SMALL)],
  ['two replicas', serviceOf(2, { ...SMALL, maxLogLength: 7 })],
  ['one replica', serviceOf(1, SMALL)],
  ['three replicas with a small maxInteger', serviceOf(3, { ...SMALL, maxInteger: 20 })],
];

const SEEDS = [1, 2, 3, 4];

describe.each(RUNS)('%s in the compatible preset', (_, config) => {
  const { protocol } = rslProtocol(config).refinement;
  const { actions } = protocol;

  const outcomes = (r: Replica, now: number, packet?: Packet<Message>, names?: readonly string[]) =>
    actions
      .filter(({ name, takes }) => names?.includes(name) ?? takes === 'packet')
      .flatMap((action) => [...stepsOf(action, r, { packet, now })]);

  test('receive as the original does', () => {
    let effective = 0;
    for (const seed of SEEDS) {
      for (const { r, packets, now } of situationsOf(config, seed)) {
        for (const packet of packets) {
          if (!ORIGINAL_MESSAGE_TYPES.has(packet.msg.type)) continue;
          // The original's 2a has no such field.
          if ('chosen' in packet.msg) continue;
          const expected = originalReceive(r, packet, now);
          expectEqual(outcomes(r, now, packet), expected);
          if (!equal(expected[0]?.state, r)) effective++;
        }
      }
    }
    expect(effective).toBeGreaterThan(500);
  });

  test('take exactly the original’s local actions', () => {
    const seen = new Set<string>();
    for (const seed of SEEDS) {
      for (const { r, now } of situationsOf(config, seed)) {
        for (const [original, names] of ORIGINAL_ACTIONS) {
          const expected = original(r, now);
          const actual = names.flatMap((name) => {
            const steps = outcomes(r, now, undefined, [name]);
            if (steps.length > 0) seen.add(name);
            return steps;
          });
          if (actual.length === 0) expectEqual(expected, { state: r, sends: [] });
          for (const outcome of actual) expectEqual(withOldReplyCache(r, outcome), expected);
          for (const outcome of actual) expectValidReplyCache(r, outcome);
        }
      }
    }
    expect([...seen].sort()).toEqual(ORIGINAL_ACTIONS.flatMap(([, names]) => names).sort());
  });

  test('use only the original’s actions and messages', () => {
    const known = ORIGINAL_ACTIONS.flatMap(([, names]) => names);
    const local = actions.filter(({ takes }) => takes === 'nothing').map(({ name }) => name);
    expect(local.sort()).toEqual([...known].sort());
    expect(protocol.restart).toBeUndefined();
    const sentTypes = new Set<string>();
    const act = ({ step }: { readonly step: Outcome }): void => {
      for (const { msg } of step.sends) {
        sentTypes.add(msg.type);
        if (msg.type === 'appStateSupply') expect(msg.replyCache).toBeUndefined();
      }
    };
    for (const seed of SEEDS) simulate(rslProtocol(config), seed, 1_500, { act });
    expect(sentTypes.size).toBeGreaterThan(6);
    expect([...sentTypes].filter((type) => !ORIGINAL_MESSAGE_TYPES.has(type))).toEqual([]);
  });
});

/** The outcome with the reply cache from before the step. */
const withOldReplyCache = (r: Replica, { state, sends }: Outcome): Outcome => ({
  state: { ...state, executor: { ...state.executor, replyCache: r.executor.replyCache } },
  sends,
});

/** Each cached reply was either cached before or sent in this step. */
function expectValidReplyCache(r: Replica, { state, sends }: Outcome): void {
  const { replyCache } = state.executor;
  expect(replyCache.size).toBeLessThanOrEqual(r.constants.parameters.maxCachedReplies);
  for (const [client, cached] of replyCache) {
    const isOld = equal(r.executor.replyCache.get(client), cached);
    const isNew = sends.some(({ dst, msg }) => {
      return dst === client && equal(msg, { type: 'reply', ...cached });
    });
    expect(isOld || isNew).toBe(true);
  }
}
