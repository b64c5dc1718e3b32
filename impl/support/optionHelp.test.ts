import { expect, test } from 'vitest';
import { text } from './keyValue.ts';
import { option, optionHelp } from './optionHelp.ts';

test('a description begins on the next line if the option reaches its column', () => {
  const options = { a: option(text, 'X', 'one'), ab: option(text, 'X', 'two\nlines') };
  expect(optionHelp(options, { column: 6 })).toBe('  a=X one\n  ab=X\n      two\n      lines');
});
