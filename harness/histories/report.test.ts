import { expect, test } from 'vitest';
import { describeReport, type HistoryReport, reportJson, verdictOf } from './report.ts';

const undecided = (...partitions: readonly string[]): HistoryReport => ({
  service: 'kv',
  files: ['1'],
  calls: 5_000,
  unanswered: 0,
  clients: 1,
  partitions: 30,
  outcome: { verdict: 'undecided', partitions },
});

test('an undecided report names the partitions and suggests what to do', () => {
  const report = undecided('a', 'b\n');
  expect(verdictOf(report)).toBe('undecided');
  expect(describeReport(report)).toMatch(
    /^UNDECIDED: .* to "a", "b\\n"\n.*\nChecked 5,000 calls by 1 client, on 30 keys\nNOT GREEN: the search gave up\.\n {2}Record fewer/,
  );
  expect(JSON.parse(reportJson(report))).toMatchObject({
    verdict: 'undecided',
    notGreen: true,
    undecided: ['a', 'b\n'],
    calls: 5_000,
  });
});

test('the text report lists only the first ten undecided partitions', () => {
  const names = Array.from({ length: 30 }, (_, index) => `k${index}`);
  expect(describeReport(undecided(...names))).toMatch(/ "k9", and 20 more\n/);
});
