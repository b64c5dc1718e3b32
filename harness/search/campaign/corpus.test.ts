import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { serviceNamed } from '../../released/builtIn.ts';
import { NO_FAULTS } from '../../simulation/faults.ts';
import { Corpus } from './corpus.ts';
import type { Failure } from './failure.ts';
import type { TestCase } from './services.ts';

const lock = serviceNamed('lock');
const config = { hosts: 2, retryPeriod: 10, compatible: false, hold: 0, maxEpoch: 100 };
const shape = (seed: number): TestCase<unknown> => ({
  config,
  plan: { seed, steps: 10, faults: NO_FAULTS },
});
const SHAPES = [shape(1), shape(2), shape(3)];

const failure: Failure = {
  version: 1,
  service: lock.name,
  level: lock.level,
  ...shape(4),
  refusal: { boundary: 'B3', clause: 'a clause', message: 'refused' },
  length: 1,
};

const violating = (clause: string): Failure => ({
  ...failure,
  refusal: { ...failure.refusal, clause },
});

/** What a file takes at least. */
const BLOCK = 4_096;

let folder = '';
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'corpus-'));
});
afterEach(() => rmSync(folder, { recursive: true }));

const open = (maxBytes = 1_000_000, options = {}) => new Corpus(folder, lock, options, maxBytes);
const bySeed = ({ behaviours }: Corpus) => behaviours.toSorted((a, b) => a.plan.seed - b.plan.seed);

describe('a corpus', () => {
  test('has the behaviours and failures that were kept', () => {
    const corpus = open();
    corpus.save(SHAPES);
    corpus.saveFailure(failure);
    const again = open();
    expect(bySeed(again)).toEqual(SHAPES);
    expect(again.failures.map((each) => each.failure)).toEqual([failure]);
    expect(again.remarks).toEqual([]);
    again.save(SHAPES.slice(1));
    expect(bySeed(open())).toEqual(SHAPES.slice(1));
  });

  test('stays within its size, and keeps the most useful', () => {
    const small = open(2 * BLOCK);
    small.save(SHAPES);
    expect(bySeed(open())).toEqual(SHAPES.slice(0, 2));
    expect(small.excess).toContain('left out: failures: 0, behaviours: 1 ');
    // Failures come first, and behaviours of other campaigns last.
    const other = open(3 * BLOCK, { hosts: 3 });
    other.saveFailure(failure);
    other.save([shape(5)]);
    expect(readdirSync(folder)).toHaveLength(3);
    expect(other.excess).toContain('left out: failures: 0, behaviours: 1 ');
    expect(open(3 * BLOCK, { hosts: 3 }).behaviours).toEqual([shape(5)]);
    // Without room for all failures, the latest stay.
    const tiny = open(BLOCK);
    tiny.saveFailure(violating('another clause'));
    tiny.save(SHAPES);
    expect(open().failures.map((each) => each.failure.refusal.clause)).toEqual(['another clause']);
    expect(readdirSync(folder)).toHaveLength(1);
    expect(tiny.excess).toContain('left out: failures: 1, behaviours: ');
  });

  test('has the latest failure for each clause, without a schedule that is too long', () => {
    const corpus = open();
    const clauses = ['a clause', 'another clause'];
    for (const clause of clauses) corpus.saveFailure(violating(clause));
    corpus.saveFailure({ ...failure, length: 2 });
    corpus.save([]);
    const kept = () => open().failures.map((each) => each.failure);
    expect(new Set(kept())).toEqual(
      new Set([{ ...failure, length: 2 }, violating('another clause')]),
    );
    const schedule = { events: [{ from: 'a', to: 'b', says: 'x'.repeat(1_000_000) }] };
    for (const clause of clauses) corpus.saveFailure({ ...violating(clause), schedule });
    expect(new Set(kept())).toEqual(new Set(clauses.map(violating)));
  });

  test('names what is damaged or foreign, and leaves it alone', () => {
    open().save(SHAPES);
    open(1_000_000, { hosts: 3 }).save([shape(5)]);
    const [name = ''] = readdirSync(folder);
    const text = readFileSync(join(folder, name), 'utf8');
    const others = {
      'cut.behaviour.json': text.slice(0, 50),
      'later.behaviour.json': text.replace('"version":1', '"version":2'),
      'other.behaviour.json': text.replace('"service":"lock"', '"service":"chess"'),
      'odd.behaviour.json': text.replace('"hosts":2', '"hosts":-2'),
      'cut.failure.json': '{',
      'notes.txt': 'mine',
    };
    for (const [file, content] of Object.entries(others))
      writeFileSync(join(folder, file), content);
    const corpus = open();
    const remarks = corpus.remarks.join('\n');
    for (const part of [
      'cut.behaviour.json is not used: it is not JSON',
      'odd.behaviour.json is not used: it has no configuration of lock',
      'cut.failure.json is not used',
      'behaviours of another version of the format (2, not 1) are not used: 1',
      'behaviours of chess, level impl are not used: 1',
      'behaviours of a campaign with other options are not used: 1',
    ]) {
      expect(remarks).toContain(part);
    }
    corpus.save([]);
    expect(readdirSync(folder)).toEqual(expect.arrayContaining(Object.keys(others)));
  });

  test('says of which release its behaviours are', () => {
    open().save([shape(1)]);
    const [name = ''] = readdirSync(folder);
    const path = join(folder, name);
    writeFileSync(
      path,
      readFileSync(path, 'utf8').replace(/"release":"[^"]*"/, '"release":"0.0.1"'),
    );
    const { behaviours, remarks } = open();
    expect(behaviours).toHaveLength(1);
    expect(remarks.join()).toContain(
      'behaviours that ironfleet 0.0.1 found may go differently now: 1',
    );
  });

  test('that cannot be written to says so once, and no more is kept', () => {
    const corpus = open();
    rmSync(folder, { recursive: true });
    corpus.save(SHAPES);
    expect(corpus.trouble).toContain('could not write to the corpus: ENOENT');
    writeFileSync(folder, '');
    expect(() => open()).toThrow('could not use the corpus');
  });
});
