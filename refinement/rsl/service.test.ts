import { describe, expect, test } from 'vitest';
import { simulate } from '../../harness/dev/testing/checkers/simulate.ts';
import { ballot, COMPATIBLE, PARAMETERS } from '../../harness/dev/testing/rsl/rslReplicas.ts';
import {
  CHOSEN,
  requestPacket,
  SETTING,
  withReplica,
  X,
  Y,
} from '../../harness/dev/testing/rsl/rslScenes.ts';
import { SERVICES } from '../../harness/dev/testing/rsl/services.ts';
import { replicasOf } from '../../harness/services/rsl/configuration.ts';
import { rslProtocol } from '../../harness/services/rsl/hosts.ts';
import type { Message, ReplyOrLength, Request } from '../../protocol/rsl/messages.ts';
import type { Replica } from '../../protocol/rsl/replica.ts';
import { counter } from '../../spec/apps/counter.ts';
import { difference } from '../../spec/framework/difference.ts';
import type { EndPoint, Packet } from '../../spec/framework/environment.ts';
import { Log } from '../../spec/framework/log.ts';
import { findViolation, invariantCheck } from '../framework/invariantCheck.ts';
import { ghostOf } from './ghost.ts';
import { invariants } from './invariants.ts';

import { COMMAND_RESULT, corresponds, rslRefinement } from './service.ts';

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

describe('packet correspondence (B4)', () => {
  const reply = (dst: EndPoint, seqno: number, content: ReplyOrLength): Packet<Message> => ({
    src: 'b',
    dst,
    msg: { type: 'reply', seqno, reply: content },
  });

  test('names the validity of a command as the reason against its reply', () => {
    const ghost = ghostOf([], SETTING);
    const commands = Log.of({ client: 'admin', seqno: 3, reply: 'accepted' });
    Object.defineProperty(ghost.history, 'commands', { value: commands });
    const reasons = [3, 4].map((seqno) => corresponds(reply('admin', seqno, 'x'), ghost).because);
    expect(reasons).toEqual([[{ failed: COMMAND_RESULT }], undefined]);
  });

  test('accepts only the reply that an executed request produced', () => {
    const ghost = ghostOf(CHOSEN.packets, SETTING);
    const correctReply = CHOSEN.packets.find(({ msg }) => msg.type === 'reply') as Packet<Message>;
    expect(corresponds(correctReply, ghost)).toBeUndefined();
    const { msg } = correctReply as Packet<Message & { type: 'reply' }>;
    const violation = { failed: 'what a server replies was executed' };
    expect(corresponds(reply('y', 1, msg.reply), ghost)).toEqual(violation);
    expect(corresponds(reply('x', 2, msg.reply), ghost)).toEqual(violation);
    expect(corresponds(reply('x', 1, ''), ghost)).toEqual(violation);
    expect(corresponds(reply('x', 1, 8), ghost)).toBeUndefined();
    expect(corresponds(reply('x', 1, 7), ghost)).toEqual(violation);
    expect(corresponds(reply('x', 2, 8), ghost)).toEqual(violation);
    expect(corresponds({ ...reply('x', 1, ''), src: 'mallory' }, ghost)).toBeUndefined();
  });

  test('accepts the reply of each execution of a repeated request', () => {
    const setting = { ...SETTING, parameters: COMPATIBLE };
    const ghost = ghostOf([...chosenBy(1, 0, X, X, Y)], setting);
    const replies = [...ghost.history.state.executed].map((row) => row.reply);
    for (const [position, content] of replies.entries()) {
      const verdict = corresponds(reply('x', 1, content), ghost);
      expect(verdict === undefined).toBe(position < 2);
    }
  });

  test('requires that every executed request was sent by its client', () => {
    const violation = { failed: 'what was executed was sent by its client to a server' };
    const [, last] = chosenBy(1, 0, X);
    const verdictWith = (...packets: readonly Packet<Message>[]) =>
      corresponds(last as Packet<Message>, ghostOf([...packets, ...chosenBy(1, 0, X)], SETTING));
    expect(verdictWith(requestPacket(X))).toBeUndefined();
    expect(verdictWith()).toEqual(violation);
    expect(verdictWith({ ...requestPacket(X), dst: 'mallory' })).toEqual(violation);
    expect(verdictWith({ ...requestPacket(X), src: 'y' })).toEqual(violation);
    expect(verdictWith(requestPacket({ ...X, request: '' }))).toEqual(violation);
    expect(verdictWith(requestPacket({ ...X, seqno: 2 }))).toEqual(violation);
  });

  test('checks requests at the vote that completes a majority, and not before', () => {
    const ghost = ghostOf([vote('a', 1, 0, X)], SETTING);
    const [before] = CHOSEN.states as [Replica];
    const decidingVote = vote('c', 1, 0, X);
    expect(corresponds(vote('a', 1, 0, X), ghost)).toBeUndefined();
    const step = { state: before, sends: [decidingVote] };
    ghost.onStep({ host: 2, action: 'vote', before, packet: undefined, step });
    expect(corresponds(decidingVote, ghost)?.failed).toContain('was sent by its client');
    // Requests that took effect in earlier steps are not checked again.
    ghost.onStep({
      host: 2,
      action: 'vote',
      before,
      packet: undefined,
      step: { ...step, sends: [] },
    });
    expect(corresponds(decidingVote, ghost)).toBeUndefined();
  });
});

const { packetInvariants, hostInvariants, sampledInvariants, ...others } = invariants;

test('the invariants are numbered without a gap', () => {
  const tables = [packetInvariants, hostInvariants, ...Object.values(others)];
  const names = new Set(tables.flatMap((table) => Object.keys(table)));
  expect(names).toEqual(new Set(Array.from(names, (_, index) => `R${index + 1}`)));
});

test('sampled invariants detect a violation that predates the last step', () => {
  const { packets, states } = withReplica(CHOSEN, 'c', { executor: { app: 5n } });
  const ghost = ghostOf(packets, SETTING);
  const [before] = states as [Replica];
  const step = { state: before, sends: [] };
  ghost.onStep({ host: 0, action: 'idle', before, packet: undefined, step });
  for (const [index, state] of states.entries()) {
    const violation = findViolation(
      invariantCheck(hostInvariants),
      state,
      { states, ghost },
      index,
    );
    expect(violation).toBeUndefined();
  }
  expect(findViolation(invariantCheck(sampledInvariants), { states, ghost })?.failed).toBe('R22');
});

describe.each(SERVICES)('a service of $replicas', (config) => {
  test('satisfies every invariant, and its ghost state can be rebuilt from its packets', () => {
    const sent: Packet<Message>[] = [];
    const { monitor } = simulate(rslProtocol(config), 4, 2000, {
      act: ({ step }) => sent.push(...step.sends),
      onExternalPacket: (packet) => sent.push(packet),
    });
    expect(monitor.seen.specSteps).toBeGreaterThan(3);
    const { parameters } = config;
    const setting = { application: counter, replicas: replicasOf(config.replicas), parameters };
    const ghost = ghostOf(sent, setting);
    expect(difference(monitor.spec, ghost.history.state)).toBeUndefined();
    const globalState = { states: monitor.states, ghost };
    for (const packet of sent) {
      expect(findViolation(invariantCheck(packetInvariants), packet, globalState)).toBeUndefined();
      expect(corresponds(packet, ghost)).toBeUndefined();
    }
    for (const [host, state] of monitor.states.entries()) {
      expect(
        findViolation(invariantCheck(hostInvariants), state, globalState, host),
      ).toBeUndefined();
    }
    expect(findViolation(invariantCheck(sampledInvariants), globalState)).toBeUndefined();
  });
});

test('an empty list of replicas is rejected', () => {
  expect(() => rslRefinement(counter, [], PARAMETERS)).toThrow(RangeError);
});
