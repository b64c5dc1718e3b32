import { describe, expect, test } from 'vitest';
import { replicasOf } from '../../harness/services/rsl/configuration.ts';
import { rslProtocol } from '../../harness/services/rsl/hosts.ts';
import { SERVICES } from '../../harness/services/rsl/testing/services.ts';
import { ballot, COMPATIBLE, PARAMETERS } from '../../harness/testing/rslReplicas.ts';
import {
  CHOSEN,
  requestPacket,
  SETTING,
  withReplica,
  X,
  Y,
} from '../../harness/testing/rslScenes.ts';
import { simulate } from '../../harness/testing/simulate.ts';
import type { Message, ReplyOrLength, Request } from '../../protocol/rsl/messages.ts';
import type { Replica } from '../../protocol/rsl/replica.ts';
import { counter } from '../../spec/apps/counter.ts';
import { difference } from '../../spec/framework/difference.ts';
import type { EndPoint, Packet } from '../../spec/framework/environment.ts';
import { findViolation, invariantCheck } from '../framework/invariantCheck.ts';
import { ghostOf } from './ghost.ts';
import { invariants } from './invariants.ts';

import { corresponds, rslRefinement } from './service.ts';

/** A vote in the ballot (seqno, 0). */
const vote = (
  src: EndPoint,
  seqno: number,
  operation: number,
  ...batch: readonly Request[]
): Packet<Message> => ({
  src,
  dst: 'a',
  msg: { type: '2b', ballot: ballot(seqno, 0), operation, batch },
});

const chosenBy = (seqno: number, operation: number, ...batch: readonly Request[]) => [
  vote('a', seqno, operation, ...batch),
  vote('c', seqno, operation, ...batch),
];

describe('what the world sees (B4)', () => {
  const reply = (dst: EndPoint, seqno: number, what: ReplyOrLength): Packet<Message> => ({
    src: 'b',
    dst,
    msg: { type: 'reply', seqno, reply: what },
  });

  test('is a reply only to what took effect, the one that it got', () => {
    const ghost = ghostOf(CHOSEN.packets, SETTING);
    const right = CHOSEN.packets.find(({ msg }) => msg.type === 'reply') as Packet<Message>;
    expect(corresponds(right, ghost)).toBeUndefined();
    const { msg } = right as Packet<Message & { type: 'reply' }>;
    const refused = { failed: 'what a server replies was executed' };
    expect(corresponds(reply('y', 1, msg.reply), ghost)).toEqual(refused);
    expect(corresponds(reply('x', 2, msg.reply), ghost)).toEqual(refused);
    expect(corresponds(reply('x', 1, ''), ghost)).toEqual(refused);
    expect(corresponds(reply('x', 1, 8), ghost)).toBeUndefined();
    expect(corresponds(reply('x', 1, 7), ghost)).toEqual(refused);
    expect(corresponds(reply('x', 2, 8), ghost)).toEqual(refused);
    expect(corresponds({ ...reply('x', 1, ''), src: 'mallory' }, ghost)).toBeUndefined();
  });

  test('is of every repeated execution the reply that it got', () => {
    const setting = { ...SETTING, parameters: COMPATIBLE };
    const ghost = ghostOf([...chosenBy(1, 0, X, X, Y)], setting);
    const replies = [...ghost.history.state.executed].map((row) => row.reply);
    for (const [position, given] of replies.entries()) {
      const verdict = corresponds(reply('x', 1, given), ghost);
      expect(verdict === undefined).toBe(position < 2);
    }
  });

  test('is the request of everything that takes effect', () => {
    const refused = { failed: 'what was executed was sent by its client to a server' };
    const [, last] = chosenBy(1, 0, X);
    const judged = (...packets: readonly Packet<Message>[]) =>
      corresponds(last as Packet<Message>, ghostOf([...packets, ...chosenBy(1, 0, X)], SETTING));
    expect(judged(requestPacket(X))).toBeUndefined();
    expect(judged()).toEqual(refused);
    expect(judged({ ...requestPacket(X), dst: 'mallory' })).toEqual(refused);
    expect(judged({ ...requestPacket(X), src: 'y' })).toEqual(refused);
    expect(judged(requestPacket({ ...X, request: '' }))).toEqual(refused);
    expect(judged(requestPacket({ ...X, seqno: 2 }))).toEqual(refused);
  });

  test('is asked of the vote that completes a majority, and not before', () => {
    const ghost = ghostOf([vote('a', 1, 0, X)], SETTING);
    const [before] = CHOSEN.states as [Replica];
    const completing = vote('c', 1, 0, X);
    expect(corresponds(vote('a', 1, 0, X), ghost)).toBeUndefined();
    const step = { state: before, sends: [completing] };
    ghost.act({ host: 2, action: 'vote', before, packet: undefined, step });
    expect(corresponds(completing, ghost)?.failed).toContain('was sent by its client');
    // What took effect before the last step was judged then.
    ghost.act({ host: 2, action: 'vote', before, packet: undefined, step: { ...step, sends: [] } });
    expect(corresponds(completing, ghost)).toBeUndefined();
  });
});

const { packetInvariants, hostInvariants, sampledInvariants, ...others } = invariants;

test('there are 38 invariants', () => {
  const tables = [packetInvariants, hostInvariants, ...Object.values(others)];
  expect([...new Set(tables.flatMap((table) => Object.keys(table)))].sort()).toEqual(
    Array.from({ length: 38 }, (_, index) => `R${index + 1}`).sort(),
  );
});

test('the invariants that are asked now and then see what was wrong before', () => {
  const { packets, states } = withReplica(CHOSEN, 'c', { executor: { app: 5n } });
  const ghost = ghostOf(packets, SETTING);
  const [before] = states as [Replica];
  const step = { state: before, sends: [] };
  ghost.act({ host: 0, action: 'idle', before, packet: undefined, step });
  for (const [place, state] of states.entries()) {
    const refusal = findViolation(invariantCheck(hostInvariants), state, { states, ghost }, place);
    expect(refusal).toBeUndefined();
  }
  expect(findViolation(invariantCheck(sampledInvariants), { states, ghost })?.failed).toBe('R22');
});

describe.each(SERVICES)('a service of $replicas', (config) => {
  test('passes every law, and its ghost is that of its packets', () => {
    const sent: Packet<Message>[] = [];
    const { monitor } = simulate(rslProtocol(config), 4, 1500, {
      act: ({ step }) => sent.push(...step.sends),
      onExternalPacket: (packet) => sent.push(packet),
    });
    expect(monitor.seen.specSteps).toBeGreaterThan(3);
    const { parameters } = config;
    const setting = { application: counter, replicas: replicasOf(config.replicas), parameters };
    const ghost = ghostOf(sent, setting);
    expect(difference(monitor.spec, ghost.history.state)).toBeUndefined();
    const whole = { states: monitor.states, ghost };
    for (const packet of sent) {
      expect(findViolation(invariantCheck(packetInvariants), packet, whole)).toBeUndefined();
      expect(corresponds(packet, ghost)).toBeUndefined();
    }
    for (const [host, state] of monitor.states.entries()) {
      expect(findViolation(invariantCheck(hostInvariants), state, whole, host)).toBeUndefined();
    }
    expect(findViolation(invariantCheck(sampledInvariants), whole)).toBeUndefined();
  });
});

test('what makes no service is refused with the reason', () => {
  expect(() => rslRefinement(counter, [], PARAMETERS)).toThrow(RangeError);
});
