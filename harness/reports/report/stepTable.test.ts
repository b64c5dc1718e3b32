import { expect, test } from 'vitest';
import type { BehaviourRecord, RecordedStep } from '../../record/record.ts';
import { stepTable } from './stepTable.ts';

const record = (...steps: Pick<RecordedStep, 'clock'>[]): BehaviourRecord => ({
  system: 'tokens',
  level: 'protocol',
  source: 'explorer',
  omitted: 0,
  participants: [{ name: 'a', kind: 'host' }],
  steps: steps.map((step, index) => ({
    participant: 0,
    number: index + 1,
    action: 'pass',
    sent: [],
    dependsOn: [],
    ...step,
  })),
  packets: [],
  faults: [],
  initial: { state: 0, text: 'nothing' },
});

test('clocks have a column only if a step has read one', () => {
  const [plain, timed] = [record({}, {}), record({}, { clock: 70 })].map(
    (each) => stepTable(each).text,
  );
  expect(timed).toContain('<th>clock</th>');
  expect(timed).toContain('<td>70</td>');
  expect(plain).not.toContain('clock');
  // Each row has as many cells as the header.
  for (const [text, columns] of [
    [plain, 4],
    [timed, 5],
  ] as const) {
    expect(text?.match(/<th>/g)).toHaveLength(columns);
    expect(text?.match(/<td>/g)).toHaveLength(2 * columns);
  }
});
