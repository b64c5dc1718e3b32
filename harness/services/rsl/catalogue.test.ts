import { expect, test } from 'vitest';
import { CATALOGUE } from './catalogue.ts';

test('a mistake is found by the released sentence of its clause', () => {
  const found = CATALOGUE.find('decide-lacks-the-clause-a-quorum-has-voted-for-the-operation');
  expect(found?.name).toBe('decide lacks the clause "the operation is known to be chosen"');
});
