import { chmodSync, closeSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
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
