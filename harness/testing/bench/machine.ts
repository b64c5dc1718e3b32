/** # Installed programs, temporary folders and clean-up for benchmarks */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export const isInstalled = (program: string): boolean =>
  spawnSync(program, ['--version']).error === undefined;

/** A RAM-backed file system. */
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

/** Kills all child processes, and returns their number. */
export function killChildren(): number {
  const list = readFileSync(`/proc/self/task/${process.pid}/children`, 'utf8');
  const children = list.split(' ').filter(Boolean);
  for (const child of children) process.kill(Number(child), 'SIGKILL');
  return children.length;
}
