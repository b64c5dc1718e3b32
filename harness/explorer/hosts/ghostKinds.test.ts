import { describe, expect, test } from 'vitest';
import { LOCK_MUTANTS } from '../../services/lock/explorer/lockMutants.ts';
import {
  forgedPackets,
  instanceRefinement,
  type LockInstance,
  lockModel,
} from '../../services/lock/explorer/model.ts';
import { explore } from '../engine/breadthFirst.ts';
import { NO_SYMMETRY, permutations } from './symmetry.ts';
import { SystemModel } from './systemModel.ts';

/** The lock's history is a function of the transfers sent, so `ghost: 'packets'` applies to it. */
const packetGhostModel = (
  instance: LockInstance,
  refinement = instanceRefinement(instance),
  maxRemembered = 1_000_000,
) => {
  const ghost = forgedPackets(instance).reduce(
    (g, packet) => refinement.hear(g, packet),
    refinement.begin(),
  );
  const states = refinement.protocol.hosts.map((host) => refinement.protocol.init(host));
  return new SystemModel(refinement, {
    ghost: 'packets',
    beginning: { states, packets: forgedPackets(instance), ghost },
    separate: true,
    maxRemembered,
    restarts: 3,
  });
};

const INSTANCES: readonly LockInstance[] = [
  { hosts: 1, epochs: 4, compatible: false },
  { hosts: 2, epochs: 6, compatible: false },
  { hosts: 3, epochs: 7, compatible: true },
  { hosts: 4, epochs: 7, compatible: false },
];

describe('a model whose ghost follows from the packets sent', () => {
  test.each(INSTANCES)('has the states and steps of the default model: %o', (instance) => {
    const expected = explore(lockModel(instance));
    const actual = explore(packetGhostModel(instance));
    expect(actual.distinctStates).toBe(expected.distinctStates);
    expect(actual.transitions).toBe(expected.transitions);
    expect(actual.coverage).toEqual(expected.coverage);
    expect([actual.complete, actual.counterexample]).toEqual([true, undefined]);
  });

  test('finds the same states when its cache of packet sets is cleared', () => {
    const instance = { hosts: 4, epochs: 7, compatible: false };
    const model = packetGhostModel(instance, instanceRefinement(instance), 3);
    const actual = explore(model);
    const expected = packetGhostModel(instance);
    expect(actual.distinctStates).toBe(explore(expected).distinctStates);
    expect(model.parts.packetSets).toBeGreaterThan(expected.parts.packetSets);
  });

  /** In these mutants the ghost changes, or should change, without a new packet, which this model does not support. */
  const INAPPLICABLE = [
    'a step of the service in which nothing happens',
    'a step of the service when nothing happens in the system',
  ];
  const mutants = LOCK_MUTANTS.filter(([name]) => !INAPPLICABLE.includes(name));

  test.each(mutants)('kills %s at the same depth as the default model', (_, mutation) => {
    const instance = { hosts: 3, epochs: 4, compatible: false };
    const refinement = mutation(instanceRefinement(instance));
    const expected = explore(lockModel(instance, { refinement })).counterexample;
    const actual = explore(packetGhostModel(instance, refinement)).counterexample;
    expect(actual?.behaviour.steps.length).toBe(expected?.behaviour.steps.length);
    expect(actual?.violation.failed).toBe(expected?.violation.failed);
  });

  test('formats its steps', () => {
    const instance = { hosts: 2, epochs: 3, compatible: true };
    const model = packetGhostModel(instance);
    const labels: string[] = [];
    model.successors(model.initial()[0], (label, next) => {
      if (next !== model.initial()[0]) labels.push(model.showLabel(label));
    });
    expect(labels).toEqual(['a grant → b: transfer(2)']);
  });
});

describe('symmetry', () => {
  test('NO_SYMMETRY is the identity', () => {
    const value = { a: 1 };
    expect(NO_SYMMETRY.size).toBe(1);
    expect(NO_SYMMETRY.field(0, 2, 'a', value)).toEqual({ place: 2, value });
  });

  test('`permutations` starts with the given order', () => {
    expect(permutations([1, 2, 3])).toEqual([
      [1, 2, 3],
      [1, 3, 2],
      [2, 1, 3],
      [2, 3, 1],
      [3, 1, 2],
      [3, 2, 1],
    ]);
    expect(permutations([])).toEqual([[]]);
  });
});
