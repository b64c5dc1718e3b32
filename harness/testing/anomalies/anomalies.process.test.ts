import { expect, test } from 'vitest';
import { ANOMALIES } from './systems.ts';
import { statementsIn, trial } from './trial.ts';

test.for(ANOMALIES)(
  '$anomaly is found by $by, and not after the repair',
  ({ broken, repaired }) => {
    const { failure } = trial(broken, 1, 30);
    expect(failure?.refusal.boundary).toBe('B7');
    expect(statementsIn(broken, failure)).toSatisfy((count) => count > 0 && count <= 12);
    expect(trial(repaired, 1, 3)).toEqual({ behaviours: 3, failure: undefined, fatalGaps: '' });
  },
);
