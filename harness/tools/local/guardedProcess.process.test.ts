import { join } from 'node:path';
import { expect, test } from 'vitest';
import { GuardedProcess } from '../../../dist/harness/tools/local/guardedProcess.js';
import { testFolder } from '../../dev/testing/testFolder.ts';

const folder = testFolder();

test('the last line of output needs no newline', async () => {
  const script = 'process.stdout.write("first\\nlast"); process.exit(1)';
  const child = new GuardedProcess('server', join(folder, 'log'), ['-e', script]);
  child.start();
  await child.exited;
  expect(child.lastLines).toEqual(['first', 'last']);
});
