import { describe, expect, test } from 'vitest';
import { clause, either, exists, explain, forAll } from './verdict.ts';

describe('verdicts', () => {
  test('a clause returns undefined if it holds, and its name if it fails', () => {
    expect(clause('the host is up', true)).toBeUndefined();
    expect(clause('the host is up', false)).toEqual({ failed: 'the host is up' });
  });

  test('only true holds', () => {
    const because = [{ failed: 'it returns ["a"], and must return true or false' }];
    expect(clause('no host is down', ['a'])).toEqual({ failed: 'no host is down', because });
    expect(exists([1], async () => true)).toBe(false);
  });

  test('clauses joined with ?? report the first failure', () => {
    expect(clause('a', true) ?? clause('b', false) ?? clause('c', false)).toEqual({ failed: 'b' });
    expect(clause('a', true) ?? clause('b', true)).toBeUndefined();
  });

  test('forAll stops at the first violation and returns it', () => {
    const visited: number[] = [];
    const verdict = forAll([1, 2, 3, 4], (item) => {
      visited.push(item);
      return clause(`${item} is not even`, item % 2 === 1);
    });
    expect(verdict).toEqual({ failed: '2 is not even' });
    expect(visited).toEqual([1, 2]);
    expect(forAll([], () => clause('never visited', false))).toBeUndefined();
  });

  test('exists stops at the first matching item', () => {
    const visited: number[] = [];
    const isEven = (item: number): boolean => {
      visited.push(item);
      return item % 2 === 0;
    };
    expect(exists([1, 2, 3], isEven)).toBe(true);
    expect(visited).toEqual([1, 2]);
    expect(exists([1, 3], isEven)).toBe(false);
    expect(exists([], () => true)).toBe(false);
  });

  test('either stops at the first alternative that holds', () => {
    const never = () => {
      throw new Error('visited');
    };
    expect(
      either('some', { a: () => clause('x', false), b: () => undefined, c: never }),
    ).toBeUndefined();
  });

  test('either reports the violation of every alternative', () => {
    const violation = either('the step is legal', {
      'it stutters': () => clause('nothing changes', false),
      'it is a grant': () => clause('the lock changes hands', false),
    });
    expect(violation && explain(violation)).toBe(
      [
        '✗ the step is legal',
        '  ✗ it stutters',
        '    ✗ nothing changes',
        '  ✗ it is a grant',
        '    ✗ the lock changes hands',
      ].join('\n'),
    );
    expect(either('one of none', {})).toEqual({ failed: 'one of none', because: [] });
  });
});
