import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { checkHistories } from '../../histories/checkHistories.ts';
import { JepsenReader } from '../../histories/jepsen.ts';
import { JSON_CALLS } from './checkHistory.ts';

const outcomeOf = (lines: string) => {
  const path = join(mkdtempSync(join(tmpdir(), 'history-')), 'my.json');
  writeFileSync(path, lines);
  const reader = JepsenReader.open(path);
  const { outcome, calls, unanswered } = checkHistories({ readers: [reader], model: reader.model });
  return [outcome.verdict, calls, unanswered];
};

test('the example history in the help can be checked', () => {
  expect(outcomeOf(JSON_CALLS)).toEqual(['linearizable', 3, 1]);
  const wrong = JSON_CALLS.replace(
    '"ok","process":1,"f":"read","value":["x",1]',
    '"ok","process":1,"f":"read","value":["x",3]',
  );
  expect(outcomeOf(wrong)[0]).toBe('refused');
});
