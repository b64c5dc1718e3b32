// @module-tag deep
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { testFolder } from '../testing/testFolder.ts';
import { confirmSample } from './confirmSample.ts';

const parent = testFolder();

function folderWith(...assertions: readonly string[]): string {
  const folder = mkdtempSync(join(parent, 'conditions-'));
  const head = '(set-logic ALL) (set-option :smt.mbqi false) (declare-fun f (Int) Int)';
  for (const [index, assertion] of assertions.entries())
    writeFileSync(join(folder, `${index}.unsat.smt2`), `${head} (assert ${assertion}) (check-sat)`);
  return folder;
}

test('a satisfiable condition fails, and so does one that cannot be parsed', () => {
  const { confirmed, failures } = confirmSample(folderWith('false', '(= (f 0) 1)', '(g 0)'), 1, 3);
  expect(confirmed).toBe(1);
  expect(failures.toSorted()).toEqual([
    expect.stringMatching(/1\.unsat\.smt2: sat$/),
    expect.stringContaining('2.unsat.smt2: no answer'),
  ]);
});

test('a quantifier without a matching term is confirmed by enumeration', () => {
  const folder = folderWith('(forall ((x Int)) (and (< (f x) 0) (> (f (f x)) 0)))');
  expect(confirmSample(folder, 1, 1)).toEqual({ sampled: 1, confirmed: 1, failures: [] });
});

test('confirming nothing fails', () => {
  expect(confirmSample(folderWith(), 1, 1).failures).toEqual(['no condition was confirmed']);
});

test('the seed selects the sample', () => {
  const folder = folderWith(...Array(20).fill('true'));
  const sample = (seed: number) => confirmSample(folder, seed, 2).failures;
  expect(sample(1)).toEqual(sample(1));
  expect(sample(1)).not.toEqual(sample(2));
});
