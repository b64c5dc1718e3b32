import { describe, expect, test } from 'vitest';
import {
  expectAllClausesTested,
  expectViolated,
  violatedInvariants,
  violationsAfterSteps,
} from '../../../harness/dev/testing/checkers/violatedInvariants.ts';
import {
  ballot,
  REPLICAS,
  replica,
  request,
} from '../../../harness/dev/testing/rsl/rslReplicas.ts';
import {
  CHOSEN,
  FIRST_BALLOT,
  requestPacket,
  SETTING,
  violationsIn,
  withPackets,
  withReplica,
} from '../../../harness/dev/testing/rsl/rslScenes.ts';
import type { Ballot } from '../../../protocol/rsl/ballot.ts';
import type { Message } from '../../../protocol/rsl/messages.ts';
import type { ReadRound } from '../../../protocol/rsl/reads.ts';
import type { Replica } from '../../../protocol/rsl/replica.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import { ghostOf } from '../ghost.ts';
import { invariants } from '../invariants.ts';

const READ = request('z', 1);
const basePacket = requestPacket(READ);
const READ_PACKET = {
  ...basePacket,
  msg: { ...basePacket.msg, isRead: true } as typeof basePacket.msg,
};

const confirmation = (src: string, confirmedBallot: Ballot): Packet<Message> => ({
  src,
  dst: 'a',
  msg: { type: 'confirmed', ballot: confirmedBallot, round: 1 },
});

/** A read was sent, and then all replicas confirmed leader a. */
const ALL_CONFIRMED = withPackets(
  CHOSEN,
  READ_PACKET,
  ...REPLICAS.map((src) => confirmation(src, FIRST_BALLOT)),
);

/** Leader a has a round that all replicas have confirmed, for a read that was sent after operation 0 was chosen. */
const withRound = (round: Partial<ReadRound>) =>
  withReplica(ALL_CONFIRMED, 'a', {
    reads: {
      rounds: 1,
      round: {
        ballot: FIRST_BALLOT,
        reads: [READ],
        operation: 0,
        confirmedBy: new Set([0, 1, 2]),
        deadline: 9,
        ...round,
      },
    },
  });

const UNSENT = 'every counted confirmation was sent';
const BELOW = 'no member confirms a ballot below its promise';
const LACKING = 'no quorum confirms a leader that lacks what was chosen before a read was sent';
const CONFIRMED = 'a quorum has confirmed a leader that answers reads';
const ANSWERED =
  'a leader that answers a read has executed what was chosen before the read was sent';

describe('reads', () => {
  test(`✗ ${ANSWERED}, ${CONFIRMED}`, () => {
    const { packets, states } = withRound({});
    const before = states[0] as Replica;
    const state = { ...before, reads: { ...before.reads, round: undefined } };
    const withoutQuorum = withRound({ confirmedBy: new Set([2]) }).states[0] as Replica;
    const answer: Packet<Message> = {
      src: 'a',
      dst: 'z',
      msg: { type: 'reply', seqno: 1, reply: '' },
    };
    const violationsAfter = (
      sent: readonly Packet<Message>[],
      sends: readonly Packet<Message>[],
      from = before,
    ) => {
      const ghost = ghostOf(sent, SETTING);
      ghost.onStep({
        host: 1,
        action: 'act',
        packet: undefined,
        before: from,
        step: { state, sends },
      });
      return [
        ...violatedInvariants(invariants.hostInvariants, state, { states: [], ghost }, 1),
        ...violatedInvariants(invariants.stepInvariants, from, state),
      ].filter((violation) => violation.startsWith('R37'));
    };
    expect(violationsAfter(packets, [answer])).toEqual([`R37: ${ANSWERED}`]);
    expect(violationsAfter(packets, [])).toEqual([]);
    expect(violationsAfter([READ_PACKET, ...packets], [answer])).toEqual([]);
    expect(violationsAfter([READ_PACKET, ...packets], [answer], withoutQuorum)).toEqual([
      `R37: ${CONFIRMED}`,
    ]);
  });

  test(`✗ ${UNSENT}`, () => {
    const { packets, states } = withRound({ operation: 1 });
    const sent = packets.filter(({ src, msg }) => src !== 'c' || msg.type !== 'confirmed');
    expectViolated(violationsIn({ packets: sent, states }), 'R37', UNSENT);
  });

  test(`✗ ${LACKING}`, () => {
    expectViolated(violationsIn(withRound({})), 'R37', LACKING);
    const ghost = ghostOf(ALL_CONFIRMED.packets, SETTING);
    const record = (packet: Packet<Message>) => ghost.record(packet);
    const violations = violationsAfterSteps(
      invariants,
      ALL_CONFIRMED,
      withRound({}),
      ghost,
      record,
    );
    expect(violations).toContain(`R37: ${LACKING}`);
  });

  test.each<[string, Partial<ReadRound>]>([
    ['waits for the chosen operations', { operation: 1 }],
    ['is not confirmed by a quorum', { confirmedBy: new Set([2]) }],
    ['belongs to another ballot', { ballot: { ...FIRST_BALLOT, seqno: 0 } }],
  ])('may be served by a round that %s', (_, round) => {
    expect(violationsIn(withRound(round))).toEqual([]);
  });

  test(`✗ ${BELOW}`, () => {
    const b = replica();
    const violationsAfter = (confirmedBallot: Ballot): readonly string[] => {
      const ghost = ghostOf(CHOSEN.packets, SETTING);
      const packet = confirmation('b', confirmedBallot);
      const step = { state: b, sends: [packet] };
      ghost.onStep({ host: 1, action: 'confirm', before: b, packet: undefined, step });
      return violatedInvariants(invariants.packetInvariants, packet, { states: [], ghost });
    };
    expect(violationsAfter(FIRST_BALLOT)).toEqual([]);
    expect(violationsAfter(ballot(0, 0))).toEqual([`R37: ${BELOW}`]);
  });

  test('need not reflect operations that were chosen after they were sent', () => {
    const { packets, states } = withRound({});
    expect(violationsIn({ packets: [READ_PACKET, ...packets], states })).toEqual([]);
  });

  test('have a failing test case for every clause', () => {
    expectAllClausesTested(
      new URL('./reads.ts', import.meta.url),
      [UNSENT],
      [LACKING],
      [ANSWERED],
      [CONFIRMED],
      [BELOW],
    );
  });
});
