import { describe, expect, test } from 'vitest';
import {
  echoEarlier,
  type PingHost,
  receivePing,
  sendPing,
} from '../../harness/dev/testing/checkers/pingProtocol.ts';
import type { Packet } from '../../spec/framework/environment.ts';
import { clause } from '../../spec/framework/verdict.ts';
import type { LocalAction } from './action.ts';
import { choicesOf, guardOf, stepOf, stepsOf } from './steps.ts';

const HOST: PingHost = { me: 'a', pingsSent: 0, highestReceived: 3, lastReceivedAt: 0 };
const PACKET: Packet<number> = { src: 'b', dst: 'a', msg: 3 };
const NO_PACKET = { packet: undefined, now: 10 };
const WITH_PACKET = { packet: PACKET, now: 10 };

/** Increases the host's counter by a chosen amount, at most the clock reading. */
const shout: LocalAction<PingHost, number, number> = {
  ...sendPing,
  name: 'shout',
  choices: (h, now) => [h.pingsSent + 1, now + 1, now],
  guard: (_, { now, choice }) => clause('it is time', choice <= now),
  step: (h, { choice }) => ({ state: { ...h, pingsSent: h.pingsSent + choice }, sends: [] }),
};

describe('the choices of an action', () => {
  test('are just undefined for a deterministic action', () => {
    expect([...choicesOf(sendPing, HOST, NO_PACKET)]).toEqual([undefined]);
    expect([...choicesOf(receivePing, HOST, WITH_PACKET)]).toEqual([undefined]);
  });

  test('depend on the state, the time and the packet', () => {
    expect([...choicesOf(shout, HOST, NO_PACKET)]).toEqual([1, 11, 10]);
    expect([...choicesOf(echoEarlier, HOST, WITH_PACKET)]).toEqual([2, 1, 3]);
  });

  test('are empty for a packet action without a packet', () => {
    expect([...choicesOf(echoEarlier, HOST, NO_PACKET)]).toEqual([]);
  });
});

describe('the guard of an action', () => {
  test('is called with the time, the packet and the choice', () => {
    expect(guardOf(shout, HOST, NO_PACKET, 10)).toBeUndefined();
    expect(guardOf(shout, HOST, NO_PACKET, 11)).toEqual({ failed: 'it is time' });
    expect(guardOf(echoEarlier, HOST, WITH_PACKET, 2)).toBeUndefined();
    expect(guardOf(echoEarlier, HOST, WITH_PACKET, 3)).toEqual({ failed: 'it came before' });
    expect(
      guardOf(receivePing, { ...HOST, highestReceived: 2 }, { packet: PACKET, now: -1 }, undefined),
    ).toEqual({
      failed: 'the acknowledgement is new',
    });
  });

  test('fails for a missing or unexpected packet', () => {
    expect(guardOf(sendPing, HOST, WITH_PACKET, undefined)).toEqual({
      failed: 'the action receives nothing',
    });
    expect(guardOf(receivePing, HOST, NO_PACKET, undefined)).toEqual({
      failed: 'the action receives a packet',
    });
  });
});

describe('the steps of an action', () => {
  test('are one for each choice that the guard allows, in the order of the choices', () => {
    const counts = [...stepsOf(shout, HOST, NO_PACKET)].map(({ state }) => state.pingsSent);
    expect(counts).toEqual([1, 10]);
    const sent = [...stepsOf(echoEarlier, HOST, WITH_PACKET)].flatMap(({ sends }) => sends);
    expect(sent).toEqual([2, 1].map((msg) => ({ src: 'a', dst: 'b', msg })));
  });

  test('are computed from the packet and the time', () => {
    expect([...stepsOf(receivePing, { ...HOST, highestReceived: 2 }, WITH_PACKET)]).toEqual([
      { state: { ...HOST, highestReceived: 3, lastReceivedAt: 10 }, sends: [] },
    ]);
    expect(stepOf(receivePing, HOST, WITH_PACKET, undefined).state.lastReceivedAt).toBe(10);
  });

  test('are empty if the action is disabled or the packet is missing', () => {
    expect([...stepsOf(receivePing, HOST, WITH_PACKET)]).toEqual([]);
    expect([...stepsOf(receivePing, HOST, NO_PACKET)]).toEqual([]);
    expect([...stepsOf(sendPing, HOST, WITH_PACKET)]).toEqual([]);
  });

  test('cannot be computed for a packet action without a packet', () => {
    expect(() => stepOf(receivePing, HOST, NO_PACKET, undefined)).toThrow(
      'receivePing without a packet',
    );
  });
});
