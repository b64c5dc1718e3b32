/** # Temporary folders for tests */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach } from 'vitest';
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
    mkdirSync(folder);
  });
  return folder;
}

function remove(folder: string): void {
  killServers();
  // A server that is being killed may still write a file.
  rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
}
