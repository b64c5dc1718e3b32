import { describe, expect, test } from 'vitest';
import { ballot, REPLICAS, replica, request } from '../../../harness/testing/rslReplicas.ts';
import {
  CHOSEN,
  FIRST_BALLOT,
  requestPacket,
  SETTING,
  violationsIn,
  withPackets,
  withReplica,
} from '../../../harness/testing/rslScenes.ts';
import {
  expectAllClausesTested,
  expectViolated,
  violatedInvariants,
  violationsAfterSteps,
} from '../../../harness/testing/violatedInvariants.ts';
import type { Ballot } from '../../../protocol/rsl/ballot.ts';
import type { Message } from '../../../protocol/rsl/messages.ts';
import type { ReadRound } from '../../../protocol/rsl/reads.ts';
import type { Replica } from '../../../protocol/rsl/replica.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import { ghostOf } from '../ghost.ts';
import { invariants } from '../invariants.ts';

const READ = request('z', 1);
const asked = requestPacket(READ);
const SENT = { ...asked, msg: { ...asked.msg, isRead: true } as typeof asked.msg };

const confirms = (src: string, of: Ballot): Packet<Message> => ({
  src,
  dst: 'a',
  msg: { type: 'confirmed', ballot: of, round: 1 },
});

/** All have confirmed a, after a read was sent. */
const ASKED = withPackets(CHOSEN, SENT, ...REPLICAS.map((src) => confirms(src, FIRST_BALLOT)));

/** Replica a, which leads, has been confirmed by all, for a read that was sent once operation 0 was chosen. */
const confirmed = (round: Partial<ReadRound>) =>
  withReplica(ASKED, 'a', {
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
    const { packets, states } = confirmed({});
    const before = states[0] as Replica;
    const state = { ...before, reads: { ...before.reads, round: undefined } };
    const asked = confirmed({ confirmedBy: new Set([2]) }).states[0] as Replica;
    const answer: Packet<Message> = {
      src: 'a',
      dst: 'z',
      msg: { type: 'reply', seqno: 1, reply: '' },
    };
    const wrongAfter = (
      sent: readonly Packet<Message>[],
      sends: readonly Packet<Message>[],
      from = before,
    ) => {
      const ghost = ghostOf(sent, SETTING);
      ghost.act({
        host: 1,
        action: 'act',
        packet: undefined,
        before: from,
        step: { state, sends },
      });
      return [
        ...violatedInvariants(invariants.hostInvariants, state, { states: [], ghost }, 1),
        ...violatedInvariants(invariants.stepInvariants, from, state),
      ].filter((found) => found.startsWith('R37'));
    };
    expect(wrongAfter(packets, [answer])).toEqual([`R37: ${ANSWERED}`]);
    expect(wrongAfter(packets, [])).toEqual([]);
    expect(wrongAfter([SENT, ...packets], [answer])).toEqual([]);
    expect(wrongAfter([SENT, ...packets], [answer], asked)).toEqual([`R37: ${CONFIRMED}`]);
  });

  test(`✗ ${UNSENT}`, () => {
    const { packets, states } = confirmed({ operation: 1 });
    const sent = packets.filter(({ src, msg }) => src !== 'c' || msg.type !== 'confirmed');
    expectViolated(violationsIn({ packets: sent, states }), 'R37', UNSENT);
  });

  test(`✗ ${LACKING}`, () => {
    expectViolated(violationsIn(confirmed({})), 'R37', LACKING);
    const ghost = ghostOf(ASKED.packets, SETTING);
    const hear = (packet: Packet<Message>) => ghost.record(packet);
    const found = violationsAfterSteps(invariants, ASKED, confirmed({}), ghost, hear);
    expect(found).toContain(`R37: ${LACKING}`);
  });

  test.each<[string, Partial<ReadRound>]>([
    ['waits for what was chosen', { operation: 1 }],
    ['is not confirmed by a quorum', { confirmedBy: new Set([2]) }],
    ['is of another ballot', { ballot: { ...FIRST_BALLOT, seqno: 0 } }],
  ])('may be served by a round that %s', (_, round) => {
    expect(violationsIn(confirmed(round))).toEqual([]);
  });

  test(`✗ ${BELOW}`, () => {
    const b = replica();
    const wrongAfter = (of: Ballot): readonly string[] => {
      const ghost = ghostOf(CHOSEN.packets, SETTING);
      const packet = confirms('b', of);
      const step = { state: b, sends: [packet] };
      ghost.act({ host: 1, action: 'confirm', before: b, packet: undefined, step });
      return violatedInvariants(invariants.packetInvariants, packet, { states: [], ghost });
    };
    expect(wrongAfter(FIRST_BALLOT)).toEqual([]);
    expect(wrongAfter(ballot(0, 0))).toEqual([`R37: ${BELOW}`]);
  });

  test('may be served without what was chosen after they were sent', () => {
    const { packets, states } = confirmed({});
    expect(violationsIn({ packets: [SENT, ...packets], states })).toEqual([]);
  });

  test('have no clause that never fails', () => {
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
