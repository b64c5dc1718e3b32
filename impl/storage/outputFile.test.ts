import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { UsageError } from '../support/usageError.ts';
import { prepareFile } from './outputFile.ts';

let folder = '';
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'output-'));
});
afterAll(() => {
  rmSync(folder, { recursive: true });
});

test('creates the missing folder, but not the file', () => {
  const path = join(folder, 'not', 'there', 'result.xml');
  prepareFile(path, 'the result');
  expect(existsSync(join(folder, 'not', 'there'))).toBe(true);
  expect(existsSync(path)).toBe(false);
});

test('leaves an existing file unchanged', () => {
  const path = join(folder, 'old.xml');
  writeFileSync(path, 'old');
  prepareFile(path, 'the result');
  expect(readFileSync(path, 'utf8')).toBe('old');
});

test.each([
  ['a folder', (): string => folder, 'it is a folder'],
  ['a file below a file', (): string => join(folder, 'old.xml', 'new.xml'), 'it is not a folder'],
])('reports an unwritable path with the reason: %s', (_, path, reason) => {
  writeFileSync(join(folder, 'old.xml'), 'old');
  const prepare = (): void => prepareFile(path(), 'the result');
  expect(prepare).toThrow(UsageError);
  expect(prepare).toThrow(`could not write the result to ${path()}: ${reason}`);
});
