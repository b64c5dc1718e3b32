import { expect, test } from 'vitest';
import { exploreInstance, hasCounterexample } from '../../explorer/exploreInstance.ts';
import alternatingBit from './alternatingBit.ts';
import changRoberts from './changRoberts.ts';
import echo from './echo.ts';
import ewd840 from './ewd840.ts';
import paxos from './paxos.ts';
import twoPhase from './twoPhase.ts';

test.each([
  { system: alternatingBit, states: 240, wrong: 'any-order' },
  { system: changRoberts, states: 137, wrong: 'silent' },
  { system: echo, states: 75, wrong: 'latest' },
  { system: ewd840, states: 302, wrong: 'clean' },
  { system: paxos, states: 3921, wrong: 'own-value' },
  { system: twoPhase, states: 288, wrong: 'majority' },
])('$system.name has the $states states of TLC; the mutant $wrong is killed', async (published) => {
  const exploration = await published.system.exploration?.();
  const explore = (wrong: string) =>
    exploration?.instances({ wrong }).map((instance) => exploreInstance(instance)) ?? [];
  const correct = explore('none');
  expect(correct.map(hasCounterexample)).toEqual([false]);
  // TLC does not count the states beyond a constraint.
  const counts = correct.map(({ found: { distinctStates, bounds } }) =>
    bounds.reduce((count, { unexpanded }) => count - unexpanded, distinctStates),
  );
  expect(counts).toEqual([published.states]);
  expect(explore(published.wrong).map(hasCounterexample)).toEqual([true]);
});
