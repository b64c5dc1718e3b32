import { expect, test } from 'vitest';
import { limitWarner } from './limitWarner.ts';

test('a warning is not repeated for another detail', () => {
  const lines = [];
  const warn = limitWarner((line) => lines.push(line));
  warn('Full', 'first peer');
  warn('Full', 'second peer');
  warn('Slow');
  expect(lines).toEqual(['WARNING - Full: first peer', 'WARNING - Slow']);
});
