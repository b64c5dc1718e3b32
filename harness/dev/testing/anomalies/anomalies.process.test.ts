// @module-tag deep
import { expect, test } from 'vitest';
import { ANOMALIES } from './systems.ts';
import { countStatements, runTrial } from './trial.ts';

// The benchmark checks each anomaly with both `requests` and `clients`, and with more seeds.
test.for([
  ['lost update', 'clients'],
  ['write skew', 'clients'],
  ['deadlock', 'clients'],
  ['check, then insert', 'requests'],
])('%s is found by %s, shrunk, and not found after the repair', ([anomaly, by]) => {
  const { broken, repaired } = ANOMALIES.find((each) => each.anomaly === anomaly && each.by === by);
  const { failure } = runTrial(broken, 2, 30);
  expect(failure?.refusal.boundary).toBe('B7');
  expect(countStatements(broken, failure)).toSatisfy((count) => count > 0 && count <= 12);
  expect(runTrial(repaired, 2, 2)).toEqual({ behaviours: 2, failure: undefined, fatalGaps: '' });
});
