import { chmodSync, closeSync, mkdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { LACKS } from '../../harness/dev/testing/platform.ts';
import { perTestFolder } from '../../harness/dev/testing/testFolder.ts';
import { openPrivateFile } from './privateFile.ts';

const directory = perTestFolder();

test.skipIf(LACKS.fileModes).for([
  ['700', '600'],
  ['755', '600'],
  ['1777', '600'],
  ['750', '600'],
  ['2750', '640'],
  ['2775', '640'],
])('in a folder of mode %s, a new file has mode %s', ([folderMode, fileMode]) => {
  const umask = process.umask(0o022);
  onTestFinished(() => void process.umask(umask));
  chmodSync(directory, Number.parseInt(folderMode, 8));
  const path = join(directory, 'trace');
  closeSync(openPrivateFile(path, 'w'));
  expect((statSync(path).mode & 0o777).toString(8)).toBe(fileMode);
});

test.skipIf(LACKS.fileModes).for([
  ['this user', '660', 0],
  ['another user', '666', 1],
])('an existing file of mode 666 that belongs to %s gets mode %s', ([, mode, uidOffset]) => {
  const path = join(directory, 'trace');
  writeFileSync(path, '');
  chmodSync(path, 0o666);
  const geteuid = vi.spyOn(process, 'geteuid').mockReturnValue(statSync(path).uid + uidOffset);
  onTestFinished(() => geteuid.mockRestore());
  closeSync(openPrivateFile(path, 'a'));
  expect((statSync(path).mode & 0o777).toString(8)).toBe(mode);
});

test.skipIf(LACKS.fileModes)('only a regular file loses rights', () => {
  const path = join(directory, 'folder');
  mkdirSync(path);
  chmodSync(path, 0o755);
  closeSync(openPrivateFile(path, 'r'));
  expect(statSync(path).mode & 0o777).toBe(0o755);
});
