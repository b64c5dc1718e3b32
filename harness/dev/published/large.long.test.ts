// @module-tag deep
import { expect, test } from 'vitest';
import mutex from '../../examples/mutex.ts';
import paxosCommit from '../../examples/paxosCommit.ts';
import { explore } from '../../explorer/engine/breadthFirst.ts';

test.each([
  ['Paxos Commit', 1_321_761, paxosCommit],
  ['Lamport’s mutual exclusion', 724_274, mutex],
])(
  '%s has %i states, as TLC counts',
  async (_, states, system) => {
    const [instance] = (await system.exploration()).instances({});
    const { distinctStates, bounds, counterexample } = explore(instance.model(), {
      maxMemory: 2 ** 28,
    });
    expect(counterexample).toBeUndefined();
    expect(bounds.filter(({ bound }) => bound !== 'constraint')).toEqual([]);
    expect(distinctStates - (bounds[0]?.unexpanded ?? 0)).toBe(states);
  },
  180_000,
);
