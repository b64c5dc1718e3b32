/** # A folder for the files of tests */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach } from 'vitest';
import { killServers } from './serverProcess.ts';

/** An empty folder for the tests of a file. After the last one, servers are killed and it is removed. */
export function testFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'ironfleet-'));
  afterAll(() => remove(folder));
  return folder;
}

/** The same, but servers are killed and the folder is emptied after each test. */
export function folderOfEachTest(): string {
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
