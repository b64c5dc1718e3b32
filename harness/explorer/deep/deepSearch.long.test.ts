// @module-tag deep
import { expect, test } from 'vitest';
import reusedBallot from '../../dev/bench/deep/reusedBallot.ts';
import epaxos from '../../examples/epaxos.ts';

test("a default check finds EPaxos's bug, and reports how to repeat that", () => {
  const check = () => epaxos.check({ seed: 1, settings: { wrong: 'one-ballot' } });
  expect(check).toThrow(/✗ violation[\s\S]*Repeat it with check\(\{.*runs: 300/);
});

test.for([1, 2, 3, 4, 5])('a check with seed %i finds that old promises count again', (seed) => {
  const check = () =>
    reusedBallot.check({ seed, runs: 2_000, settings: { wrong: 'reused-ballot' } });
  expect(check).toThrow('hosts decide the same value');
});
