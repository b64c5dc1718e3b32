import { describe, expect, test } from 'vitest';
import {
  echoEarlier,
  type PingHost,
  receivePing,
  sendPing,
} from '../../harness/testing/pingProtocol.ts';
import type { Packet } from '../../spec/framework/environment.ts';
import { clause } from '../../spec/framework/verdict.ts';
import type { LocalAction } from './action.ts';
import { choicesOf, guardOf, stepOf, stepsOf } from './steps.ts';

const HOST: PingHost = { me: 'a', pingsSent: 0, highestReceived: 3, lastReceivedAt: 0 };
const PACKET: Packet<number> = { src: 'b', dst: 'a', msg: 3 };
const NOTHING = { packet: undefined, now: 10 };
const RECEIVED = { packet: PACKET, now: 10 };

/** Greets so many times at once, at most as many as the clock says. */
const shout: LocalAction<PingHost, number, number> = {
  ...sendPing,
  name: 'shout',
  choices: (h, now) => [h.pingsSent + 1, now + 1, now],
  guard: (_, { now, choice }) => clause('it is time', choice <= now),
  step: (h, { choice }) => ({ state: { ...h, pingsSent: h.pingsSent + choice }, sends: [] }),
};

describe('the choices in an action', () => {
  test('are one, of nothing, where nothing is open', () => {
    expect([...choicesOf(sendPing, HOST, NOTHING)]).toEqual([undefined]);
    expect([...choicesOf(receivePing, HOST, RECEIVED)]).toEqual([undefined]);
  });

  test('are those that the action offers for this state, time and packet', () => {
    expect([...choicesOf(shout, HOST, NOTHING)]).toEqual([1, 11, 10]);
    expect([...choicesOf(echoEarlier, HOST, RECEIVED)]).toEqual([2, 1, 3]);
  });

  test('are none where the action receives a packet and there is none', () => {
    expect([...choicesOf(echoEarlier, HOST, NOTHING)]).toEqual([]);
  });
});

describe('the guard of an action', () => {
  test('is asked with the time, the packet and the choice', () => {
    expect(guardOf(shout, HOST, NOTHING, 10)).toBeUndefined();
    expect(guardOf(shout, HOST, NOTHING, 11)).toEqual({ failed: 'it is time' });
    expect(guardOf(echoEarlier, HOST, RECEIVED, 2)).toBeUndefined();
    expect(guardOf(echoEarlier, HOST, RECEIVED, 3)).toEqual({ failed: 'it came before' });
    expect(
      guardOf(receivePing, { ...HOST, highestReceived: 2 }, { packet: PACKET, now: -1 }, undefined),
    ).toEqual({
      failed: 'the acknowledgement is new',
    });
  });

  test('does not hold without a packet that the action receives, or with one that it does not', () => {
    expect(guardOf(sendPing, HOST, RECEIVED, undefined)).toEqual({
      failed: 'the action receives nothing',
    });
    expect(guardOf(receivePing, HOST, NOTHING, undefined)).toEqual({
      failed: 'the action receives a packet',
    });
  });
});

describe('the steps of an action', () => {
  test('are one for each choice that the guard allows, in the order of the choices', () => {
    const greeted = [...stepsOf(shout, HOST, NOTHING)].map(({ state }) => state.pingsSent);
    expect(greeted).toEqual([1, 10]);
    const said = [...stepsOf(echoEarlier, HOST, RECEIVED)].flatMap(({ sends }) => sends);
    expect(said).toEqual([2, 1].map((msg) => ({ src: 'a', dst: 'b', msg })));
  });

  test('do what the action does with the packet and the time', () => {
    expect([...stepsOf(receivePing, { ...HOST, highestReceived: 2 }, RECEIVED)]).toEqual([
      { state: { ...HOST, highestReceived: 3, lastReceivedAt: 10 }, sends: [] },
    ]);
    expect(stepOf(receivePing, HOST, RECEIVED, undefined).state.lastReceivedAt).toBe(10);
  });

  test('are none where the guard refuses, or the packet is missing', () => {
    expect([...stepsOf(receivePing, HOST, RECEIVED)]).toEqual([]);
    expect([...stepsOf(receivePing, HOST, NOTHING)]).toEqual([]);
    expect([...stepsOf(sendPing, HOST, RECEIVED)]).toEqual([]);
  });

  test('an action that receives a packet is not to be taken without one', () => {
    expect(() => stepOf(receivePing, HOST, NOTHING, undefined)).toThrow('hear without a packet');
  });
});
