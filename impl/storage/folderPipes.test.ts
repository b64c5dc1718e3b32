import { expect, test } from 'vitest';
import { testFolder } from '../../harness/dev/testing/testFolder.ts';
import { FolderPipes } from './folderPipes.ts';

const folder = testFolder();

test('a secret that cannot be read is no evidence that its listener has ended', async () => {
  expect(await new FolderPipes(folder).connect('lock-missing')).toBe('unknown');
});
