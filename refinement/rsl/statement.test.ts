import { expect, test } from 'vitest';
import { rslStatement } from './statement.ts';

const [, hasLatestState] = Object.entries(rslStatement.guarantees).find(([sentence]) =>
  sentence.startsWith('the latest state'),
);

test.each([
  { reached: [], app: 0, holds: true },
  { reached: [1, 2], app: 2, holds: true },
  { reached: [], app: 1, holds: false },
  { reached: [1], app: 0, holds: false },
  { reached: [1, 0], app: 1, holds: false },
])('a counter at $app is the latest of $reached: $holds', ({ reached, app, holds }) => {
  const events = reached.map((count, index) => ({
    type: 'executed',
    state: { operation: index + 1, app: count },
  }));
  const setting = { application: { initial: 0 } };
  expect(hasLatestState({ setting, events, state: { app } })).toBe(holds);
});
