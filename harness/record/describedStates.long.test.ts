import { expect, test } from 'vitest';
import { runBatch } from '../campaign/batch.ts';
import { explainFailure } from '../campaign/counterexamples/explainFailure.ts';
import { defineSystem } from '../models/defineSystem.ts';
import { campaignAt, type System } from '../models/system.ts';
import { behaviourData } from '../reports/report/behaviourData.ts';
import { renderPage } from '../reports/report/page.ts';
import type { Level } from '../simulator/simulatedLevel.ts';

function findCounterexample(system: System, level: Level = 'protocol') {
  const campaign = campaignAt(system, level);
  const { failure } = runBatch(campaign, { options: { steps: 20 }, seed: 1, runs: 50 });
  if (failure === undefined) throw new Error('no violation was found');
  return explainFailure(campaign, failure);
}

/** A dial that overshoots only if it starts at 1. The implementation turns it by `turn`. */
const dial = (turn: number) =>
  defineSystem({
    name: 'dial',
    hosts: 1,
    messages: {},
    initial: ({ choose }) => ({ at: choose([0, 1]) }),
    actions: {
      turn({ state, choose, update }) {
        if (state.at < 2) update({ at: state.at + choose([2, 4]) });
      },
    },
    invariants: { 'the dial stops at 4': ({ hosts: [{ state }] }) => state.at <= 4 },
    implementation: {
      create({ choose }) {
        const host = { at: choose([0, 1]) };
        const act = (): string | undefined => {
          if (host.at >= 2) return undefined;
          host.at += turn;
          return 'turn';
        };
        return { host, act, receive: () => {} };
      },
      state: ({ host }) => ({ ...host }),
    },
  });

test.each(['protocol', 'impl'] as const)('choices and changes are shown: %s', (level) => {
  const { text, record } = findCounterexample(dial(4), level);
  const initialState = 'A begins with {at: 1}, by choosing 1';
  expect(text).toContain(`\n${initialState}\n`);
  expect(text).toMatch(/A turn +\d* *chooses 4, sets at = 5 +✗ violation/);
  expect(behaviourData(record, []).steps.at(-1)?.effects).toEqual(['chooses 4', 'sets at = 5']);
  expect(renderPage({ behaviour: record })).toContain(initialState);
});

test('the description’s changes are not shown if the implementation deviates from it', () => {
  expect(findCounterexample(dial(3), 'impl').text).not.toMatch(/sets at|chooses/);
});

test('only the new items of a long list are shown', () => {
  const log = defineSystem({
    name: 'log',
    hosts: 1,
    messages: {},
    initial: () => ({ log: Array.from({ length: 30 }, () => 0) }),
    actions: { append: ({ state, update }) => update({ log: [...state.log, 7] }) },
    invariants: { 'the log is short': ({ hosts: [{ state }] }) => state.log.length < 32 },
  });
  expect(findCounterexample(log).text).toMatch(
    /sets log\[30\] = 7\n.*sets log\[31\] = 7 +✗ violation/,
  );
});

test('values that are not plain data do not hide the failure', () => {
  const system = defineSystem({
    name: 'patterns',
    hosts: 1,
    messages: {},
    initial: () => ({ all: [] as RegExp[] }),
    actions: { add: ({ state, update }) => update({ all: [...state.all, 0].map(() => /a/) }) },
    invariants: { 'there are few': ({ hosts: [{ state }] }) => state.all.length < 12 },
  });
  expect(findCounterexample(system).text).toContain('✗ violation');
});
