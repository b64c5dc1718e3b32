/** # Temporary folders for tests */
import { mkdirSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach } from 'vitest';
import { removeFolder } from './platform.ts';
import { killServers } from './serverProcess.ts';

/** Creates a folder shared by the tests of a file. After the last test, kills all servers and removes it. */
export function testFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'ironfleet-'));
  afterAll(() => remove(folder));
  return folder;
}

/** Like {@link testFolder}, but kills the servers and empties the folder after each test. */
export function perTestFolder(): string {
  const folder = testFolder();
  afterEach(() => {
    remove(folder);
    mkdirSync(folder, { recursive: true });
  });
  return folder;
}

function remove(folder: string): void {
  killServers();
  removeFolder(folder);
}
