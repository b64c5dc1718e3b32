import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { VERSION } from './version.ts';

test('VERSION matches package.json', () => {
  const content = readFileSync(new URL('../../package.json', import.meta.url), 'utf8');
  expect(JSON.parse(content).version).toBe(VERSION);
});
