// @module-tag deep
import { describe, expect, test } from 'vitest';
import fencing from '../examples/fencing.ts';
import storeTime from '../examples/storeTime.ts';
import { exploreInstance } from './exploreInstance.ts';

const EARLY = 'a key is not gone before its time to live has passed';
const OVERWRITTEN = 'a former holder does not overwrite a later one';

/** For each mutant: the violated clause and the length of the counterexample. The site's pages describe these steps. */
const EXAMPLES = [
  {
    name: 'store time',
    system: storeTime,
    wrong: {
      'own-clock': ['does not come back', 5],
      'wall-clock': [EARLY, 10],
      'stale-tick': [EARLY, 11],
      'unseen-write': [EARLY, 10],
    },
  },
  {
    name: 'fencing',
    system: fencing,
    wrong: { 'no-token': [OVERWRITTEN, 11], 'key-version': [OVERWRITTEN, 11] },
  },
];

describe.each(EXAMPLES)('$name', ({ system, wrong }) => {
  async function exploreWith(settings = {}) {
    const [instance] = (await system.exploration()).instances(settings);
    return exploreInstance(instance);
  }

  test('the correct rules have no violation and meet the coverage goals', async () => {
    const { found, unmet } = await exploreWith();
    expect(found.counterexample).toBeUndefined();
    expect(unmet).toEqual([]);
  });

  test.each(Object.entries(wrong))('the mutant %s is killed', async (name, [clause, steps]) => {
    const { violation, behaviour } = (await exploreWith({ wrong: name })).found.counterexample;
    expect(JSON.stringify(violation)).toContain(clause);
    expect(behaviour.steps).toHaveLength(steps);
  });
});
