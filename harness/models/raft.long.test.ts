// @module-tag deep
import { expect, test } from 'vitest';
import { byTier } from '../dev/testing/tiers.ts';
import raft from '../examples/raft.ts';
import raftHost from '../examples/raftHost.ts';

test('the description and the implementation of Raft have no violation', () => {
  expect(() => raft.check({ runs: byTier({ gate: 20, soak: 60 }) })).not.toThrow();
  expect(() => raftHost.check({ runs: byTier({ gate: 15, soak: 40 }) })).not.toThrow();
});

const { none, ...mutants } = raft.description.settings.wrong;

// Short behaviours suffice, except for the mutant that needs three leaders.
test.each(Object.keys(mutants))('the mutant %s is killed', (mutant) => {
  const limits = mutant === 'earlier-term' ? { runs: 1_500, seed: 2 } : { runs: 200, steps: 200 };
  expect(() => raft.check({ ...limits, settings: { wrong: mutant } })).toThrow('✗ violation');
});
