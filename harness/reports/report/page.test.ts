import { expect, test } from 'vitest';
import { runBatch } from '../../campaign/batch.ts';
import { explainFailure } from '../../campaign/counterexamples/explainFailure.ts';
import { defineSystem } from '../../models/defineSystem.ts';
import { campaignAt, type System } from '../../models/system.ts';
import { loadSystem } from '../../registry/load.ts';
import { behaviourData } from './behaviourData.ts';
import { renderPage } from './page.ts';

function explain(system: System, wrong: string) {
  const campaign = campaignAt(system, 'protocol');
  const { failure } = runBatch(campaign, { options: { settings: { wrong } }, seed: 1, runs: 50 });
  if (failure === undefined) throw new Error('no violation was found');
  return explainFailure(campaign, failure, false, true);
}

const LONG = 'x'.repeat(60);

const follower = defineSystem({
  name: 'follower',
  hosts: 2,
  messages: { newer: {}, fetch: {} },
  settings: { wrong: { none: 'correct', cuts: 'a follower empties its log' } },
  onlyIfAsked: ['wrong'],
  initial: () => ({ one: '', two: '', three: '', offset: 1, log: ['paid'] }),
  actions: { tell: ({ next, send }) => send(next, { type: 'newer' }) },
  on: {
    newer({ from, settings, send, update }) {
      update({ one: LONG, two: LONG, three: LONG, offset: -0 });
      if (settings.wrong === 'cuts') update({ log: [] });
      send(from, { type: 'fetch' });
    },
    fetch() {},
  },
  spec: { view: () => 'same', next: {} },
  invariants: { 'logs stay': ({ hosts }) => hosts.every(({ state }) => state.log.length > 0) },
});

test("a step that sends names every field that it sets, and a description's mistake is marked", () => {
  const { text, record } = explain(follower, 'cuts');
  expect(text).toMatch(
    / sets one = .*, two = .*, three = .*, offset = 0, log = \[\]\n +sends fetch/,
  );
  expect(record.steps.map(({ mistake }) => mistake)).toEqual([
    undefined,
    'Without the mistake, this step ends with log = ["paid"].',
  ]);
  expect(record.violation.values).toEqual({
    hosts: [record.steps[1].participant],
    rows: [['log', '[]']],
  });
  expect(renderPage({ behaviour: record })).toContain(
    '<strong>a follower empties its log</strong>',
  );
});

test('without a specification, a report shows none, and the values that conflict', () => {
  const { spec: _, ...description } = follower.description;
  const invariants = {
    'the first host keeps its log once both know': ({ hosts: [a, b] }) =>
      a.state.one !== LONG || b.state.one !== LONG || a.state.log.length > 0,
  };
  const { record } = explain(defineSystem({ ...description, invariants }), 'cuts');
  const { initial, violation } = behaviourData(record);
  expect(initial).toBeUndefined();
  expect(violation.values.hosts).toEqual([0, 1]);
  expect(violation.values.rows.map(([field]) => field).sort()).toEqual(['log', 'one']);
});

test('a marked step names the clause that the mistake ignores', async () => {
  const { record } = explain(await loadSystem('lock'), 'accepts-its-own-epoch-again');
  const marks = record.steps.flatMap(({ action, mistake }) => (mistake ? [[action, mistake]] : []));
  expect(marks).toEqual([['accept', expect.stringMatching(/disabled, because “.+” is false/)]]);
});

test('the headline of a liveness violation names the property', async () => {
  const { record } = explain(await loadSystem('lock'), 'never-offers-again');
  const page = renderPage({ behaviour: record });
  expect(page).toContain('<em>once the network delivers, every host comes to accept in time</em>');
  expect(page).toMatch(/"facts":"\w+: not within/);
});
