import { describe, expect, test } from 'vitest';
import { clausesIn, untestedClauses } from './clauses.ts';

const SOURCE = `
  const invariant = (s) =>
    clause('there is one', s.one)
    ?? clause(
      "there is the host's other",
      s.other,
    )
    ?? either('one or the other', {});
  const again = () => clause('there is one', true);
  const clauseName = 'there is no other rule';
  if (!s.one) fail('what is not one', because);
  throw new Violation({ failed: 'nothing else' });
`;

describe('the clauses of a module', () => {
  test('are found in every syntactic form, once for each occurrence', () => {
    expect(clausesIn(SOURCE)).toEqual([
      'there is one',
      "there is the host's other",
      'one or the other',
      'there is one',
      'there is no other rule',
      'what is not one',
      'nothing else',
    ]);
  });

  test('must have literal names', () => {
    expect(() => clausesIn('clause(name, true)')).toThrow('1 of 1 clauses');
    expect(() => clausesIn('clause(`all held`, true)')).toThrow('not a literal');
    expect(() => clausesIn('const nothing = 1;')).toThrow('no clauses');
  });

  test('are untested if they have fewer rows than occurrences', () => {
    const clauses = ['a', 'b', 'a'];
    expect(untestedClauses(clauses, ['a', 'b', 'a', 'c'])).toEqual([]);
    expect(untestedClauses(clauses, ['a', 'b'])).toEqual(['a']);
    expect(untestedClauses(clauses, ['a', 'a'])).toEqual(['b']);
    expect(untestedClauses(clauses, [])).toEqual(clauses);
  });
});
