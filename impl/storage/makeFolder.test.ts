import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { LACKS } from '../../harness/dev/testing/platform.ts';
import { makeFolder } from './makeFolder.ts';
import { NodeDisk } from './nodeDisk.ts';

let root: string;

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'make-'));
});

afterEach(() => {
  vi.restoreAllMocks();
  rmSync(root, { recursive: true });
});

test('flushes the directory entry of each new folder, to survive a power cut', () => {
  const names = vi.spyOn(NodeDisk.prototype, 'names', 'get');
  makeFolder(join(root, 'a', 'b'));
  expect(names).toHaveBeenCalledTimes(2);
  makeFolder(join(root, 'a', 'b'));
  expect(names).toHaveBeenCalledTimes(2);
});

test.skipIf(LACKS.fileModes)('applies the mode to the folder, but not to its parents', () => {
  makeFolder(join(root, 'a', 'b'), undefined, 0o700);
  const modes = ['a', 'a/b'].map((path) => statSync(join(root, path)).mode & 0o777);
  expect(modes).toEqual([0o777 & ~process.umask(), 0o700]);
});
