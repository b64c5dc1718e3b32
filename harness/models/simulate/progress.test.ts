import { expect, test } from 'vitest';
import { NO_PLAN } from '../../campaign/behaviour/failure.ts';
import { rerun } from '../../campaign/counterexamples/rerun.ts';
import { defineSystem } from '../defineSystem.ts';
import { campaignAt } from '../system.ts';
import { ANSWERED } from './progress.ts';

/** A request blocks all others until its client retries it. The host beats too slowly for its deadline. */
const blocking = defineSystem({
  name: 'blocking',
  hosts: 1,
  messages: { add: { id: 'number' }, done: { id: 'number' } },
  initial({ set }) {
    set('beat', 100);
    return { owner: '', last: {}, beats: 0 };
  },
  timers: {
    beat({ state, update, set }) {
      update({ beats: state.beats + 1 });
      set('beat', 100);
    },
  },
  on: {
    add({ state: { owner, last }, message: { id }, from, send, update }) {
      if (id <= last[from]) return send(from, { type: 'done', id });
      if (owner === '') return update({ owner: from });
      if (owner !== from) return;
      update({ owner: '', last: { ...last, [from]: id } });
      send(from, { type: 'done', id });
    },
  },
  eventually: { beats: (now, then) => now.hosts[0].state.beats > then.hosts[0].state.beats + 30 },
  within: 2_000,
  clients: {
    request: ({ id }) => ({ type: 'add', id }),
    answers: (message, { id }) => message.type === 'done' && message.id === id,
    machine: { initial: 0, handle: (state, { id }) => ({ state, reply: { type: 'done', id } }) },
  },
});

/** The violated clause if the network heals while a request is open. With seed 0, its client retries it first. */
const clauseAfterHealing = (version, deadlineFactor) =>
  rerun(campaignAt(blocking), {
    version,
    config: { hosts: 1, settings: {} },
    plan: NO_PLAN,
    schedule: {
      events: [
        { from: 'client1', to: 'a', says: { type: 'add', id: 1 } },
        { step: 'a', action: 'add', clock: 0, receives: { src: 'client1', back: 0 } },
      ],
      thenFair: { seed: 0, clocks: [0], silent: [], deadlineFactor },
    },
    refusal: { boundary: 'liveness' },
  }).violation?.clause;

test('the longer deadline of a long behaviour also applies after a retried request', () => {
  expect(clauseAfterHealing(2, 1)).toContain('beats');
  expect(clauseAfterHealing(2, 10)).toBeUndefined();
});

test('no retry hides the violation of a version 1 failure file', () => {
  expect(clauseAfterHealing(1, 10)).toContain(ANSWERED);
});
