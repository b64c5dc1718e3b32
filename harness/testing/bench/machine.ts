/** # What benchmarks use of the machine, and how they clean up */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export const isInstalled = (program: string): boolean =>
  spawnSync(program, ['--version']).error === undefined;

/** Folders in this one are not on a disk. */
export const IN_MEMORY = '/dev/shm';

const folders: string[] = [];

/** An empty folder, which is deleted when the benchmark ends. */
export function newFolder(parent = tmpdir()): string {
  const folder = mkdtempSync(join(parent, 'ironfleet-bench-'));
  folders.push(folder);
  return folder;
}

export function deleteFolders(): void {
  for (const folder of folders.splice(0)) rmSync(folder, { recursive: true, force: true });
}

/** Ends the servers and clients that are being measured; gives how many there were. */
export function killChildren(): number {
  const list = readFileSync(`/proc/self/task/${process.pid}/children`, 'utf8');
  const children = list.split(' ').filter(Boolean);
  for (const child of children) process.kill(Number(child), 'SIGKILL');
  return children.length;
}
