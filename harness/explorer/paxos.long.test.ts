// @module-tag deep
import { describe, expect, test } from 'vitest';
import paxos from '../examples/paxos.ts';
import { causalSlice, nearestSteps } from '../record/causalSlice.ts';
import { transcriptOf } from '../record/transcript.ts';
import { exploreInstance } from './exploreInstance.ts';
import { recordOfExplored } from './results/modelRecorder.ts';

async function exploreWith(settings = {}) {
  const [instance] = (await paxos.exploration()).instances(settings);
  return exploreInstance(instance);
}

test('Paxos chooses one value at most, whatever happens', async () => {
  const { found, unmet } = await exploreWith();
  expect(found.counterexample).toBeUndefined();
  expect(found.complete).toBe(true);
  expect(Object.values(found.coverage)).not.toContain(0);
  expect(unmet).toEqual([]);
});

/** For each mutant: the length of a shortest behaviour that chooses two values, and the step that breaks the rule. */
const MUTANTS = {
  'forgotten-promise': [8, 'b restart'],
  'broken-promise': [7, 'b accept'],
  'lowest-vote': [11, 'c propose'],
  minority: [5, 'b propose'],
};

test('every mutant is listed here', () => {
  const { none, ...wrong } = paxos.description.settings.wrong;
  expect(Object.keys(wrong)).toEqual(Object.keys(MUTANTS));
});

describe.each(Object.entries(MUTANTS))('with the mutant %s', (wrong, [steps, faultyStep]) => {
  test('two values are chosen', async () => {
    const { found, model } = await exploreWith({ wrong });
    const { violation, behaviour } = found.counterexample;
    expect(violation.because[0].because).toEqual([{ failed: 'at most one value is chosen' }]);
    expect(behaviour.steps).toHaveLength(steps);
    expect(model.showState(behaviour.steps.at(-1).state)).toBe('blue and red');
  });

  test('the causes of the violation include the faulty step', async () => {
    const record = recordOfExplored('paxos', await exploreWith({ wrong }));
    const actions = transcriptOf(record).map(({ host, action }) => `${host} ${action}`);
    const causes = nearestSteps(causalSlice(record));
    expect(causes).toContain(actions.lastIndexOf(faultyStep));
    // Both values are explained.
    expect(causes).toEqual(expect.arrayContaining([0, actions.indexOf('b propose')]));
  });
});
