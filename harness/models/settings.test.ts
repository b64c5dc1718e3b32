import { expect, test } from 'vitest';
import { runBatch } from '../campaign/batch.ts';
import { defineSystem } from './defineSystem.ts';

/** One host that counts to four. With `disk: 'lost'`, a restart resets the count. */
const counter = defineSystem({
  name: 'counter',
  hosts: 1,
  settings: { disk: { whole: 'all is kept', lost: 'a restart begins at 0' }, step: [1, 2] },
  messages: {},
  initial: () => ({ n: 0 }),
  durable: ({ settings: { disk } }) => (disk === 'lost' ? [] : ['n']),
  actions: {
    count({ state, settings, update }) {
      if (state.n < 4) update({ n: state.n + settings.step });
    },
  },
  spec: {
    view: ({ hosts }) => hosts[0].state.n,
    next: { 'it grows': (before, after) => after > before },
  },
});

const violationWith = (settings) =>
  runBatch(counter.campaigns[0], { options: { settings }, seed: 1, runs: 30 }).failure?.refusal;

test('the durable fields can depend on settings', () => {
  expect(violationWith({ disk: 'whole' })).toBeUndefined();
  expect(violationWith({ disk: 'lost' })?.message).toContain('it grows');
});

test('the help for a setting includes the explanations of its values', async () => {
  const { settings } = await counter.exploration();
  expect(settings).toEqual({
    disk: { takes: 'name', about: 'one of\n  whole  all is kept\n  lost   a restart begins at 0' },
    step: { takes: 'count', about: 'one of 1, 2' },
    from: expect.anything(),
  });
});
