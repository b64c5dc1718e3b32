// @module-tag deep
import { expect, test } from 'vitest';
import reusedBallot from '../../dev/bench/deep/reusedBallot.ts';
import viewstamped from '../../dev/bench/deep/viewstamped.ts';
import epaxos from '../../examples/epaxos.ts';
import raftMembers from '../../examples/raftMembers.ts';

test("a default check finds EPaxos's bug, and reports how to repeat that", () => {
  const check = () => epaxos.check({ seed: 2, settings: { wrong: 'one-ballot' } });
  expect(check).toThrow(/✗ violation[\s\S]*Repeat it with check\(\{.*runs: 300/);
});

test.for([1, 2, 3, 4, 5])('a check with seed %i finds that old promises count again', (seed) => {
  const check = () =>
    reusedBallot.check({ seed, runs: 2_000, settings: { wrong: 'reused-ballot' } });
  expect(check).toThrow('hosts decide the same value');
});

test.for([1, 2, 3])('a check with seed %i finds that a replica forgets leaving a view', (seed) => {
  const check = () => viewstamped.check({ seed, runs: 2_000, settings: { wrong: 'diskless' } });
  expect(check).toThrow(/committed entr/);
});

test.for([1, 2, 3])('a check with seed %i finds two changes without a common quorum', (seed) => {
  const check = () => raftMembers.check({ seed, runs: 2_000, settings: { wrong: 'early-change' } });
  expect(check).toThrow(/committed entr/);
});
