import { describe, expect, test } from 'vitest';
import { clause } from '../../../spec/framework/verdict.ts';
import { dieHard, type Jugs } from '../../dev/testing/models/dieHard.ts';
import { entersCriticalSection, peterson } from '../../dev/testing/models/peterson.ts';
import {
  instanceRefinement,
  lockCirculates,
  lockModel,
} from '../../services/lock/explorer/model.ts';
import { type ExploreOptions, explore } from '../engine/breadthFirst.ts';
import { invariants, type Model } from '../engine/model.ts';
import { exploreInstance } from '../exploreInstance.ts';
import { checkLiveness } from '../liveness/liveness.ts';
import { livenessReport, reportJson } from './report.ts';
import { instanceReport, summary } from './systemReport.ts';

const clock = () => 0;
const LOCK = { hosts: 3, epochs: 5, compatible: false };
const never4 = {
  ...dieHard,
  checkState: invariants({ 'not 4': ({ big }: Jugs) => clause('big ≠ 4', big !== 4) }),
};
const lines = (text: string) => text.split('\n');

/** Returns the text report for a system with this model as its only instance. */
function report<State, Label>(model: Model<State, Label>, options: ExploreOptions = {}): string {
  const instance = { name: model.name, about: [], without: [], json: {}, model: () => model };
  const explored = exploreInstance(instance, { clock, ...options });
  return [instanceReport(explored as never), summary([explored as never])].join('\n');
}

describe('the report', () => {
  test('states that a search was exhaustive', () => {
    const model = { ...dieHard, actions: ['break a jug'] };
    expect(lines(report(model))).toEqual([
      'Die Hard',
      '  16 states, 96 steps, 7 deep, 0.0 s',
      '  The search was exhaustive.',
      '  fill the small jug                16',
      '  fill the big jug                  16',
      '  empty the small jug               16',
      '  empty the big jug                 16',
      '  pour from small to big            16',
      '  pour from big to small            16',
      'Never taken: break a jug.',
      expect.stringContaining('fingerprint collision'),
      'No violation was found, and the search was complete.',
    ]);
  });

  test('lists every bound reached and the states that it left unexpanded', () => {
    const model = { ...dieHard, constraint: ({ small }: Jugs) => small < 3 };
    const text = report(model, { maxDepth: 2 });
    expect(text).toMatch(
      /The search was incomplete: the constraint left \d+ states unexpanded, the bound on depth left \d+/,
    );
  });

  test('counts deadlocks', () => {
    const end: Model<number> = { name: 'end', initial: () => [0], successors: () => {} };
    expect(report(end)).toContain('No step leads from 1 of the states.');
  });

  test('shows a counterexample as a numbered list of steps', () => {
    const shown = lines(report(never4));
    expect(shown).toContain('  The search stopped at the first violation.');
    expect(shown.at(-1)).toBe('REFUSED in Die Hard.');
    expect(shown.slice(shown.findIndex((line) => line.startsWith('REFUSED'))).slice(0, 18)).toEqual(
      [
        'REFUSED: step 6 violates "not 4: big ≠ 4"',
        '  ✗ not 4',
        '    ✗ big ≠ 4',
        '',
        '    0  begin',
        '       {small: 0, big: 0}',
        '    1  fill the big jug',
        ...[
          '       {small: 0, big: 5}',
          '    2  pour from big to small',
          '       {small: 3, big: 2}',
        ],
        ...['    3  empty the small jug', '       {small: 0, big: 2}'],
        ...['    4  pour from big to small', '       {small: 2, big: 0}'],
        ...['    5  fill the big jug', '       {small: 2, big: 5}'],
        ...['    6  pour from big to small', '       {small: 3, big: 4}'],
      ],
    );
  });

  test('shows the checks, hosts, packets and history of the lock', () => {
    const refinement = instanceRefinement(LOCK);
    const model = lockModel(LOCK, {
      refinement: {
        ...refinement,
        correspondence: ({ msg }) => clause('no host locks', msg.type !== 'locked'),
      },
      strangers: [],
    });
    const text = report(model);
    expect(text).toContain(
      'Checked in every state and step: B3 (protocol refines specification), B4 (packets match specification), L1, L2, L3, L4, L5, L6, L7, L8.',
    );
    const [counterexample = ''] = text.split('\n  grant ');
    expect(lines(counterexample).slice(-9)).toEqual([
      'REFUSED at B4 (packets match specification): step 2 violates "no host locks"',
      '  ✗ no host locks',
      '',
      '    0  begin',
      '       history ⟨A⟩',
      '    1  A grant → B: transfer(2)',
      '       history ⟨A B⟩',
      '    2  B accept ← A: transfer(2) → A: locked(2)',
      '       history ⟨A B⟩',
    ]);
  });

  test('shows the stem and the cycle of a lasso', () => {
    const instance = { hosts: 2, epochs: 3, compatible: false };
    const model = lockModel(instance, { separate: true });
    const property = lockCirculates(instance, model);
    const unfairNetwork = { ...property, asksFor: () => [] };
    expect(lines(livenessReport(model, checkLiveness(model, unfairNetwork, { clock })))).toEqual([
      expect.stringMatching(/^REFUSED at liveness .*every host gets the lock again and again/),
      '',
      '    0  begin',
      '       history ⟨A⟩',
      '    1  A grant → B: transfer(2)',
      '       history ⟨A B⟩',
      '  and then this fair cycle repeats for ever:',
      '    2  A offer → B: transfer(2)',
      '       history ⟨A B⟩',
    ]);
    expect(livenessReport(model, checkLiveness(model, property, { clock }))).toMatch(
      /^Liveness: every host gets the lock again and again, in every fair behaviour/,
    );
    expect(
      livenessReport(
        peterson,
        checkLiveness(peterson, entersCriticalSection(0), { maxStates: 3, clock }),
      ),
    ).toMatch(/^Liveness: not decided; the bound on states cut the search/);
  });

  test('has the same content as JSON', () => {
    const roundTrip = (value: unknown) => JSON.parse(JSON.stringify(value));
    const found = roundTrip(reportJson(never4, explore(never4, { clock })));
    expect(found).toMatchObject({ distinctStates: expect.any(Number), complete: false });
    expect(found.counterexample.refusal).toEqual(['not 4', 'big ≠ 4']);
    expect(found.counterexample.steps).toHaveLength(6);
    expect(found.counterexample.steps[0].action).toBe('fill the big jug');

    const instance = { hosts: 2, epochs: 3, compatible: true };
    const model = lockModel(instance, { separate: true });
    const liveness = checkLiveness(model, lockCirculates(instance, model), { clock });
    expect(
      roundTrip(reportJson(model, explore(model, { clock }), liveness)).liveness,
    ).toMatchObject({
      holds: false,
      lasso: { initial: 'history ⟨a⟩', stem: [{ action: 'grant' }], cycle: [] },
    });
  });
});
