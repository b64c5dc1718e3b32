import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { withDirectory } from '../../../harness/dev/testing/hosts/traces.ts';
import {
  isOutOfDescriptors,
  lowLimitWarning,
  openFileLimit,
  raiseLimitAdvice,
} from './openFiles.ts';

test('reads the limit from the process limits file', () => {
  withDirectory((directory) => {
    const path = join(directory, 'limits');
    // Falls back to a shell if the file does not exist.
    expect(openFileLimit(path)).toBe(openFileLimit());
    writeFileSync(path, 'Max processes   7  7  processes\nMax open files   1024   4096   files\n');
    expect(openFileLimit(path)).toBe(1024);
    writeFileSync(path, 'Max open files   unlimited   unlimited   files\n');
    expect(openFileLimit(path)).toBeUndefined();
  });
});

test('warns, with advice, if the limit is too low for the clients', () => {
  expect(lowLimitWarning(1000, 1099)).toMatch(
    /^WARNING - .* 1099 files open, .* about 999 clients and not for 1000; .*65536/,
  );
  expect(lowLimitWarning(1000, 1100)).toBeUndefined();
  expect(lowLimitWarning(1000, 1599, 500)).toContain('not for 1000 plus 500 silent connections');
  expect(lowLimitWarning(1000, 1600, 500)).toBeUndefined();
  expect(lowLimitWarning(1000, 10)).toContain('about 0 clients');
  expect(raiseLimitAdvice('darwin')).toContain('ulimit -n');
});

test('recognises errors caused by running out of file descriptors', () => {
  const failure = (code: string): Error => Object.assign(new Error(code), { code });
  expect(isOutOfDescriptors(failure('EMFILE'))).toBe(true);
  expect(isOutOfDescriptors(failure('ENFILE'))).toBe(true);
  expect(isOutOfDescriptors(failure('ECONNREFUSED'))).toBe(false);
});
