import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { testFolder } from '../../dev/testing/testFolder.ts';
import { TailReader } from './followedTrace.ts';

const path = join(testFolder(), 'trace');

test('decodes the complete lines of a growing trace, and waits for one that is cut inside a character', () => {
  const lines = Buffer.from('\ufeffa\r\né\n');
  writeFileSync(path, lines.subarray(0, -2));
  const reader = new TailReader(path);
  onTestFinished(() => reader.close());
  expect([reader.next()?.toString(), reader.next()]).toEqual(['a', undefined]);
  writeFileSync(path, Buffer.concat([lines, Buffer.from('é\n', 'latin1')]));
  expect(reader.next()?.toString()).toBe('é');
  expect(() => reader.next()).toThrow(`${path}: it is not UTF-8 text (line 3 has invalid bytes)`);
});
