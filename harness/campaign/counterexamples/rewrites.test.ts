import { expect, test } from 'vitest';
import { defineSystem } from '../../models/defineSystem.ts';
import { campaignAt, type System } from '../../models/system.ts';
import type { ScheduledEvent } from '../behaviour/schedule.ts';
import { shrink } from './shrink.ts';

const step = (host: string, action: string, src?: string, choice: number[] = []) => ({
  step: host,
  action,
  choice,
  clock: 0,
  ...(src && { receives: { src, back: 0 } }),
});

/** Shrinks the events, checks that the result replays as written, and returns its actions. */
function shrunk(system: System, events: ScheduledEvent[]): readonly string[] {
  const service = campaignAt(system, 'protocol');
  const behaviours = service.behaviours(service.usual);
  const { violation } = behaviours.replay({ events });
  if (violation === undefined) throw new Error('expected a violation');
  const { schedule } = shrink(behaviours, { events }, violation);
  expect(behaviours.replay(schedule, { asWritten: true }).violation?.clause).toBe(violation.clause);
  return schedule.events.map((event) => ('step' in event ? `${event.step} ${event.action}` : ''));
}

test('a host receives an earlier packet instead of an equal one that is sent again', () => {
  const system = defineSystem({
    name: 'heartbeats',
    hosts: 2,
    messages: { beat: {} },
    initial: () => ({ beats: 0 }),
    actions: { tick: ({ others, send }) => send(others, { type: 'beat' }) },
    on: { beat: ({ state, update }) => update({ beats: state.beats + 1 }) },
    invariants: { 'at most one beat': ({ hosts }) => hosts.every(({ state }) => state.beats < 2) },
  });
  const round = [step('a', 'tick'), step('b', 'beat', 'a')];
  expect(shrunk(system, [...round, ...round])).toEqual(['a tick', 'b beat', 'b beat']);
});

test('a hand-over that only changes which host acts is removed', () => {
  const system = defineSystem({
    name: 'token',
    hosts: 2,
    messages: { token: {} },
    initial: ({ me, hosts }) => ({ holds: me === hosts[0], isBroken: false }),
    actions: {
      pass({ state, next, send, update }) {
        if (!state.holds) return;
        update({ holds: false });
        send(next, { type: 'token' });
      },
      drop: ({ state, update }) => update({ isBroken: state.holds }),
    },
    on: { token: ({ update }) => update({ holds: true }) },
    invariants: { 'it is whole': ({ hosts }) => hosts.every(({ state }) => !state.isBroken) },
  });
  const events = [step('a', 'pass'), step('b', 'token', 'a'), step('b', 'drop')];
  expect(shrunk(system, events)).toEqual(['a drop']);
});

test('two steps become one with another choice', () => {
  const system = defineSystem({
    name: 'dial',
    hosts: 1,
    messages: {},
    initial: () => ({ at: 0 }),
    actions: { turn: ({ state, choose, update }) => update({ at: state.at + choose([1, 2]) }) },
    invariants: { 'it stops at 1': ({ hosts: [{ state }] }) => state.at < 2 },
  });
  const turn = step('a', 'turn', undefined, [0]);
  expect(shrunk(system, [turn, turn])).toEqual(['a turn']);
});
